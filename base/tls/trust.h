// Whom a process accepts, by its file of authorities. Plain values, so that the doctor can compare
// those of several processes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace varve {

struct Trust {
  // The root authorities, such as "/CN=varve (key 3F2A90C1)".
  std::set<std::string> authorities;
  // Serial numbers in hex, by the authority that has revoked them.
  std::map<std::string, std::set<std::string>> revoked;
  // One line for each revocation list that has expired or has a wrong signature.
  std::vector<std::string> list_faults;
};

}  // namespace varve
