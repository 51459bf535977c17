// A copy of a log drops everything and begins anew behind another start.
#include "editlog/segment/slots_file.h"
#include "tests/editlog/log/copy_fixture.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::IsEmpty;
using ::testing::Not;

class RestartedLog : public CopyOfLog {
 protected:
  static LogStart start_at(std::uint64_t txid) {
    Configuration configuration;
    configuration.pause_seconds = 7;
    return {{TxId{txid}, Epoch{4}, Digest{1, txid}}, encode(configuration)};
  }
  void restart(LogStart start) {
    take(world_.wait(log_->restart(start)));
    log_->check_invariants();
    source_ = FrameSource(start.position);
    written_.clear();
    last_txids_.clear();
  }
};

TEST_F(RestartedLog, begins_anew_above_what_it_held) {
  open_quiet();
  store({source_.segment_start(), source_.data({10})});
  store({source_.segment_start()});
  restart(start_at(100));
  EXPECT_EQ(log_->end(), start_at(100).position);
  EXPECT_EQ(log_->configuration().bytes, start_at(100).configuration);
  EXPECT_THAT(log_->segments(), IsEmpty());
  store({source_.segment_start(), source_.data({20})});
  EXPECT_EQ(read_durable(TxId{101}), written_);
  reopen();
  EXPECT_EQ(log_->start().position, start_at(100).position);
  EXPECT_EQ(read_durable(TxId{101}), written_);
}

TEST_F(RestartedLog, begins_anew_inside_what_it_held) {
  open_quiet();
  const LogPosition committed = store({source_.segment_start()});
  store({source_.data({1, 2, 3})});
  store({source_.segment_start(), source_.data({5})});
  log_->set_committed(committed);
  restart(start_at(3));
  reopen();
  EXPECT_EQ(log_->end(), start_at(3).position);
  EXPECT_THAT(log_->segments(), IsEmpty());
}

// The directory's sync failed when it was removed, and then the power.
TEST_F(RestartedLog, a_file_of_the_old_log_that_comes_back_is_set_aside) {
  options_.on_damage = DamagePolicy::kServe;
  for (const bool goes_on : {true, false}) {
    open_quiet();
    const TxId first = log_->end().txid.next();
    store({source_.segment_start(), source_.data({1, 2, 3}), source_.data({4})});
    const std::string old = in_progress_path(first.value);
    const auto bytes = world_.disk().read_all(old);
    restart(start_at(first.value + 2));
    if (goes_on) store({source_.segment_start(), source_.data({20})});
    kill();
    world_.disk().write_all(old, bytes);
    open_quiet();
    EXPECT_EQ(log_->tail_certain(), goes_on);
    EXPECT_EQ(read_durable(first.next().next().next()), written_);
    EXPECT_THAT(files(), Contains(in_progress_name(first) + ".damaged"));
    kill();
  }
}

TEST_F(RestartedLog, a_purge_gives_way_to_it) {
  open();
  append({10});
  roll();
  roll();
  settle();
  world_.disk().set_latency({.sync = std::chrono::milliseconds(5)});
  auto restarting = log_->restart(start_at(100));
  auto purging = log_->purge(TxId{2});
  EXPECT_EQ(take(world_.wait(kj::mv(purging))), 0u);
  take(world_.wait(kj::mv(restarting)));
  log_->check_invariants();
  EXPECT_EQ(log_->start().position, start_at(100).position);
}

TEST_F(RestartedLog, keeps_its_promise) {
  open_quiet();
  take(world_.wait(log_->promise(Epoch{9}, Uuid{1, 1})));
  store({source_.segment_start()});
  restart(start_at(50));
  reopen();
  EXPECT_EQ(log_->promised(), Epoch{9});
}

TEST_F(RestartedLog, readers_of_the_old_log_are_told) {
  open_quiet();
  store({source_.segment_start(), source_.data({10})});
  log_->set_committed(log_->end());
  auto reader = take(world_.wait(log_->read(TxId{1})));
  restart(start_at(50));
  const auto next = world_.wait(reader->next());
  ASSERT_FALSE(next);
  EXPECT_EQ(next.error().code(), ErrorCode::kNotFound);
}

// Old files above the new start, which even follow it by their numbers.
TEST_F(RestartedLog, unfinished_restart_is_finished) {
  open_quiet();
  store({source_.segment_start(), source_.data({10})});
  store({source_.segment_start(), source_.data({20})});
  kill();
  {
    auto directory = take(world_.wait(world_.disk().open_directory(kLogPath)));
    auto slots = take(world_.wait(SlotsFile::open(*directory)));
    SlotState state = slots->state();
    state.start = start_at(2);
    state.mark = state.start.position;
    state.restarting = true;
    take(world_.wait(slots->store(state)));
  }
  open_quiet();
  EXPECT_EQ(log_->end(), start_at(2).position);
  EXPECT_THAT(files(), Not(Contains(in_progress_name(TxId{3}))));
  source_ = FrameSource(log_->end());
  written_.clear();
  last_txids_.clear();
  store({source_.segment_start()});
  reopen();
  EXPECT_EQ(read_durable(TxId{3}), written_);
}

}  // namespace
}  // namespace varve
