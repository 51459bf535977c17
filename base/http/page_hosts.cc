#include "base/http/page_hosts.h"

#include <algorithm>

#include "base/host_port.h"

namespace varve {

PageHosts::PageHosts(std::vector<std::string> names) {
  for (const std::string& name : names) names_.push_back(plain_host_name(name));
}

bool PageHosts::allow(std::string_view host) const {
  auto asked = parse_host_port(host);
  if (!asked) asked = parse_host_port(std::string(host) + ":80");
  if (!asked) return false;
  const std::string name = plain_host_name(asked->host);
  return asked->is_ip_address() || name == "localhost" || name.ends_with(".localhost") ||
         std::find(names_.begin(), names_.end(), name) != names_.end();
}

}  // namespace varve
