// What the nodes of a quorum say about their copies of one journal, and which copies can be used.
// Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "editlog/recovery/local_log_options.h"
#include "journal/wire/wire.h"

namespace varve {

struct NodeFinding {
  std::string address;
  bool is_in_address = true;  // false: only a configuration, not the URL, names the node

  // What the node has answered. A node with neither a state nor an error has not answered yet.
  bool answers = false;                    // the node answers, whether it has a copy or not
  bool has_none = false;                   // the node says that it has no journal of that name
  std::optional<Error> error{};            // why the question has failed
  std::optional<wire::CopyState> state{};  // the state of the node's copy
  std::vector<SegmentInfo> segments{};     // the segments of that copy's log
  std::string details{};                   // the node's own status, JSON; may be empty
  // When `details` was requested and when it arrived, by this machine's wall clock.
  std::uint64_t asked_wall_us = 0;
  std::uint64_t answered_wall_us = 0;
  // The shortest round trip that was measured.
  std::optional<std::chrono::nanoseconds> round_trip{};

  // The fields below come from the node's report on its replicas, wire::RollCall. They stay empty
  // in survey_quorum(), which does not ask for that report.
  std::vector<wire::ReplicaInfo> replicas{};  // the live replicas that report to the node
  std::vector<wire::ReplicaInfo> gone{};      // the replicas that have stopped reporting
  // The node's own diagnosis of its copy; empty: healthy.
  std::optional<std::string> verdict{};
  // The node has no image from which its log could be replayed.
  bool lacks_image = false;
  // Why the journal could not rely on this node if another node stopped (R164); empty: it could.
  std::string share_problem{};

  // judge_answers() sets the fields below.
  // The member with this address in the newest configuration.
  std::optional<Member> member{};
  std::string problem{};    // why there is no state, or why the copy cannot be used
  bool is_foreign = false;  // the node's copy belongs to another journal
};

struct QuorumFindings {
  std::string journal;
  // The namespace of the journal that the address names; nil if that namespace is not known.
  Uuid namespace_id;
  // True if no later answer can change `namespace_id`, so that a caller may keep that namespace
  // (R125).
  bool is_certain = false;
  // Set if nodes have copies, but the answers do not prove which journal the address names.
  std::optional<Error> ambiguity;
  // The members in the configuration's order, and then the other addresses that were asked.
  std::vector<NodeFinding> nodes;
  Configuration configuration;  // the newest configuration that the copies report
  // The end of the best log, which has the highest epoch and then the highest txid.
  LogPosition end;
  LogPosition committed;  // the highest position that any node knows to be committed

  // Returns the journal's name, namespace and lineage. The namespace is nil if no copy has
  // answered.
  JournalIdentity identity() const;
  // Returns null if the node at `address` was not asked.
  const NodeFinding* node_at(const std::string& address) const;
  const Member* member(const std::string& address) const;
  // Returns the node with the best log, or null if no copy has answered.
  const NodeFinding* best() const;
  // Explains why no copy has answered. The code is kNotFound if each node says that it has no
  // journal of that name. Precondition: best() is null.
  Error why_no_copy() const;
  // The addresses of the members, then of every other node with a copy.
  std::vector<std::string> addresses() const;
};

// Combines the answers of the nodes. `known` is the journal's namespace id. If `known` is nil, the
// nodes that the journal's address lists vote on which journal is meant (R125). A node whose copy
// has another namespace id or an older lineage gets a `problem`, and its `state` is cleared.
QuorumFindings judge_answers(std::string journal, std::vector<NodeFinding> asked, Uuid known = {});

}  // namespace varve
