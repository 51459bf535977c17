// The least that a call costs with mutual TLS on loopback: see bench/limits/README.md.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <ctime>
#include <deque>

#include "bench/peers/tls_socket.h"

namespace varve::peers {
namespace {

constexpr std::size_t kEchoQuestionBytes = 300;
constexpr std::size_t kEchoAnswerBytes = 40;

struct EchoEnd {
  bool has_received(std::size_t bytes) {
    socket.receive(arrived);
    if (arrived.size() < bytes) return false;
    arrived.clear();
    return true;
  }

  TlsSocket socket;
  std::string arrived{};
  Steady::time_point sent{};
};

[[noreturn]] void serve_echo(const ClusterLoad& load, int listener, std::size_t together) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  SSL_CTX* context = tls_context(load.tls, "member");
  const Poller<EchoEnd> poller;
  std::deque<EchoEnd> ends;
  while (ends.size() < load.connections)
    poller.add(ends.emplace_back(EchoEnd{TlsSocket::accept_at(context, listener)}));
  const std::string answer(together * kEchoAnswerBytes, 'a');
  for (;;)
    poller.for_each_readable([&](EchoEnd& end) {
      if (end.has_received(together * kEchoQuestionBytes)) end.socket.send(answer);
    });
}

double cpu_us_of(pid_t process) {
  clockid_t clock{};
  timespec used{};
  need(clock_getcpuclockid(process, &clock) == 0 && clock_gettime(clock, &used) == 0,
       "reading the server's processor time");
  return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

void call_echo(const ClusterLoad& load, int port, std::size_t together, pid_t server) {
  SSL_CTX* context = tls_context(load.tls, "client");
  const Poller<EchoEnd> poller;
  std::deque<EchoEnd> ends;
  while (ends.size() < load.connections)
    poller.add(ends.emplace_back(EchoEnd{TlsSocket::connect_to(context, port)}));
  const std::string question(together * kEchoQuestionBytes, 'q');
  const auto ask = [&](EchoEnd& end) {
    end.sent = Steady::now();
    end.socket.send(question);
  };
  for (EchoEnd& end : ends) ask(end);
  LatencyHistogram latencies;
  double before_us = 0;
  for (const MeasuredTime time(load); !time.over(Steady::now());)
    poller.for_each_readable([&](EchoEnd& end) {
      if (!end.has_received(together * kEchoAnswerBytes)) return;
      if (const auto now = Steady::now(); time.holds(now)) {
        if (latencies.count() == 0) before_us = cpu_us_of(server);
        latencies.add(now - end.sent);
      }
      ask(end);
    });
  const auto calls = static_cast<double>(latencies.count() * together);
  std::printf("{\"ops_per_s\":%.1f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"leader_us\":%.3f}\n",
              calls / load.seconds, latencies.quantile_us(0.5), latencies.quantile_us(0.99),
              (cpu_us_of(server) - before_us) / calls);
}

}  // namespace
}  // namespace varve::peers

int main(int argc, char** argv) {
  using namespace varve::peers;
  if (argc != 5 || std::atoi(argv[2]) < 1 || std::atoi(argv[3]) < 1)
    give_up("limit_tls_echo CERTIFICATES CONNECTIONS CALLS_IN_A_MESSAGE SECONDS");
  ClusterLoad load;
  load.tls = argv[1];
  load.connections = static_cast<unsigned>(std::atoi(argv[2]));
  load.seconds = std::atof(argv[4]);
  const auto together = static_cast<std::size_t>(std::atoi(argv[3]));

  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in at = loopback(0);
  socklen_t size = sizeof at;
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  need(bind(listener, address, size) == 0 && listen(listener, 16) == 0 &&
           getsockname(listener, address, &size) == 0,
       "listening");
  const pid_t server = fork();
  need(server >= 0, "fork");
  if (server == 0) serve_echo(load, listener, together);
  close(listener);
  call_echo(load, ntohs(at.sin_port), together, server);
  kill(server, SIGKILL);
  waitpid(server, nullptr, 0);
}
