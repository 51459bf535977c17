#include "base/real/real_network.h"

#include <kj/debug.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <sstream>
#include <vector>

#include "base/kj_error.h"
#include "base/known_addresses.h"
#include "base/real/address_race.h"
#include "base/real/behind_ready.h"
#include "base/real/socket_stream.h"

namespace varve {

namespace {

// A peer whose machine is gone never closes its connections. So an idle connection is probed after
// half a minute and given up half a minute later, and so is one on which no sent byte arrives.
// The connections of a listening socket inherit its options.
template <typename Socket>
kj::Own<Socket> with_keepalive(kj::Own<Socket> stream) {
  struct Option {
    int level, name, value;
  };
  constexpr Option kOptions[] = {{SOL_SOCKET, SO_KEEPALIVE, 1},
                                 {IPPROTO_TCP, TCP_KEEPIDLE, 30},
                                 {IPPROTO_TCP, TCP_KEEPINTVL, 10},
                                 {IPPROTO_TCP, TCP_KEEPCNT, 3},
                                 {IPPROTO_TCP, TCP_USER_TIMEOUT, 60'000}};
  for (const Option& option : kOptions) {
    auto refused = kj::runCatchingExceptions([&] {
      stream->setsockopt(option.level, option.name, &option.value, sizeof(option.value));
    });
    (void)refused;  // the connection works without it
  }
  return stream;
}

class RealListener final : public Listener {
 public:
  RealListener(kj::UnixEventPort& port, kj::Own<kj::ConnectionReceiver> receiver)
      : port_(port), receiver_(with_keepalive(kj::mv(receiver))) {}

  // Out of descriptors KJ throws at once, before there is a promise.
  kj::Promise<Accepted> accept() override {
    return kj::evalNow([this] { return receiver_->accept(); })
        .then([&port = port_](kj::Own<kj::AsyncIoStream> stream) {
          return Accepted{as_socket_stream(port, kj::mv(stream)), {}};
        });
  }
  unsigned port() const override { return receiver_->getPort(); }

 private:
  kj::UnixEventPort& port_;
  mutable kj::Own<kj::ConnectionReceiver> receiver_;
};

class ListenerOnLoop final : public Listener {
 public:
  ListenerOnLoop(kj::UnixEventPort& port, kj::Own<Listener> inner)
      : port_(port), inner_(kj::mv(inner)) {}

  kj::Promise<Accepted> accept() override { return inner_->accept(); }
  unsigned port() const override { return inner_->port(); }

  // The kernel reports descriptors in the order in which they became ready. A timer overtakes them.
  kj::Promise<void> when_caught_up() override {
    using Observer = kj::UnixEventPort::FdObserver;
    if (!observer_) {
      marker_ = kj::AutoCloseFd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
      if (marker_.get() < 0) return kj::READY_NOW;
      observer_.emplace(port_, marker_.get(), Observer::OBSERVE_READ);
    }
    eventfd_t count = 0;
    ::eventfd_read(marker_.get(), &count);
    ::eventfd_write(marker_.get(), 1);
    return behind_ready(observer_->whenBecomesReadable());
  }

 private:
  kj::AutoCloseFd marker_;
  std::optional<kj::UnixEventPort::FdObserver> observer_;
  kj::UnixEventPort& port_;
  kj::Own<Listener> inner_;
};

bool has_ipv6() {
  const kj::AutoCloseFd socket(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return socket.get() >= 0 || errno != EAFNOSUPPORT;
}

// KJ joins the addresses of a name by commas, and connects to one after the other, however long
// each is silent.
std::vector<std::string> each_of(kj::NetworkAddress& addresses) {
  std::istringstream all(addresses.toString().cStr());
  std::vector<std::string> each;
  for (std::string one; std::getline(all, one, ',');) each.push_back(std::move(one));
  return each;
}

}  // namespace

Task<kj::Own<kj::AsyncIoStream>> RealNetwork::reach(std::string address) {
  kj::Own<kj::NetworkAddress> named = co_await network_.parseAddress(address.c_str());
  const std::vector<std::string> each = each_of(*named);
  if (each.size() < 2) co_return co_await named->connect();
  std::vector<kj::Own<kj::NetworkAddress>> addresses;
  for (const std::string& one : each) {
    kj::Own<kj::NetworkAddress> parsed = co_await network_.parseAddress(one.c_str());
    addresses.push_back(kj::mv(parsed));
  }
  co_return co_await connect_to_first(clock_, std::move(addresses));
}

kj::Promise<kj::Own<kj::AsyncIoStream>> RealNetwork::connect(std::string address) {
  using Connected = kj::Promise<kj::Own<kj::AsyncIoStream>>;
  return Connected(reach(std::move(address)))
      .then([this](kj::Own<kj::AsyncIoStream> stream) {
        return as_socket_stream(port_, with_keepalive(kj::mv(stream)));
      })
      .catch_([](kj::Exception&& cause) -> Connected { return disconnected(cause_of(cause)); });
}

kj::Own<kj::AsyncIoStream> RealNetwork::adopt(kj::AutoCloseFd socket) {
  return socket_stream_of(port_, kj::mv(socket));
}

kj::Own<Listener> RealNetwork::on_this_loop(kj::Own<Listener> listener) {
  return kj::heap<ListenerOnLoop>(port_, kj::mv(listener));
}

kj::Promise<kj::Own<Listener>> RealNetwork::listen(std::string address) {
  using Listening = kj::Promise<kj::Own<Listener>>;
  // KJ opens a socket of IPv6 for *, which a kernel may be built or booted without.
  if (address.starts_with("*:") && !has_ipv6()) address.replace(0, 1, "0.0.0.0");
  // A socket stays where it was bound, so an old address is used only when the look-up fails.
  kj::Promise<void> confirmed = kj::READY_NOW;
  if (KnownAddresses* known = KnownAddresses::of(*this))
    confirmed = known->confirm(address.substr(0, address.rfind(':')));
  return confirmed.then([this, address] { return network_.parseAddress(address.c_str()); })
      .then([this](kj::Own<kj::NetworkAddress> parsed) -> kj::Own<Listener> {
        return on_this_loop(kj::heap<RealListener>(port_, parsed->listen()));
      })
      .catch_([](kj::Exception&& cause) -> Listening { return disconnected(cause_of(cause)); });
}

}  // namespace varve
