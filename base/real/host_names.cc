#include "base/real/host_names.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <kj/debug.h>
#include <kj/io.h>
#include <kj/vector.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/name_service.h"
#include "base/start_thread.h"

namespace varve {

namespace {

// Written by the thread, then read by the loop.
struct Answer {
  std::mutex mutex;
  Result<KnownAddresses::Addresses> found;
};

Result<KnownAddresses::Addresses> look_up(const std::string& host) {
  // RFC 6761 reserves these names for loopback, but glibc asks the name server for them.
  if (plain_host_name(host).ends_with(".localhost")) return KnownAddresses::Addresses{"127.0.0.1"};
  return ask_name_service(host);
}

kj::Promise<Result<KnownAddresses::Addresses>> look_up_in_a_thread(kj::LowLevelAsyncIoProvider& io,
                                                                   const std::string& host) {
  using Found = Result<KnownAddresses::Addresses>;
  auto looking = kj::evalNow([&]() -> kj::Promise<Found> {
    int ends[2];
    KJ_SYSCALL(::pipe2(ends, O_CLOEXEC));
    auto end_of_thread = std::make_shared<kj::AutoCloseFd>(ends[1]);
    using Io = kj::LowLevelAsyncIoProvider;
    auto input = io.wrapInputFd(ends[0], Io::TAKE_OWNERSHIP | Io::ALREADY_CLOEXEC);
    auto answer = std::make_shared<Answer>();
    // The thread writes nothing to the pipe. When the thread ends, its end of the pipe is closed:
    // that says that the answer is there.
    auto look = [answer, host, end = std::move(end_of_thread)] {
      Found found = look_up(host);
      const std::lock_guard lock(answer->mutex);
      answer->found = std::move(found);
    };
    const Result<void> started = start_thread([&] { std::thread(std::move(look)).detach(); });
    if (!started) return Found(fail(ErrorCode::kIo, started.error().text()));
    auto nothing = kj::heap<char>();
    auto answered = input->tryRead(nothing.get(), 1, 1);
    return answered.attach(kj::mv(input), kj::mv(nothing)).then([answer](std::size_t) -> Found {
      const std::lock_guard lock(answer->mutex);
      return answer->found;
    });
  });
  return looking.catch_(
      [](kj::Exception&& cause) -> Found { return fail(ErrorCode::kIo, cause_of(cause)); });
}

// `ip` is as getnameinfo() writes it: an IPv6 address may end with % and its interface.
kj::Own<kj::NetworkAddress> socket_address(kj::Network& network, const std::string& ip,
                                           std::uint16_t port) {
  sockaddr_in four{};
  four.sin_family = AF_INET;
  four.sin_port = htons(port);
  if (::inet_pton(AF_INET, ip.c_str(), &four.sin_addr) == 1)
    return network.getSockaddr(&four, sizeof four);
  sockaddr_in6 six{};
  six.sin6_family = AF_INET6;
  six.sin6_port = htons(port);
  const std::size_t percent = ip.find('%');
  if (::inet_pton(AF_INET6, ip.substr(0, percent).c_str(), &six.sin6_addr) != 1)
    kj::throwFatalException(disconnected(fmt::format("{} is no IP address", ip)));
  if (percent != std::string::npos) {
    const std::string scope = ip.substr(percent + 1);
    if (std::from_chars(scope.data(), scope.data() + scope.size(), six.sin6_scope_id).ec !=
        std::errc())
      six.sin6_scope_id = ::if_nametoindex(scope.c_str());
  }
  return network.getSockaddr(&six, sizeof six);
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored \
    "-Wnon-virtual-dtor"  // kj::NetworkAddress has no virtual destructor either
// The addresses of one name: connects to the first one that can be reached.
class Addresses final : public kj::NetworkAddress {
 public:
  Addresses(std::string name, kj::Array<kj::Own<kj::NetworkAddress>> all, const LogSink& log)
      : name_(std::move(name)), all_(kj::mv(all)), log_(log) {}

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect() override { return connect_from(0); }
  kj::Own<kj::ConnectionReceiver> listen() override {
    kj::Own<kj::ConnectionReceiver> receiver = all_[0]->listen();
    const std::string asked = all_[0]->toString().cStr();
    const std::string bound =
        fmt::format("{}:{}", asked.substr(0, asked.rfind(':')), receiver->getPort());
    log_(LogLevel::kInfo, fmt::format("listening at {}, the address of {}", bound, name_));
    const std::optional<HostPort> parsed = parse_host_port(bound);
    if (parsed && parsed->is_loopback() && !HostPort{name_}.is_loopback())
      log_(LogLevel::kWarning,
           fmt::format("the name {} gave the loopback address {}, which no other machine reaches: "
                       "listen at 0.0.0.0:{}, or correct /etc/hosts",
                       name_, parsed->host, parsed->port));
    return receiver;
  }
  kj::Own<kj::NetworkAddress> clone() override {
    auto copies = KJ_MAP(one, all_) {
      return one->clone();
    };
    return kj::heap<Addresses>(name_, kj::mv(copies), log_);
  }
  kj::String toString() override {
    const auto texts = KJ_MAP(one, all_) {
      return one->toString();
    };
    return kj::strArray(texts, ",");
  }

 private:
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect_from(std::size_t index) {
    auto connecting = all_[index]->connect();
    if (index + 1 == all_.size()) return connecting;
    return connecting.catch_([this, index](kj::Exception&&) { return connect_from(index + 1); });
  }

  std::string name_;
  kj::Array<kj::Own<kj::NetworkAddress>> all_;
  const LogSink& log_;
};
#pragma GCC diagnostic pop

bool is_name(const std::string& host) {
  return std::ranges::any_of(
             host, [](char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; }) &&
         host.find_first_of(":*/[]") == std::string::npos;
}

std::optional<std::uint16_t> port_in(const std::string& text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return port;
}

}  // namespace

HostNames::HostNames(kj::Network& network, kj::LowLevelAsyncIoProvider& io, Clock& clock,
                     const LogSink& log)
    : network_(network),
      log_(log),
      known_(
          clock, [&io](const std::string& host) { return look_up_in_a_thread(io, host); }, log) {
  known_.serve_this_loop();
}

kj::Promise<kj::Own<kj::NetworkAddress>> HostNames::parseAddress(kj::StringPtr address,
                                                                 kj::uint port_hint) {
  const std::string text = address.cStr();
  const std::size_t colon = text.rfind(':');
  const std::string host = text.substr(0, colon);
  const auto port = port_in(colon == std::string::npos ? std::string() : text.substr(colon + 1));
  if (!is_name(host) || !port) return network_.parseAddress(address, port_hint);
  using Found = Result<KnownAddresses::Addresses>;
  return known_.find(host).then(
      [this, host, port = *port](Found&& found) -> kj::Own<kj::NetworkAddress> {
        if (!found) kj::throwFatalException(disconnected(found.error().text()));
        auto all = KJ_MAP(ip, *found) {
          return socket_address(network_, ip, port);
        };
        return kj::heap<Addresses>(host, kj::mv(all), log_);
      });
}

}  // namespace varve
