#include "tests/simulation/cluster/cluster_node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "fsimage/image_names.h"
#include "tests/simulation/rotten_sector.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

// A few connections may each have 64 KiB waiting, and one message more.
constexpr std::uint64_t kPendingBytesMax = 1u << 20;

}  // namespace

ClusterNode::ClusterNode(SimWorld& world, std::string name, NodeOptions options,
                         FaultCounts& faults, PlannedFaults::Trace trace)
    : world_(world),
      name_(std::move(name)),
      machine_(world.add_machine(name_)),
      options_(std::move(options)),
      faults_(machine_.disk(), faults, std::move(trace)) {
  options_.name = name_;
  options_.directory = kDirectory;
  options_.listen = address();
}

void ClusterNode::start() {
  start_error_.reset();
  starting_ = true;
  tasks_.add(do_start());
}

Task<void> ClusterNode::do_start() {
  auto started = co_await JournalNode::start(machine_.seams(), options_);
  starting_ = false;
  if (started)
    node_ = kj::mv(*started);
  else
    start_error_ = started.error();
}

void ClusterNode::clear_away() {
  tasks_.clear();
  starting_ = false;
  start_error_.reset();
  if (JournalCopy* there = copy()) {
    const CopyCounts& c = there->counts();
    counted_.batches += c.batches;
    counted_.batches_plain += c.batches_plain;
    counted_.cuts += c.cuts;
    counted_.frames_pulled += c.frames_pulled;
    counted_.pulls += c.pulls;
    counted_.segments_pulled_whole += c.segments_pulled_whole;
    counted_.mends += c.mends;
    counted_.restarts += c.restarts;
    counted_.reopens += c.reopens;
    counted_.settled += c.settled;
    counted_.images_stored += c.images_stored;
    counted_.images_damaged += c.images_damaged;
    counted_.refused_old_epoch += c.refused_old_epoch;
  }
  node_ = nullptr;
}

void ClusterNode::kill() {
  clear_away();
  machine_.kill_connections();
}

void ClusterNode::lose_power() {
  machine_.power_off();
  clear_away();
}

void ClusterNode::power_on(Random& random) {
  clear_away();
  machine_.power_on(random);
}

bool ClusterNode::has_journal() {
  // Only a copy that is open has its directory for sure.
  return copy() != nullptr;
}

std::vector<std::string> ClusterNode::files() {
  return has_journal() ? files_in(machine_.disk(), fmt::format("{}/{}", kDirectory, kJournal))
                       : std::vector<std::string>();
}

bool ClusterNode::has_lost_slots() const {
  if (!runs()) return false;
  const auto unopened = node_->unopened().find(kJournal);
  return unopened != node_->unopened().end() &&
         unopened->second.find("(directory.slots_lost)") != std::string::npos;
}

void ClusterNode::wipe() {
  wipe_directory(machine_.disk(), fmt::format("{}/{}", kDirectory, kJournal));
}

void ClusterNode::set_disk_full(bool full) {
  disk_is_full_ = full;
  machine_.disk().set_capacity(full ? std::optional<std::uint64_t>(1) : std::nullopt);
}

void ClusterNode::set_disk_read_only(bool read_only) {
  disk_is_read_only_ = read_only;
  machine_.disk().set_read_only(read_only);
}

void ClusterNode::mend_machine() {
  faults_.clear();
  set_disk_full(false);
  set_disk_read_only(false);
  SimLatency latency;
  latency.sync = std::chrono::microseconds(100);
  machine_.disk().set_latency(latency);
  machine_.disk().crash_before(~std::uint64_t{0});
  machine_.clock().set_timers_late(std::chrono::milliseconds(0));
  down_until = std::chrono::nanoseconds(0);
}

void ClusterNode::restore(const SimDiskState& state) {
  machine_.disk().restore(state);
}

void ClusterNode::check(ClusterHistory& history, bool impaired) {
  was_damaged_ |= impaired || faults_.met() > 0 || disk_is_read_only_;
  JournalCopy* held = copy();
  if (held == nullptr || held->failure()) return;
  held->check_invariants();
  const std::shared_ptr<LocalLog> log = held->log();
  check_shown(*log, history, impaired);
  // R6: recovery tells a torn append from rot. So a crash alone leaves no doubt about the end.
  history.demand(8, log->tail_certain() || was_damaged_, [&] {
    return fmt::format("{}: its tail is unknown, and nothing has damaged its disk", name_);
  });
  check_images(*log, history);
  history.begins(log->start().position.txid, name_);
  history.demand(9, held->pending_bytes() <= kPendingBytesMax, [&] {
    return fmt::format("{}: {} bytes wait for its disk", name_, held->pending_bytes());
  });
  history.committed(log->committed(), name_);
  for (const LogPosition& branch : log->branches()) history.stored(branch, name_);
}

