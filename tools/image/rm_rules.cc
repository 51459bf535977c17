#include "tools/image/rm_rules.h"

#include <sstream>

#include "tools/view/element.h"

namespace varve {

std::vector<std::string> rm_rules(std::uint64_t type_id) {
  const std::string ended = "(state = finished or state = failed or state = killed)";
  const std::string ends_without_time = "never finishTime = 0 and " + ended;
  const std::string time_without_end = "never finishTime > 0 and not " + ended;
  switch (type_id) {
    case 0x88baeec9d7f8bc7c:  // Meta
      return {"key", "never amrm.next and not amrm.current"};
    case 0xb4f6c8dae2135968:  // Application
      return {"key clusterTimestamp id", ends_without_time, time_without_end};
    case 0xefe1b59fadce2f73:  // Attempt
      return {"key clusterTimestamp applicationId number",
              "clusterTimestamp applicationId -> applications", time_without_end};
    case 0xb3c5f9d4e2a36d77:  // DelegationToken
      return {"key sequenceNumber", "masterKeyId -> delegation_keys"};
    case 0xc4d6aae5f3b47e78:  // MasterKey
      return {"key id"};
    case 0xe6f8cca7b5d69a7a:  // Reservation
      return {"key plan clusterTimestamp id"};
    default:
      return {};
  }
}

std::string key_of_yarn_name(const std::string& name) {
  const bool is_application = name.starts_with("application_");
  if (!is_application && !name.starts_with("appattempt_")) return name;
  std::string key = is_application ? "applications" : "attempts";
  std::istringstream parts(name.substr(name.find('_') + 1));
  for (std::string part; std::getline(parts, part, '_');) {
    const auto number = number_from_text<std::uint64_t>(part);
    if (!number) return name;
    key.append("/").append(std::to_string(*number));
  }
  return key;
}

}  // namespace varve
