#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/digest.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "base/uuid.h"
#include "journal/health/judge.h"
#include "journal/kinds/journal_kind.h"
#include "journal/view/kind_status.h"
#include "journal/wire/node_problems.h"
#include "tools/admin/commands.h"
#include "tools/admin/node_details.h"
#include "tools/console/count_text.h"
#include "tools/view/journal_console.h"

namespace varve {
namespace {

// Each reign leaves a claim and a fence for good, and each open lists them.
constexpr std::size_t kManyReigns = 10'000;

void print_stored_text(TextSink& out, const std::string& address, const StoredStatus& status) {
  const StoredVersion& version = status.version;
  out.write(fmt::format("{} {}: namespace {}, lineage {}\n", version.backup ? "backup" : "journal",
                        address, to_hex(version.namespace_id), version.lineage));
  if (!version.archive.empty()) out.write("archive: " + escaped(version.archive) + "\n");
  if (!version.backup)
    out.write(fmt::format("epoch {}, election timeout {} ms, terms in this store: {}\n",
                          status.epoch.value, version.lease.count(), status.reigns));
  out.write(fmt::format("txids {} to {}, {} bytes, segments: {}\n", status.log.first.value,
                        status.log.last.value, status.log.bytes, status.log.segments));
  for (const StoredImage& image : status.images)
    out.write(fmt::format("image of txid {}, {} bytes\n", image.position.txid.value, image.bytes));
  if (status.note) out.write("complete as of " + to_utc(status.note->wall_us) + "\n");
  if (status.rule)
    out.write(
        fmt::format("its rule is to keep at least {} and {} of history; `varve backup --verify` "
                    "shows how far back a restore reaches\n",
                    count_text(status.rule->images_kept, "image"),
                    seconds_text(static_cast<std::uint64_t>(status.rule->history.count()))));
}

void write_stored_fields(JsonWriter& json, const StoredStatus& status) {
  json.field("namespace", to_hex(status.version.namespace_id));
  json.field("lineage", status.version.lineage);
  json.flag("backup", status.version.backup);
  if (status.note) json.field("complete_us", status.note->wall_us);
  json.field("archive", status.version.archive);
  json.field("lease_ms", static_cast<std::uint64_t>(status.version.lease.count()));
  json.field("epoch", status.epoch.value);
  json.field("reigns", status.reigns);
  json.field("first_txid", status.log.first.value);
  json.field("committed_txid", status.log.last.value);
  json.field("segments", status.log.segments);
  json.field("log_bytes", status.log.bytes);
  json.begin_array("images");
  for (const StoredImage& image : status.images) {
    json.begin_object();
    json.field("txid", image.position.txid.value);
    json.field("bytes", image.bytes);
    json.end_object();
  }
  json.end_array();
  if (!status.rule) return;
  json.field("images_kept", std::uint64_t{status.rule->images_kept});
  json.field("history_s", static_cast<std::uint64_t>(status.rule->history.count()));
}

// `varve journal status` for a journal or a backup in a store.
void print_stored_status(JournalConsole& console, const std::string& address,
                         const StoredStatus& status) {
  if (console.json()) {
    JsonWriter json(console.out());
    json.begin_object();
    json.field("journal", address);
    json.flag("can_serve_writer", !status.objection);
    json.field("reason", status.objection ? status.objection->text() : "");
    write_stored_fields(json, status);
    json.end_object();
    json.end_line();
  } else {
    print_stored_text(console.out(), address, status);
  }
  if (status.reigns >= kManyReigns)
    console.note(
        fmt::format("{} terms have left objects that slow each start: move the journal to a new "
                    "location with `varve journal format --from`",
                    status.reigns));
}

// The nodes of a journal side by side: a table of at most 120 columns, or JSON.

std::string role_text(const ReplicaFindings& findings, const NodeFinding& node) {
  if (node.member) return std::string(to_string(node.member->role));
  return findings.has_members() ? "none" : "unknown";
}

std::uint64_t lag_of(const ReplicaFindings& findings, const wire::CopyState& state) {
  return findings.end.txid > state.end().txid ? findings.end.txid.value - state.end().txid.value
                                              : 0;
}

std::uint64_t disk_bytes(const NodeFinding& node) {
  std::uint64_t bytes = 0;
  for (const SegmentInfo& segment : node.segments) bytes += segment.bytes;
  return bytes;
}

std::string bytes_text(std::uint64_t bytes) {
  const char* const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
  unsigned unit = 0;
  while (bytes >= 10'000 && unit < 4) {
    bytes /= 1024;
    ++unit;
  }
  return fmt::format("{} {}", bytes, units[unit]);
}

std::string state_text(const ReplicaFindings& findings, const NodeFinding& node,
                       const JournalCopyStatus& copy) {
  if (!node.answers) return "AWAY";
  if (node.has_none) return "NONE";
  if (node.state && node.state->removed) return "REMOVED";
  if (!node.problem.empty()) return "WRONG";
  if (findings.redundancy().split_brain() && node.state && as_lone_copy(*node.state))
    return "SPLIT";
  if (!copy.damage.empty()) return "DAMAGE";
  return "healthy";
}

std::string row(const ReplicaFindings& findings, const NodeFinding& node) {
  const JournalCopyStatus copy = parse_copy_status(node.details, findings.journal);
  if (!node.state)
    return fmt::format("{:<23} {:<7} {}", node.address, role_text(findings, node),
                       state_text(findings, node, copy));
  const wire::CopyState& state = *node.state;
  const std::uint64_t image_txid = copy.image.value;
  const std::string image = image_txid == 0 ? "-" : fmt::format("{}", image_txid);
  return fmt::format("{:<23} {:<7} {:<7} {:>5} {:>8} {:>10} {:>10} {:<8} {:>8} {:>5} {:>9} {:>9}",
                     node.address, role_text(findings, node), state_text(findings, node, copy),
                     state.promised.value, state.start.position.txid.value + 1,
                     state.end().txid.value, state.committed.txid.value,
                     to_hex(state.committed.digest).substr(0, 8), lag_of(findings, state),
                     node.segments.size(), bytes_text(disk_bytes(node)), image);
}

void print_head(TextSink& out, const ReplicaFindings& findings) {
  const NodeFinding* best = findings.best();
  out.write(fmt::format("journal {}", findings.journal));
  if (best != nullptr)
    out.write(fmt::format(": namespace {}, lineage {}, members as of txid {}",
                          to_hex(best->state->namespace_id), best->state->lineage,
                          findings.configuration.txid.value));
  out.write("\n");
}

// Returns whether a writer is connected to any node.
bool print_writer(TextSink& out, const ReplicaFindings& findings) {
  std::size_t connected = 0;
  std::optional<JournalCopyStatus> writer;
  for (const NodeFinding& node : findings.nodes) {
    JournalCopyStatus copy = parse_copy_status(node.details, findings.journal);
    if (!copy.writer_connected) continue;
    if (node.member) ++connected;
    writer = std::move(copy);
  }
  if (!writer) {
    out.write("writer: none is connected\n");
    return false;
  }
  out.write(fmt::format("writer: {}{}{}, connected to {} of {}\n", escaped(writer->writer),
                        writer->writer_host.empty() ? "" : " on ", escaped(writer->writer_host),
                        connected, count_text(findings.configuration.members.size(), "member")));
  return true;
}

void print_remarks(TextSink& out, const NodeFinding& node, const JournalCopyStatus& copy,
                   bool has_leader) {
  if (!node.problem.empty())
    out.write(escaped(with_address(node.address, node.problem)) + "\n");
  else if (has_leader && node.member && node.state && node.state->writer_alive.empty())
    out.write(escaped(node.address + ": it does not hear the leader") + "\n");
  for (const CopyFinding& finding : judge_copy(copy))
    out.write(escaped(node.address + ": " + finding.text) + "\n");
}

class StatusWriter {
 public:
  StatusWriter(TextSink& out, const ReplicaFindings& findings) : json_(out), findings_(findings) {}

