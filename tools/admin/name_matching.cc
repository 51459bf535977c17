#include "tools/admin/name_matching.h"

#include <optional>
#include <vector>

#include "base/host_port.h"

namespace varve {
namespace {

bool names_address_or_host(const std::string& typed, const std::string& address) {
  const std::optional<HostPort> parsed = parse_host_port(address);
  if (!parsed || typed.empty()) return false;
  if (is_same_address(typed, address)) return true;
  const std::string host = plain_host_name(parsed->host);
  const std::string wanted = plain_host_name(typed);
  return host == wanted || (!parsed->is_ip_address() && host.starts_with(wanted + "."));
}

std::vector<wire::ReplicaInfo> present_and_gone(const ReplicaFindings& findings) {
  std::vector<wire::ReplicaInfo> all = findings.gone;
  for (const FoundReplica& replica : findings.replicas) all.push_back(replica.info);
  return all;
}

}  // namespace

std::set<std::string> replicas_at(const ReplicaFindings& findings, const std::string& typed) {
  std::set<std::string> names;
  for (const wire::ReplicaInfo& replica : present_and_gone(findings))
    if (names_address_or_host(typed, replica.address)) names.insert(replica.name);
  return names;
}

std::set<std::string> replicas_named(const ReplicaFindings& findings, const std::string& typed) {
  std::set<std::string> names = replicas_at(findings, typed);
  for (const wire::ReplicaInfo& replica : present_and_gone(findings)) {
    if (replica.name == typed) return {typed};
    if (replica.name.starts_with(typed + ".")) names.insert(replica.name);
  }
  return names;
}

std::set<std::string> nodes_named(const ReplicaFindings& findings, const std::string& typed) {
  std::set<std::string> addresses;
  for (const Member& member : findings.configuration.members) {
    const NodeFinding* node = findings.answer_of(member);
    if ((node != nullptr && node->state->node_name == typed) ||
        names_address_or_host(typed, member.address))
      addresses.insert(member.address);
  }
  return addresses;
}

}  // namespace varve
