#include "journal/health/metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/uuid.h"
#include "journal/directory_member.h"
#include "journal/health/health_output.h"
#include "journal/health/judge.h"
#include "journal/health/prometheus_writer.h"
#include "journal/health/work_output.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {

namespace {

double seconds(std::uint64_t us) {
  return static_cast<double>(us) / 1e6;
}

// A metric of the node.
struct NodeFamily {
  std::string_view name;
  std::string_view type;
  std::string_view help;
  std::uint64_t (*value)(const NodeStatus& status);
};

constexpr NodeFamily kNodeFamilies[] = {
    {"varve_journal_node_ready", "gauge",
     "1 when the node takes appends, votes and has caught up, else 0; /readyz says why not.",
     [](const NodeStatus& s) -> std::uint64_t {
       return reasons_not_ready(s).empty() && share_problem_of(s).empty() ? 1 : 0;
     }},
    {"varve_journal_node_draining", "gauge", "1 while the node is being stopped.",
     [](const NodeStatus& s) -> std::uint64_t { return s.draining ? 1 : 0; }},
    {"varve_journal_node_journals", "gauge", "Journals that are open.",
     [](const NodeStatus& s) -> std::uint64_t { return s.journals.size(); }},
    {"varve_journal_node_unopened_journals", "gauge", "Journals that cannot be opened.",
     [](const NodeStatus& s) -> std::uint64_t { return s.unopened.size(); }},
    {"varve_journal_node_disk_free_bytes", "gauge", "Free space on the disk of the journals.",
     [](const NodeStatus& s) { return s.disk_free_bytes; }},
    {"varve_journal_node_disk_reserve_bytes", "gauge",
     "With less free space than this the node is not ready.",
     [](const NodeStatus& s) { return s.disk_reserve_bytes; }},
    {"varve_journal_node_memory_bytes", "gauge", "Resident memory of the process.",
     [](const NodeStatus& s) { return s.memory_bytes; }},
    {"varve_journal_node_dropped_log_lines_total", "counter",
     "Log lines that the daemon dropped: too many, or their reader did not take them.",
     [](const NodeStatus& s) { return s.dropped_log_lines; }},
    {"varve_journal_node_connections", "gauge", "Connections of writers, readers and other nodes.",
     [](const NodeStatus& s) { return s.connections; }},
    {"varve_journal_node_silent_members", "gauge", "Other members that do not answer this node.",
     [](const NodeStatus& s) {
       return static_cast<std::uint64_t>(
           std::ranges::count_if(s.others, [](const OtherNode& other) { return !other.answers; }));
     }},
    {"varve_journal_node_refused_connections_total", "counter",
     "Connections refused or closed: malformed bytes, a wrong certificate, or too many "
     "connections.",
     [](const NodeStatus& s) { return s.refused_connections; }},
    {"varve_journal_node_certificate_end_timestamp_seconds", "gauge",
     "When the first certificate of the node's chain expires, in seconds since 1970; 0: no TLS.",
     [](const NodeStatus& s) { return s.certificate_end_s; }},
};

// A metric of each journal.
struct JournalFamily {
  std::string_view name;
  std::string_view type;
  std::string_view help;
  std::uint64_t (*value)(const JournalCopyStatus& journal);
};

using Journal = JournalCopyStatus;
constexpr JournalFamily kJournalFamilies[] = {
    {"varve_journal_promised_epoch", "gauge",
     "Highest epoch that this copy has promised; writers of older epochs are refused.",
     [](const Journal& j) { return j.promised.value; }},
    {"varve_journal_last_writer_epoch", "gauge", "Epoch of the last durable frame.",
     [](const Journal& j) { return j.end.epoch.value; }},
    {"varve_journal_writer_connected", "gauge",
     "1 while a writer of the promised epoch is connected.",
     [](const Journal& j) -> std::uint64_t { return j.writer_connected ? 1 : 0; }},
    {"varve_journal_first_txid", "gauge", "Oldest transaction in the log.",
     [](const Journal& j) { return j.first.value; }},
    {"varve_journal_end_txid", "gauge", "Last durable transaction.",
     [](const Journal& j) { return j.end.txid.value; }},
    {"varve_journal_committed_txid", "gauge", "Last transaction known to be committed.",
     [](const Journal& j) { return j.committed.txid.value; }},
    {"varve_journal_lag_transactions", "gauge", "Transactions that this copy is behind its writer.",
     lag_of},
    {"varve_journal_member", "gauge", "1 when the newest configuration in the log names this copy.",
     [](const Journal& j) -> std::uint64_t { return j.member ? 1 : 0; }},
    {"varve_journal_tail_certain", "gauge",
     "0 when the node cannot tell where its log ends, else 1.",
     [](const Journal& j) -> std::uint64_t { return j.tail_certain ? 1 : 0; }},
    {"varve_journal_failed", "gauge",
     "1 when an error has stopped the log: it takes no more appends.",
     [](const Journal& j) -> std::uint64_t { return j.failure.empty() ? 0 : 1; }},
    {"varve_journal_damage", "gauge", "Corrupt parts that are known and not repaired yet.",
     [](const Journal& j) -> std::uint64_t { return j.damage.size(); }},
    {"varve_journal_pulling", "gauge",
     "1 while the copy fetches missing segments from another member.",
     [](const Journal& j) -> std::uint64_t { return j.pulling_from.empty() ? 0 : 1; }},
    {"varve_journal_segments", "gauge", "Segment files.",
     [](const Journal& j) { return j.segments; }},
    {"varve_journal_disk_bytes", "gauge", "Bytes of the log on disk.",
     [](const Journal& j) { return j.disk_bytes; }},
    {"varve_journal_followers", "gauge", "Streams of committed frames to readers.",
     [](const Journal& j) { return j.followers; }},
    {"varve_journal_image_txid", "gauge",
     "Last transaction in the newest image; 0: there is no image.",
     [](const Journal& j) { return j.image.value; }},
    {"varve_journal_images", "gauge", "Images beside the log.",
     [](const Journal& j) { return j.images; }},
    {"varve_journal_images_stored_total", "counter",
     "Images received from a replica or another member.",
     [](const Journal& j) { return j.counts.images_stored; }},
    {"varve_journal_images_damaged_total", "counter",
     "Images that were found corrupt and set aside.",
     [](const Journal& j) { return j.counts.images_damaged; }},
    {"varve_journal_batches_total", "counter", "Batches stored: appends that share one sync.",
     [](const Journal& j) { return j.counts.batches; }},
    {"varve_journal_lagging_batches_total", "counter",
     "Batches stored while the copy was behind its writer.",
     [](const Journal& j) { return j.counts.batches_lagging; }},
    {"varve_journal_frames_total", "counter", "Frames stored.",
     [](const Journal& j) { return j.counts.frames; }},
    {"varve_journal_transactions_total", "counter", "Transactions stored.",
     [](const Journal& j) { return j.counts.transactions; }},
    {"varve_journal_bytes_total", "counter", "Bytes of the frames stored.",
     [](const Journal& j) { return j.counts.bytes; }},
    {"varve_journal_promises_total", "counter", "Promises given to writers.",
     [](const Journal& j) { return j.counts.promises; }},
    {"varve_journal_refused_old_epoch_total", "counter", "Requests of writers whose term is over.",
     [](const Journal& j) { return j.counts.refused_old_epoch; }},
    {"varve_journal_cuts_total", "counter",
     "Number of times that the tail of an older epoch was truncated.",
     [](const Journal& j) { return j.counts.cuts; }},
    {"varve_journal_frames_cut_total", "counter", "Frames removed by these truncations.",
     [](const Journal& j) { return j.counts.frames_cut; }},
    {"varve_journal_segments_pulled_total", "counter", "Segments fetched from other members.",
     [](const Journal& j) { return j.counts.segments_pulled; }},
    {"varve_journal_segments_mended_total", "counter",
     "Corrupt segments repaired from other members.",
     [](const Journal& j) { return j.counts.mends; }},
    {"varve_journal_served_transactions_total", "counter",
     "Transactions sent to readers and other nodes.",
     [](const Journal& j) { return j.counts.transactions_served; }},
    {"varve_journal_served_bytes_total", "counter",
     "Bytes of the frames sent to readers and other nodes.",
     [](const Journal& j) { return j.counts.bytes_served; }},
    {"varve_journal_served_from_disk_total", "counter",
     "Reads for readers and other nodes that needed a file, because memory did not hold the "
     "frames.",
     [](const Journal& j) { return j.counts.reads_from_disk; }},
    {"varve_journal_removed", "gauge", "1 when this copy was removed from the members.",
     [](const Journal& j) -> std::uint64_t { return j.removed ? 1 : 0; }},
    {"varve_journal_image_fetch_failing", "gauge",
     "1 while this copy cannot fetch the newest image from another member.",
     [](const Journal& j) -> std::uint64_t { return j.image_problem.empty() ? 0 : 1; }},
};

// A metric of all copies of a journal, as this node knows them.
struct CopiesFamily {
  std::string_view name;
  std::string_view help;
  std::uint64_t (*value)(const Redundancy& copies);
};

constexpr CopiesFamily kCopiesFamilies[] = {
    {"varve_journal_voters", "Members that vote.",
     [](const Redundancy& r) -> std::uint64_t { return voters_of(r.configuration); }},
    {"varve_journal_ballot", "1 when two voters have a tie-breaker record at an arbiter.",
     [](const Redundancy& r) -> std::uint64_t { return r.configuration.ballot.is_nil() ? 0 : 1; }},
    {"varve_journal_one_copy", "1 while one node of two continues alone.",
     [](const Redundancy& r) -> std::uint64_t { return r.lone_copy() != nullptr ? 1 : 0; }},
    {"varve_journal_one_copy_since_timestamp_seconds",
     "Since when it does so, in seconds since 1970; 0: none does.",
     [](const Redundancy& r) { return r.configuration.alone_since_us / 1'000'000; }},
    {"varve_journal_survives_failure",
     "1 when the journal would continue without any one of the voters that answer.",
     [](const Redundancy& r) -> std::uint64_t { return r.why_no_voter_may_fail() ? 0 : 1; }},
};

// A metric of each replica that is connected to this node.
struct ReplicaFamily {
  std::string_view name;
  std::string_view help;
  std::uint64_t (*value)(const FoundReplica& replica, const ReplicaFindings& found);
};

using Found = ReplicaFindings;
constexpr ReplicaFamily kReplicaFamilies[] = {
    {"varve_journal_replica_active", "1 for the replica that leads, and 0 for the others.",
     [](const FoundReplica& r, const Found& f) -> std::uint64_t { return &r == f.leader(); }},
    {"varve_journal_replica_fit", "0 when the replica cannot lead, else 1.",
     [](const FoundReplica& r, const Found&) -> std::uint64_t {
       return r.info.role != wire::ReplicaRole::kUnfit;
     }},
    {"varve_journal_replica_can_take_over",
     "1 for a standby whose probe shows that the journal would accept it as the writer.",
     [](const FoundReplica& r, const Found& f) -> std::uint64_t {
       return f.can_take_over(r.info);
     }},
    {"varve_journal_replica_applied_txid", "Last transaction in the replica's state.",
     [](const FoundReplica& r, const Found&) { return r.info.applied.value; }},
    {"varve_journal_replica_behind_transactions",
     "Committed transactions that the replica has not applied.",
     [](const FoundReplica& r, const Found& f) { return f.behind(r.info); }},
    {"varve_journal_replica_finds_ballot",
     "1 when the replica finds the journal's tie-breaker record open at the arbiter.",
     [](const FoundReplica& r, const Found& f) -> std::uint64_t {
       return finds_open_ballot(r.info.arbiter, f.configuration);
     }},
};

void write_copies_and_replicas(PrometheusWriter& out, const NodeStatus& status) {
  std::vector<Found> all;
  for (const Journal& journal : status.journals) all.push_back(findings_of(journal, status));
  for (const CopiesFamily& family : kCopiesFamilies) {
    out.family(family.name, "gauge", family.help);
    for (const Found& found : all)
      out.sample({{"journal", found.journal}}, family.value(found.redundancy()));
  }
  for (const ReplicaFamily& family : kReplicaFamilies) {
    out.family(family.name, "gauge", family.help);
    for (const Found& found : all)
      for (const FoundReplica& replica : found.replicas)
        if (!replica.info.is_engine)  // the alert VarveNoStandby counts these samples
          out.sample({{"journal", found.journal}, {"replica", replica.info.name}},
                     family.value(replica, found));
  }
  write_health(out, all);
}

void write_background(PrometheusWriter& out, const NodeStatus& status) {
  std::vector<WorkOfJournal> all;
  for (const JournalCopyStatus& journal : status.journals) {
    all.push_back({journal.name, journal.background, {}});
    for (const wire::ReplicaInfo& replica : journal.replicas)
      all.back().replicas.emplace(replica.name, replica.background);
  }
  write_work(out, all);
}

void write_node(PrometheusWriter& out, const NodeStatus& status, const ProcessFacts& process) {
  out.family("varve_journal_node_info", "gauge", "Always 1; the labels describe the node.");
  out.sample({{"name", status.name},
              {"address", status.address},
              {"version", status.version},
              {"boot", to_hex(status.boot)}},
             std::uint64_t{1});
  out.family("varve_journal_node_start_time_seconds", "gauge",
             "Start time of the process, in seconds since 1970.");
  out.sample({}, seconds(status.started_wall_us));
  out.family("varve_journal_node_status_age_seconds", "gauge",
             "Age of these values; it grows while the node does not answer.");
  out.sample({}, seconds(status.age_us));
  out.family("varve_journal_node_cpu_seconds_total", "counter", "Processor time of the process.");
  out.sample({}, seconds(process.cpu_us));
  out.family("varve_journal_node_open_files", "gauge", "Open file descriptors.");
  out.sample({}, process.open_files);
  out.family("varve_journal_node_disk_call_age_seconds", "gauge",
             "Age of the oldest disk call that has not ended.");
  out.sample({}, seconds(std::max(status.disk_call_us, status.silent_us)));
  for (const NodeFamily& family : kNodeFamilies) {
    out.family(family.name, family.type, family.help);
    out.sample({}, family.value(status));
  }
}

void write_sync(PrometheusWriter& out, const std::vector<JournalCopyStatus>& journals) {
  out.family("varve_journal_sync_seconds", "histogram",
             "Duration of a batch's write with its sync.");
  for (const JournalCopyStatus& journal : journals) {
    for (std::size_t i = 0; i < kLatencyBoundsUs.size(); ++i) {
      const std::string bound = fmt::format("{}", seconds(kLatencyBoundsUs[i]));
      out.sample({{"journal", journal.name}, {"le", bound}}, journal.sync.up_to[i], "_bucket");
    }
    out.sample({{"journal", journal.name}, {"le", "+Inf"}}, journal.sync.count, "_bucket");
    out.sample({{"journal", journal.name}}, seconds(journal.sync.sum_us), "_sum");
    out.sample({{"journal", journal.name}}, journal.sync.count, "_count");
  }
  out.family("varve_journal_sync_max_seconds", "gauge",
             "The longest write with its sync in about the last minute.");
  for (const JournalCopyStatus& journal : journals)
    out.sample({{"journal", journal.name}}, seconds(journal.sync.max_us));
}

bool takes_no_writer(const JournalCopyStatus& journal) {
  return gone_to(journal.configuration).has_value();
}

void write_closed(PrometheusWriter& out, const std::vector<JournalCopyStatus>& journals) {
  out.family("varve_journal_closed", "gauge",
             "1 when the journal is closed or has moved away. It then has no other metric.");
  for (const JournalCopyStatus& journal : journals)
    out.sample({{"journal", journal.name}}, std::uint64_t{takes_no_writer(journal) ? 1U : 0U});
}

}  // namespace

std::string metrics_text(const NodeStatus& node, const ProcessFacts& process) {
  PrometheusWriter out;
  write_node(out, node, process);
  write_closed(out, node.journals);
  // Without samples, no alert rule fires for a closed journal, also no rule of an operator's own.
  NodeStatus status = node;
  std::erase_if(status.journals, takes_no_writer);
  for (const JournalFamily& family : kJournalFamilies) {
    out.family(family.name, family.type, family.help);
    for (const JournalCopyStatus& journal : status.journals)
      out.sample({{"journal", journal.name}}, family.value(journal));
  }
  out.family("varve_journal_last_append_timestamp_seconds", "gauge",
             "Time of the last append, in seconds since 1970; 0: none yet.");
  for (const JournalCopyStatus& journal : status.journals)
    out.sample({{"journal", journal.name}}, seconds(journal.last_append_wall_us));
  write_sync(out, status.journals);
  write_copies_and_replicas(out, status);
  write_background(out, status);
  return out.text();
}

}  // namespace varve
