#include "tests/simulation/cluster/rot_everywhere.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "journal/quorum/reader/quorum_reader.h"
#include "tests/simulation/rotten_sector.h"

namespace varve {
namespace {

using Logs = std::vector<std::shared_ptr<LocalLog>>;

Task<Error> read_to_an_error(QuorumReader& reader) {
  while (true) {
    auto frames = co_await reader.next();
    if (!frames) co_return frames.error();
    if (frames->empty()) co_return Error(ErrorCode::kExists, "nothing: it reads everything");
  }
}

// Of all members; empty: not every member can be read.
Logs members_logs(ClusterLife& life) {
  const auto settled = life.members.settled();
  if (!settled) return {};
  Logs logs;
  for (const auto& node : life.machines.nodes()) {
    if (node->copy() == nullptr || node->copy()->failure()) continue;
    const std::shared_ptr<LocalLog> log = node->copy()->log();
    if (std::ranges::count(settled->members, log->disk_id(), &Member::disk) > 0)
      logs.push_back(log);
  }
  return logs.size() == settled->members.size() ? logs : Logs();
}

bool has_finalized(const LocalLog& log, TxId txid) {
  return std::ranges::any_of(log.segments(), [txid](const SegmentInfo& s) {
    return s.name.last && s.name.first <= txid && txid < s.last;
  });
}

// Nodes serve from memory what they stored last, whatever becomes of their disks.
bool is_remembered(ClusterLife& life, const LogPosition& before) {
  return std::ranges::any_of(life.machines.nodes(), [&](const auto& node) {
    return node->copy() != nullptr && !node->copy()->recent_after(before).empty();
  });
}

// The first frame that every member has in a finalized segment and none has in its memory.
std::optional<LogPosition> frame_on_disks_only(ClusterLife& life, const Logs& logs) {
  if (logs.empty()) return std::nullopt;
  LogPosition before = logs.front()->start().position;
  for (const SegmentInfo& segment : logs.front()->segments())
    for (TxId txid = segment.name.first; txid <= segment.last; txid = txid.next()) {
      const auto found = life.world.wait(logs.front()->find(txid));
      if (!found || !*found) continue;
      if (std::ranges::all_of(logs, [&](const auto& log) { return has_finalized(*log, txid); }) &&
          !is_remembered(life, before))
        return **found;
      before = **found;
    }
  return std::nullopt;
}

// A frame's digest stands in its own header first, and then in the next frame's.
void rot_frame(ClusterLife& life, const LogPosition& frame) {
  const std::string digest(reinterpret_cast<const char*>(&frame.digest), sizeof(frame.digest));
  const auto directory = fmt::format("{}/{}", ClusterNode::kDirectory, ClusterNode::kJournal);
  for (const auto& node : life.machines.nodes()) {
    SimDisk& disk = node->machine().disk();
    // Also a copy that is not open: it may open later, and mend the others.
    if (!disk.exists(directory + "/VERSION")) continue;
    for (const std::string& path : files_in(disk, directory)) {
      const auto bytes = disk.read_all(path);
      const std::size_t place = as_text(bytes).find(digest);
      if (place != std::string_view::npos) disk.flip_bits(path, place);
    }
  }
}

kj::Own<QuorumJournal> open_on_a_new_machine(ClusterLife& life) {
  JournalUrl url;
  url.kind = JournalUrl::Kind::kQuorum;
  url.name = ClusterNode::kJournal;
  const auto settled = life.members.settled();
  for (const Member& member : settled->members) url.hosts.push_back(member.address);
  QuorumOptions options = life.machines.quorum_options();
  options.members_directory.clear();
  SimMachine& machine = life.world.add_machine("late");
  auto journal = life.world.wait(QuorumJournal::open(machine.seams(), std::move(url), options));
  life.demand(8, journal.has_value(), [&] { return journal.error().text(); });
  return kj::mv(*journal);
}

LogPosition latest_start(const Logs& logs) {
  return std::ranges::max(logs, {}, [](const auto& log) { return log->start().position.txid; })
      ->start()
      .position;
}

void check_reader(ClusterLife& life, const Logs& logs, QuorumReader& reader,
                  const LogPosition& frame) {
  std::optional<Error> ended;
  kj::Promise<void> reading =
      read_to_an_error(reader).then([&](Error&& error) { ended = std::move(error); });
  life.world.wait(reading.exclusiveJoin(life.world.clock().after(std::chrono::seconds(60))));
  life.demand(7, ended.has_value(), [&] {
    return fmt::format("a reader tries for ever behind txid {}", reader.position().txid.value);
  });
  const bool names_damage =
      ended->code() == ErrorCode::kDamaged && ended->text().find("edits_") != std::string::npos;
  // A purge that was under way may have taken the frames first.
  const bool names_purge =
      ended->code() == ErrorCode::kNotFound && latest_start(logs).txid > reader.position().txid;
  life.demand(7, (names_damage || names_purge) && reader.position().txid < frame.txid, [&] {
    return fmt::format("txid {} is damaged everywhere, a reader hears: {}", frame.txid.value,
                       ended->text());
  });
  life.demand(7, reader.changes_of_member() < 100, [&] {
    return fmt::format("it tried {} times in a few seconds", reader.changes_of_member());
  });
}

}  // namespace

void rot_on_all_disks(ClusterLife& life) {
  const Logs logs = members_logs(life);
  const auto frame = frame_on_disks_only(life, logs);
  if (!frame) return;
  life.trace(fmt::format("the frame that ends at txid {} rots on every disk", frame->txid.value));
  ++life.count("frames rotten on every disk");
  rot_frame(life, *frame);
  kj::Own<QuorumJournal> journal = open_on_a_new_machine(life);
  // Some members have purged more than others.
  QuorumReader reader(journal->members(), latest_start(logs));
  check_reader(life, logs, reader, *frame);
}

}  // namespace varve
