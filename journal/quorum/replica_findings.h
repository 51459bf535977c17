// Which replicas there are, and which one leads, by what the nodes of their journal say. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/quorum/redundancy.h"
#include "journal/wire/wire.h"
#include "journal/wire/work_findings.h"

namespace varve {

// What one node said last.
struct NodeRollCall {
  std::string address;
  std::optional<wire::RollCall> said;  // nullopt: `problem` says why, or it was not asked yet
  std::string problem;
  ErrorCode code = ErrorCode::kIo;  // of that problem
};

struct FoundReplica {
  wire::ReplicaInfo info;
  std::string node;           // to which it is connected
  std::vector<Uuid> disks{};  // of all such nodes
};

struct FoundNode {
  Member member;
  bool answers = false;  // with the member's disk; the fields below are of that answer
  std::string name{};
  // Why no tool counts on it, as the rest of a sentence; empty: it counts.
  std::string problem = "does not answer";
  bool tells_verdict = false;  // false: it is older than 0.4.0
  bool hears_writer = false;
  TxId end{};
  std::optional<LoneCopy> alone{};
  bool lacks_image = false;
};

// A member, or a replica that was there within the last day.
struct LevelReader {
  std::string name;
  std::uint32_t level = 0;  // of the logs that it reads; 0: it does not answer
};

struct ReplicaFindings {
  std::string journal;
  std::vector<FoundReplica> replicas;   // by name
  Configuration configuration;          // the newest
  std::size_t answering = 0;            // voters
  std::size_t hearing = 0;              // voters that take a writer for alive
  std::string writer;                   // that one
  std::vector<std::string> problems;    // of nodes, one line each
  std::vector<wire::ReplicaInfo> gone;  // within the last day; `since_wall_us`: when they left
  std::vector<LevelReader> readers;
  std::optional<Error> no_leader;             // of a journal without nodes: why nobody leads
  std::vector<FoundNode> nodes;               // the members
  TxId committed;                             // the highest that a member knows of
  std::optional<wire::ReplicaInfo> engine{};  // a writer that leaves notes, and is no replica
  // The first of `problems` about a node that answers with another member's disk; empty: none does.
  std::string swapped_disk{};
  // Each node answers, and refuses the caller or has no journal of that name.
  std::optional<Error> refusal{};
  bool lacks_image = false;  // of a journal without nodes: a tool has looked, and found none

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
  // "rm1" also stands for the one replica whose name begins with "rm1.".
  std::string full_name(const std::string& typed) const;
  // Precondition: no writer lives, and there are replicas.
  Error why_none_stands() const;
  // How many transactions another replica has applied, or a member knows to be committed, and this
  // replica has not applied.
  std::uint64_t behind(const wire::ReplicaInfo& replica) const;
  // Protocol R114. nullopt: no loss of an image is known.
  std::optional<std::string> why_no_host_starts() const;
  Redundancy redundancy() const;
  std::vector<WorkFinding> background() const;
  // Those that could not go on with a log of that level; one line each.
  std::vector<std::string> who_cannot_read(std::uint32_t level) const;
  // The same for the program of the leader; none when there is no leader.
  std::vector<std::string> who_holds_up_the_upgrade() const;
  // See check_none_is_newer().
  Result<void> check_leader_is_newest(bool without_gone) const;
};

// FoundNode::problem of a node with this verdict on itself.
inline std::string problem_by_verdict(const std::string& verdict) {
  return verdict.empty() ? "" : "is not ready: " + verdict;
}

ReplicaFindings find_replicas(std::string journal, const std::deque<NodeRollCall>& nodes);

}  // namespace varve
