#include <fmt/format.h>

#include "editlog/format/frame.h"
#include "editlog/verify/recovery_record.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/restore/file_swap.h"
#include "journal/node/journal_node.h"
#include "tests/journal/backup/repair_site.h"
#include "tests/support/exhaustive_stride.h"
#include "tools/admin/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

struct Recover : ::testing::TestWithParam<Home>, RepairSite {
  Recover() : RepairSite(GetParam()) { live_and_stop(); }
  std::uint64_t last() { return find(60).txid + 1; }  // the record of checksums
};
INSTANTIATE_TEST_SUITE_P(In, Recover, ::testing::Values(Home::kFile, Home::kShared),
                         ::testing::PrintToStringParamName());

TEST_P(Recover, changes_nothing_before_the_right_words_are_typed) {
  rot(27);
  const Files before = files("/rm");
  const Printed plan = recover({.dry_run = true});
  EXPECT_THAT(plan, FailsWith("dry run"));
  EXPECT_THAT(plan.out, HasSubstr(fmt::format("LOSE     txids {} to {}:", find(27).txid, last())));
  EXPECT_THAT(recover({.typed = [] { return "recover"; }}), FailsWith("nothing was changed"));
  EXPECT_TRUE(files("/rm") == before);
  EXPECT_THAT(recover({.typed = [] { return "lineage 1"; }}), Succeeds());
  EXPECT_EQ(state(), numbers(1, 26));
}

TEST_P(Recover, writes_each_dropped_transaction_to_the_side_file_once) {
  rot(27);
  const std::uint64_t lost = find(27).txid, end = last();
  ASSERT_THAT(recover(), Succeeds());
  const auto lines =
      Printed{.out = std::string(as_text(disk().read_all(home + "/recovery_1.dropped")))}.lines();
  ASSERT_EQ(lines.size(), end - lost);
  for (std::size_t i = 0; i < lines.size(); ++i)
    EXPECT_THAT(lines[i], HasSubstr(fmt::format("\"txid\":{},", lost + 1 + i)));
  EXPECT_THAT(lines.at(lines.size() - 2), HasSubstr("3130363020"));  // "1060 "
}

TEST_P(Recover, leaves_records_and_originals_that_outlast_purges) {
  const std::string damaged = find(27).file;
  rot(27);
  ASSERT_THAT(recover(), Succeeds());
  options.extra_transactions_kept = 0;
  options.images_kept = 1;
  start();
  write(27, 70);
  checkpoint();
  write(71, 80);
  stop();
  rot(78);
  ASSERT_THAT(recover(), Succeeds());
  EXPECT_EQ(state(), numbers(1, 77));
  const std::string stat = view(log_stat, home).out;
  for (const char* text : {"recovery 1 ", "recovery 2 ", "anna@desk", "LOSE", "lineage 2"})
    EXPECT_THAT(stat, HasSubstr(text));
  EXPECT_TRUE(disk().exists(kind == Home::kShared ? damaged : damaged + ".before_recovery_1"));
}

TEST_P(Recover, goes_on_behind_lost_transactions_when_asked) {
  for (int number : {27, 28, 29, 58}) rot(number);
  const std::uint64_t txid = find(60).txid;
  ASSERT_THAT(recover({.choices = {.skip_lost = true}, .yes = true}), Succeeds());
  Numbers rest = numbers(1, 60);
  for (int number : {27, 28, 29, 58}) std::erase(rest, number);
  EXPECT_EQ(state(), rest);
  EXPECT_EQ(find(60).txid, txid);
}

TEST_P(Recover, continues_above_the_epoch_that_the_operator_names) {
  rot(27);
  ASSERT_THAT(recover({.choices = {.epoch_above = Epoch{7033}}, .yes = true}), Succeeds());
  start();
  write(27, 27);
  stop();
  const Spot spot = find(27);
  const auto bytes = disk().read_all(spot.file);
  EXPECT_GT(load_as<FrameHeader>(Bytes(bytes).subspan(spot.offset)).epoch, 7033U);
}

TEST_P(Recover, continues_above_the_milliseconds_of_the_clock) {
  rot(27);
  const std::uint64_t before_ms = world.clock().wall_us() / 1000;
  ASSERT_THAT(recover(), Succeeds());
  start();
  write(27, 27);
  stop();
  const Spot spot = find(27);
  const auto bytes = disk().read_all(spot.file);
  EXPECT_GT(load_as<FrameHeader>(Bytes(bytes).subspan(spot.offset)).epoch, before_ms);
}

