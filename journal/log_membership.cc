#include "journal/log_membership.h"

#include <algorithm>
#include <set>

namespace varve {
namespace {

Configuration newest(const LocalLog& log) {
  return decode_configuration(as_bytes(log.configuration().bytes)).value_or(Configuration());
}

}  // namespace

bool names_disk(const std::string& configuration, Uuid disk) {
  const auto decoded = decode_configuration(as_bytes(configuration));
  return decoded &&
         std::ranges::any_of(decoded->members, [disk](const Member& m) { return m.disk == disk; });
}

bool names_own_disk(const LocalLog& log) {
  return names_disk(log.configuration().bytes, log.disk_id());
}

bool is_unfinished_move(const LocalLog& log) {
  return !names_own_disk(log) &&
         is_unfinished_move(log.removed(), log.end() == log.start().position, log.promised());
}

bool names_all(const LocalLog& log, const std::vector<Member>& members) {
  return newest(log).members == members;
}

bool lives_at(const LocalLog& log, const std::vector<std::string>& addresses) {
  std::set<std::string> named;
  for (const Member& member : newest(log).members) named.insert(member.address);
  return named == std::set<std::string>(addresses.begin(), addresses.end());
}

std::string home_text(const std::string& configuration) {
  const Configuration home =
      decode_configuration(as_bytes(configuration)).value_or(Configuration());
  const bool has_nodes = std::ranges::any_of(
      home.members, [](const Member& member) { return !member.address.empty(); });
  return has_nodes ? "on " + members_text(home) : "in a directory";
}

}  // namespace varve
