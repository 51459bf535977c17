#include "journal/health/status_json.h"

#include "base/digest.h"
#include "base/text/json_writer.h"
#include "base/uuid.h"
#include "journal/health/health_output.h"
#include "journal/health/judge.h"
#include "journal/health/work_output.h"

namespace varve {

namespace {

class StatusWriter {
 public:
  explicit StatusWriter(JsonWriter& json) : json_(json) {}

  void write(const NodeStatus& status, const ProcessFacts& process) {
    json_.begin_object();
    json_.field("version", status.version);
    json_.field("name", status.name);
    json_.field("address", status.address);
    json_.field("directory", status.directory);
    json_.field("boot", to_hex(status.boot));
    json_.field("started_us", status.started_wall_us);
    json_.field("now_us", status.now_wall_us);
    json_.field("disk_free_bytes", status.disk_free_bytes);
    json_.field("disk_reserve_bytes", status.disk_reserve_bytes);
    json_.field("memory_bytes", status.memory_bytes);
    json_.field("cpu_us", process.cpu_us);
    json_.field("open_files", process.open_files);
    json_.field("connections", status.connections);
    json_.field("refused_connections", status.refused_connections);
    json_.field("certificate_end_s", status.certificate_end_s);
    json_.flag("draining", status.draining);
    json_.field("age_us", status.age_us);
    json_.field("silent_us", status.silent_us);
    const std::vector<std::string> reasons = reasons_not_serving(status);
    json_.flag("ready", reasons.empty());
    json_.texts("not_ready", reasons);
    json_.texts("unopened", status.unopened);
    write(status.others);
    json_.texts("unchecked", status.unchecked);
    json_.begin_array("journals");
    for (const JournalCopyStatus& journal : status.journals) write(journal, status);
    json_.end_array();
    json_.field("disk_call_us", status.disk_call_us);
    json_.field("replica_problem", status.replica ? status.replica->problem : "");
    json_.begin_array("maps");
    for (const OwnReplica::Map& map : status.replica.value_or(OwnReplica()).maps) {
      json_.begin_object();
      json_.field("name", map.name);
      json_.field("records", map.records);
      json_.field("bytes", map.bytes);
      json_.end_object();
    }
    json_.end_array();
    json_.end_object();
  }

 private:
  void write(const std::vector<OtherNode>& others) {
    json_.begin_array("others");
    for (const OtherNode& other : others) {
      json_.begin_object();
      json_.field("address", other.address);
      json_.flag("answers", other.answers);
      json_.field("since_us", other.since_wall_us);
      json_.field("problem", other.problem);
      json_.texts("missing", other.missing);
      json_.field("verdict", other.verdict);
      json_.end_object();
    }
    json_.end_array();
  }

  void write(const JournalCopyStatus& journal, const NodeStatus& node) {
    json_.begin_object();
    write_identity(journal);
    write_log(journal);
    write_counts(journal);
    write_sync(journal.sync);
    const ReplicaFindings found = findings_of(journal, node);
    write_replicas(found);
    write_reigns(journal);
    const Redundancy copies = found.redundancy();
    write_redundancy(json_, copies);
    json_.flag("pair_with_arbiter", copies.is_pair_with_arbiter());
    json_.field("waits_for", copies.why_a_copy_waits().value_or(""));
    write_work(json_, journal.background);
    write(judge_journal(journal, found));
    json_.end_object();
  }

  void write(const std::vector<CopyFinding>& findings) {
    json_.begin_array("findings");
    for (const CopyFinding& finding : findings) {
      json_.begin_object();
      json_.flag("stops_appends", finding.stops_appends);
      json_.field("word", finding.word);
      json_.field("text", finding.text);
      json_.end_object();
    }
    json_.end_array();
  }

  void write_replicas(const ReplicaFindings& found) {
    json_.begin_array("replicas");
    for (const FoundReplica& one : found.replicas) {
      const wire::ReplicaInfo& replica = one.info;
      json_.begin_object();
      json_.field("name", replica.name);
      json_.field("address", replica.address);
      json_.flag("active", &one == found.leader());
      json_.flag("fit", replica.role != wire::ReplicaRole::kUnfit);
      json_.field("since_us", replica.since_wall_us);
      json_.field("applied_txid", replica.applied.value);
      json_.field("behind", found.behind(replica));
      json_.field("ballot", std::string_view(word_for(replica.arbiter.state)));
      write_work(json_, replica.background);
      write_health(json_, replica);
      json_.flag("can_take_over", found.can_take_over(replica));
      json_.field("problem", replica.problem);
      json_.end_object();
    }
    json_.end_array();
  }

