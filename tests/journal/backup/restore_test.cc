// A restore makes the most of what is there, and `varve backup --verify` says what that is.
#include "base/text/wall_time.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/backup_site.h"
#include "tools/image/commands.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

constexpr const char* kSmallStore = "store://store/rm";

// 75 transactions, with the only image behind the first 40. The backup has all the log.
struct RestoreOfABackup : ::testing::Test, BackupSite {
  RestoreOfABackup() {
    for (const int count : {20, 20}) {
      add(count);
      EXPECT_THAT(round(), Works());
    }
    image = backup->status().txid;
    checkpoint();
    for (const int count : {30, 3, 2}) {
      add(count);
      EXPECT_THAT(round(), Works());
    }
    stop();
  }
  // Of the commits, segments and their parts, those that begin at or below `txid`.
  void expire_log_up_to(TxId txid) {
    for (const char* folder : {"tail/", "segments/edits_", "parts/segments."})
      for (const std::string& name : vault().names(folder))
        if (name < folder + stored_number(txid.next().value)) vault().objects.erase(name);
  }
  Printed verify(const std::string& journal = "") {
    return run([&](JournalConsole& console) {
      return back_up_journal(console, {.place = journal, .directory = kVault, .verify = true});
    });
  }

  TxId image;
};

TEST_F(RestoreOfABackup, needs_only_an_image_and_the_log_behind_it) {
  expire_log_up_to(TxId{image.value - 14});
  for (const char* folder : {"VERSION", "BACKUP", "images/", "segments/"})
    for (const std::string& name : vault().names(folder)) vault().objects.erase(name);
  EXPECT_EQ(restored(), numbers(1, 75));
}

TEST_F(RestoreOfABackup, goes_to_nodes_when_its_log_begins_before_the_image) {
  expire_log_up_to(TxId{image.value - 14});
  EXPECT_EQ(restored(kVault, {.place = address_of("quorum")}), numbers(1, 75));
}

TEST_F(RestoreOfABackup, goes_on_behind_a_hole_below_the_image_and_reaches_the_states_before_it) {
  vault().objects.erase(vault().names("parts/segments.0000000000000000013").at(1));
  const Printed printed = restore_from(kVault);
  ASSERT_THAT(printed, Succeeds());
  EXPECT_THAT(printed.problems, HasSubstr("has no log of txids 13 to 20"));
  EXPECT_EQ(state_at(restored_to), numbers(1, 75));
  EXPECT_EQ(restored(kVault, {.to = TxId{7}}), numbers(1, 5));
  EXPECT_THAT(restore_from(kVault, {.to = TxId{20}}), FailsWith("--to 12"));
}

TEST_F(RestoreOfABackup, takes_no_silent_store_for_a_damaged_one) {
  vault().before = [](const SimStoreCall& call) -> Result<void> {
    if (call.name.starts_with("parts/images")) return fail(ErrorCode::kIo, "no answer");
    return ok();
  };
  EXPECT_THAT(restore_from(kVault), FailsWith("no answer"));
}

TEST_F(RestoreOfABackup, finds_commits_that_are_packed_while_it_reads) {
  start();
  add(30);
  stop();
  const auto before = vault().objects;
  ASSERT_THAT(round(), Works());
  const auto after = vault().objects;
  vault().objects = before;
  vault().before = [&](const SimStoreCall& call) {
    if (call.verb == SimStoreCall::kGet && call.name.starts_with("parts/")) vault().objects = after;
    return ok();
  };
  const Numbers state = restored();
  EXPECT_EQ(state, numbers(1, std::max(75, static_cast<int>(state.size()))));
  vault().before = nullptr;
}

TEST_F(RestoreOfABackup, takes_as_much_old_log_as_a_store_has_room_for) {
  SimStore& store = stores.at(kSmallStore);
  store.traits.budget_bytes = 40U << 10;
  EXPECT_THAT(restore_from(kVault, {.place = kSmallStore}), FailsWith("archive="));
  EXPECT_TRUE(store.objects.empty());
  store.traits.budget_bytes = 200U << 10;
  EXPECT_EQ(restored(kVault, {.place = kSmallStore}), numbers(1, 75));
  EXPECT_THAT(restore_from(kSmallStore, {.to = TxId{7}}), FailsWith("no state can be made"));
}

TEST_F(RestoreOfABackup, can_move_to_nodes_when_a_small_store_has_left_out_old_log) {
  stores.at(kSmallStore).traits.budget_bytes = 200U << 10;
  ASSERT_THAT(restore_from(kVault, {.place = kSmallStore}), Succeeds());
  const std::string nodes = address_of("quorum");
  UnheardWork watcher;
  EXPECT_THAT(world.wait(move_journal(seams(), parse_journal_url(kSmallStore).value(),
                                      parse_journal_url(nodes).value(),
                                      {.log = log_options(options)}, watcher)),
              Works());
  EXPECT_EQ(state_at(nodes), numbers(1, 75));
}

