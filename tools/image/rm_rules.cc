#include "tools/image/rm_rules.h"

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
    case 0x99cbffdae8a9cd7d:  // Document
      return {"key name"};
    default:
      return {};
  }
}

}  // namespace varve
