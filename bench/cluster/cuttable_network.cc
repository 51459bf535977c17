#include "bench/cluster/cuttable_network.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <kj/async-io.h>
#include <kj/io.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <boost/filesystem.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {
namespace {

// Tells which process has the other end of a connection on this machine, by the files in /proc.

struct SocketQuestion {
  nlmsghdr header{};
  inet_diag_req_v2 asked{};
};
struct SocketAnswer {
  nlmsghdr header{};
  inet_diag_msg found{};
};

// Asks the kernel for one socket. /proc/net/tcp lists all of the machine, which takes long when
// many connections have just ended. nullopt: this kernel does not answer such questions.
std::optional<std::uint64_t> ask_for_inode(std::uint16_t port, std::uint16_t peer_port) {
  const kj::AutoCloseFd kernel(
      socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  SocketQuestion question;
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.asked.sdiag_family = AF_INET;
  question.asked.sdiag_protocol = IPPROTO_TCP;
  question.asked.idiag_states = ~0u;
  inet_diag_sockid& id = question.asked.id;
  id.idiag_sport = htons(port);
  id.idiag_dport = htons(peer_port);
  id.idiag_src[0] = id.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (send(kernel, &question, sizeof question, 0) < 0) return std::nullopt;
  alignas(SocketAnswer) std::array<char, 4096> bytes{};
  const ssize_t received = recv(kernel, bytes.data(), bytes.size(), 0);
  if (received < static_cast<ssize_t>(sizeof(nlmsghdr))) return std::nullopt;
  SocketAnswer answer;
  std::memcpy(&answer, bytes.data(), std::min(sizeof answer, static_cast<std::size_t>(received)));
  if (answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY) return answer.found.idiag_inode;
  nlmsgerr error{};
  std::memcpy(&error, bytes.data() + sizeof(nlmsghdr), sizeof error);
  if (answer.header.nlmsg_type == NLMSG_ERROR && error.error == -ENOENT) return 0;
  return std::nullopt;
}

// As a descriptor of that socket reads in /proc: "socket:[4711]"; empty: there is no such socket.
std::string name_of_socket(std::uint16_t port, std::uint16_t peer_port) {
  if (const auto asked = ask_for_inode(port, peer_port))
    return *asked == 0 ? std::string() : fmt::format("socket:[{}]", *asked);
  std::ifstream sockets("/proc/net/tcp");
  for (std::string line; std::getline(sockets, line);) {
    unsigned local = 0;
    unsigned remote = 0;
    unsigned long inode = 0;
    const int fields =
        std::sscanf(line.c_str(), " %*d: %*8x:%x %*8x:%x %*x %*x:%*x %*x:%*x %*x %*d %*d %lu",
                    &local, &remote, &inode);
    if (fields == 3 && local == port && remote == peer_port && inode != 0)
      return fmt::format("socket:[{}]", inode);
  }
  return {};
}

bool has_descriptor(pid_t process, const std::string& name) {
  boost::system::error_code error;
  boost::filesystem::directory_iterator entry(fmt::format("/proc/{}/fd", process), error);
  for (; !error && entry != boost::filesystem::directory_iterator(); entry.increment(error)) {
    boost::system::error_code gone;
    if (boost::filesystem::read_symlink(entry->path(), gone) == name) return true;
  }
  return false;
}

// The place in `processes` of the one whose socket at 127.0.0.1:`port` is connected to
// 127.0.0.1:`peer_port`; the number of processes when none of them has it.
std::size_t owner_of_connection(std::uint16_t port, std::uint16_t peer_port,
                                const std::vector<pid_t>& processes) {
  const std::string name = name_of_socket(port, peer_port);
  const auto owner = std::ranges::find_if(
      processes, [&](pid_t process) { return !name.empty() && has_descriptor(process, name); });
  return static_cast<std::size_t>(owner - processes.begin());
}

constexpr std::size_t kPieceBytes = 64u << 10;

std::uint16_t port_of_peer(kj::AsyncIoStream& stream) {
  sockaddr_in address{};
  unsigned length = sizeof address;
  stream.getpeername(reinterpret_cast<sockaddr*>(&address), &length);
  return ntohs(address.sin_port);
}

}  // namespace

// One for each node, on the loop.
class CuttableNetwork::Proxies {
 public:
  explicit Proxies(Seams seams) : seams_(seams) {}
  ~Proxies() noexcept(false) {}
  KJ_DISALLOW_COPY(Proxies);

  Task<Result<void>> listen(std::size_t replicas) {
    processes_.resize(replicas);
    ports_.resize(replicas);
    for (std::size_t replica = 0; replica < replicas; ++replica) {
      kj::Own<Listener> listener = co_await seams_.network.listen("127.0.0.1:0");
      listeners_.push_back(kj::mv(listener));
      tasks_.add(accept_all(replica));
    }
    co_return ok();
  }
  unsigned port(std::size_t replica) const { return listeners_[replica]->port(); }

