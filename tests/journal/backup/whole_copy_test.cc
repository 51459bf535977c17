// A copy of a journal has its newest image and all acknowledged transactions, or says what it
// lacks.
#include <fmt/format.h>

#include <chrono>
#include <cstdlib>
#include <string>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/local/local_journal.h"
#include "journal/shared/shared_journal.h"
#include "tests/journal/backup/backup_site.h"
#include "tests/journal/sim_cluster.h"
#include "tools/admin/commands.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

// The log begins at txid 1, and the backup has two images.
struct UnpurgedSite : StoreSite {
  explicit UnpurgedSite(const std::string& first_kind) : StoreSite(first_kind) {
    options.extra_transactions_kept = 1000;
    start();
    for (TxId* image : {&older, &newest}) {
      add(15);
      checkpoint();
      add(3);
      *image = image_at(options.journal);
      EXPECT_THAT(back_up(), Succeeds());
    }
    stop();
  }

  TxId image_at(const std::string& address) {
    const JournalUrl place = parse_journal_url(address).value();
    const auto found = world.wait(kind_of(place).find_images(seams(), place));
    return found ? parse_image_name(found->names.back()).value_or(TxId()) : TxId();
  }
  // A host with an empty directory fetches the image that it loads.
  void expect_start_from(TxId image, const std::string& address, int last) {
    go_to(address);
    EXPECT_EQ(state(), numbers(1, last));
    EXPECT_TRUE(disk().exists(options.image_directory + "/" + image_name(image)));
  }
  Result<Transferred> move_to(const std::string& address) {
    UnheardWork watcher;
    const TransferOptions transfer{.log = log_options(options)};
    const JournalUrl to = parse_journal_url(address).value();
    return world.wait(move_journal(seams(), url(), to, transfer, watcher));
  }

  TxId older;
  TxId newest;
};

struct NewHome : ::testing::TestWithParam<std::string>, UnpurgedSite {
  NewHome() : UnpurgedSite("archived") {}
  const std::string place = address_of(GetParam());
};
INSTANTIATE_TEST_SUITE_P(A, NewHome, ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(NewHome, gets_the_newest_image_from_a_restore) {
  ASSERT_THAT(restore_from("/backup", {.place = place}), Succeeds());
  expect_start_from(newest, place, 36);
}

TEST_P(NewHome, gets_the_image_that_fits_an_earlier_state) {
  const TxId to{find(20, "/backup").txid};
  ASSERT_THAT(restore_from("/backup", {.place = place, .to = to}), Succeeds());
  expect_start_from(older, place, 20);
}

TEST_P(NewHome, gets_the_newest_image_from_a_move) {
  ASSERT_THAT(move_to(place), Works());
  expect_start_from(newest, place, 36);
}

TEST_P(NewHome, gets_an_image_that_was_made_after_an_interrupted_move) {
  // The move has copied the log when it commits the record with the new address.
  SimStore& source = stores.at("store://archived/rm");
  struct Interruption : WorkWatcher {
    explicit Interruption(SimStore& refusing) : store(refusing) {}
    void step(const std::string& /*text*/) override {}
    void reached(TxId /*txid*/, TxId /*end*/) override {
      store.before = [](const SimStoreCall&) -> Result<void> {
        return fail(ErrorCode::kPermission, "refused by the test");
      };
    }
    SimStore& store;
  } interruption(source);
  const JournalUrl to = parse_journal_url(place).value();
  const TransferOptions transfer{.log = log_options(options)};
  ASSERT_FALSE(world.wait(move_journal(seams(), url(), to, transfer, interruption)));
  source.before = nullptr;
  start();
  add(4);
  checkpoint();
  stop();
  const TxId image = image_at(options.journal);
  ASSERT_THAT(move_to(place), Works());
  expect_start_from(image, place, 40);
}

TEST(FirstRound, gets_an_image_although_checkpoints_replace_those_up_to_its_end) {
  UnpurgedSite site("file");
  site.start();
  auto gate = kj::newPromiseAndFulfiller<Result<void>>();
  bool is_held = false;
  site.vault().before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.verb != SimStoreCall::kOverwrite || call.name != "BACKUP" ||
        std::exchange(is_held, true))
      return Result<void>();
    return kj::mv(gate.promise);
  };
  RunningBackup backup(site.seams(),
                       {site.url(), "", parse_backup_address(StoreSite::kVault).value()}, nullptr);
  kj::Promise<Result<void>> round = backup.round();
  for (int i = 0; i < 100 && !is_held; ++i) site.world.run_for(std::chrono::milliseconds(100));
  ASSERT_TRUE(is_held);
  for (int i = 0; i < 2; ++i) {
    site.add(3);
    site.checkpoint();
  }
  gate.fulfiller->fulfill(ok());
  EXPECT_THAT(site.world.wait(kj::mv(round)), Works());
  EXPECT_GT(site.image_at(StoreSite::kVault), site.newest);
  site.vault().before = nullptr;
}