TEST_P(Recover, loses_no_state_for_damage_below_an_image) {
  rot(3);
  EXPECT_THAT(recover().out, HasSubstr("the same lineage"));
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_P(Recover, loses_no_state_for_damage_in_the_last_frame_of_an_image) {
  rot(15);
  EXPECT_THAT(recover().out, HasSubstr("the state lacks nothing"));
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_P(Recover, puts_a_segment_together_from_two_damaged_copies) {
  ASSERT_THAT(back_up(), Succeeds());
  const auto good = disk().read_all(find(27).file);
  rot(25);
  rot(27, "/backup");
  rot(29);
  EXPECT_THAT(recover({.from = {"/backup"}, .yes = true}).out, HasSubstr("from /backup"));
  EXPECT_TRUE(disk().read_all(find(27).file) == good);
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_P(Recover, reads_around_a_file_that_the_disk_cannot_read) {
  ASSERT_THAT(back_up(), Succeeds());
  disk().inject({.op = SimOp::kRead, .path_part = find(27).file, .times = SimFault::kForever});
  EXPECT_THAT(recover({.from = {"/backup"}, .yes = true}).out, HasSubstr("from /backup"));
  disk().clear_faults();
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_P(Recover, needs_none_of_the_small_files) {
  for (const auto& [path, bytes] : files(home))
    if (path.find("/edits_") == std::string::npos) disk().remove_file(path);
  EXPECT_THAT(recover().out, HasSubstr("the same lineage"));
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_P(Recover, goes_on_from_the_image_when_the_disk_is_wiped) {
  remove_files(home);
  EXPECT_THAT(recover().out, HasSubstr("doubt"));
  EXPECT_EQ(state(), numbers(1, 15));
}

TEST_P(Recover, brings_an_older_copy_of_the_disk_up_to_date) {
  const Files older = files(home);
  start();
  write(61, 70);
  checkpoint();
  write(71, 80);
  stop();
  ASSERT_THAT(back_up(), Succeeds());
  remove_files(home);
  for (const auto& [path, bytes] : older) disk().write_all(path, bytes);
  ASSERT_THAT(recover({.from = {"/backup"}, .yes = true}), Succeeds());
  EXPECT_EQ(state(), numbers(1, 80));
}

TEST_P(Recover, refuses_a_copy_of_another_lineage) {
  ASSERT_THAT(back_up(), Succeeds());
  rot(27);
  ASSERT_THAT(recover(), Succeeds());
  EXPECT_THAT(recover({.from = {"/backup"}, .yes = true}),
              FailsWith("name a copy of this journal"));
  EXPECT_THAT(back_up(), FailsWith("name another location"));
}

TEST_P(Recover, refuses_a_journal_in_use) {
  start();
  write(61, 62);
  rot(3);
  // The writer acknowledges more while the operator reads the plan.
  disk().inject({.op = SimOp::kCreateDirectory, .error = 0, .delay = 10s});
  const Printed printed = run([&](JournalConsole& console) {
    auto working = recover_journal(console, {.place = home, .yes = true});
    world.run_for(5s);
    write(63, 64);
    return working;
  });
  EXPECT_THAT(printed, FailsWith(kind == Home::kFile ? "lock" : "is in use"));
}

TEST_P(Recover, carries_frames_that_are_larger_than_a_block) {
  start();
  write(61, 61, 3u << 19);
  write(62, 64);
  stop();
  rot(63);
  ASSERT_THAT(recover(), Succeeds());
  EXPECT_EQ(state(), numbers(1, 62));
}

TEST_P(Recover, that_was_interrupted_is_named_by_verify) {
  rot(27);
  disk().inject({.op = SimOp::kRename, .skip = 3});
  ASSERT_EQ(recover().exit_status, 1);
  EXPECT_THAT(view(log_verify, home), FailsWith("a recovery is not finished"));
}

Task<Result<void>> recover_or_be_killed(JournalConsole& console, std::string home) {
  const RecoverOptions asked{.place = std::move(home), .yes = true};
  auto killed = console.seams().clock.after(1min).then(
      []() -> Result<void> { return fail(ErrorCode::kIo, "killed"); });
  co_return co_await killed.exclusiveJoin(recover_journal(console, asked));
}

// After its last rename the journal looks finished, although a power loss can still undo that.
void expect_no_loss_after_a_missed_sync(Home home) {
  int starts = 0;
  for (std::uint64_t syncs = 0;; ++syncs) {
    RepairSite site(home);
    site.live_and_stop();
    site.rot(27);
    site.disk().inject({.op = SimOp::kSyncDirectory, .skip = syncs, .error = 0, .delay = 1h});
    const RepairSite::Printed ended =
        site.run([&](JournalConsole& console) { return recover_or_be_killed(console, site.home); });
    if (ended.exit_status == 0) break;
    if (!site.try_start()) continue;
    ++starts;
    site.write(27, 27);
    site.stop();
    site.disk().power_off();
    site.disk().crash({.fates = std::vector(site.disk().unsynced().size(), UnitFate::lost())});
    EXPECT_EQ(site.state(), numbers(1, 27));
  }
  EXPECT_GT(starts, 0);
}

TEST(RecoverWithoutItsLastSync, loses_no_later_write_in_a_file_journal) {
  expect_no_loss_after_a_missed_sync(Home::kFile);
}
TEST(RecoverWithoutItsLastSync, loses_no_later_write_in_a_shared_journal) {
  expect_no_loss_after_a_missed_sync(Home::kShared);
}

TEST(RecoverBesideAnotherJournal, leaves_its_images_alone) {
  const RepairSite::Files theirs = [] {
    RepairSite neighbour(Home::kFile, 2);
    neighbour.live_and_stop();
    return neighbour.files(neighbour.images);
  }();
  RepairSite site(Home::kFile);
  site.live_and_stop();
  site.remove_files(site.images);
  for (const auto& [path, bytes] : theirs) site.disk().write_all(path, bytes);
  EXPECT_THAT(site.recover(), FailsWith("has the images of another journal"));
  EXPECT_THAT(site.recover({.images = "/elsewhere", .yes = true}), Succeeds());
  EXPECT_TRUE(site.files(site.images) == theirs);
}

struct RecoverNode : ::testing::Test, RepairSite {
  RecoverNode() : RepairSite(Home::kNode) { live_and_stop(); }
  wire::CopyState copy(int number) { return node(number).copy("rm")->state(); }
};

TEST_F(RecoverNode, is_mended_from_its_peers_and_keeps_its_promise_and_its_vote) {
  const wire::CopyState before = copy(1);
  stop_node(1);
  rot(27);
  rot(58);
  EXPECT_THAT(recover({.from = {options.journal}, .yes = true}).out, HasSubstr("from quorum://"));
  EXPECT_THAT(view(log_verify, home), Succeeds());
  stop_node(2);
  start_node(1);
  EXPECT_EQ(copy(1).promised, before.promised);
  EXPECT_EQ(copy(1).end(), before.end());
  EXPECT_EQ(state(), numbers(1, 60));
}

TEST_F(RecoverNode, that_lost_frames_does_not_vote_until_a_writer_has_filled_it_up) {
  stop_node(1);
  rot(27);
  ASSERT_THAT(recover(), Succeeds());
  start_node(1);
  EXPECT_FALSE(copy(1).tail_certain);
  EXPECT_EQ(state(), numbers(1, 60));
  EXPECT_TRUE(copy(1).tail_certain);
  EXPECT_EQ(copy(1).end(), copy(2).end());
}

TEST_F(RecoverNode, is_refused_what_could_break_the_quorum) {
  stop_node(1);
  EXPECT_THAT(recover({.choices = {.new_lineage = true}, .yes = true}), FailsWith("a majority of"));
  EXPECT_THAT(recover({.choices = {.skip_lost = true}, .yes = true}), FailsWith("must stay equal"));
  disk().write_all(home + "/slots", world.machine("n2").disk().read_all(home + "/slots"));
  EXPECT_THAT(recover(), FailsWith("lost its superblock"));
}

TEST_F(RecoverNode, gets_no_image_of_another_folder_in_the_place_of_its_own) {
  for (int number : {1, 2, 3}) stop_node(number);
  const Files own = files(images);
  disk().add_directory("/images");
  for (const auto& [path, bytes] : own) disk().write_all(path.substr(path.find("/images")), bytes);
  EXPECT_THAT(recover({.images = "/images", .choices = {.new_lineage = true}, .yes = true}),
              FailsWith("leave out --images"));
  EXPECT_TRUE(files(images) == own);
}

TEST_F(RecoverNode, goes_on_alone_in_a_lineage_that_old_nodes_cannot_join) {
  stop_node(1);
  start();
  write(101, 140);  // the others get a longer log, and higher epochs
  stop();
  for (int reign = 0; reign < 4; ++reign) state();
  const wire::CopyState old = copy(2);
  for (int number : {2, 3}) stop_node(number);
  const std::string loss = fmt::format("every txid from {} on", find(60).txid + 2);
  EXPECT_THAT(recover({.choices = {.new_lineage = true}, .yes = true}).out, HasSubstr(loss));
  start_node(1);
  EXPECT_THAT([&] { start(); }, ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("lineage")));
  EXPECT_EQ(state(), numbers(1, 60));  // without its old images

  start();
  for (int number : {2, 3, 4}) start_node(number);
  write(61, 70);
  const auto add = [&](const char* address) {
    const JournalOptions asked{.journal = options.journal, .words = {address}, .timeout_s = 60};
    return testing::run_command(journal_add, seams(), asked,
                                [&](Task<void> task) { world.wait(kj::mv(task)); });
  };
  const QuorumFindings seen = world.wait(
      survey_quorum(seams(), parse_journal_url("quorum://n2:8485,n1:8485/rm").value(), 1s));
  EXPECT_EQ(seen.end, copy(1).end());
  EXPECT_THAT(seen.node_at("n2:8485")->problem, HasSubstr("lineage 0"));
  EXPECT_EQ(add("n2:8485").exit_status, 1);
  EXPECT_THAT(add("n4:8485"), Succeeds());
  write(71, 80);
  stop();
  EXPECT_THAT([&] { state(); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("n2:8485 is of lineage 0")));
  options.journal = "quorum://n1:8485,n4:8485/rm";
  EXPECT_EQ(state(), numbers(1, 80));
  EXPECT_EQ(copy(4).end(), copy(1).end());
  EXPECT_EQ(copy(2).end(), old.end());
  EXPECT_EQ(copy(2).promised, old.promised);
}

// A state that never existed would be worse than a loss. A loss must not be silent.
TEST(RecoverAnyDamage, gives_a_state_that_existed_and_admits_each_loss) {
  for (std::uint64_t seed = 1; seed <= 200; seed += kExhaustiveStride) {
    RepairSite site(seed % 2 == 0 ? Home::kFile : Home::kShared, seed);
    site.live_and_stop();
    Random& random = site.world.random();
    for (std::uint64_t left = 1 + random.below(5); left > 0; --left) {
      const RepairSite::Files files = site.files("/rm");
      const auto& [path, bytes] = *std::next(files.begin(), random.below(files.size()));
      const std::uint64_t kind = bytes.empty() ? 0 : random.below(5);
      const std::uint64_t offset =
          kind == 0 ? 0 : random.below(std::min<std::size_t>(bytes.size(), 24000));
      if (kind == 0) site.disk().remove_file(path);
      if (kind == 1) site.disk().truncate_to(path, offset);
      if (kind == 2) site.disk().zero(path, offset, random.below(bytes.size() - offset) + 1);
      if (kind > 2) site.disk().flip_bits(path, offset);
    }
    const testing::Printed printed = site.recover();
    SCOPED_TRACE(fmt::format("seed {}\n{}", seed, printed.out));
    ASSERT_THAT(printed, Succeeds());
    const Result<Numbers> state =
        site.world.wait(state_of_journal(site.world, site.options.journal));
    ASSERT_TRUE(state) << state.error().text();
    EXPECT_EQ(*state, numbers(1, static_cast<int>(state->size())));
    EXPECT_TRUE(state->size() == 60 || printed.out.find("lineage 1") != std::string::npos);
  }
}

TEST(RecoveryTexts, are_refused_with_any_byte_flipped_and_at_any_other_length) {
  const auto try_all = [](const auto& value, auto encode, auto decode) {
    const std::string text = encode(value);
    EXPECT_TRUE(decode(text) == value);
    for (std::size_t i = 0; i < text.size(); ++i) {
      std::string flipped = text;
      flipped[i] ^= 1;
      EXPECT_FALSE(decode(flipped) || decode(text.substr(0, i))) << i;
    }
  };
  try_all(RecoveryRecord{3, "today", "anna", {"one", "two"}}, encode_recovery_record,
          decode_recovery_record);
  try_all(std::vector<SwapStep>{{true, ".", "a", "b"}, {false, "/x y", "c", "d"}}, encode_swap,
          decode_swap);
}

}  // namespace

}  // namespace varve