  void write_reigns(const JournalCopyStatus& journal) {
    json_.begin_array("reigns");
    for (const ReignStatus& reign : journal.reigns) {
      json_.begin_object();
      json_.field("epoch", reign.epoch.value);
      json_.field("writer", reign.writer);
      json_.field("since_us", reign.since_wall_us);
      json_.field("reason", reign.reason);
      json_.field("pause_us", reign.pause_us);
      json_.end_object();
    }
    json_.end_array();
  }

  void write_identity(const JournalCopyStatus& journal) {
    json_.field("name", journal.name);
    json_.field("namespace", to_hex(journal.namespace_id));
    json_.field("lineage", journal.lineage);
    json_.field("disk", to_hex(journal.disk));
    json_.field("directory", journal.directory);
    json_.field("role", to_string(journal.role));
    json_.flag("member", journal.member);
    json_.flag("removed", journal.removed);
    json_.begin_array("members");
    for (const Member& member : journal.configuration.members) {
      json_.begin_object();
      json_.field("disk", to_hex(member.disk));
      json_.field("address", member.address);
      json_.field("role", to_string(member.role));
      json_.end_object();
    }
    json_.end_array();
  }

  void write_log(const JournalCopyStatus& journal) {
    json_.field("promised", journal.promised.value);
    json_.field("writer", journal.writer);
    json_.field("writer_host", journal.writer_host);
    json_.flag("writer_connected", journal.writer_connected);
    json_.field("first", journal.first.value);
    position("end", journal.end);
    position("committed", journal.committed);
    json_.field("writer_end", journal.writer_end.value);
    json_.field("lag", lag_of(journal));
    json_.flag("tail_certain", journal.tail_certain);
    json_.texts("damage", journal.damage);
    json_.field("pulling_from", journal.pulling_from);
    json_.field("pull_problem", journal.pull_problem);
    json_.field("failure", journal.failure);
    json_.field("segments", journal.segments);
    json_.field("disk_bytes", journal.disk_bytes);
    json_.field("followers", journal.followers);
    json_.field("image_txid", journal.image.value);
    json_.field("images", journal.images);
    json_.field("image_problem", journal.image_problem);
    json_.field("refusal", journal.refusal);
  }

  void write_counts(const JournalCopyStatus& journal) {
    const CopyCounts& counts = journal.counts;
    json_.field("batches", counts.batches);
    json_.field("batches_lagging", counts.batches_lagging);
    json_.field("frames", counts.frames);
    json_.field("transactions", counts.transactions);
    json_.field("bytes", counts.bytes);
    json_.field("promises", counts.promises);
    json_.field("refused_old_epoch", counts.refused_old_epoch);
    json_.field("cuts", counts.cuts);
    json_.field("frames_cut", counts.frames_cut);
    json_.field("segments_pulled", counts.segments_pulled);
    json_.field("segments_mended", counts.mends);
    json_.field("transactions_served", counts.transactions_served);
    json_.field("bytes_served", counts.bytes_served);
    json_.field("reads_from_disk", counts.reads_from_disk);
    json_.field("images_stored", counts.images_stored);
    json_.field("images_damaged", counts.images_damaged);
    json_.field("last_append_us", journal.last_append_wall_us);
  }

  void write_sync(const LatencySummary& sync) {
    json_.key("sync");
    json_.begin_object();
    json_.field("count", sync.count);
    json_.field("sum_us", sync.sum_us);
    json_.field("p50_us", sync.p50_us);
    json_.field("p90_us", sync.p90_us);
    json_.field("p99_us", sync.p99_us);
    json_.field("max_us", sync.max_us);
    json_.end_object();
  }

  void position(std::string_view name, const LogPosition& position) {
    json_.key(name);
    json_.begin_object();
    json_.field("txid", position.txid.value);
    json_.field("epoch", position.epoch.value);
    json_.field("digest", to_hex(position.digest));
    json_.end_object();
  }

  JsonWriter& json_;
};

}  // namespace

std::string status_json(const NodeStatus& status, const ProcessFacts& process) {
  StringSink sink;
  JsonWriter json(sink);
  StatusWriter(json).write(status, process);
  json.end_line();
  return sink.text();
}

}  // namespace varve
