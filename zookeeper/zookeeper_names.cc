#include "zookeeper/zookeeper_names.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace varve {

ZooKeeperNames::ZooKeeperNames(const std::string& servers) {
  std::istringstream list(servers);
  for (std::string server; std::getline(list >> std::ws, server, ',');) {
    if (server.empty()) continue;
    const std::size_t colon = server.rfind(':');
    std::string host = server.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    servers_.push_back(
        {std::move(host), colon == std::string::npos ? "2181" : server.substr(colon + 1), {}, ""});
  }
}

void ZooKeeperNames::look_up() {
  addrinfo wanted{};
  wanted.ai_flags = AI_ADDRCONFIG;  // as ZooKeeper's client does
  wanted.ai_socktype = SOCK_STREAM;
  for (Server& server : servers_) {
    addrinfo* found = nullptr;
    const int code = ::getaddrinfo(server.host.c_str(), nullptr, &wanted, &found);
    const std::lock_guard lock(mutex_);
    server.failure = code == 0 ? "" : ::gai_strerror(code);
    if (code != 0) continue;
    server.numbers.clear();
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
      std::array<char, NI_MAXHOST> number{};
      if (::getnameinfo(one->ai_addr, one->ai_addrlen, number.data(), number.size(), nullptr, 0,
                        NI_NUMERICHOST) == 0)
        server.numbers.emplace_back(number.data());
    }
    ::freeaddrinfo(found);
  }
}

std::vector<std::string> ZooKeeperNames::addresses() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> all;
  for (const Server& server : servers_) {
    for (std::string address : server.numbers) {
      address.append(":").append(server.port);
      if (std::ranges::find(all, address) == all.end()) all.push_back(std::move(address));
    }
  }
  return all;
}

std::string ZooKeeperNames::problem() const {
  const std::lock_guard lock(mutex_);
  std::string text;
  for (const Server& server : servers_) {
    if (server.failure.empty()) continue;
    text += "; the name " + server.host + " cannot be looked up: " + server.failure;
    if (!server.numbers.empty()) text += ", so its last address is used";
  }
  return text;
}

}  // namespace varve
