// The names by which YARN calls applications, attempts, jobs and containers.
#pragma once

#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include "library/json/element.h"

namespace varve {

// "applications/1700000000000/7" for "application_1700000000000_0007" and for its job.
// "attempts/1700000000000/7/1" for an attempt and for its containers, which have no records of
// their own. Any other text stays as it is.
inline std::string key_of_yarn_name(const std::string& name) {
  std::vector<std::string> parts;
  std::istringstream text(name);
  for (std::string part; std::getline(text, part, '_');) parts.push_back(part);
  if (parts.empty()) return name;
  const std::string kind = parts.front();
  parts.erase(parts.begin());
  const bool is_container = kind == "container";
  if (is_container && !parts.empty() && parts.front().starts_with('e'))
    parts.erase(parts.begin());  // the resource manager's epoch
  if (is_container && parts.size() != 4) return name;
  if (is_container) parts.pop_back();
  const bool is_application = kind == "application" || kind == "job";
  if (!is_application && !is_container && kind != "appattempt") return name;
  std::string key = is_application ? "applications" : "attempts";
  for (const std::string& part : parts) {
    const auto number = number_from_text<std::uint64_t>(part);
    if (!number) return name;
    key.append("/").append(std::to_string(*number));
  }
  return parts.empty() ? name : key;
}

}  // namespace varve
