// Every write path of the local log, crashed before each disk operation, with every outcome that
// unsynced writes may have.
#include <gtest/gtest.h>

#include "base/check.h"
#include "tests/crash/log_scenario.h"
#include "tests/editlog/reused_segment.h"

namespace varve {
namespace {

class FormatScenario final : public LogScenario {
  Task<Result<void>> do_setup(SimWorld& world) override {
    auto directory = co_await world.disk().create_directory(kLogPath);
    if (!directory) co_return fail(directory.error());
    co_return ok();
  }
  Task<Result<void>> do_run(SimWorld& world) override {
    CO_TRY(co_await format_test_log(world));
    formatted_ = true;
    CO_ASSIGN_OR_RETURN(kj::Own<LocalLog> log, co_await open_test_log(world, options_));
    source_ = FrameSource(log->end());
    source_.set_committed(log->end().txid);
    std::vector<FramePtr> frames{source_.segment_start(), source_.data({20})};
    co_return co_await append(*log, frames);
  }
  Task<Result<void>> work(SimWorld&, LocalLog&) override { co_return ok(); }
};

class AppendScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    CO_TRY(co_await append_data(log, 100));
    std::vector<FramePtr> several{source_.data({700, 10}), source_.epoch_start(),
                                  source_.data({5})};
    CO_TRY(co_await append(log, several));
    // A user's zeros must not be taken for a zeroed sector.
    std::vector<FramePtr> zeros{source_.texts({std::string(1800, '\0')})};
    CO_TRY(co_await append(log, zeros));
    co_return co_await append_data(log, 1500);
  }
};

// A backup, a move and a node that is behind get many frames at once. Each frame says that the one
// before it is committed.
class CopyScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    std::vector<FramePtr> many{next(700), next(10), next(5), next(5), next(5)};
    CO_TRY(co_await append(log, many));
    std::vector<FramePtr> few{next(40), next(600), source_.segment_start(), next(50), next(5)};
    co_return co_await append(log, few);
  }
  FramePtr next(std::size_t size) {
    source_.set_committed(source_.end().txid);
    return source_.data({size});
  }
};

class RollScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    CO_TRY(co_await append_data(log, 300));
    CO_TRY(co_await roll(log, 10));
    CO_TRY(co_await append_data(log, 600));
    co_await world.clock().after(std::chrono::milliseconds(1));
    std::vector<FramePtr> across{source_.data({40}), source_.segment_start(), source_.data({50}),
                                 source_.segment_start()};
    CO_TRY(co_await append(log, across));
    co_await world.clock().after(std::chrono::milliseconds(1));
    co_return co_await append_data(log, 60);
  }
};

class IncomingScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    for (int segment = 0; segment < 2; ++segment) {
      std::vector<FramePtr> frames{source_.segment_start(), source_.data({700})};
      CO_TRY(co_await append_segment(log, frames));
    }
    co_await world.clock().after(std::chrono::milliseconds(1));
    co_return co_await roll(log, 10);
  }
};

// A reign begins in a small file and outgrows it. Files are filled and cut in several steps.
class StockScenario final : public LogScenario {
 public:
  StockScenario() {
    options_.segment_bytes = 48u << 10;
    options_.step_bytes = kPageBytes;
    options_.prepared_segments = 2;
    options_.begins_small = true;
  }

 private:
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    std::vector<FramePtr> reign{source_.segment_start(), source_.epoch_start()};
    CO_TRY(co_await append(log, reign));
    CHECK(log.segment_space() < 12u << 10, log.segment_space());
    CO_TRY(co_await append_data(log, 12u << 10));
    co_await world.clock().after(std::chrono::milliseconds(1));
    co_return co_await roll(log, 10);
  }
};

class LargeFrameScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    CO_TRY(co_await roll(log, 1200u << 10));
    co_return co_await append_data(log, 10);
  }
};

class PromiseScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    CO_TRY(co_await promise(log, Epoch{2}));
    CO_TRY(co_await append_data(log, 10));
    CO_TRY(co_await log.write_mark());
    CO_TRY(co_await promise(log, Epoch{7}));
    co_return ok();
  }
};

