// A journal leaves a shared directory, for journal nodes or for a directory of one process.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/result.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/local/local_journal.h"
#include "journal/shared/shared_journal.h"
#include "journal/shared/shared_verifier.h"
#include "tests/journal/admin/journal_moves.h"
#include "tests/support/nfs_mounts.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

// Moves of a journal that lives in a shared directory at first.
class SharedMoves : public JournalMoves {
 public:
  using JournalMoves::JournalMoves;
  ~SharedMoves() noexcept {}

  const TransferOptions& options() const { return options_; }
  Task<Result<void>> become_writer() {
    CO_ASSIGN_OR_RETURN(shared_, co_await SharedJournal::open(cluster.client(), "/shared",
                                                              options_.log, RollPolicy()));
    const WriterClaim claim{"rm", "host",
                            SchemaInfo{.compiled = "", .transaction_type = 7, .name = "letters"}};
    CO_ASSIGN_OR_RETURN(writer_, co_await shared_->become_writer(claim));
    co_return ok();
  }
  Result<void> reign() { return world().wait(become_writer()); }
  Result<FramePtr> append(const std::string& text) {
    FrameBuilder builder(transaction_space(text.size()));
    builder.add(as_bytes(text));
    return world().wait(writer_->append(kj::mv(builder), RunOn::kDiskThread));
  }
  void die() {
    writer_ = nullptr;
    shared_ = nullptr;
  }
  // Two reigns, so that the log stands in the directories of two epochs.
  void write() {
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(reign());
      for (int k = 0; k < 10; ++k) {
        written.push_back(fmt::format("{}/{}", i, k));
        ASSERT_TRUE(append(written.back()));
      }
      writer_->roll();
      die();
    }
  }

  Result<Transferred> move(JournalUrl to) { return JournalMoves::move(home(), std::move(to)); }
  static JournalUrl home() { return shared_directory("/shared"); }
  std::vector<std::string> texts_in(const std::string& path) {
    std::vector<std::string> texts;
    auto journal =
        world().wait(LocalJournal::open(cluster.client(), path, options_.log, RollPolicy()));
    EXPECT_TRUE(journal) << journal.error().text();
    if (!journal) return texts;
    auto reader = world().wait((*journal)->read_after((*journal)->start()));
    EXPECT_TRUE(reader) << reader.error().text();
    while (reader) {
      auto frames = world().wait((*reader)->next());
      EXPECT_TRUE(frames) << frames.error().text();
      if (!frames || frames->empty()) break;
      for (const FrameView& frame : *frames)
        if (frame.header->frame_kind() == FrameKind::kData)
          for (TransactionCursor c = frame.transactions(); c.next();)
            texts.emplace_back(as_text(c.bytes()));
    }
    return texts;
  }

  std::vector<std::string> written;

 private:
  kj::Own<SharedJournal> shared_;
  kj::Own<JournalWriter> writer_;
};

const JournalUrl kDirectory = JournalMoves::directory("/home");

TEST(SharedMove, goes_to_a_quorum_that_goes_on) {
  SharedMoves moving;
  moving.write();
  const auto moved = moving.move(moving.cluster.url());
  ASSERT_TRUE(moved) << moved.error().text();
  EXPECT_EQ(moving.texts_in_quorum(), moving.written);
}

TEST(SharedMove, goes_to_a_directory_that_moves_on) {
  SharedMoves moving;
  moving.write();
  const auto moved = moving.move(kDirectory);
  ASSERT_TRUE(moved) << moved.error().text();
  EXPECT_EQ(moving.texts_in("/home"), moving.written);
  ASSERT_TRUE(
      moving.world().wait(move_journal(moving.cluster.client(), kDirectory, moving.cluster.url(),
                                       TransferOptions(), moving.watcher)));
  EXPECT_EQ(moving.texts_in_quorum(), moving.written);
}

TEST(SharedMove, leaves_an_unfit_mount_and_goes_to_none) {
  SharedMoves moving;
  moving.write();
  moving.machine().disk().set_mount(default_nfs_mount());
  ASSERT_TRUE(moving.move(moving.cluster.url()));
  const auto refused =
      moving.JournalMoves::move(moving.cluster.url(), JournalMoves::shared_directory("/other"));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("actimeo=0"));
  EXPECT_EQ(moving.texts_in_quorum(), moving.written);
}

// A move writes each of its epoch files only once, as does a writer that dies after its claim.
TEST(SharedMove, makes_epoch_files_that_the_verifier_checks) {
  SharedMoves moving;
  moving.write();
  ASSERT_TRUE(moving.move(kDirectory));
  ASSERT_TRUE(moving.JournalMoves::move(kDirectory, JournalMoves::shared_directory("/other")));
  const auto verify = [&moving] {
    return moving.world().wait(verify_shared(moving.cluster.client(), "/other")).value();
  };
  EXPECT_EQ(verify().findings.all().size(), 0u);

  auto shared =
      moving.world().wait(SharedDirectory::open_existing(moving.cluster.client(), "/other"));
  const Epoch newest = moving.world().wait(shared.value()->epochs().list()).value().back();
  moving.machine().disk().flip_bits("/other/epochs/" + epoch_name(newest), kEpochSlotDistance);
  EXPECT_TRUE(verify().damaged());
}