// Two checkpoints replace the images between the look at the log and the search for an image.
struct ReplacedImages : ::testing::Test, UnpurgedSite {
  ReplacedImages() : UnpurgedSite("store") { start(); }
  ~ReplacedImages() noexcept override { source().before = nullptr; }

  SimStore& source() { return stores.at("store://store/rm"); }
  // Holds the chosen calls of `store`, and makes the checkpoints meanwhile.
  void replace_at(SimStore& store, const std::function<bool(const SimStoreCall&)>& is_chosen) {
    auto gate = kj::newPromiseAndFulfiller<void>();
    kj::ForkedPromise<void> opened = gate.promise.fork();
    bool is_held = false;
    store.before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
      if (!is_chosen(call)) return Result<void>();
      is_held = true;
      return opened.addBranch().then([] { return ok(); });
    };
    for (int i = 0; i < 100 && !is_held; ++i) world.run_for(std::chrono::milliseconds(100));
    ASSERT_TRUE(is_held);
    for (int i = 0; i < 2; ++i) {
      add(3);
      checkpoint();
    }
    stop();
    store.before = nullptr;
    gate.fulfiller->fulfill();
  }
};

TEST_F(ReplacedImages, fail_a_round_that_cannot_read_the_new_ones) {
  RunningBackup backup(seams(), {url(), "", parse_backup_address(kVault).value()}, nullptr);
  kj::Promise<Result<void>> round = backup.round();
  replace_at(vault(), [](const SimStoreCall& call) {
    return call.verb == SimStoreCall::kOverwrite && call.name == "BACKUP";
  });
  source().before = [](const SimStoreCall& call) -> Result<void> {
    return call.name.starts_with("parts/images.") ? fail(ErrorCode::kPermission, "locked") : ok();
  };
  EXPECT_THAT(world.wait(kj::mv(round)), EndsWith("locked"));
}

TEST_F(ReplacedImages, do_not_let_a_whole_log_move_without_an_image) {
  const std::string place = address_of("archived");
  const TransferOptions transfer{.log = log_options(options)};
  UnheardWork watcher;
  kj::Promise<Result<Transferred>> moved =
      move_journal(seams(), url(), parse_journal_url(place).value(), transfer, watcher);
  replace_at(stores.at("store://archived/rm"), [](const SimStoreCall&) { return true; });
  const TxId image = image_at(options.journal);
  ASSERT_THAT(world.wait(kj::mv(moved)), Works());
  EXPECT_EQ(image_at(place), image);
}

// Holds back the calls of a store whose names begin with `prefix`, until release().
class HeldCalls {
 public:
  HeldCalls(SimStore& store, std::string prefix) : store_(store) {
    store.before = [this, prefix = std::move(prefix)](const SimStoreCall& call) {
      const bool writes =
          call.verb == SimStoreCall::kCreate || call.verb == SimStoreCall::kOverwrite;
      if (!writes || !call.name.starts_with(prefix)) return kj::Promise<Result<void>>(ok());
      is_held_ = true;
      return released_.addBranch().then([] { return ok(); });
    };
  }
  ~HeldCalls() noexcept { store_.before = nullptr; }
  KJ_DISALLOW_COPY(HeldCalls);

  void await_one(SimWorld& world) const {
    for (int i = 0; i < 100 && !is_held_; ++i) world.run_for(std::chrono::milliseconds(100));
    ASSERT_TRUE(is_held_);
  }
  void release() { gate_.fulfiller->fulfill(); }