  void write(const std::optional<Error>& objection) {
    json_.begin_object();
    json_.field("journal", findings_.journal);
    if (const NodeFinding* best = findings_.best()) {
      json_.field("namespace", to_hex(best->state->namespace_id));
      json_.field("lineage", best->state->lineage);
    }
    json_.field("configuration_txid", findings_.configuration.txid.value);
    json_.flag("can_serve_writer", !objection);
    json_.field("reason", objection ? objection->text() : std::string());
    json_.begin_array("nodes");
    for (const NodeFinding& node : findings_.nodes) write(node);
    json_.end_array();
    write_redundancy(json_, findings_.redundancy());
    json_.field("split_brain", findings_.redundancy().split_brain().value_or(""));
    json_.end_object();
    json_.end_line();
  }

 private:
  void write(const NodeFinding& node) {
    const JournalCopyStatus copy = parse_copy_status(node.details, findings_.journal);
    json_.begin_object();
    json_.field("address", node.address);
    json_.field("role", role_text(findings_, node));
    json_.flag("reachable", node.answers);
    json_.field("state", state_text(findings_, node, copy));
    json_.field("problem", node.problem);
    if (node.state) write(node, *node.state, copy);
    json_.end_object();
  }

  void write(const NodeFinding& node, const wire::CopyState& state, const JournalCopyStatus& copy) {
    json_.field("name", state.node_name);
    json_.field("disk", to_hex(state.disk));
    json_.field("epoch", state.promised.value);
    json_.field("first_txid", state.start.position.txid.value + 1);
    json_.field("last_txid", state.end().txid.value);
    json_.field("last_epoch", state.end().epoch.value);
    json_.field("committed_txid", state.committed.txid.value);
    json_.field("committed_digest", to_hex(state.committed.digest));
    json_.field("lag", lag_of(findings_, state));
    json_.field("segments", std::uint64_t{node.segments.size()});
    json_.field("disk_bytes", disk_bytes(node));
    json_.field("image_txid", copy.image.value);
    json_.flag("tail_certain", state.tail_certain);
    json_.flag("writer_connected", copy.writer_connected);
    json_.field("writer", copy.writer);
    json_.field("writer_host", copy.writer_host);
    json_.field("pulling_from", copy.pulling_from);
    json_.begin_array("damage");
    for (const std::string& line : copy.damage) json_.text(line);
    json_.end_array();
  }

