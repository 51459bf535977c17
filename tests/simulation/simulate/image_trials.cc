#include "tests/simulation/simulate/image_trials.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "editlog/format/segment_names.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/health.h"
#include "tests/simulation/simulate/image_files.h"
#include "tests/simulation/simulate/losses.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

constexpr Time kImageProbeInterval = 10s;
constexpr std::uint64_t kCheckpointBound = 24;  // transactions

// --- Options and writes ---

// Until end_own_options(), only the trial writes, and each checkpoint purges all that it may.
void restart_with(Stage& stage, const std::function<void(Options&)>& bounds) {
  stop_everything(stage);
  stage.trial_options = [bounds](Options& options) {
    options.checkpoint_transactions = 0;
    options.checkpoint_waits_for_growth = false;
    options.segment_transactions_max = kCheckpointBound / 2;
    options.extra_transactions_kept = 0;
    options.images_kept = 2;
    bounds(options);
  };
  stage.start_programs();
  stage.settle();
  stage.writes = false;
}

void restart_with_frequent_checkpoints(Stage& stage) {
  restart_with(stage, [](Options& options) { options.checkpoint_transactions = kCheckpointBound; });
}

void end_own_options(Stage& stage) {
  stage.heal();
  stop_everything(stage);
  stage.trial_options = nullptr;
  stage.writes = true;
  stage.start_programs();
}

void write_a_batch(Stage& stage, std::uint64_t transactions, std::size_t padding,
                   const std::string& when) {
  const std::uint64_t due = stage.history.end().transactions + transactions;
  stage.await("nothing is acknowledged " + when, [&] {
    const std::uint64_t applied = stage.history.end().transactions;
    if (Host* active = stage.leader(); active != nullptr && active->has_heard_all())
      for (std::uint64_t i = applied; i < due; ++i) active->submit(Fitness::kFit, padding);
    return applied >= due;
  });
}

void await_end_of_checkpoint(Stage& stage) {
  stage.await("a checkpoint does not end", [&stage] {
    return stage.leader() != nullptr && !stage.leader()->status().checkpoint.running;
  });
}

void await_image_after(Stage& stage, TxId txid, const std::string& when) {
  try {
    stage.await("the journal gets no new image " + when,
                [&] { return newest_image_of_journal(stage) > txid; });
  } catch (Violation& violation) {
    if (const Host* active = stage.leader())
      violation.text += "; the last error: " + active->status().checkpoint.last_error;
    throw;
  }
  await_end_of_checkpoint(stage);
}

void write_until_next_image(Stage& stage, std::size_t padding, const std::string& when) {
  const TxId before = stage.history.last_txid();
  write_a_batch(stage, kCheckpointBound, padding, when);
  await_image_after(stage, before, when);
}

// --- Losses ---

// When the stage heals, the operator removes the empty file.
void destroy(Stage& stage, const ImageFile& image, bool empties) {
  stage.say(fmt::format("{} of {} is {}", image.path, image.owner->name(),
                        empties ? "emptied" : "deleted"));
  SimDisk& disk = image.disk();
  if (!empties) return disk.remove_file(image.path);
  disk.truncate_to(image.path, 0);
  stage.judge.excuse(Rule::kNoFalseAlarm);
  stage.until_healed([&stage, &disk, path = image.path] {
    if (disk.exists(path) && disk.size_of(path) == 0) disk.remove_file(path);
    stage.judge.end_excuse(Rule::kNoFalseAlarm);
  });
}

bool is_spare(Stage& stage, const ImageFile& image, bool empties) {
  const bool is_of_replica = std::ranges::count(stage.hosts(), image.owner) > 0;
  if (is_of_replica && !empties && stage.site->has(kElections)) return true;
  const std::string folder = image.path.substr(0, image.path.rfind('/'));
  return images_in(*image.owner, folder).front().txid > image.txid;
}

// Returns why a start must work now.
std::string await_repair(Stage& stage) {
  const Time end = stage.now() + kImageProbeInterval + 2s + 4 * stage.busy_time();
  const bool asks = stage.site->has(kElections) && !stage.has("caller-elects");
  if (stage.random().percent(50)) stage.pass(stage.up_to(kImageProbeInterval));
  for (; stage.now() < end; stage.pass(3s))
    if (const auto tool = asks ? tool_that_agrees(stage) : std::nullopt)
      return *tool + " has said that all is well";
  return "the leader has had time to make a new one";
}

