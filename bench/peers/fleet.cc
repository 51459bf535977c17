// The workers and users of examples/resource_manager, on one thread: see bench/README.md. They do
// not back off: an attempt ends after 2.5 s, and the next one goes to another host 0.1 s later.
#include <fmt/format.h>

#include <csignal>
#include <deque>
#include <iostream>
#include <map>
#include <thread>
#include <vector>

#include "bench/peers/fleet_link.h"

namespace varve::peers {
namespace {

using namespace std::chrono_literals;

// The seconds for so many handshakes of plain OpenSSL over loopback, on all cores.
double bare_handshakes(const std::string& folder, const FleetKey& key, unsigned count) {
  SSL_CTX* const asking = cheap_context();
  SSL_CTX* const serving = cheap_context();
  SSL_CTX_set_verify(serving, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_load_verify_file(serving, (folder + "/authorities.pem").c_str());
  const FleetKey host = FleetKey::read(folder + "/a.localhost/node");
  const unsigned cores = std::thread::hardware_concurrency();
  const auto shake = [&] {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in at = loopback(0);
    socklen_t size = sizeof at;
    auto* const address = reinterpret_cast<sockaddr*>(&at);
    need(bind(listener, address, size) == 0 && listen(listener, 1) == 0, "listening");
    getsockname(listener, address, &size);
    for (unsigned i = 0; i < count / cores; ++i) {
      SSL* const client = key.begin_tls(asking, dial(ntohs(at.sin_port)));
      SSL* const server =
          host.begin_tls(serving, accept4(listener, nullptr, nullptr, SOCK_NONBLOCK));
      for (int result = 0; result != 1; result = SSL_accept(server)) {
        SSL_connect(client);
        need(ERR_peek_error() == 0, "a bare handshake");
      }
      for (SSL* end : {client, server}) close(SSL_get_fd(end)), SSL_free(end);
    }
    close(listener);
  };
  const auto began = Steady::now();
  std::vector<std::jthread> threads(cores);
  for (std::jthread& thread : threads) thread = std::jthread(shake);
  threads.clear();
  return std::chrono::duration<double>(Steady::now() - began).count();
}

class Fleet {
 public:
  Fleet(std::string folder, unsigned workers) : folder_(std::move(folder)) {
    for (unsigned i = 0; i < workers; ++i) {
      const std::string name = fmt::format("worker{}.fleet", i);
      workers_.push_back({{context_, FleetKey::read(folder_ + "/" + name + "/client"), i}, name});
    }
  }

  // Each command gets one line with all counts.
  void run() {
    epoll_event interest{EPOLLIN, {nullptr}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, STDIN_FILENO, &interest);
    std::cout << "ready\n" << std::flush;
    std::vector<epoll_event> events(16'384);
    while (std::cin) {
      const int ready = epoll_wait(poll_, events.data(), static_cast<int>(events.size()), 1);
      const auto polled_at = Steady::now();
      for (int i = 0; i < ready; ++i) {
        auto* const peer = static_cast<Peer*>(events[i].data.ptr);
        if (peer == nullptr)
          obey();
        else if (peer->is_asking)
          hear(*peer, (events[i].events & EPOLLERR) != 0 ? "" : peer->link.advance());
      }
      // Real workers have their own processors, so no response waits behind thousands of dials.
      for (int i = 0; i < 256 && !alarms_.empty() && alarms_.begin()->first <= polled_at; ++i) {
        Peer& peer = *alarms_.begin()->second;
        peer.is_asking ? hear(peer, "") : ask(peer);
      }
    }
  }

 private:
  enum class Step : std::uint8_t { kRegister, kBeat, kFinish, kSubmit, kOffer };
  struct Peer;
  using Alarms = std::multimap<Steady::time_point, Peer*>;
  struct Peer {
    FleetLink link;
    std::string name;
    Step step = Step::kRegister;
    std::string request{};  // that has no answer yet
    bool is_asking = false;
    bool is_heard = false;
    std::uint64_t number = 0;
    std::vector<std::uint64_t> jobs{};
    Steady::time_point beat_at{};
    std::optional<Alarms::iterator> alarm{};
  };

  void obey() {
    std::string verb;
    unsigned count = 0;
    unsigned value = 0;
    if (!(std::cin >> verb >> count >> value)) return;
    if (verb == "workers") set_workers(count, std::chrono::milliseconds(value));
    if (verb == "users" || verb == "offers")
      set_users(count, verb == "users" ? Step::kSubmit : Step::kOffer);
    if (verb == "jobs") std::tie(jobs_left_, backlog_) = std::pair(count, value);
    if (verb == "handshakes") counts_["bare_s"] = bare_handshakes(folder_, user_, count);
    if (verb == "forget")
      for (Peer& one : workers_) one.is_heard = false;
    std::cout << R"({"heard":)" << std::ranges::count(workers_, true, &Peer::is_heard);
    for (const auto& [name, sum] : counts_) std::cout << fmt::format(R"(,"{}":{})", name, sum);
    std::cout << "}\ndone\n" << std::flush;
  }

  void set_workers(unsigned count, std::chrono::milliseconds period) {
    period_ = period;
    for (unsigned i = count; i < workers_.size(); ++i) stop(workers_[i]);
    for (unsigned i = 0, added = 0; i < count; ++i) {
      if (workers_[i].alarm) continue;
      workers_[i].beat_at = Steady::now() + period_ * i / count;
      wake(workers_[i], Steady::now() + (2ms * added++));
    }
  }
  void set_users(unsigned count, Step step) {
    for (Peer& user : users_) stop(user);
    for (unsigned i = 0; i < count; ++i) {
      users_.push_back({{context_, user_, i}, std::to_string(users_.size()), step});
      wake(users_.back(), users_.back().beat_at = Steady::now() + period_ * i / count);
    }
  }
  // A later start is a new life.
  void stop(Peer& peer) {
    if (!peer.alarm) return;
    alarms_.erase(*std::exchange(peer.alarm, std::nullopt));
    peer.link.close();
    peer.request.clear();
    peer.is_asking = peer.is_heard = false;
    peer.step = Step::kRegister;
  }
  void wake(Peer& peer, Steady::time_point at) {
    if (peer.alarm) alarms_.erase(*peer.alarm);
    peer.alarm = alarms_.emplace(at, &peer);
  }
  void wait_for_period(Peer& peer) {
    while (peer.beat_at <= Steady::now()) peer.beat_at += period_;
    wake(peer, peer.beat_at);
  }

  static std::string request_of(Peer& peer) {
    std::string body = "{}";
    if (peer.step == Step::kRegister)
      body = fmt::format(R"({{"register":{{"name":"{}","cores":4}}}})", peer.name);
    if (peer.step == Step::kFinish)
      body = fmt::format(R"({{"finish":{{"id":{},"attempt":1,"worker":"{}"}}}})", peer.jobs.back(),
                         peer.name);
    if (peer.step == Step::kSubmit) body = R"({"submit":{"user":"user","command":["true"]}})";
    if (peer.step == Step::kOffer) body = R"({"submit":{"user":"user","cores":50}})";
    std::string headers;
    if (peer.step != Step::kBeat && peer.step != Step::kOffer)
      headers = fmt::format("Varve-Client: {}\r\nVarve-Number: {}\r\n", peer.name, ++peer.number);
    return fmt::format("POST /v1/{} HTTP/1.1\r\nHost: localhost\r\n{}Content-Length: {}\r\n\r\n{}",
                       peer.step == Step::kBeat ? "call" : "submit", headers, body.size(), body);
  }

  void ask(Peer& peer) {
    if (peer.request.empty() && peer.step == Step::kSubmit) {
      const bool is_full = counts_["submitted"] - counts_["finished"] >= backlog_;
      finishes_ = finishes_ || is_full;
      if (jobs_left_ == 0 || is_full) return wake(peer, Steady::now() + 50ms);
      --jobs_left_;
    }
    if (peer.request.empty()) peer.request = request_of(peer);
    peer.is_asking = true;
    peer.link.begin(peer.request);
    wake(peer, Steady::now() + 2500ms);
    if (peer.link.is_open()) return hear(peer, peer.link.advance());
    ++counts_["dials"];
    peer.link.open(poll_, &peer);
  }

  void hear(Peer& peer, const std::optional<std::string>& response) {
    if (!response) return;
    peer.is_asking = false;
    if (response->starts_with("HTTP/1.1 200")) return succeed(peer, *response);
    const bool is_busy = response->starts_with("HTTP/1.1 429");
    if (response->starts_with("HTTP/1.1 4") && !is_busy) give_up("a refusal: " + *response);
    ++counts_["failures"];
    if (peer.step != Step::kOffer || !is_busy) peer.link.close();
    peer.step == Step::kOffer ? wait_for_period(peer) : wake(peer, Steady::now() + 100ms);
  }

  void succeed(Peer& peer, const std::string& response) {
    const bool is_known = response.find(R"("code":0)") != std::string::npos;
    peer.request.clear();
    if (peer.step == Step::kOffer) return ++counts_["offers"], wait_for_period(peer);
    if (peer.step == Step::kSubmit) return ++counts_["submitted"], ask(peer);
    if (peer.step == Step::kFinish) {
      ++counts_[is_known ? "finished" : "twice"];
      peer.jobs.pop_back();
    } else if (peer.step == Step::kBeat) {
      ++counts_[is_known ? "beats" : "lost"];
      peer.is_heard = true;
      if (!is_known) return peer.step = Step::kRegister, ask(peer);
      constexpr std::string_view kId = R"("id":)";
      for (auto at = response.find(kId); finishes_ && at != response.npos;
           at = response.find(kId, at))
        peer.jobs.push_back(std::strtoull(&response[at += kId.size()], nullptr, 10));
      while (peer.beat_at <= Steady::now()) peer.beat_at += period_;
    }
    if (Steady::now() >= peer.beat_at) peer.jobs.clear();  // the next answer names them again
    peer.step = peer.jobs.empty() ? Step::kBeat : Step::kFinish;
    peer.jobs.empty() ? wake(peer, peer.beat_at) : ask(peer);
  }

  const std::string folder_;
  SSL_CTX* const context_ = cheap_context();
  const FleetKey user_ = FleetKey::read(folder_ + "/user/client");
  const int poll_ = epoll_create1(0);
  std::deque<Peer> workers_;
  std::deque<Peer> users_;
  Alarms alarms_;
  std::chrono::microseconds period_{0};
  unsigned jobs_left_ = 0;
  unsigned backlog_ = 0;  // of jobs that are not finished; the workers begin when it is reached
  bool finishes_ = false;
  std::map<std::string_view, double> counts_;
};

}  // namespace
}  // namespace varve::peers

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 3) varve::peers::give_up("peer_fleet CLUSTER_DIRECTORY WORKERS");
  std::signal(SIGPIPE, SIG_IGN);
  varve::peers::Fleet(argv[1], static_cast<unsigned>(std::atoi(argv[2]))).run();
}
