#include "bench/cluster/cuttable_network.h"

#include <fmt/format.h>
#include <kj/async-io.h>
#include <netinet/in.h>

#include <chrono>
#include <optional>
#include <utility>

#include "base/result.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "bench/cluster/connection_owner.h"

namespace varve {
namespace {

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
    co_await there.then(close_half).exclusiveJoin(back.then(close_half));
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
