// The one picture of a journal's health: its nodes, if it has any, and its replicas. A survey fills
// it, or a node from its own status. The status commands, `safe-to-stop`, the doctor, the pages and
// the metrics print it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/quorum/status/node_findings.h"
#include "journal/quorum/status/redundancy.h"
#include "journal/wire/wire.h"
#include "journal/wire/work_findings.h"

namespace varve {

struct FoundReplica {
  wire::ReplicaInfo info;
  std::string node;           // to which it is connected
  std::vector<Uuid> disks{};  // of all such nodes
};

struct ReplicaFindings : QuorumFindings {
  std::vector<FoundReplica> replicas;   // by name
  std::size_t answering = 0;            // voters
  std::size_t hearing = 0;              // voters that take a writer for alive
  std::string writer;                   // that one
  std::vector<std::string> problems;    // of nodes, one line each
  std::vector<wire::ReplicaInfo> gone;  // within the last day; `since_wall_us`: when they left
  std::optional<Error> no_leader;       // of a journal without nodes: why nobody leads
  // The first of `problems` about a node that answers with another member's disk; empty: none does.
  std::string swapped_disk{};
  // Each node answers, and refuses the caller or has no journal of that name.
  std::optional<Error> refusal{};

  // Only a ClusterSurvey fills these, because it tries a write and looks for an image.
  // By a member's address: why it has not stored the test record. That may pass by itself.
  std::map<std::string, std::string> lagging{};
  std::string untried{};     // why there is no test record; empty: there is one, or none is needed
  bool lacks_image = false;  // of a journal without nodes
  std::string images_unread{};  // why the images could not be looked at

  // False for a journal without nodes, and while no node answers with a copy.
  bool has_members() const { return !configuration.members.empty(); }
  // The node that answers with the member's disk, at any address but that of another member.
  // nullptr: there is none.
  const NodeFinding* answer_of(const Member& member) const;
  // Why no tool counts on the member, as the rest of a sentence; empty: it counts.
  std::string why_not_counted(const Member& member) const;

  // The active replica of the newest reign, when a majority of the voters hears it. nullptr: none
  // leads.
  const FoundReplica* leader() const;
  // nullptr: it is connected to no node that answers.
  const FoundReplica* find(const std::string& name) const;
  // By what it has tried (protocol R92), and only while enough nodes can store.
  bool can_take_over(const wire::ReplicaInfo& replica) const;
  // Precondition: there is no leader.
  Error why_nobody_leads() const;
  // The same after "nobody leads", or after "cannot tell who leads" where proof is lacking.
  Error lack_of_leader() const;
  // Precondition: no writer lives, and there are replicas.
  Error why_none_stands() const;
  // How many transactions another replica has applied, or a member knows to be committed, and this
  // replica has not applied.
  std::uint64_t behind(const wire::ReplicaInfo& replica) const;
  // Protocol R114. nullopt: no loss of an image is known.
  std::optional<std::string> why_no_host_starts() const;
  Redundancy redundancy() const;
  std::vector<WorkFinding> background() const;
  // Who lacks the version of the leader's program; one line each. None when there is no leader.
  std::vector<std::string> who_holds_up_the_upgrade() const;
  // See check_none_is_newer().
  Result<void> check_leader_is_newest(bool without_gone) const;
};

ReplicaFindings find_replicas(QuorumFindings quorum);

// Why the quorum could not serve a writer now; nullopt when it could. Nodes with a problem do not
// count.
std::optional<Error> objection_to_writing(const ReplicaFindings& findings);

}  // namespace varve
