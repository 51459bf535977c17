// Moves between all kinds of journals, and the commands on a journal in a store.
#include "editlog/format/configuration_history.h"
#include "editlog/segment/slots_file.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/store_site.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/support/exhaustive_stride.h"
#include "tools/admin/commands.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

struct MoveSite : StoreSite {
  explicit MoveSite(const std::string& first_kind = "store") : StoreSite(first_kind) { live(); }

  void live() {
    start();
    add_and_purge();
    add(3);
    stop();
  }
  kj::Promise<Result<Transferred>> moving(const std::string& from, const std::string& to) {
    const TransferOptions transfer{.log = log_options(options), .batch_bytes = 4096};
    return move_journal(seams(), parse_journal_url(from).value(), parse_journal_url(to).value(),
                        transfer, watcher);
  }
  // "moved", "moved before", or the error.
  std::string move(const std::string& from, const std::string& to) {
    const Result<Transferred> moved = world.wait(moving(from, to));
    if (!moved) return moved.error().text();
    return moved->moved_before ? "moved before" : "moved";
  }
  // Starts the program there and adds a transaction, if the place is the journal's home.
  bool writes_at(const std::string& address) {
    go_to(address);
    if (!try_start()) return false;
    add(1);
    stop();
    return true;
  }
  // As the newest segment repeats it.
  Configuration configuration() {
    auto source = world.wait(kind_of(url()).describe(seams(), url(), watcher)).value();
    auto reader = world.wait(source->read_after(source->start().position)).value();
    std::string newest;
    for (TxId at; at < source->end().txid;) {
      const std::vector<FrameView> frames = world.wait(reader->next()).value();
      for (const FrameView& frame : frames)
        if (const auto found = configuration_in(*frame.header, frame.body)) newest = found->bytes;
      at = frames.back().header->last();
    }
    return decode_configuration(as_bytes(newest)).value();
  }
  Printed status(const std::string& address) {
    return run([&](JournalConsole& console) { return show_status(console, address); });
  }

  NotingWatcher watcher;
};

using KindPair = std::pair<std::string, std::string>;

std::vector<KindPair> pairs_of_kinds() {
  std::vector<KindPair> pairs = {{"store", "archived"}, {"archived", "store"}};
  for (const std::string from : {"file", "shared", "quorum", "store"})
    for (const std::string to : {"file", "shared", "quorum", "store"})
      if (from != to) pairs.emplace_back(from, to);
  return pairs;
}

struct MoveFrom : ::testing::TestWithParam<KindPair> {};
INSTANTIATE_TEST_SUITE_P(A, MoveFrom, ::testing::ValuesIn(pairs_of_kinds()), [](const auto& pair) {
  return pair.param.first + "_to_" + pair.param.second;
});

TEST_P(MoveFrom, brings_log_and_image_and_closes_the_old_home) {
  MoveSite site(GetParam().first);
  const std::string from = site.options.journal;
  const std::string to = site.address_of(GetParam().second);
  ASSERT_EQ(site.move(from, to), "moved");
  EXPECT_EQ(site.move(from, to), "moved before");
  EXPECT_THAT(site.view(log_verify, to), Succeeds());
  EXPECT_FALSE(site.writes_at(from));
  EXPECT_THAT(site.move(from, "store://elsewhere/rm"), HasSubstr(" has "));
  EXPECT_TRUE(site.stores.at("store://elsewhere/rm").names("tail/").empty());
  EXPECT_TRUE(site.writes_at(to));
  EXPECT_EQ(site.move(from, to), "moved before");
  site.live();
  // Nodes that have purged are refused, because they do not begin like the source any more.
  EXPECT_THAT(site.move(from, to),
              ::testing::AnyOf("moved before", HasSubstr("choose another name")));
  EXPECT_EQ(site.state_at(to), numbers(1, 67));
}

TEST(MovedJournal, gets_past_a_part_that_the_store_has_spoiled) {
  for (const std::string folder : {"parts/images", "parts/segments"}) {
    MoveSite site("file");
    SimStore& store = site.stores.at("store://store/rm");
    bool spoiled = false;
    store.after = [&](const SimStoreCall& call) {
      const bool is_part = call.verb == SimStoreCall::kCreate && call.name.starts_with(folder);
      if (is_part && !std::exchange(spoiled, true)) store.objects.at(call.name)[0] ^= std::byte{1};
      return kj::Promise<Result<void>>(ok());
    };
    site.start();
    site.add(700);  // some segments
    site.stop();
    EXPECT_EQ(site.move(site.options.journal, "store://store/rm"), "moved");
    EXPECT_TRUE(spoiled) << folder;
    EXPECT_EQ(site.state_at("store://store/rm"), numbers(1, 733));
  }
}

