// The status of a journal node, for its pages, its metrics and `varve journal status`. Plain
// values: they are copied out of the event loop.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"
#include "journal/wire/work_findings.h"
#include "varve/types.h"

namespace varve {

inline constexpr std::array<std::uint64_t, 12> kLatencyBoundsUs = {
    250, 500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000, 1'000'000, 10'000'000};

// A node is not ready when a disk call, or its event loop, stands still for this long.
inline constexpr std::chrono::seconds kHangTime{3};

// A duration that is measured again and again, in microseconds.
struct LatencySummary {
  std::uint64_t count = 0;
  std::uint64_t sum_us = 0;
  std::array<std::uint64_t, kLatencyBoundsUs.size()> up_to{};  // durations of at most that bound
  // Of about the last minute; 0 when nothing was measured in it.
  std::uint64_t p50_us = 0;
  std::uint64_t p90_us = 0;
  std::uint64_t p99_us = 0;
  std::uint64_t max_us = 0;
};

// What one copy has done since the process began.
struct CopyCounts {
  std::uint64_t batches = 0;          // appends that were stored with one sync
  std::uint64_t batches_lagging = 0;  // of these, stored while the writer's log went further
  std::uint64_t batches_plain = 0;    // of these, stored by JournalCopy::append_now()
  std::uint64_t frames = 0;
  std::uint64_t transactions = 0;
  std::uint64_t bytes = 0;
  std::uint64_t promises = 0;
  std::uint64_t refused_old_epoch = 0;
  std::uint64_t cuts = 0;
  std::uint64_t frames_cut = 0;
  std::uint64_t pulls = 0;  // from other members, by the writer's order
  std::uint64_t frames_pulled = 0;
  std::uint64_t segments_pulled = 0;        // whose first frame was pulled
  std::uint64_t segments_pulled_whole = 0;  // of these, appended in one step
  std::uint64_t mends = 0;                  // damaged segments replaced
  std::uint64_t restarts = 0;
  std::uint64_t reopens = 0;              // of a log that had failed
  std::uint64_t settled = 0;              // unknown tails made certain
  std::uint64_t transactions_served = 0;  // to readers and other nodes
  std::uint64_t bytes_served = 0;
  std::uint64_t reads_from_disk = 0;  // of what was served; the rest was in memory
  std::uint64_t images_stored = 0;    // from a resource manager or another member
  std::uint64_t images_damaged = 0;   // found damaged, and set aside
};

struct ReignStatus {
  Epoch epoch;
  std::string writer;
  std::uint64_t since_wall_us = 0;  // its writer has been connected to this node
  // Why the reign before it ended, and for how long nobody led in between. Empty and 0 for the
  // first one since the node began.
  std::string reason;
  std::uint64_t pause_us = 0;
};

struct JournalCopyStatus {
  std::string name;
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Uuid disk;  // identity of this copy
  std::string directory;

  MemberRole role = MemberRole::kVoter;  // in the newest configuration of this copy's log
  bool member = false;                   // that configuration names this copy
  bool removed = false;                  // it was a member, and is none any more
  Configuration configuration;           // that one

  Epoch promised;
  // Name of the writer whose appends are taken; empty: unknown, or there is none.
  std::string writer;
  std::string writer_host;
  bool writer_connected = false;  // the writer of the promised epoch

  TxId first;       // oldest transaction in the log
  LogPosition end;  // last durable frame
  LogPosition committed;
  // The end of the writer's log, as it said last. This copy lags by writer_end - end.
  TxId writer_end;
  bool tail_certain = true;
  std::vector<std::string> damage;  // one line each
  std::string pulling_from;  // address of the member that sends missing frames; empty: no pull
  // Why the last pull failed; empty: it did not, or nothing is missing.
  std::string pull_problem;
  std::string failure;  // why the log cannot be used now; empty: it can

  std::uint64_t segments = 0;
  std::uint64_t disk_bytes = 0;
  std::uint64_t followers = 0;  // streams of frames to readers and other nodes

  TxId image;  // up to which the newest image goes; 0: there is none
  std::uint64_t images = 0;
  std::string image_problem;  // why newer ones do not come; empty: there are none, or they come

