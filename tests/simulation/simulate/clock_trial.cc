#include "tests/simulation/simulate/clock_trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/result.h"
#include "journal/backup/restore/backup_reading.h"
#include "journal/kinds/place.h"
#include "library/roles/replica_core.h"
#include "tests/simulation/simulate/image_files.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/repair/backup.h"

namespace varve::sim {
namespace {

using std::chrono::days;
using std::chrono::microseconds;

class ClockTrial {
 public:
  explicit ClockTrial(Stage& stage)
      : stage_(stage),
        place_(stage.random().percent(50) ? "/op/" + stage.new_name("dated")
                                          : stage.new_store("dated")) {}

  void run() {
    agree_on_a_late_time();
    add_image_and_back_up();
    const TxId oldest = newest_image_at(stage_, place_, TxId{UINT64_MAX});
    live_under_a_wrong_clock();
    stage_.await_write("before the moment");
    const TxId before = stage_.history.visible();
    const std::uint64_t moment_us = leader().machine().clock().wall_us();
    stage_.pass(std::chrono::milliseconds(50));
    stage_.await_write("after the moment");
    const TxId after = stage_.history.visible();
    back_up();
    live_under_a_wrong_clock();
    demand(newest_image_at(stage_, place_, oldest) == oldest,
           fmt::format("a step of the clock has removed the image of txid {}", oldest.value));
    check_restore(moment_us, before, after);
    std::erase(stage_.stores_in_use, place_);
  }

 private:
  Host& leader() {
    stage_.await("nobody leads", [this] { return stage_.leader() != nullptr; });
    return *stage_.leader();
  }

  // Earlier faults have set the clocks apart. No frame of the log has a time as late as this one.
  void agree_on_a_late_time() {
    std::uint64_t latest_us = 0;
    for (Process* process : stage_.processes())
      latest_us = std::max(latest_us, process->machine().clock().wall_us());
    late_us_ = latest_us + microseconds(days(100)).count();
    late_at_ = stage_.now();
    set_clocks(days(0));
  }

  // Several processes may share a machine, so this sets each clock instead of moving it.
  void set_clocks(days error) {
    const auto ahead = std::chrono::duration_cast<microseconds>(stage_.now() - late_at_ + error);
    for (Process* process : stage_.processes()) {
      SimMachineClock& clock = process->machine().clock();
      clock.jump_wall(microseconds(late_us_) + ahead - microseconds(clock.wall_us()));
    }
  }

  void live_under_a_wrong_clock() {
    const days error(8 + stage_.random().below(30));
    set_clocks(stage_.random().percent(50) ? error : -error);
    add_image_and_back_up();
    back_up();
    set_clocks(days(0));
  }

  void add_image_and_back_up() {
    stage_.await_write("before an image");
    Host& active = leader();
    active.call(active.core().checkpoint());
    stage_.pass(std::chrono::milliseconds(300) + (2 * stage_.busy_time()));
    back_up();
  }

  void back_up() {
    // With slow syncs a copy is slower than the writes, so each backup would outlast the last one.
    const bool writes = std::exchange(stage_.writes, stage_.writes && !stage_.has("slow-syncs"));
    const Result<void> done = run_calmly(stage_, "backup " + place_, [&](JournalConsole& console) {
      return back_up_journal(console, {.place = stage_.site->address(),
                                       .images = folder_of_newest_image(stage_),
                                       .directory = place_,
                                       .images_kept = 1,
                                       .history = days(7)});
    });
    stage_.writes = writes;
    if (!done) throw Violation{"without faults, a backup fails: " + done.error().text()};
  }

  Task<Result<void>> read(JournalConsole& console, BackupReading& wanted, TxId before, TxId after) {
    CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await typed_copy(console.seams().disk, place_));
    const Result<Inventory> all = co_await read_backup(console, url, wanted);
    has_moment_ = all.has_value();
    // The journal may have purged that moment between two backups.
    if (all ? wanted.to.has_value() : all.error().code() == ErrorCode::kNotFound) co_return ok();
    // If the frames beside that gap have wrong times, the restore doubts the time instead. If all
    // later frames have earlier times, the restore can only tell of the gap, and takes the end.
    BackupReading newest;
    CO_ASSIGN_OR_RETURN(const Inventory kept, co_await read_backup(console, url, newest));
    const auto has = [&kept](TxId txid) {
      return std::ranges::any_of(kept.runs, [txid](const FrameRun& run) {
        return run.before.txid < txid && txid <= run.last.txid;
      });
    };
    has_moment_ = has_moment_ && has(before) && has(after);
    if (all) co_return ok();
    if (all.error().code() == ErrorCode::kRefused && (!has(before) || !has(after))) co_return ok();
    co_return fail(all.error());
  }

  void check_restore(std::uint64_t moment_us, TxId before, TxId after) {
    BackupReading wanted{.to_wall_us = moment_us};
    const Result<void> done = run_calmly(stage_, "restore --to TIME", [&](JournalConsole& console) {
      return read(console, wanted, before, after);
    });
    if (!done) throw Violation{"a restore by time fails: " + done.error().text()};
    if (!has_moment_) return;
    stage_.count("restores by time after steps of the clock");
    const TxId found = wanted.to.value_or(TxId{UINT64_MAX});
    demand(
        before <= found && found < after,
        fmt::format("a restore by time ends with txid {}, and the time is between txids {} and {}",
                    found.value, before.value, after.value));
  }

  Stage& stage_;
  const std::string place_;
  std::uint64_t late_us_ = 0;
  Time late_at_{0};
  bool has_moment_ = false;
};

}  // namespace

bool step_the_wall_clocks(Stage& stage) {
  ClockTrial(stage).run();
  return true;
}

}  // namespace varve::sim