 private:
  SimStore& store_;
  kj::PromiseFulfillerPair<void> gate_ = kj::newPromiseAndFulfiller<void>();
  kj::ForkedPromise<void> released_ = gate_.promise.fork();
  bool is_held_ = false;
};

// The journal has its whole log and an image, and gets a second image while it is copied.
struct ArrivingImage : ::testing::TestWithParam<std::string>, UnpurgedSite {
  ArrivingImage() : UnpurgedSite(GetParam()) {
    start();
    add(30);
    stop();
    // The older image stays here, as it does in a journal between a purge and its removal.
    const std::string name = "/" + image_name(newest);
    disk().add_directory(kFolder);
    disk().write_all(kFolder + name, disk().read_all(options.image_directory + name));
  }
  Task<Result<void>> one_round() {
    RunningBackup backup(seams(), {url(), kFolder, parse_backup_address(kVault).value()}, nullptr);
    co_return co_await backup.round();
  }

  static constexpr const char* kFolder = "/kept";
};
INSTANTIATE_TEST_SUITE_P(A, ArrivingImage,
                         ::testing::Values("file", "shared", "quorum", "archived"),
                         [](const auto& kind) { return kind.param; });

// The older image stays, but the purge takes the frame that proves its history.
TEST_P(ArrivingImage, whose_purge_passes_the_older_one_leaves_a_backup_with_an_image) {
  options.extra_transactions_kept = 0;
  start();
  HeldCalls note(vault(), "BACKUP");
  kj::Promise<Result<void>> round = one_round();
  note.await_one(world);
  add(3);
  checkpoint();
  add(30);
  note.release();
  ASSERT_THAT(world.wait(kj::mv(round)), Works());
  EXPECT_GE(image_at(kVault), newest);
}

TEST_P(ArrivingImage, whose_purge_meets_the_copy_leaves_a_backup_with_an_image_in_its_log) {
  options.extra_transactions_kept = 0;
  start();
  HeldCalls frames(vault(), "tail/");
  kj::Promise<Result<void>> round = one_round();
  frames.await_one(world);
  add(3);
  checkpoint();
  add(30);
  frames.release();
  ASSERT_THAT(world.wait(kj::mv(round)), Works());
  EXPECT_GE(image_at(kVault), newest);
  UnheardWork watcher;
  const JournalUrl copy = parse_journal_url(kVault).value();
  EXPECT_LE(image_at(kVault),
            world.wait(kind_of(copy).describe(seams(), copy, watcher)).value()->end().txid);
}

// A file:// journal moves only while no program runs.
using ImageBeforeAFence = ArrivingImage;
INSTANTIATE_TEST_SUITE_P(A, ImageBeforeAFence, ::testing::Values("shared", "quorum", "archived"),
                         [](const auto& kind) { return kind.param; });

TEST_P(ImageBeforeAFence, comes_with_the_move) {
  start();
  const std::string place = address_of("store");
  const TransferOptions transfer{.log = log_options(options)};
  UnheardWork watcher;
  HeldCalls image(stores.at(place), "images/");
  kj::Promise<Result<Transferred>> moved =
      move_journal(seams(), url(), parse_journal_url(place).value(), transfer, watcher);
  image.await_one(world);
  add(3);
  checkpoint();
  stop();
  image.release();
  ASSERT_THAT(world.wait(kj::mv(moved)), Works());
  EXPECT_GT(image_at(place), newest);
}

// The program keeps its images in a folder that the journal does not know.
TEST(ReplacedImagesOfAFolder, do_not_let_a_backup_succeed_without_an_image) {
  StoreSite site("file");
  site.options.extra_transactions_kept = 1000;
  site.options.image_directory = "/own";
  site.start();
  site.add(3);
  site.checkpoint();
  HeldCalls note(site.vault(), "BACKUP");
  const BackupPlan plan{site.url(), "/own", parse_backup_address(StoreSite::kVault).value()};
  RunningBackup backup(site.seams(), plan, nullptr);
  kj::Promise<Result<void>> round = backup.round();
  note.await_one(site.world);
  site.add(3);
  site.checkpoint();
  note.release();
  EXPECT_THAT(site.world.wait(kj::mv(round)), Works());
  EXPECT_THAT(site.vault().names("images/"), ::testing::SizeIs(1));
}

