// A crash before each disk operation of recover, backup and restore.
#include <functional>

#include "base/result.h"
#include "tests/journal/backup/repair_site.h"
#include "tests/support/crash_walker.h"

namespace varve {
namespace {

using RepairCommand = std::function<Task<Result<void>>(JournalConsole&)>;

struct RepairWalk {
  RepairSite::Files disk;
  RepairCommand command;  // runs, crashes, and runs again
  RepairCommand then;     // may be empty
  std::string journal;
  Numbers expected;
  std::string record;        // exists in the end
  bool try_a_start = false;  // between the crash and the second run
};

class RepairScenario final : public CrashScenario {
 public:
  explicit RepairScenario(const RepairWalk& walk) : walk_(walk) {}

  kj::Promise<Result<void>> setup(SimWorld& world) override {
    world.disk().add_directory("/rm");
    for (const auto& [path, bytes] : walk_.disk) {
      world.disk().add_directory(path.substr(0, path.rfind('/')));
      world.disk().write_all(path, bytes);
    }
    return ok();
  }
  kj::Promise<Result<void>> run(SimWorld& world) override { return call(world, walk_.command); }
  kj::Promise<Result<void>> check(SimWorld& world) override { return judge(world); }

 private:
  static Task<Result<void>> call(SimWorld& world, const RepairCommand& command) {
    const JournalOptions options;
    StandardOutput nowhere(-1);
    JournalConsole console(world.seams(), options, nowhere, nowhere);
    co_return co_await command(console);
  }

  Task<Result<void>> judge(SimWorld& world) {
    if (walk_.try_a_start) {
      const auto early = co_await state_of_journal(world, walk_.journal);
      if (early && *early != walk_.expected)
        co_return fail(ErrorCode::kDamaged, "a program started on half of the work");
    }
    const auto again = co_await call(world, walk_.command);
    if (!again && again.error().code() != ErrorCode::kExists) co_return again;  // it was complete
    if (walk_.then) CO_TRY(co_await call(world, walk_.then));
    CO_ASSIGN_OR_RETURN(const Numbers state, co_await state_of_journal(world, walk_.journal));
    if (state != walk_.expected) co_return fail(ErrorCode::kDamaged, "the state is wrong");
    if (!world.disk().exists(walk_.record)) co_return fail(ErrorCode::kDamaged, "no audit record");
    co_return ok();
  }

  const RepairWalk& walk_;
};

// Transactions 1 to 20 with an image behind 5. The backup has 1 to 10, without the image.
RepairSite::Files disk_after(Home home, const std::function<void(RepairSite&)>& then) {
  RepairSite site(home);
  site.disk().add_directory("/images");
  site.start();
  site.write(1, 5);
  site.checkpoint();
  site.write(6, 10);
  site.world.run_for(std::chrono::seconds(3));
  EXPECT_THAT(site.back_up({.images = "/images", .directory = "/backup"}), Succeeds());
  site.write(11, 20);
  site.stop();
  then(site);
  RepairSite::Files files;
  for (const char* folder : {"/rm", "/backup", "/images"}) files.merge(site.files(folder));
  return files;
}

void expect_safe(const RepairWalk& walk) {
  const CrashWalkOptions options{
      .outcomes = {.all_subsets_up_to = 3, .tears_per_unit_max = 1, .random_outcomes = 1}};
  const auto report = walk_crashes([&] { return std::make_unique<RepairScenario>(walk); }, options);
  EXPECT_TRUE(report.passed()) << report.text();
  ::testing::Test::RecordProperty("crashes", static_cast<int>(report.cases));
}

void walk_recovery(Home home, const std::vector<std::string>& from, int last) {
  expect_safe({.disk = disk_after(home, [](RepairSite& site) { site.rot(8); }),
               .command =
                   [&](JournalConsole& console) {
                     return recover_journal(console, {.place = "/rm", .from = from, .yes = true});
                   },
               .journal = name_of(home) + ":///rm/journal",
               .expected = numbers(1, last),
               .record = "/rm/journal/recovery_1",
               .try_a_start = true});
}

TEST(RepairCrash, mending) {
  walk_recovery(Home::kFile, {"/backup"}, 20);
}
TEST(RepairCrash, new_lineage) {
  walk_recovery(Home::kFile, {}, 7);
}
TEST(RepairCrash, new_lineage_of_a_shared_journal) {
  walk_recovery(Home::kShared, {}, 7);
}

Task<Result<void>> restore_as_new(JournalConsole& console) {
  return restore_journal(console, {.backup = "/backup", .place = "/rm/new"});
}

TEST(RepairCrash, backup) {
  const auto move_images = [](RepairSite& site) {
    for (const auto& [path, bytes] : site.files(site.images))
      site.disk().write_all(path.substr(path.find("/images")), bytes);
    site.remove_files(site.images);
  };
  expect_safe({.disk = disk_after(Home::kFile, move_images),
               .command =
                   [](JournalConsole& console) {
                     return back_up_journal(console, {"/rm", "/images", "/backup"});
                   },
               .then = restore_as_new,
               .journal = "file:///rm/new",
               .expected = numbers(1, 20),
               .record = "/rm/new/recovery_1"});
}

// A stopped journal in /source, and its backup in the old layout.
RepairSite::Files disk_with_an_old_backup() {
  RepairSite site(Home::kFile);
  site.options.extra_transactions_kept = 0;
  site.options.images_kept = 1;
  site.live_and_stop();
  site.back_up_in_old_layout();
  RepairSite::Files disk = site.files("/backup");
  for (const auto& [path, bytes] : site.files("/rm")) disk["/source" + path.substr(3)] = bytes;
  return disk;
}

// The second run verifies what the crash has left, before it goes on.
TEST(RepairCrash, backup_that_continues_the_old_layout) {
  const RepairCommand back_up = [](JournalConsole& console) -> Task<Result<void>> {
    const BackupOptions verify{.directory = "/backup", .verify = true};
    const BackupOptions copy{.place = "/source", .directory = "/backup"};
    CO_TRY(co_await back_up_journal(console, verify));
    co_return co_await back_up_journal(console, copy);
  };
  expect_safe({.disk = disk_with_an_old_backup(),
               .command = back_up,
               .then = restore_as_new,
               .journal = "file:///rm/new",
               .expected = numbers(1, 60),
               .record = "/rm/new/recovery_1"});
}

TEST(RepairCrash, restore) {
  const auto lose_all = [](RepairSite& site) {
    EXPECT_THAT(site.back_up(), Succeeds());
    site.remove_files("/rm");
  };
  expect_safe({.disk = disk_after(Home::kFile, lose_all),
               .command = restore_as_new,
               .journal = "file:///rm/new",
               .expected = numbers(1, 20),
               .record = "/rm/new/recovery_1"});
}

TEST(RepairCrash, restore_into_a_shared_directory) {
  const auto purge_and_lose_all = [](RepairSite& site) {
    site.options.extra_transactions_kept = 0;
    site.options.images_kept = 1;
    site.start();
    site.checkpoint();
    site.stop();
    EXPECT_THAT(site.back_up(), Succeeds());
    site.remove_files("/rm");
  };
  expect_safe({.disk = disk_after(Home::kFile, purge_and_lose_all),
               .command =
                   [](JournalConsole& console) {
                     return restore_journal(
                         console,
                         {.backup = "/backup", .place = "shared:///rm/new", .images = "/other"});
                   },
               .journal = "shared:///rm/new",
               .expected = numbers(1, 20),
               .record = "/rm/new/recovery_1"});
}

}  // namespace

}  // namespace varve