// The command is killed at a request to a store, or else at an operation of the disk.
void interrupt_moves(const KindPair& kinds, std::uint64_t stride) {
  for (std::uint64_t step = 1; !::testing::Test::HasFailure(); step += stride) {
    SCOPED_TRACE(step);
    MoveSite site(kinds.first);
    const std::string from = site.options.journal;
    const std::string to = site.address_of(kinds.second);
    SimDisk& disk = site.disk();
    std::uint64_t requests = 0;
    const bool by_disk = kinds.second == "shared";
    if (by_disk) disk.crash_before(disk.operations() + step);
    for (const char* store : {"store://store/rm", "store://archived/rm"})
      site.stores.at(store).after = [&](const SimStoreCall& call) {
        if (!by_disk && call.verb == SimStoreCall::kCreate && ++requests == step) disk.power_off();
        return ok();
      };
    site.world.wait(site.moving(from, to).ignoreResult().exclusiveJoin(disk.when_crashed()));
    if (!disk.crashed()) return;
    disk.crash(site.world.random());
    const bool at_old = site.writes_at(from);
    // A program would make a new journal in a place that is still empty.
    const JournalUrl target = parse_journal_url(to).value();
    const bool begun = kinds.second == "quorum" || disk.exists(target.path + "/VERSION") ||
                       site.stores.at(to_string(target.store)).objects.contains("VERSION");
    const bool at_new = begun && site.writes_at(to);
    EXPECT_FALSE(at_old && at_new);
    EXPECT_THAT(site.move(from, to), ::testing::StartsWith("moved"));
    EXPECT_EQ(site.state_at(to), numbers(1, site.written));
  }
}

TEST(InterruptedMove, between_stores_leaves_one_home_and_is_finished_by_the_next_run) {
  interrupt_moves({"store", "archived"}, kExhaustiveStride);
}

TEST(InterruptedMove, to_a_shared_directory_begins_a_corrupt_copy_again) {
  MoveSite site("store");
  const std::string from = site.options.journal;
  const std::string to = site.address_of("shared");
  const std::string copy = fmt::format("{}/epoch_{:019}", parse_journal_url(to).value().path, 1);
  SimDisk& disk = site.disk();
  disk.observe([&](std::uint64_t number, const SimOperation& operation) {
    if (operation.op == SimOp::kRename && operation.path.starts_with(copy + "/edits_"))
      disk.crash_before(number + 1);
  });
  site.world.wait(site.moving(from, to).ignoreResult().exclusiveJoin(disk.when_crashed()));
  ASSERT_TRUE(disk.crashed());
  disk.observe(nullptr);
  disk.crash(site.world.random());
  disk.zero(copy + "/slots", 0, 8192);
  EXPECT_EQ(site.move(from, to), "moved");
  EXPECT_EQ(site.state_at(to), numbers(1, site.written));
}

TEST(InterruptedMove, of_any_kind_leaves_one_home_and_is_finished_by_the_next_run) {
  for (const KindPair& kinds : pairs_of_kinds()) {
    SCOPED_TRACE(kinds.first + " to " + kinds.second);
    if (kinds.first == "store" || kinds.second == "store" || kinds.second == "shared")
      interrupt_moves(kinds, kinds.second == "shared" ? 5 : 1);
  }
}

// A shared directory has such a start when a deposed writer has purged during a takeover.
TEST(MovedJournal, goes_to_nodes_when_the_epoch_of_its_start_is_unknown) {
  MoveSite site("file");
  const std::string from = site.options.journal;
  {
    auto directory = site.world.wait(site.disk().open_directory(site.url().path)).value();
    auto slots = site.world.wait(SlotsFile::open(*directory)).value();
    SlotState state = slots->state();
    ASSERT_GT(state.start.position.txid, TxId());
    state.start.position.epoch = Epoch();
    ASSERT_TRUE(site.world.wait(slots->store(state)));
  }
  const std::string to = site.address_of("quorum");
  EXPECT_EQ(site.move(from, to), "moved");
  EXPECT_EQ(site.move(from, to), "moved before");
  EXPECT_EQ(site.state_at(to), numbers(1, site.written));
}

// A second run of a move compares the end of the source with that of the target.
TEST(SourceOfAMove, ends_with_the_newest_epoch_also_beside_a_longer_stale_copy) {
  SimCluster cluster;
  cluster.start_all();
  cluster.format();
  SimWriter old(cluster, 1);
  ASSERT_TRUE(old.open() && old.reign());
  old.append_many(1);
  for (const unsigned node : {1, 2}) cluster.kill(node);
  std::vector<kj::Promise<Result<FramePtr>>> lost;
  lost.reserve(9);
  for (int i = 0; i < 9; ++i) lost.push_back(old.append("lost"));
  cluster.world().run_for(std::chrono::milliseconds(100));
  lost.clear();
  old.die();
  cluster.kill(3);
  for (const unsigned node : {1, 2}) cluster.start(node);
  SimWriter next(cluster, 2);
  ASSERT_TRUE(next.open() && next.reign());
  const TxId end = next.writer().end().txid;
  next.die();
  cluster.start(3);
  ASSERT_GT(cluster.copy(3).log()->end().txid, end);
  UnheardWork watcher;
  const auto source = cluster.world().wait(
      open_quorum_source(cluster.client(), cluster.url(), {}, std::nullopt, watcher));
  EXPECT_EQ(source.value()->highest_txid(), end);
}

