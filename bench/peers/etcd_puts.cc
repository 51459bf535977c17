// Puts keys into etcd, from one thread over several connections to one member. Or it makes
// linearizable reads. bench/peers/README.md has the options.
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "bench/peers/etcd_connection.h"

namespace varve::peers {
namespace {

// The numbers with the best rates. More connections are more work for etcd. With fewer, puts
// wait for each other.
unsigned connections_for(unsigned outstanding) {
  return outstanding == 1 ? 1 : outstanding <= 64 ? 8 : 16;
}

using Connections = std::vector<std::unique_ptr<EtcdConnection>>;

void put_until_over(const ClusterLoad& load, const MeasuredTime& time,
                    const Connections& connections) {
  const int poll = epoll_create1(EPOLL_CLOEXEC);
  for (const auto& connection : connections) {
    epoll_event interest{};
    interest.events = EPOLLIN;
    interest.data.ptr = connection.get();
    epoll_ctl(poll, EPOLL_CTL_ADD, connection->descriptor(), &interest);
  }
  for (unsigned i = 0; i < load.outstanding; ++i)
    connections[i % connections.size()]->keep_one_under_way();
  for (auto& connection : connections) connection->flush();
  const auto over = [&] {
    if (load.calls != ClusterLoad::Calls::kFill) return time.over(Steady::now());
    return std::ranges::all_of(connections, [](const auto& one) { return one->done(); });
  };
  while (!over()) {
    epoll_event events[16];
    const int ready = epoll_wait(poll, events, 16, 100);
    for (int i = 0; i < ready; ++i) {
      auto* connection = static_cast<EtcdConnection*>(events[i].data.ptr);
      connection->receive();
      connection->flush();
    }
  }
  close(poll);
}

// Each option has one value, and they come before the other arguments.
ClusterLoad parse_with_options(int argc, char** argv) {
  int skipped = 0;
  while (skipped + 2 < argc && argv[skipped + 1][0] == '-') skipped += 2;
  ClusterLoad load = ClusterLoad::parse(argc - skipped, argv + skipped);
  load.connections = connections_for(load.outstanding);
  for (int i = 1; i < skipped; i += 2) {
    const std::string option = argv[i];
    const std::string value = argv[i + 1];
    const int number = std::atoi(value.c_str());
    if (option == "--calls" && (value == "read" || value == "fill")) {
      load.calls = value == "read" ? ClusterLoad::Calls::kRead : ClusterLoad::Calls::kFill;
    } else if (option == "--calls" && value == "idle") {
      load.calls = ClusterLoad::Calls::kIdle;
    } else if (option == "--keys" && number > 0) {
      load.keys = static_cast<std::uint64_t>(number);
    } else if (option == "--connections" && number > 0) {
      load.connections = static_cast<unsigned>(number);
    } else if (option == "--tls") {
      load.tls = value;
    } else if (option != "--calls" || value != "write") {
      give_up("not understood: " + option + " " + value);
    }
  }
  load.connections = std::min(load.connections, load.outstanding);
  return load;
}

}  // namespace
}  // namespace varve::peers

int main(int argc, char** argv) {
  using namespace varve::peers;
  const ClusterLoad load = parse_with_options(argc, argv);
  std::optional<MeasuredTime> measured;  // the handshakes are no part of it
  varve::LatencyHistogram latencies;
  const auto answered = [&](Steady::time_point sent) {
    const auto now = Steady::now();
    if (measured->holds(now)) latencies.add(now - sent);
  };
  Connections connections;
  for (unsigned number = 0; number < load.connections; ++number)
    connections.push_back(std::make_unique<EtcdConnection>(load, number, answered));
  std::puts("connected");
  std::fflush(stdout);
  if (load.calls == ClusterLoad::Calls::kIdle) {  // until its input ends
    std::getchar();
    return 0;
  }
  const MeasuredTime& time = measured.emplace(load);
  if (load.calls == ClusterLoad::Calls::kFill) {  // it measures nothing
    put_until_over(load, time, connections);
    std::puts("{}");
    return 0;
  }
  std::thread putting([&] { put_until_over(load, time, connections); });
  const double cpu = time.sleep_through();
  putting.join();
  print_figures(time, latencies, cpu);
}