  JsonWriter json_;
  const ReplicaFindings& findings_;
};

// Each problem has a line below the table.
void print_status(TextSink& out, const ReplicaFindings& findings) {
  print_head(out, findings);
  if (const std::string copies = redundancy_text(findings.redundancy()); !copies.empty())
    out.write(escaped(copies) + "\n");
  const bool has_leader = print_writer(out, findings);
  out.write(
      fmt::format("{:<23} {:<7} {:<7} {:>5} {:>8} {:>10} {:>10} {:<8} {:>8} {:>5} {:>9} {:>9}\n",
                  "NODE", "ROLE", "STATE", "EPOCH", "FIRST", "LAST", "COMMITTED", "DIGEST", "LAG",
                  "FILES", "DISK", "IMAGE"));
  for (const NodeFinding& node : findings.nodes) out.write(escaped(row(findings, node)) + "\n");
  for (const NodeFinding& node : findings.nodes)
    print_remarks(out, node, parse_copy_status(node.details, findings.journal), has_leader);
}

// `varve journal status` of a journal in a shared directory.

std::string writer_text(const SharedStatus& status) {
  if (status.view.epoch.value == 0) return "writer: none so far";
  const EpochStart& writer = status.writer;
  return fmt::format(
      "newest writer: {}{}{}, epoch {} (a shared directory does not show whether it is alive)",
      writer.name.empty() ? "its name is not known" : writer.name,
      writer.host.empty() ? "" : " on ", writer.host, status.view.epoch.value);
}

void print_text(TextSink& out, const SharedStatus& status) {
  out.write(fmt::format("journal {}: namespace {}, lineage {}\n{}\n", status.path,
                        to_hex(status.namespace_id), status.lineage, escaped(writer_text(status))));
  out.write(fmt::format("txids {} to {}, committed up to {}\n", status.view.start.txid.value + 1,
                        status.view.end.txid.value, status.committed.txid.value));
  out.write(fmt::format("{:>7} {:<7} {:>12} {:>6} {:>14}\n", "EPOCH", "STATE", "COMMITTED", "FILES",
                        "BYTES"));
  for (const EpochRow& row : status.epochs)
    out.write(fmt::format("{:>7} {:<7} {:>12} {:>6} {:>14}\n", row.epoch.value, row.state,
                          row.committed.value, row.segments, row.bytes));
}

void print_json(TextSink& out, const SharedStatus& status) {
  JsonWriter json(out);
  json.begin_object();
  json.field("journal", status.path);
  json.field("namespace", to_hex(status.namespace_id));
  json.field("lineage", status.lineage);
  json.flag("can_serve_writer", true);
  json.field("reason", std::string());
  json.field("epoch", status.view.epoch.value);
  json.field("writer", status.writer.name);
  json.field("writer_host", status.writer.host);
  json.field("first_txid", status.view.start.txid.value + 1);
  json.field("last_txid", status.view.end.txid.value);
  json.field("committed_txid", status.committed.txid.value);
  json.begin_array("epochs");
  for (const EpochRow& row : status.epochs) {
    json.begin_object();
    json.field("epoch", row.epoch.value);
    json.field("state", row.state);
    json.field("committed_txid", row.committed.value);
    json.field("segments", row.segments);
    json.field("disk_bytes", row.bytes);
    json.end_object();
  }
  json.end_array();
  json.end_object();
  json.end_line();
}

void print_shared_status(JournalConsole& console, const SharedStatus& status) {
  if (console.json())
    print_json(console.out(), status);
  else
    print_text(console.out(), status);
}

}  // namespace

namespace {

// Each one prints what a kind has found, and says why the journal could not serve a writer now.
struct StatusOutput {
  JournalConsole& console;
  const std::string& journal;