bool has_saved_its_state(Stage& stage, Host& host) {
  const ImageFiles saved = images_in(host, host.images() + "/unlogged");
  return host.runs() && host.core().unfit() && !saved.empty() &&
         saved.front().txid >= stage.history.visible();
}

void destroy_segments_below(SimDisk& disk, const std::string& folder, bool empties) {
  for (const std::string& name : disk.list(folder)) {
    const std::string path = fmt::format("{}/{}", folder, name);
    if (!disk.exists(path))
      destroy_segments_below(disk, path, empties);
    else if (parse_segment_name(name) && empties)
      disk.truncate_to(path, 0);
    else if (parse_segment_name(name))
      disk.remove_file(path);
  }
}

void destroy_segments(Stage& stage) {
  const Site& site = *stage.site;
  const bool empties = stage.random().percent(50);
  stage.say(empties ? "all segments are emptied" : "all segments are deleted");
  for (const Node* node : site.members) destroy_segments_below(node->disk(), Node::kCopy, empties);
  if (site.is_file()) destroy_segments_below(stage.host(0).disk(), site.url().path, empties);
  if (site.has(kFileServer))
    destroy_segments_below(stage.file_server().disk(), site.url().path, empties);
  if (site.has(kStore))
    std::erase_if(stage.stores.at(site.store()).objects, [](const auto& object) {
      return object.first.starts_with("tail/") || object.first.starts_with("segments/");
    });
}

// Returns the newest state that a replica has saved at its stop.
std::optional<Restorable> stop_replicas_cleanly(Stage& stage) {
  for (Host* host : stage.hosts())
    if (host->runs()) host->close();
  stage.await("a replica does not stop", [&stage] {
    return std::ranges::all_of(stage.hosts(),
                               [](const Host* host) { return !host->runs() || host->is_closed(); });
  });
  stage.stop_programs();
  std::optional<Restorable> newest;
  for (Host* host : stage.hosts()) {
    const ImageFiles saved = images_in(*host, host->images() + "/unlogged");
    if (!saved.empty() && saved.front().txid >= stage.history.visible())
      newest = backup_of_saved_state(stage, *host, saved.front().txid);
  }
  return newest;
}

// --- Small disks ---

void shrink_disk(Stage& stage, Process& process) {
  constexpr std::uint64_t kImage = Tally::kBallastBytes;
  std::set<TxId> held;
  for (const ImageFile& image : images_on_disk_of(stage, process))
    if (image.disk().size_of(image.path) >= kImage) held.insert(image.txid);
  const std::uint64_t lacking = 2 - std::min<std::size_t>(2, held.size());
  leave_free(stage, process, (lacking * kImage * 11 / 10) + (kImage * 7 / 10));
}

void guard_last_image(Stage& stage, Process& keeper) {
  keeper.trap = [&stage, &keeper](std::uint64_t /*number*/, const SimOperation& operation) {
    if (operation.op != SimOp::kRemove && operation.op != SimOp::kRename) return false;
    const ImageFiles images = images_on_disk_of(stage, keeper);
    if (images.size() == 1 && images.front().path == operation.path)
      stage.judge.broken(keeper.name() + " removes its last image");
    return false;
  };
  stage.until_healed([&keeper] { keeper.trap = nullptr; });
}

}  // namespace

bool lose_a_spare_image(Stage& stage) {
  const bool empties = stage.random().percent(40);
  ImageFiles images = images_of_site(stage);
  std::erase_if(images, [&](const ImageFile& image) { return !is_spare(stage, image, empties); });
  if (images.empty()) return false;
  destroy(stage, stage.one_of(images), empties);
  return true;
}