TEST(FormerNodes, get_the_newest_image_when_the_journal_returns) {
  UnpurgedSite site("quorum");
  const std::string nodes = site.options.journal;
  const std::string away = site.address_of("store");
  ASSERT_THAT(site.move_to(away), Works());
  site.go_to(away);
  site.start();
  site.add(4);
  site.checkpoint();
  site.stop();
  ASSERT_THAT(site.move_to(nodes), Works());
  site.expect_start_from(site.image_at(away), nodes, 40);
}

// --- A target that cannot take the image ---

struct RefusedImage : NewHome {
  ~RefusedImage() noexcept override { target_store().before = nullptr; }

  SimStore& target_store() { return stores.at("store://store/rm"); }
  SimDisk& target_disk() { return GetParam() == "quorum" ? world.machine("n2").disk() : disk(); }
  void refuse_images() {
    target_store().before = [](const SimStoreCall& call) -> Result<void> {
      const bool is_image = call.verb == SimStoreCall::kCreate && call.name.starts_with("images/");
      return is_image ? fail(ErrorCode::kPermission, "refused by the test") : ok();
    };
    const std::string path = parse_journal_url(place).value().path;
    const std::string folder = GetParam() == "file"     ? images_beside(path)
                               : GetParam() == "shared" ? path + "/store_0"
                                                        : "/node/rm/images";
    target_disk().inject(
        {.op = SimOp::kCreate, .path_part = folder, .times = SimFault::kForever, .error = EACCES});
  }
  void accept_images() {
    target_store().before = nullptr;
    target_disk().clear_faults();
  }
};
INSTANTIATE_TEST_SUITE_P(A, RefusedImage, ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(RefusedImage, fails_a_move_before_its_fence) {
  const auto source = stores.at("store://archived/rm").objects;
  refuse_images();
  EXPECT_FALSE(move_to(place));
  EXPECT_TRUE(stores.at("store://archived/rm").objects == source);
  accept_images();
  ASSERT_THAT(move_to(place), Works());
  expect_start_from(newest, place, 36);
}

TEST_P(RefusedImage, fails_a_restore) {
  refuse_images();
  EXPECT_EQ(restore_from("/backup", {.place = place}).exit_status, 1);
  accept_images();
  ASSERT_THAT(restore_from("/backup", {.place = place}), Succeeds());
  expect_start_from(newest, place, 36);
}

struct ImagesBesideTheTarget : ::testing::Test, StoreSite {
  ImagesBesideTheTarget() : StoreSite("store") {
    start();
    add_and_purge();
    stop();
  }
  Result<Transferred> move() {
    UnheardWork watcher;
    const TransferOptions transfer{.log = log_options(options)};
    return world.wait(move_journal(seams(), url(), target, transfer, watcher));
  }

  const std::string place = address_of("file");
  const JournalUrl target = parse_journal_url(place).value();
  const std::string folder = images_beside(target.path);
};

TEST_F(ImagesBesideTheTarget, of_another_journal_fail_a_move) {
  const Options own = options;
  go_to(place + "2");
  start();
  write(1, 3);
  checkpoint();
  stop();
  options = own;
  EXPECT_THAT(move(), EndsWith("a start needs the image in " + folder));
  EXPECT_EQ(state(), numbers(1, 30));
}

TEST_F(ImagesBesideTheTarget, are_not_brought_from_a_source_that_has_lost_them) {
  std::erase_if(stores.at(options.journal).objects,
                [](const auto& object) { return object.first.starts_with("images/"); });
  EXPECT_THAT(move(), EndsWith("needs an image"));
  EXPECT_EQ(state(), numbers(1, 30));
}

TEST_F(ImagesBesideTheTarget, are_replaced_if_they_are_corrupt) {
  const std::string name = stores.at(options.journal).names("images/").back();
  disk().add_directory(folder);
  disk().write_all(folder + name.substr(name.find('/')), as_bytes(std::string_view("no image")));
  ASSERT_THAT(move(), Works());
  EXPECT_EQ(state_at(place), numbers(1, 30));
}

// The disk grows until the restore succeeds.
TEST(SmallSharedDirectory, gets_the_image_or_fails_the_restore) {
  StoreSite site;
  site.start();
  site.write(1, 30);
  site.checkpoint();
  site.stop();
  ASSERT_THAT(site.back_up(), Succeeds());
  const std::string place = site.address_of("shared");
  const SimDiskState before = site.disk().snapshot();
  constexpr std::uint64_t kLarge = 1U << 30;
  for (std::uint64_t bytes = 0;; bytes += 4096) {
    ASSERT_LT(bytes, 16U << 20);
    site.disk().restore(before);
    site.disk().set_capacity(kLarge);
    site.disk().set_capacity(kLarge - site.disk().free_bytes() + bytes);
    if (site.restore_from("/backup", {.place = place}).exit_status == 0) break;
  }
  site.disk().set_capacity(std::nullopt);
  EXPECT_EQ(site.state_at(place), numbers(1, 30));
}

// --- The last acknowledged transactions ---

// Three nodes, or a directory on the operator's machine. The writer's last commit is not announced.
struct TailSite {
  explicit TailSite(const std::string& kind = "quorum", unsigned nodes = 3) {
    world.machine("rm1").disk().add_directory("/tmp");
    const LocalLogOptions small{.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
    address = kind == "quorum" ? "quorum://n1:8485/rm" : kind + ":///journal";
    if (kind == "quorum") {
      cluster.start_all(nodes);
      cluster.format(nodes);
      journal = world.wait(QuorumJournal::open(cluster.client(), url(), {})).value();
    } else if (kind == "shared") {
      journal = world.wait(SharedJournal::open(cluster.client(), "/journal", small, {})).value();
    } else {
      journal = world.wait(LocalJournal::open(cluster.client(), "/journal", small, {})).value();
    }
    writer = world.wait(journal->become_writer({"rm", "host", {}})).value();
    for (int i = 0; i < 3; ++i) EXPECT_THAT(world.wait(commit()), Works());
  }
  ~TailSite() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  JournalUrl url() const { return parse_journal_url(address).value(); }
  Task<Result<void>> commit() {
    FrameBuilder builder(transaction_space(4));
    builder.add(as_bytes(std::string_view("work")));
    CO_ASSIGN_OR_RETURN(const FramePtr frame,
                        co_await writer->append(kj::mv(builder), RunOn::kDiskThread));
    acknowledged = frame->header().last();
    co_return ok();
  }
  Task<Result<void>> keep_committing() {
    while (true) {
      CO_TRY(co_await commit());
      co_await world.clock().after(std::chrono::milliseconds(2));
    }
  }
  void crash() {
    writer = nullptr;
    journal = nullptr;
    world.machine("rm1").kill_connections();
    for (const unsigned node : {1, 2, 3}) {
      if (!cluster.runs(node)) continue;
      cluster.kill(node);
      cluster.start(node);
    }
  }

  testing::Printed fence(bool commits) {
    return testing::run_command(journal_fence, cluster.client(),
                                JournalOptions{.journal = address, .commit = commits},
                                [&](Task<void> task) { world.wait(kj::mv(task)); });
  }
  testing::Printed back_up(BackupOptions asked = {.directory = "/backup"}) {
    asked.place = address;
    return testing::run_with_console<JournalConsole>(
        [](JournalConsole& console) { return &console; }, cluster.client(), JournalOptions(),
        [&](JournalConsole* console) {
          const Result<void> done = world.wait(back_up_journal(*console, asked));
          if (!done) console->problem(done.error());
        });
  }
  Result<Transferred> fetch() {
    const TransferOptions small{.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0}};
    return world.wait(fetch_journal(cluster.client(), url(), "/copy", small, unheard));
  }
  TxId end_of(const std::string& path) {
    const JournalUrl copy = world.wait(typed_copy(cluster.client().disk, path)).value();
    return world.wait(kind_of(copy).describe(cluster.client(), copy, unheard)).value()->end().txid;
  }
  RunningBackup new_process() {
    const BackupPlan plan{url(), "", parse_backup_address("/vault").value()};
    return {cluster.client(), plan, nullptr};
  }
  std::string warnings_of_viewer() {
    std::string lines;
    const LogSink log = [&lines](LogLevel, std::string_view line) { lines += line; };
    const Seams own = cluster.client();
    const Seams seams{own.clock, own.disk, own.network, own.random, own.workers, log};
    EXPECT_TRUE(world.wait(kind_of(url()).find_log(seams, url())));
    return lines;
  }

  void expect_whole_backups() {
    const TxId needed = acknowledged;
    ASSERT_THAT(back_up(), Succeeds());
    EXPECT_GE(end_of("/backup"), needed);
    EXPECT_THAT(back_up({.directory = "/backup", .verify = true}), Succeeds());
    RunningBackup running = new_process();
    EXPECT_THAT(world.wait(running.round()), Works());
    EXPECT_GE(running.status().txid, needed);
  }
  void expect_shortfall(const std::string& txids) {
    EXPECT_THAT(back_up(), FailsWith(txids));
    EXPECT_GT(end_of("/backup"), TxId());
    EXPECT_THAT(fetch(), EndsWith(txids));
    EXPECT_GT(end_of("/copy"), TxId());
    RunningBackup running = new_process();
    EXPECT_THAT(world.wait(running.round()), EndsWith(txids));
    world.run_for(std::chrono::minutes(1));
    EXPECT_THAT(world.wait(running.round()), EndsWith(txids));
    EXPECT_GT(running.status().age, std::chrono::minutes(1));
  }

  SimCluster cluster;
  SimWorld& world = cluster.world();
  UnheardWork unheard;
  std::string address;
  TxId acknowledged;
  kj::Own<Journal> journal;
  kj::Own<JournalWriter> writer;
};

struct LastCommit : ::testing::TestWithParam<std::string>, TailSite {
  LastCommit() : TailSite(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(A, LastCommit, ::testing::Values("file", "shared", "quorum"),
                         [](const auto& kind) { return kind.param; });

TEST_P(LastCommit, is_copied_after_a_crash) {
  crash();
  expect_whole_backups();
  expect_whole_backups();
  ASSERT_THAT(fetch(), Works());
  EXPECT_EQ(end_of("/copy"), acknowledged);
}

TEST_P(LastCommit, is_copied_beside_an_idle_writer) {
  expect_whole_backups();
  EXPECT_THAT(world.wait(commit()), Works());
}

TEST_P(LastCommit, is_copied_beside_a_busy_writer_with_a_node_down) {
  cluster.kill(3);
  const auto load = keep_committing();
  expect_whole_backups();
  EXPECT_EQ(warnings_of_viewer(), "");
  const TxId before = acknowledged;
  world.run_for(std::chrono::milliseconds(100));
  EXPECT_GT(acknowledged, before);
}

TEST(UnconfirmedTail, is_named_by_a_viewer) {
  TailSite site;
  site.crash();
  EXPECT_THAT(site.warnings_of_viewer(), HasSubstr("txids 5 to 5 may be acknowledged"));
  ASSERT_THAT(site.fence(true), Succeeds());
  EXPECT_EQ(site.warnings_of_viewer(), "");
}

TEST(UnconfirmedTail, is_copied_from_a_pair_also_after_a_fence) {
  TailSite site("quorum", 2);
  site.crash();
  site.expect_whole_backups();
  ASSERT_THAT(site.fence(false), Succeeds());
  site.expect_whole_backups();
}

// The node that is down could have a frame of a later term at that txid.
TEST(UnconfirmedTail, is_not_copied_from_a_majority_that_has_promised_a_later_epoch) {
  TailSite site;
  site.world.run_for(std::chrono::seconds(1));
  site.crash();
  site.cluster.kill(3);
  ASSERT_THAT(site.fence(false), Succeeds());
  site.expect_shortfall("txids 5 to 5");
  ASSERT_THAT(site.fence(true), Succeeds());
  site.expect_whole_backups();
}

TEST(UnconfirmedTail, is_not_copied_from_a_shared_directory_with_a_later_epoch) {
  TailSite site("shared");
  site.crash();
  ASSERT_THAT(site.fence(false), Succeeds());
  site.expect_shortfall(" to 5");
  ASSERT_THAT(site.fence(true), Succeeds());
  site.expect_whole_backups();
}

// The only images may be of unconfirmed transactions.
TEST(UnconfirmedTail, is_named_when_no_image_fits_the_confirmed_log) {
  TailSite site("shared");
  site.writer->roll();
  ASSERT_THAT(site.world.wait(site.commit()), Works());
  site.world.run_for(std::chrono::seconds(2));
  ASSERT_THAT(site.world.wait(site.journal->purge(site.acknowledged)), Works());
  ASSERT_THAT(site.world.wait(site.commit()), Works());
  site.crash();
  ASSERT_THAT(site.fence(false), Succeeds());
  const testing::Printed printed = site.back_up();
  EXPECT_THAT(printed, FailsWith("needs an image"));
  EXPECT_THAT(printed, FailsWith("varve journal fence --commit"));
}

TEST(UnconfirmedTail, on_one_of_two_nodes_needs_the_third) {
  TailSite site;
  site.world.run_for(std::chrono::seconds(1));
  site.cluster.kill(2);
  ASSERT_THAT(site.world.wait(site.commit()), Works());
  site.crash();
  site.cluster.kill(3);
  site.expect_shortfall("txids 6 and later");
  site.cluster.start(2);
  site.expect_shortfall("txids 6 to 6");
  site.cluster.start(3);
  site.expect_whole_backups();
}

TEST(DirectoryOfANode, may_lack_what_the_other_nodes_have) {
  RepairSite site(Home::kNode);
  site.live_and_stop();
  site.stop_node(1);
  EXPECT_THAT(site.back_up({.place = site.home, .directory = "/backup"}),
              FailsWith("only one copy"));
  EXPECT_THAT(site.restore({.place = "/new"}), Succeeds());
  UnheardWork watcher;
  const JournalUrl from{.path = site.home};
  const JournalUrl to = parse_journal_url("shared:///moved").value();
  const TransferOptions small{.log = log_options(site.options)};
  EXPECT_THAT(site.world.wait(fetch_journal(site.seams(), from, "/copy", small, watcher)),
              EndsWith("only one copy"));
  EXPECT_THAT(site.world.wait(move_journal(site.seams(), from, to, small, watcher)),
              EndsWith("nothing was moved"));
}

// --- An error does not mean that there is no image ---

TEST(UnreadImage, without_a_temporary_directory_fails_backups_and_moves) {
  UnpurgedSite site("quorum");
  ::setenv("TMPDIR", "/missing", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_THAT(site.back_up({.directory = "/second"}), FailsWith("set TMPDIR"));
  EXPECT_THAT(site.back_up({.directory = StoreSite::kVault}), FailsWith("set TMPDIR"));
  for (const char* kind : {"file", "shared", "store"})
    EXPECT_THAT(site.move_to(site.address_of(kind)), EndsWith("set TMPDIR"));
  ::unsetenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(site.state(), numbers(1, 36));
}

TEST(UnreadImage, with_a_lost_part_fails_a_backup_and_lets_a_whole_log_move) {
  UnpurgedSite site("store");
  site.stores.at("store://store/rm").before = [](const SimStoreCall& call) -> Result<void> {
    return call.name.starts_with("parts/images.") ? fail(ErrorCode::kNotFound, "lost") : ok();
  };
  EXPECT_THAT(site.back_up({.directory = "/second"}), FailsWith("is missing"));
  EXPECT_THAT(site.move_to(site.address_of("file")), Works());
}

TEST(UnreadImage, in_a_mistyped_folder_is_reported) {
  UnpurgedSite site("file");
  EXPECT_THAT(site.back_up({.images = "/typo", .directory = "/backup"}).problems,
              HasSubstr("/typo"));
}

TEST(UnstoredImage, fails_the_backup) {
  UnpurgedSite site("file");
  site.disk().inject({.op = SimOp::kRename,
                      .path_part = "/second/images",
                      .times = SimFault::kForever,
                      .error = ENOENT});
  EXPECT_THAT(site.back_up({.directory = "/second"}), FailsWith("copying the image"));
}

}  // namespace
}  // namespace varve
