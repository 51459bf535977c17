#include "bench/load/packet_switch.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <deque>
#include <map>
#include <mutex>
#include <random>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>
#include <tuple>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "bench/cluster/replica_service.h"

namespace varve {
namespace {

class PacketSwitch {
 public:
  Result<void> add_host();
  Result<void> obey(const std::string& command);
  void carry(const std::stop_token& stop);

 private:
  using Steady = std::chrono::steady_clock;
  static constexpr std::size_t kMtu = 1500;
  static constexpr std::chrono::nanoseconds kWaitMax = std::chrono::milliseconds(100);

  struct Port {
    kj::AutoCloseFd space;
    kj::AutoCloseFd wire;
  };
  struct Link {
    double loss = 0;
    std::size_t bytes_max = kMtu;
  };
  struct Packet {
    Steady::time_point due;
    std::size_t to = 0;
    std::string bytes;
  };

  void receive(std::size_t from);
  // Returns the time until the next packet is due.
  std::chrono::nanoseconds deliver();

  std::vector<Port> ports_;
  std::deque<Packet> under_way_;
  std::mt19937 random_{std::random_device{}()};
  std::mutex mutex_;  // for the two below
  std::chrono::milliseconds delay_{0};
  std::map<std::pair<std::size_t, std::size_t>, Link> links_;
};

Result<void> PacketSwitch::add_host() {
  const auto failed = [](const char* what) {
    return fail(ErrorCode::kIo,
                fmt::format("{}: {}", what, std::generic_category().message(errno)));
  };
  if (::unshare(CLONE_NEWNET) != 0) return failed("making a network namespace");
  kj::AutoCloseFd space(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (space.get() < 0) return failed("opening the network namespace");
  kj::AutoCloseFd wire(::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC));
  ifreq device{};
  std::memcpy(device.ifr_name, "wire", sizeof "wire");
  device.ifr_flags = IFF_TUN | IFF_NO_PI;
  if (wire.get() < 0 || ::ioctl(wire.get(), TUNSETIFF, &device) != 0)
    return failed("making a device with /dev/net/tun");
  ports_.push_back({std::move(space), std::move(wire)});
  return ok();
}

// Another process can open the descriptor by this name.
void print_file_name(int descriptor) {
  JsonWriter json;
  json.begin_object();
  json.field("file", fmt::format("/proc/{}/fd/{}", ::getpid(), descriptor));
  json.end_object();
  fmt::print("{}\n", json.whole());
}

Result<void> PacketSwitch::obey(const std::string& command) {
  std::istringstream words(command);
  std::string verb;
  std::size_t first = 0;
  std::size_t to = 0;
  Link link;
  words >> verb >> first;
  const std::scoped_lock lock(mutex_);
  if (words && verb == "space" && first < ports_.size())
    print_file_name(ports_[first].space.get());
  else if (words && verb == "delay")
    delay_ = std::chrono::milliseconds(first);
  else if (verb == "link" && words >> to >> link.loss >> link.bytes_max)
    links_[{first, to}] = link;
  else
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command", command));
  return ok();
}

void PacketSwitch::receive(std::size_t from) {
  std::array<char, kMtu> bytes{};
  iphdr header{};
  const std::scoped_lock lock(mutex_);
  while (true) {
    const ssize_t got = ::read(ports_[from].wire.get(), bytes.data(), bytes.size());
    if (got < static_cast<ssize_t>(sizeof header)) return;
    const auto size = static_cast<std::size_t>(got);
    std::memcpy(&header, bytes.data(), sizeof header);
    const std::size_t to = (ntohl(header.daddr) & 0xffU) - 1;
    if (header.version != IPVERSION || to >= ports_.size()) continue;
    const Link& link = links_[{from, to}];
    if (size <= link.bytes_max && std::uniform_real_distribution<>()(random_) >= link.loss)
      under_way_.push_back({Steady::now() + delay_, to, std::string(bytes.data(), size)});
  }
}

std::chrono::nanoseconds PacketSwitch::deliver() {
  for (; !under_way_.empty(); under_way_.pop_front()) {
    const Packet& packet = under_way_.front();
    const std::chrono::nanoseconds left = packet.due - Steady::now();
    if (left.count() > 0) return std::min(left, kWaitMax);
    // A packet that the host does not take is lost.
    std::ignore = ::write(ports_[packet.to].wire.get(), packet.bytes.data(), packet.bytes.size());
  }
  return kWaitMax;
}

void PacketSwitch::carry(const std::stop_token& stop) {
  std::vector<pollfd> wires;
  wires.reserve(ports_.size());
  for (const Port& port : ports_) wires.push_back({port.wire.get(), POLLIN, 0});
  while (!stop.stop_requested()) {
    const timespec wait{0, deliver().count()};
    if (::ppoll(wires.data(), wires.size(), &wait, nullptr) <= 0) continue;
    for (std::size_t from = 0; from < wires.size(); ++from)
      if (wires[from].revents != 0) receive(from);
  }
}

}  // namespace

Result<void> run_packet_switch(unsigned hosts) {
  PacketSwitch network;
  for (unsigned host = 0; host < hosts; ++host) TRY(network.add_host());
  const std::jthread carrier([&](const std::stop_token& stop) { network.carry(stop); });
  serve_commands(0, [&](const std::string& command) { return network.obey(command); });
  return ok();
}

}  // namespace varve