bool lose_needed_images(Stage& stage) {
  restart_with_frequent_checkpoints(stage);
  for (int round = 0; round < 3; ++round) write_until_next_image(stage, 0, "before a loss");
  stage.pass(stage.up_to(1s));
  const ImageFiles all = images_of_site(stage);
  if (!all.empty()) {
    const std::vector<std::byte> newest = all.front().disk().read_all(all.front().path);
    const bool empties = stage.random().percent(40);
    const ImageFiles lost = stage.random().percent(75) ? all : ImageFiles{stage.one_of(all)};
    for (const ImageFile& image : lost) destroy(stage, image, empties);
    stage.judge.excuse(Rule::kNoFalseAlarm);
    std::string reason = await_repair(stage);
    if (stage.site->is_file() && has_saved_its_state(stage, stage.host(0))) {
      all.front().disk().write_all(all.front().path, newest);
      reason = "the operator has put one back";
    }
    stage.count("starts without some images, when " + reason);
    stop_everything(stage);
    stage.start_programs();
    write_a_batch(stage, 1, 0, "after a loss of images and a full stop, although " + reason);
    for (int round = 0; round < 3; ++round) write_until_next_image(stage, 0, "after a loss");
    stage.judge.end_excuse(Rule::kNoFalseAlarm);
    stage.heal();
    for (Node* node : stage.site->members)
      stage.await(node->name() + " keeps more than two images",
                  [node] { return images_in(*node, Node::kImages).size() <= 2; });
  }
  end_own_options(stage);
  return true;
}

bool lose_files_before_a_stop(Stage& stage) {
  restart_with_frequent_checkpoints(stage);
  for (int round = 0; round < 3; ++round) write_until_next_image(stage, 0, "before a loss");
  write_a_batch(stage, 2, 0, "before a loss");
  stage.pass(2s + (4 * stage.busy_time()));
  stage.judge.excuse(Rule::kNoFalseAlarm);
  if (stage.random().percent(50))
    destroy_segments(stage);
  else
    for (const ImageFile& image : images_of_site(stage)) destroy(stage, image, false);
  const std::optional<Restorable> saved = stop_replicas_cleanly(stage);
  stage.count(saved ? "stops that save a state" : "stops after a loss that a start bears");
  if (saved) {
    stage.trial_options = nullptr;
    stage.writes = true;
    restore_anywhere(stage, *saved);
  } else {
    stop_everything(stage);
    stage.start_programs();
    for (int round = 0; round < 3; ++round)
      write_until_next_image(stage, 0, "after a clean stop that has saved no state");
    end_own_options(stage);
  }
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  return true;
}

bool leave_room_for_two_images(Stage& stage) {
  restart_with_frequent_checkpoints(stage);
  write_until_next_image(stage, 0, "on large disks");
  for (int round = 0; round < 2; ++round)
    write_until_next_image(stage, Tally::kHeavyPadding, "on large disks");
  stage.pass(500ms + stage.busy_time());
  for (Host* host : stage.hosts())
    if (&host->disk_owner() == host) shrink_disk(stage, *host);
  for (Node* node : stage.site->members) {
    shrink_disk(stage, *node);
    guard_last_image(stage, *node);
  }
  if (stage.site->is_file()) guard_last_image(stage, stage.host(0));
  for (int round = 0; round < 3; ++round)
    write_until_next_image(stage, Tally::kHeavyPadding, "on disks with room for two images");
  stage.heal();
  write_until_next_image(stage, 0, "when the disks have room again");
  end_own_options(stage);
  return true;
}

bool keep_terms_short(Stage& stage) {
  constexpr std::uint64_t kTerms = 3;
  constexpr std::uint64_t kWrites = 20;  // in each term
  constexpr std::size_t kPadding = 600;
  const bool counts_bytes = stage.random().percent(50);
  restart_with(stage, [counts_bytes](Options& options) {
    if (counts_bytes)
      options.checkpoint_log_bytes = kTerms * kWrites * kPadding;
    else
      options.checkpoint_transactions = kTerms * kWrites;
  });
  await_end_of_checkpoint(stage);
  const TxId before = stage.history.last_txid();
  for (std::uint64_t term = 0; term < kTerms; ++term) {
    if (term > 0 && stage.random().percent(50)) {
      stage.leader()->kill();
    } else if (term > 0) {
      stop_everything(stage);
      stage.start_programs();
    }
    write_a_batch(stage, kWrites, kPadding, "in a short term");
    await_end_of_checkpoint(stage);
  }
  await_image_after(stage, before,
                    fmt::format("although {} terms together reach the bound of {}", kTerms,
                                counts_bytes ? "bytes" : "transactions"));
  end_own_options(stage);
  return true;
}

}  // namespace varve::sim
