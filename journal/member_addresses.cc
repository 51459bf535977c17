#include "journal/member_addresses.h"

#include <algorithm>

#include "base/bytes.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"

namespace varve {

std::vector<std::string> member_addresses(const std::string& configuration, Uuid except) {
  std::vector<std::string> addresses;
  const auto decoded = decode_configuration(as_bytes(configuration));
  if (!decoded) return addresses;
  for (const Member& member : decoded->members)
    if (member.disk != except && !is_directory(member)) addresses.push_back(member.address);
  return addresses;
}

std::vector<std::string> member_addresses_of_both(const std::string& first,
                                                  const std::string& second, Uuid except) {
  std::vector<std::string> addresses = member_addresses(first, except);
  for (const std::string& address : member_addresses(second, except))
    if (std::ranges::find(addresses, address) == addresses.end()) addresses.push_back(address);
  return addresses;
}

bool is_another_node(const Configuration& configuration, const std::string& address, Uuid disk) {
  const auto member = std::ranges::find(configuration.members, address, &Member::address);
  return member != configuration.members.end() && member->disk != disk;
}

bool is_another_node(const std::string& configuration, const std::string& address, Uuid disk) {
  const Result<Configuration> decoded = decode_configuration(as_bytes(configuration));
  return decoded && is_another_node(*decoded, address, disk);
}

}  // namespace varve