TEST(SharedMove, fences_the_writer_and_leaves_a_directory_that_takes_no_other) {
  SharedMoves moving;
  moving.write();
  ASSERT_TRUE(moving.reign());
  ASSERT_TRUE(moving.move(moving.cluster.url()));
  EXPECT_FALSE(moving.append("late"));
  moving.die();
  for (int i = 0; i < 3; ++i) {
    const auto refused = moving.reign();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
    EXPECT_THAT(refused.error().text(), HasSubstr("it lives on n1:8485 (voter), n2:8485"));
    moving.die();
  }
  const auto elsewhere = moving.move(kDirectory);
  ASSERT_FALSE(elsewhere);
  EXPECT_EQ(elsewhere.error().code(), ErrorCode::kRefused);
  EXPECT_EQ(moving.texts_in_quorum(), moving.written);
}

TEST(SharedMove, is_not_done_again) {
  const JournalUrl quorum = SimCluster().url();  // the loop would keep that cluster's event loop
  for (const JournalUrl& to : {quorum, kDirectory}) {
    SharedMoves moving;
    moving.write();
    ASSERT_TRUE(moving.move(to));
    const auto again = moving.move(to);
    ASSERT_TRUE(again) << again.error().text();
    EXPECT_TRUE(again->moved_before);
  }
}

TEST(SharedMove, whose_process_is_killed_at_any_moment_is_finished_by_the_next) {
  const unsigned interrupted = at_each_step<SharedMoves>(
      1,
      [](SharedMoves& moving, std::uint64_t step) {
        moving.write();
        moving.slow_down_network();
        return moving.move_killed_after(step * std::chrono::microseconds(100), moving.home(),
                                        moving.cluster.url());
      },
      [](SharedMoves& moving, bool) {
        moving.world().run_for(std::chrono::milliseconds(100));
        const auto second = moving.move(moving.cluster.url());
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_EQ(moving.texts_in_quorum(), moving.written);
      });
  EXPECT_GT(interrupted, 5u);
}

// A leader claims its epoch just before the first run writes its record, so that record is never
// committed. The second run still sees it, and the leader drops it before that run fences.
TEST(SharedMove, closes_its_source_when_a_leader_drops_the_record_of_an_earlier_run) {
  using std::chrono::seconds;
  SharedMoves moving;
  moving.write();
  SimWorld& world = moving.world();
  SimDisk& disk = moving.machine().disk();
  const auto delay_next_folder = [&disk](const std::string& part, seconds time) {
    disk.inject({.op = SimOp::kCreateDirectory, .path_part = part, .error = 0, .delay = time});
  };
  const Move first{moving.cluster.client(), moving.home(), kDirectory, moving.options(),
                   moving.watcher};
  kj::Own<OldHome> home = world.wait(open_old_home(first)).value();
  kj::Own<JournalTarget> target =
      world
          .wait(open_target(first.seams, kDirectory, history_of(home->source()), first.options,
                            moving.watcher))
          .value();
  const LogPosition end = world.wait(home->fence(*target)).value();
  delay_next_folder("/epoch_", seconds(2));
  auto reigning = moving.become_writer().eagerlyEvaluate(nullptr);
  world.run_for(seconds(1));
  ASSERT_FALSE(world.wait(home->leave_for(*target, end, {})));
  target = nullptr;
  home = nullptr;

  delay_next_folder("/home", seconds(3));
  const auto second = moving.move(kDirectory);
  ASSERT_TRUE(world.wait(kj::mv(reigning)));
  ASSERT_TRUE(second) << second.error().text();
  moving.die();
  const auto refused = moving.reign();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
  EXPECT_EQ(moving.texts_in("/home"), moving.written);
}

// The disk has both the directory that the journal leaves and the one that it goes to.
TEST(SharedMove, survives_a_crash_at_any_step) {
  const unsigned crashes = at_each_step<SharedMoves>(
      kExhaustiveStride,
      [](SharedMoves& moving, std::uint64_t step) {
        moving.write();
        return moving.move_and_lose_power_at(step, moving.home(), kDirectory);
      },
      [](SharedMoves& moving, bool) {
        const auto second = moving.move(kDirectory);
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_EQ(moving.texts_in("/home"), moving.written);
      });
  EXPECT_GT(crashes, 20u / kExhaustiveStride);
}

}  // namespace
}  // namespace varve