  std::vector<wire::ReplicaInfo> replicas;  // that are connected to this node, by name
  std::vector<ReignStatus> reigns;      // the last ten since the process began, newest first

  CopyCounts counts;
  LatencySummary sync;                    // of a batch's write with its sync
  std::uint64_t last_append_wall_us = 0;  // microseconds since 1970; 0: none yet
  // Why appends are refused although the log has not failed; empty: they are not.
  std::string refusal;
  std::vector<WorkFinding> background;  // by the replicas that this node knows
  std::string newest_damage;            // the first line of `damage` about a segment in progress
  bool is_full = false;                 // the log has found no room for its next segment
  std::string leaders_refusal;          // why the leader does not count this copy; empty: it does
  bool is_behind = false;               // see LagWatch
};

// Another node that holds members, as this node reached it last.
struct OtherNode {
  std::string address;
  bool answers = false;
  std::uint64_t since_wall_us = 0;  // of the last change of `answers`
  std::string problem;              // why it does not answer
  // Journals that it does not serve although their configuration names it.
  std::vector<std::string> missing;
  std::string verdict{};  // why it cannot store; empty: it can, or it does not tell
  std::string led_journal{};  // the journal of the question, if that node hears its writer
};

// The replica in the process of a Service.
struct OwnReplica {
  std::string journal;  // its name
  std::string problem;  // why it does not serve; empty: it leads, or follows closely
  bool found_member_without_copy = false;  // at its start, when this node had none
  struct Map {
    std::string name;
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;
  };
  std::vector<Map> maps{};  // of its state
};

struct NodeStatus {
  std::string version;
  std::string name;     // of the node, for people
  std::string address;  // host:port of the journal port
  std::string directory;
  std::uint64_t started_wall_us = 0;
  std::uint64_t now_wall_us = 0;
  Uuid boot;  // drawn at each start
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_reserve_bytes = 0;
  std::uint64_t memory_bytes = 0;  // resident
  std::uint64_t connections = 0;
  std::uint64_t refused_connections = 0;  // bad bytes, wrong certificates
  bool draining = false;
  std::uint64_t age_us = 0;  // of this status
  // For how long the node has not answered the thread of its pages; 0: it answers.
  std::uint64_t silent_us = 0;
  std::vector<OtherNode> others;            // those that were asked
  std::vector<std::string> unchecked{};     // members without a recent answer or failure
  std::vector<JournalCopyStatus> journals;  // by name
  // Journals that cannot be opened, with the reason; one line each.
  std::vector<std::string> unopened;
  // The first end of a certificate in the node's chain, in seconds since 1970; 0: no TLS.
  std::uint64_t certificate_end_s = 0;
  std::string certificate_problem;      // why no peer takes it now; empty: each peer does
  std::uint64_t dropped_log_lines = 0;  // of the daemon
  std::uint64_t segment_bytes = 0;
  std::uint64_t disk_call_us = 0;     // age of the oldest disk call that has not ended
  std::string disk_problem;           // why the last probe has failed; empty: it has not
  std::optional<OwnReplica> replica;  // nullopt: the node is not part of a Service
};

// What is wrong with a copy of a journal.
struct CopyFinding {
  bool stops_appends = false;
  std::string word;  // for the cell of a table
  std::string text;
  std::string_view part = "log";  // or "image"
};

// The one list of what can be wrong with a copy, the worst first.
std::vector<CopyFinding> judge_copy(const JournalCopyStatus& copy);

// The node's verdict on itself (protocol R99): why it cannot store; empty when it can. With `only`,
// its other open journals do not count.
std::vector<std::string> reasons_not_ready(const NodeStatus& status,
                                           const JournalCopyStatus* only = nullptr);
// The same in one line.
std::string verdict_of(const NodeStatus& status, const JournalCopyStatus* only = nullptr);
// Why a journal could not rely on this node if another node stopped now (protocol R164); empty:
// each journal could. The node may store all the same.
std::string share_problem_of(const NodeStatus& status);

}  // namespace varve