  std::optional<Error> operator()(const Error& reason) const {
    if (!console.json()) return reason;
    JsonWriter json(console.out());
    json.begin_object();
    json.field("journal", journal);
    json.flag("can_serve_writer", false);
    json.field("reason", reason.text());
    json.end_object();
    json.end_line();
    return reason;
  }

  std::optional<Error> operator()(const SharedStatus& status) const {
    print_shared_status(console, status);
    return std::nullopt;
  }

  std::optional<Error> operator()(const StoredStatus& status) const {
    print_stored_status(console, journal, status);
    return status.version.backup ? std::nullopt : status.objection;
  }

  std::optional<Error> operator()(const ReplicaFindings& findings) const {
    auto objection = objection_to_writing(findings);
    if (console.json())
      StatusWriter(console.out(), findings).write(objection);
    else
      print_status(console.out(), findings);
    if (findings.redundancy().split_brain())
      console.problem("both copies continued alone, so the journal has two histories");
    return objection;
  }
};

}  // namespace

Task<Result<void>> show_status(JournalConsole& console, std::string address) {
  CO_ASSIGN_OR_RETURN(const JournalUrl url, typed_journal_of_many(address));
  const KindStatus status = co_await kind_of(url).status(console.seams(), url);
  const std::optional<Error> objection =
      std::visit(StatusOutput{console, status.journal}, status.found);
  if (objection) co_return fail(objection->within("no new writer can start now"));
  co_return ok();
}

Task<void> journal_status(JournalConsole& console) {
  const Result<void> done = co_await show_status(console, console.asked().journal);
  if (!done) console.problem(done.error());
}

}  // namespace varve