  void set_node(std::size_t replica, pid_t process, unsigned port) {
    processes_[replica] = process;
    ports_[replica] = port;
  }
  void cut_off(std::optional<std::size_t> replica) {
    cut_off_ = replica;
    changed_.raise();
  }

 private:
  struct Connection {
    std::size_t to;  // a replica, as the next one
    std::uint16_t client_port;
    std::optional<std::size_t> from;  // known once somebody was cut off
  };

  Task<void> accept_all(std::size_t replica) {
    while (true) {
      Accepted accepted = co_await listeners_[replica]->accept();
      kj::Promise<void> carrying = carry(kj::mv(accepted.stream), replica);
      tasks_.add(carrying.catch_([](kj::Exception&&) {}));  // an end that has gone
    }
  }

  Task<void> carry(kj::Own<kj::AsyncIoStream> client, std::size_t to) {
    Connection connection{to, port_of_peer(*client), {}};
    while (is_cut(connection)) co_await changed_.wait();
    kj::Own<kj::AsyncIoStream> node =
        co_await seams_.network.connect(fmt::format("127.0.0.1:{}", ports_[to]));
    // Each end may close its half first. A broken connection ends both at once.
    unsigned open = 2;
    const auto close_half = [&open]() -> kj::Promise<void> {
      if (--open > 0) return kj::NEVER_DONE;
      return kj::READY_NOW;
    };
    kj::Promise<void> there = copy(*client, *node, connection);
    kj::Promise<void> back = copy(*node, *client, connection);
    co_await there.then(kj::cp(close_half)).exclusiveJoin(back.then(kj::cp(close_half)));
  }

  Task<void> copy(kj::AsyncIoStream& from, kj::AsyncIoStream& to, Connection& connection) {
    auto piece = kj::heapArray<kj::byte>(kPieceBytes);
    while (true) {
      const std::size_t bytes = co_await from.tryRead(piece.begin(), 1, piece.size());
      while (is_cut(connection)) co_await changed_.wait();
      if (bytes == 0) break;
      co_await to.write(piece.begin(), bytes);
    }
    to.shutdownWrite();
  }

  bool is_cut(Connection& connection) {
    if (!cut_off_) return false;
    if (!connection.from)
      connection.from = owner_of_connection(
          connection.client_port, static_cast<std::uint16_t>(port(connection.to)), processes_);
    return connection.from != connection.to &&
           (connection.from == cut_off_ || connection.to == cut_off_);
  }

  Seams seams_;
  std::vector<kj::Own<Listener>> listeners_;
  std::vector<pid_t> processes_;
  std::vector<unsigned> ports_;  // of the nodes themselves
  std::optional<std::size_t> cut_off_;
  Signal changed_;  // cut_off_
  Tasks tasks_;     // destroyed first
};

Result<std::unique_ptr<CuttableNetwork>> CuttableNetwork::start(std::size_t replicas) {
  std::unique_ptr<CuttableNetwork> network(new CuttableNetwork());
  LoopThread::Options options{.name = "demo-network", .seams = {}, .tls = {}};
  options.seams.disk_threads = options.seams.worker_threads = 1;
  options.seams.longest_spin = std::chrono::nanoseconds(0);  // the processors are the replicas'
  ASSIGN_OR_RETURN(network->loop_, LoopThread::start(std::move(options)));
  TRY(network->loop_->ask<void>([&network = *network, replicas]() -> kj::Promise<Result<void>> {
    network.proxies_ = kj::heap<Proxies>(network.loop_->seams());
    return network.proxies_->listen(replicas);
  }));
  for (std::size_t replica = 0; replica < replicas; ++replica)
    network->ports_.push_back(network->proxies_->port(replica));
  return network;
}

CuttableNetwork::~CuttableNetwork() {
  if (!loop_) return;
  const auto ended = loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    proxies_ = nullptr;
    return ok();
  });
}

std::string CuttableNetwork::address(std::size_t replica) const {
  return fmt::format("127.0.0.1:{}", ports_[replica]);
}

void CuttableNetwork::set_node(std::size_t replica, pid_t process, unsigned port) {
  loop_->post([this, replica, process, port] { proxies_->set_node(replica, process, port); });
}

void CuttableNetwork::cut_off(std::size_t replica) {
  loop_->post([this, replica] { proxies_->cut_off(replica); });
}

void CuttableNetwork::rejoin() {
  loop_->post([this] { proxies_->cut_off(std::nullopt); });
}

}  // namespace varve