TEST_F(RestoreOfABackup,
       into_a_store_opens_nothing_until_it_is_finished_and_goes_on_when_run_again) {
  for (unsigned step = 1; !HasFailure(); step += 2) {
    SCOPED_TRACE(step);
    const std::string place = fmt::format("store://new{}/rm", step);
    SimStore& store = stores.at(place);
    unsigned creates = 0;
    store.before = [&](const SimStoreCall& call) -> Result<void> {
      if (call.verb != SimStoreCall::kCreate || call.name.starts_with("probe") || creates++ < step)
        return ok();
      return fail(ErrorCode::kPermission, "the key has expired");
    };
    const Printed first = restore_from(kVault, {.place = place});
    store.before = nullptr;
    if (first.exit_status == 0) break;
    EXPECT_THAT(first, FailsWith("the same command continues"));
    Options replica = options;
    replica.journal = place;
    const JournalUrl half = parse_journal_url(place).value();
    if (!world.wait(kind_of(half).open(seams(), half, replica, fmt::format("/images{}", step)))) {
      EXPECT_THAT(restore_from(kVault, {.place = place, .to = image}), FailsWith("another move"));
      EXPECT_THAT(restore_from(kVault, {.place = place}), Succeeds());
    }
    EXPECT_EQ(state_at(place), numbers(1, 75));
  }
}

TEST_F(RestoreOfABackup, onto_nodes_goes_on_when_run_again) {
  const std::string nodes = address_of("quorum");
  world.machine("n2").disk().inject(
      {.op = SimOp::kWrite, .path_part = "edits_", .times = SimFault::kForever});
  EXPECT_THAT(restore_from(kVault, {.place = nodes}), FailsWith("the same command continues"));
  stop_node(2);
  world.machine("n2").disk().clear_faults();
  EXPECT_THAT(restore_from(kVault, {.place = nodes}), FailsWith("every node must answer"));
  start_node(2);
  EXPECT_EQ(restored(kVault, {.place = nodes}), numbers(1, 75));
  EXPECT_THAT(restore_from(kVault, {.place = nodes}), FailsWith("choose another name"));
}

TEST_F(RestoreOfABackup, is_rehearsed_and_reaches_both_ends_of_each_span_that_is_printed) {
  EXPECT_THAT(verify(options.journal).out, HasSubstr("which has 0 more transactions"));
  vault().objects.erase(vault().names("parts/segments.0000000000000000013").at(1));
  const auto before = vault().objects;
  const Printed printed = verify();
  ASSERT_THAT(printed, Succeeds());
  EXPECT_TRUE(vault().objects == before);
  const std::vector<std::string> lines = printed.lines();
  ASSERT_GE(lines.size(), 3U);
  EXPECT_THAT(lines[0], HasSubstr(fmt::format("txids {} to ", image.value)));
  EXPECT_THAT(lines[1], HasSubstr("txids 0 to 12"));
  const auto state_at_word = [&](const std::string& word) {
    const std::string rest = lines[0].substr(lines[0].rfind(word) + word.size());
    const auto time = parse_wall_time(rest.substr(0, rest.find(' '))).value();
    return restored(kVault, {.to_wall_us = static_cast<std::uint64_t>(time)});
  };
  EXPECT_EQ(state_at_word(" from "), numbers(1, 40));
  EXPECT_EQ(state_at_word(" to "), numbers(1, 75));

  vault().objects.erase(vault().names("tail/").back());
  EXPECT_THAT(verify(), FailsWith("has no good txid"));
}

TEST_F(RestoreOfABackup, is_not_verified_against_another_journal) {
  go_to(address_of("file"));
  start();
  stop();
  EXPECT_THAT(verify(options.journal), FailsWith("another namespace"));
}

TEST(RestoreOfAnArchive, has_the_newest_image_and_the_finished_segments_behind_it) {
  const std::string archive = "store://archive/rm";
  StoreSite site("archived");
  const auto live_and_lose_the_store = [&site] {
    site.start();
    site.add_and_purge();
    site.add(30);
    site.world.run_for(std::chrono::seconds(30));
    site.stop();
    site.stores.at("store://archived/rm").objects.clear();
  };
  live_and_lose_the_store();
  EXPECT_THAT(site.view(image_verify, archive), Succeeds());
  EXPECT_THAT(site.restore_from(archive).problems, HasSubstr("an archive has only"));
  const Numbers state = site.state_at(site.restored_to);
  EXPECT_GT(state.size(), 45U);
  EXPECT_EQ(state, numbers(1, static_cast<int>(state.size())));
  EXPECT_EQ(site.restored(site.options.journal), state);

  const std::string first = site.stores.at(archive).names("journals/").front().substr(9);
  site.go_to(site.options.journal);
  live_and_lose_the_store();
  EXPECT_THAT(site.restore_from(archive), FailsWith("--archived"));
  EXPECT_EQ(site.restored(archive, {.archived = first}), state);
}

}  // namespace
}  // namespace varve