// Only a writer of a newer epoch takes back durable frames. A copy that has lost some by rot says
// that its end is unknown, until it has those again that a writer has counted (R27).
void ClusterNode::check_shown(const LocalLog& log, ClusterHistory& history, bool impaired) {
  Shown& shown = shown_[log.disk_id()];
  const LogPosition end = log.end();
  history.demand(4, log.promised() >= shown.promised, [&] {
    return fmt::format("{}: promised epoch {}, which goes back behind {}", name_,
                       log.promised().value, shown.promised.value);
  });
  const LogPosition owed = impaired ? history.counted(log.disk_id()) : shown.end;
  const bool back = is_lower(end, owed) && log.tail_certain() && log.promised() <= owed.epoch &&
                    log.start().position.txid < owed.txid;
  history.demand(4, !back, [&] {
    return fmt::format("{}: it ends for certain at txid {} of epoch {}, and {} txid {} of epoch {}",
                       name_, end.txid.value, end.epoch.value,
                       impaired ? "has acknowledged" : "has shown", owed.txid.value,
                       owed.epoch.value);
  });
  shown.promised = log.promised();
  // A certain end that is lower is the new one.
  if (!is_lower(end, shown.end) || log.tail_certain()) shown.end = end;
}

std::vector<std::string> ClusterNode::images() {
  const std::string folder = fmt::format("{}/{}/images", kDirectory, kJournal);
  std::vector<std::string> names;
  for (const std::string& path : files_in(machine_.disk(), folder))
    if (const std::string name = path.substr(folder.size() + 1); parse_image_name(name))
      names.push_back(name);
  return names;
}

bool ClusterNode::has_image_from(TxId least) {
  const std::vector<std::string> names = images();
  return !names.empty() && *parse_image_name(names.back()) >= least;
}

bool ClusterNode::rot_image(Random& random) {
  if (copy() == nullptr || rotten_image_ || images().empty()) return false;
  const std::vector<std::string> names = images();
  const std::string path =
      fmt::format("{}/{}/images/{}", kDirectory, kJournal, names[random.below(names.size())]);
  const std::uint64_t offset = random.below(machine_.disk().size_of(path));
  rotten_image_.emplace(machine_.disk(), path, offset, Rot::kBit);
  return true;
}

// Protocol R40, by what stands on the disk. A copy that was made for a new member has no frames
// before it has an image.
void ClusterNode::check_images(const LocalLog& log, ClusterHistory& history) {
  const TxId start = log.start().position.txid;
  const bool is_new = log.end().txid == start;
  if (start.value == 0 || is_new) return;
  const bool covered = has_image_from(start);
  const std::string folder = fmt::format("{}/{}/images", kDirectory, kJournal);
  if (rotten_image_ && covered && !rotten_image_->still_there(folder)) rotten_image_.reset();
  history.demand(6, covered || rotten_image_, [&] {
    return fmt::format(
        "{}: the log begins behind txid {}, and no image on its disk is of there or "
        "above: {}",
        name_, start.value, fmt::join(images(), " "));
  });
}

void ClusterNode::collect(std::map<std::string, std::uint64_t>& counts) {
  clear_away();
  counts["divergent tails cut"] += counted_.cuts;
  counts["segment pulls"] += counted_.pulls;
  counts["batches stored by plain calls"] += counted_.batches_plain;
  counts["batches stored by tasks"] += counted_.batches - counted_.batches_plain;
  counts["purged files used again"] += faults_.reused_files();
  counts["purged files with a table"] += faults_.files_with_tables();
  counts["segments pulled whole"] += counted_.segments_pulled_whole;
  counts["frames pulled"] += counted_.frames_pulled;
  counts["repairs from a peer"] += counted_.mends;
  counts["starts from a later point"] += counted_.restarts;
  counts["failed logs opened again"] += counted_.reopens;
  counts["unknown tails settled"] += counted_.settled;
  counts["images stored on nodes"] += counted_.images_stored;
  counts["images found damaged"] += counted_.images_damaged;
  counts["old epochs refused"] += counted_.refused_old_epoch;
}

}  // namespace varve
