#include "store/zk/zookeeper_names.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/loopback.h"
#include "base/name_service.h"

namespace varve {

ZooKeeperNames::ZooKeeperNames(const std::string& servers) {
  std::istringstream list(servers);
  for (std::string server; std::getline(list >> std::ws, server, ',');) {
    if (server.empty()) continue;
    const std::size_t colon = server.rfind(':');
    std::string host = server.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    servers_.push_back(
        {std::move(host), colon == std::string::npos ? "2181" : server.substr(colon + 1)});
  }
}

bool ZooKeeperNames::are_on_loopback() const {
  return std::ranges::all_of(servers_, is_loopback_host, &Server::host);
}

void ZooKeeperNames::look_up() {
  for (const Server& server : servers_) cache_.note(server.host, ask_name_service(server.host));
}

std::vector<std::string> ZooKeeperNames::addresses() const {
  std::vector<std::string> all;
  for (const Server& server : servers_) {
    for (std::string address : cache_.find(server.host).addresses) {
      address.append(":").append(server.port);
      if (std::ranges::find(all, address) == all.end()) all.push_back(std::move(address));
    }
  }
  return all;
}

std::string ZooKeeperNames::problem() const {
  std::string text;
  for (const Server& server : servers_) {
    const AddressCache::Found found = cache_.find(server.host);
    if (found.fault.empty()) continue;
    text += "; the name " + server.host + " cannot be looked up: " + found.fault;
    if (!found.addresses.empty()) text += ", so its last address is used";
  }
  return text;
}

}  // namespace varve
