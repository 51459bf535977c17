#include "tools/admin/node_details.h"

#include <cstdint>
#include <nlohmann/json.hpp>

namespace varve {

namespace {

using Json = nlohmann::json;

// A field that is absent is null.
const Json& field_in(const Json& object, const char* key) {
  static const Json kAbsent;
  const auto found = object.find(key);
  return found == object.end() ? kAbsent : *found;
}

std::string text_in(const Json& object, const char* key) {
  const Json& value = field_in(object, key);
  return value.is_string() ? value.get<std::string>() : std::string();
}

// 0 also for a number that no node has.
std::uint64_t number_in(const Json& object, const char* key) {
  const Json& value = field_in(object, key);
  const bool fits = value.is_number_unsigned() && value <= (std::uint64_t{1} << 53);
  return fits ? value.get<std::uint64_t>() : 0;
}

std::vector<std::string> texts_in(const Json& object, const char* key) {
  std::vector<std::string> texts;
  for (const Json& value : field_in(object, key))
    if (value.is_string()) texts.push_back(value.get<std::string>());
  return texts;
}

}  // namespace

NodeStatus parse_node_status(const std::string& details) {
  const Json status = Json::parse(details, nullptr, false);
  NodeStatus node;
  node.version = text_in(status, "version");
  node.now_wall_us = number_in(status, "now_us");
  node.certificate_end_s = number_in(status, "certificate_end_s");
  node.disk_free_bytes = number_in(status, "disk_free_bytes");
  node.disk_reserve_bytes = number_in(status, "disk_reserve_bytes");
  if (const std::string problem = text_in(status, "replica_problem"); !problem.empty())
    node.replica.emplace().problem = problem;
  return node;
}

JournalCopyStatus parse_copy_status(const std::string& details, const std::string& journal) {
  const Json status = Json::parse(details, nullptr, false);
  JournalCopyStatus copy;
  copy.member = true;  // the survey judges that, by the newest configuration
  for (const Json& one : field_in(status, "journals")) {
    if (text_in(one, "name") != journal) continue;
    copy.writer = text_in(one, "writer");
    copy.writer_host = text_in(one, "writer_host");
    copy.writer_connected = field_in(one, "writer_connected") == true;
    copy.damage = texts_in(one, "damage");
    copy.pulling_from = text_in(one, "pulling_from");
    copy.pull_problem = text_in(one, "pull_problem");
    copy.image = TxId{number_in(one, "image_txid")};
    copy.image_problem = text_in(one, "image_problem");
    copy.sync.p50_us = number_in(field_in(one, "sync"), "p50_us");
    copy.sync.p99_us = number_in(field_in(one, "sync"), "p99_us");
  }
  return copy;
}

}  // namespace varve