class PurgeScenario final : public LogScenario {
  Task<Result<void>> prepare(LocalLog& log) override {
    for (int i = 0; i < 3; ++i) CO_TRY(co_await roll(log, 10));
    co_return ok();
  }
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    CO_TRY(co_await purge(log, TxId{3}));
    CO_TRY(co_await append_data(log, 10));
    co_return co_await purge(log, TxId{6});
  }
};

// A purged file is prepared again, and becomes the segment in progress.
class ReuseScenario final : public LogScenario {
 public:
  ReuseScenario() { options_.prepared_segments = 2; }

 private:
  Task<Result<void>> prepare(LocalLog& log) override {
    CO_TRY(co_await append_data(log, 6000));
    co_return co_await roll(log, 10);
  }
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    // The stock is not full while its first file is late.
    world.disk().inject(kLateFile);
    CO_TRY(co_await append_data(log, 1500));
    CO_TRY(co_await purge(log, log.end().txid));
    CHECK(keeps_a_file(world));
    co_await world.clock().after(std::chrono::milliseconds(20));
    CO_TRY(co_await roll(log, 700));
    CHECK(!keeps_a_file(world));
    co_return co_await roll(log, 700);
  }
  static bool keeps_a_file(SimWorld& world) {
    return world.disk().exists(kLogPath + "/edits_purged_1.tmp");
  }

  const SimFault kLateFile{
      .op = SimOp::kPreallocate, .error = 0, .delay = std::chrono::milliseconds(10)};
};

// Frames in a reused file repeat all, some and none of the old sectors. The file is cut in steps
// while old sectors stand behind its footer.
class RepeatScenario final : public LogScenario {
 public:
  RepeatScenario() {
    options_.segment_bytes = 48u << 10;
    options_.step_bytes = kPageBytes;
  }

 private:
  Task<Result<void>> do_setup(SimWorld& world) override {
    CO_TRY(co_await LogScenario::do_setup(world));
    CO_ASSIGN_OR_RETURN(auto directory, co_await world.disk().open_directory(kLogPath));
    std::string old(options_.segment_bytes, 'a');
    co_return co_await move_to_reused_file(*directory, in_progress_name(TxId{1}), old);
  }
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    const std::string same(1200, 'a');
    const std::string other(1200, 'b');
    const std::vector<std::string> texts{same, other + same + other, other};
    for (const std::string& text : texts) {
      std::vector<FramePtr> frames{source_.texts({text})};
      CO_TRY(co_await append(log, frames));
    }
    CO_TRY(co_await roll(log, 10));
    co_await world.clock().after(std::chrono::milliseconds(1));
    co_return ok();
  }
};

// Several processes are killed one after the other. Each recovers what the one before has left in
// the page cache.
class KillScenario final : public LogScenario {
  Task<Result<void>> do_run(SimWorld& world) override {
    for (int i = 0; i < 3; ++i) {
      CO_ASSIGN_OR_RETURN(kj::Own<LocalLog> log, co_await open_test_log(world, options_));
      log->set_committed(log->end());
      CO_TRY(co_await append_data(*log, 400));
      if (i == 1) CO_TRY(co_await roll(*log, 10));
    }
    co_return ok();
  }
  Task<Result<void>> work(SimWorld&, LocalLog&) override { co_return ok(); }
};

class ReserveScenario final : public LogScenario {
 public:
  ReserveScenario() { options_ = small_log(16u << 10); }

 private:
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    co_await world.clock().after(std::chrono::milliseconds(1));
    co_return co_await roll(log, 10);
  }
};

// A cut inside a segment with whole segments above it, one at the end of a segment, and one down to
// the start of another reign.
class CutScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    std::vector<FramePtr> kept{source_.data({700})};
    CO_TRY(co_await store(log, kept));
    const LogPosition inside = log.end();
    const std::size_t frames = offered();
    std::vector<FramePtr> above{source_.data({900}), source_.segment_start(), source_.data({40}),
                                source_.segment_start()};
    CO_TRY(co_await store(log, above));
    CO_TRY(co_await cut(log, inside, frames));
    std::vector<FramePtr> other{source_.epoch_start(), source_.data({300})};
    CO_TRY(co_await store(log, other));
    const LogPosition end = log.end();
    const std::size_t more = offered();
    std::vector<FramePtr> rolled{source_.segment_start(), source_.data({60})};
    CO_TRY(co_await store(log, rolled));
    CO_TRY(co_await log.write_mark());
    CO_TRY(co_await cut(log, end, more));
    co_return co_await append_data(log, 80);
  }
};