TEST(MovedJournal, keeps_its_level_and_its_lease_through_all_kinds) {
  MoveSite site("quorum");
  for (const char* next : {"store", "shared", "archived", "file", "store"}) {
    SCOPED_TRACE(next);
    const std::string to = site.address_of(next);
    ASSERT_EQ(site.move(site.options.journal, to), "moved");
    site.go_to(to);
    site.live();
    EXPECT_EQ(site.configuration().level, 7U);
    EXPECT_EQ(site.configuration().lease_ms, 1500U);
  }
  EXPECT_EQ(site.state(), numbers(1, site.written));
}

TEST(SharedImage, goes_into_a_backup_without_the_folder_of_a_program) {
  MoveSite site("shared");
  ASSERT_THAT(site.back_up(), Succeeds());
  EXPECT_EQ(site.restored("/backup"), numbers(1, 33));
}

TEST(SharedImage, comes_with_a_restore_for_a_replica_that_has_none) {
  MoveSite site("file");
  ASSERT_THAT(site.back_up(), Succeeds());
  EXPECT_EQ(site.restored("/backup", {.place = site.address_of("shared")}), numbers(1, 33));
}

struct JournalInAStore : ::testing::Test, MoveSite {};

TEST_F(JournalInAStore, stays_at_home_when_the_target_cannot_take_it) {
  const std::string from = options.journal;
  vault().faults.denied = true;
  EXPECT_THAT(move(from, kVault), HasSubstr("permission"));
  vault().faults.denied = false;
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  EXPECT_THAT(move(from, kVault), HasSubstr("is a backup"));
  EXPECT_THAT(move(kVault, address_of("file")), HasSubstr("use `varve restore`"));
  EXPECT_THAT(move(from, from), HasSubstr("another store"));
  EXPECT_TRUE(writes_at(from));
}

TEST_F(JournalInAStore, is_read_by_the_viewers_like_its_copies) {
  ASSERT_THAT(back_up(), Succeeds());
  ASSERT_THAT(back_up({.directory = "/vault", .images_kept = 2}), Succeeds());
  const Printed expected = view(log_cat, "/backup");
  EXPECT_GT(expected.lines().size(), 5U);
  for (const std::string place : {"store://store/rm", "/vault"}) {
    EXPECT_EQ(view(log_cat, place).out, expected.out);
    EXPECT_THAT(view(log_verify, place), Succeeds());
    EXPECT_THAT(view(image_verify, place), Succeeds());
  }
  for (auto& [name, bytes] : stores.at(options.journal).objects)
    if (name.starts_with("parts/")) bytes.front() ^= std::byte{1};
  EXPECT_THAT(view(log_verify, options.journal), FailsWith("segments"));
  EXPECT_THAT(view(image_verify, options.journal), FailsWith("images"));
}

// Each file of a backup in a directory, and each object of one in a store, is lost in turn.
TEST_F(JournalInAStore, has_backups_that_fail_their_verification_when_they_fail_a_restore) {
  for (int round = 0; round < 2; ++round) {
    live();
    ASSERT_THAT(back_up(), Succeeds());
    ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  }
  ASSERT_TRUE(writes_at(options.journal));
  ASSERT_THAT(back_up(), Succeeds());
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  const auto is_missed = [this](const std::string& backup, const std::string& lost) {
    const bool restores = restore_from(backup).exit_status == 0;
    const auto verify = lost.find("images") == std::string::npos ? log_verify : image_verify;
    EXPECT_TRUE(restores || view(verify, backup).exit_status == 1) << lost;
    return !restores;
  };
  for (const std::string backup : {kVault, "/backup"})
    ASSERT_THAT(view(log_verify, backup), Succeeds());

  const auto whole = vault().objects;
  const std::string newest = vault().names("tail/").back();
  for (const auto& [name, bytes] : whole) {
    vault().objects.erase(name);
    EXPECT_TRUE(is_missed(kVault, name) || name != newest);
    vault().objects = whole;
  }
  std::size_t noticed = 0;
  for (const auto& [path, bytes] : files("/backup")) {
    disk().remove_file(path);
    noticed += is_missed("/backup", path) ? 1 : 0;
    disk().write_all(path, bytes);
  }
  EXPECT_GT(noticed, 0U);
}

TEST_F(JournalInAStore, tells_its_status) {
  EXPECT_THAT(status(options.journal).out, HasSubstr("image of txid"));
  EXPECT_THAT(status(kVault), FailsWith("holds no journal"));
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  EXPECT_THAT(status(kVault).out, HasSubstr("complete as of"));
  ASSERT_EQ(move(options.journal, address_of("archived")), "moved");
  EXPECT_THAT(status(options.journal), FailsWith("has moved to store://archived/rm"));
}

TEST_F(JournalInAStore, is_restored_into_a_store_and_onto_nodes) {
  ASSERT_THAT(back_up({.directory = kVault}), Succeeds());
  EXPECT_THAT(restore_from(kVault, {.place = options.journal}), FailsWith("is of namespace"));
  for (const char* place : {"archived", "quorum"})
    EXPECT_EQ(restored(kVault, {.place = address_of(place)}), numbers(1, 33));
}

}  // namespace
}  // namespace varve
