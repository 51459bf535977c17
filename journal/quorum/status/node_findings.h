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
  bool is_in_address = true;  // false: only a configuration has named the node

  // What the node has answered. A node with neither a state nor an error has not answered yet.
  bool answers = false;   // the node answers, whether it has a copy or not
  bool has_none = false;  // the node says that it has no journal of that name
  std::optional<Error> error{};
  std::optional<wire::CopyState> state{};
  std::vector<SegmentInfo> segments{};
  std::string details{};  // the node's own status, JSON; may be empty
  // By this machine's clock, the node has made `details` between these two times.
  std::uint64_t asked_wall_us = 0;
  std::uint64_t answered_wall_us = 0;
  std::optional<std::chrono::nanoseconds> round_trip{};  // the shortest

  // From the node's wire::RollCall. survey_quorum() does not ask for a roll call.
  std::vector<wire::ReplicaInfo> replicas{};
  std::vector<wire::ReplicaInfo> gone{};
  std::optional<std::string> verdict{};
  bool lacks_image = false;
  std::string share_problem{};

  // judge_answers() fills these.
  std::optional<Member> member{};  // in the newest configuration, by address
  std::string problem{};           // why there is no state, or why the copy cannot be used
  bool is_foreign = false;         // its copy is of another journal than the one that is meant
};

struct QuorumFindings {
  std::string journal;
  Uuid namespace_id;  // of the journal that is meant; nil: that is not known
  // No later answer can change which journal is meant, so a caller may keep it (R125).
  bool is_certain = false;
  std::optional<Error> ambiguity;  // why no journal is meant, although nodes have copies
  // Members in their order, then the other addresses that were asked.
  std::vector<NodeFinding> nodes;
  Configuration configuration;  // of the best log
  LogPosition end;              // of the best log: highest epoch, then highest txid
  LogPosition committed;        // the highest that any node knows of

  // Without a namespace while no copy answers.
  JournalIdentity identity() const;
  // nullptr when the node was not asked.
  const NodeFinding* node_at(const std::string& address) const;
  const Member* member(const std::string& address) const;
  // The copy that ends highest; nullptr when none answered.
  const NodeFinding* best() const;
  // Precondition: best() is nullptr. kNotFound: each node says that it has no journal of that name.
  Error why_no_copy() const;
  // The addresses of the members, then of every other node with a copy.
  std::vector<std::string> addresses() const;
};

// If `known` is nil, the nodes of the address decide which namespace is meant. A node with another
// namespace, or with an older lineage, loses its state and gets a problem.
QuorumFindings judge_answers(std::string journal, std::vector<NodeFinding> asked, Uuid known = {});

}  // namespace varve