// Committed segments behind which the log has rolled are finalized. A cut at their end leaves no
// segment in progress.
class CutToFinalizedScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    CO_TRY(co_await append_data(log, 100));
    const LogPosition end = log.end();
    const std::size_t frames = offered();
    std::vector<FramePtr> rolled{source_.segment_start(), source_.data({60})};
    CO_TRY(co_await store(log, rolled));
    co_await world.clock().after(std::chrono::milliseconds(1));
    CO_TRY(co_await cut(log, end, frames));
    co_return co_await roll(log, 10);
  }
};

class RestartScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld& world, LocalLog& log) override {
    CO_TRY(co_await roll(log, 300));
    co_await world.clock().after(std::chrono::milliseconds(1));
    std::vector<FramePtr> above{source_.data({1, 2, 3, 4}), source_.segment_start(),
                                source_.data({5})};
    CO_TRY(co_await store(log, above));
    // The new start lies within the log, so newer files stand that do not follow it.
    LogStart start;
    start.position = {TxId{6}, Epoch{3}, Digest{7, 7}};
    start.configuration = encode(Configuration{});
    CO_TRY(co_await restart(log, start));
    CO_TRY(co_await roll(log, 20));
    co_return co_await append_data(log, 30);
  }
};

class GrowScenario final : public LogScenario {
  Task<Result<void>> work(SimWorld&, LocalLog& log) override {
    CO_TRY(co_await append_data(log, 12000));
    CO_TRY(co_await append_data(log, 20));
    std::vector<FramePtr> several{source_.data({14000}), source_.segment_start(),
                                  source_.data({40})};
    CO_TRY(co_await append(log, several));
    co_return co_await append_data(log, 60);
  }
};

TEST(LocalLogCrash, format) {
  const CrashWalkReport report = walk_log<FormatScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, append) {
  const CrashWalkReport report = walk_log<AppendScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, copy_of_frames_that_call_each_other_committed) {
  const CrashWalkReport report = walk_log<CopyScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, roll_and_finalize) {
  const CrashWalkReport report = walk_log<RollScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, whole_segments_of_another_copy) {
  const CrashWalkReport report = walk_log<IncomingScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, large_frame) {
  const CrashWalkReport report =
      walk_log<LargeFrameScenario>({.outcomes = {.tears_per_unit_max = 8, .random_outcomes = 10}});
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, promise_and_mark) {
  const CrashWalkReport report = walk_log<PromiseScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, purge) {
  const CrashWalkReport report = walk_log<PurgeScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, purged_file_is_used_again) {
  const CrashWalkReport report = walk_log<ReuseScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, frames_repeat_old_sectors) {
  const CrashWalkReport report = walk_log<RepeatScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, recovery_of_killed_processes) {
  const CrashWalkReport report = walk_log<KillScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, reserve) {
  const CrashWalkReport report = walk_log<ReserveScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, cut) {
  const CrashWalkReport report = walk_log<CutScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, cut_to_a_finalized_segment) {
  const CrashWalkReport report = walk_log<CutToFinalizedScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, restart) {
  const CrashWalkReport report = walk_log<RestartScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, segment_that_grows) {
  const CrashWalkReport report = walk_log<GrowScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

TEST(LocalLogCrash, stock_of_segments) {
  const CrashWalkReport report = walk_log<StockScenario>();
  EXPECT_TRUE(report.passed()) << report.text();
}

// If a walk passed while syncs do nothing, it would prove nothing.
TEST(LocalLogCrash, walks_find_a_disk_whose_sync_does_nothing) {
  EXPECT_FALSE(walk_log<FormatScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<AppendScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<RollScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<PromiseScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<KillScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<CutScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<RestartScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<RepeatScenario>({.sync_is_noop = true}).passed());
  EXPECT_FALSE(walk_log<GrowScenario>({.sync_is_noop = true}).passed());
}

}  // namespace
}  // namespace varve
