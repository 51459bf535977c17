// Journals whose files are deleted while they run, and journals on NFS.
#include <gmock/gmock.h>

#include "base/mounted_directory.h"
#include "journal/local/local_journal.h"
#include "journal/shared/shared_epochs.h"
#include "tests/journal/shared_fixture.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

// A client of NFS whose listing stays as it was at the open.
class NfsDirectory final : public Directory, public MountedDirectory {
 public:
  NfsDirectory(kj::Own<Directory> server, std::vector<std::string> listing)
      : server_(kj::mv(server)), listing_(std::move(listing)) {}

  std::optional<std::string> network_file_system() const override { return "nfs4"; }
  kj::Promise<Result<std::vector<std::string>>> list() override {
    return Result<std::vector<std::string>>(listing_);
  }

  const std::string& path() const override { return server_->path(); }
  kj::Promise<Result<kj::Own<File>>> open(std::string name, OpenMode mode) override {
    return server_->open(std::move(name), mode);
  }
  kj::Promise<Result<kj::Own<File>>> create(std::string name, OpenMode mode) override {
    return server_->create(std::move(name), mode);
  }
  kj::Promise<Result<void>> rename(std::string from, std::string to) override {
    return server_->rename(std::move(from), std::move(to));
  }
  kj::Promise<Result<void>> rename_to_new(std::string from, std::string to) override {
    return server_->rename_to_new(std::move(from), std::move(to));
  }
  kj::Promise<Result<void>> remove(std::string name) override {
    return server_->remove(std::move(name));
  }
  kj::Promise<Result<void>> sync() override { return server_->sync(); }
  kj::Promise<Result<kj::Own<DirectoryLock>>> lock() override { return server_->lock(); }
  kj::Promise<Result<std::uint64_t>> free_bytes() override { return server_->free_bytes(); }

 private:
  kj::Own<Directory> server_;
  std::vector<std::string> listing_;
};

class NfsDisk final : public Disk {
 public:
  explicit NfsDisk(SimDisk& server) : server_(server) {}

  // The client has listed the directory just before that file was made.
  void list_without(const std::string& path, const std::string& name) {
    std::erase(listings_[path] = server_.list(path), name);
  }

  kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) override {
    return server_.open_directory(path).then([this, path](Result<kj::Own<Directory>>&& opened) {
      const auto& listing = listings_.try_emplace(path, server_.list(path)).first->second;
      return Result<kj::Own<Directory>>(
          kj::Own<Directory>(kj::heap<NfsDirectory>(kj::mv(*opened), listing)));
    });
  }
  kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) override {
    server_.add_directory(path);
    return open_directory(std::move(path));
  }

 private:
  SimDisk& server_;
  std::map<std::string, std::vector<std::string>> listings_;  // as of the first open
};

class DiskAccidents : public SharedFixture {
 protected:
  void lead_and_append() {
    lead(0);
    append(0, {"a"});
    world_.run_for(std::chrono::seconds(2));
  }
  void expect_no_acknowledgement() {
    const Error error = append_fails(0, "b");
    EXPECT_EQ(error.code(), ErrorCode::kOutcomeUnknown);
    EXPECT_THAT(error.text(), testing::HasSubstr("was deleted, moved or mounted over"));
    EXPECT_EQ(append_fails(0, "c").code(), ErrorCode::kIo);
  }
};

TEST_F(DiskAccidents, a_local_journal_acknowledges_nothing_into_deleted_files) {
  auto journal = world_.wait(LocalJournal::open(world_.seams(), "/local", options_, roll_));
  ASSERT_TRUE(journal);
  const SchemaInfo schema{.compiled = "", .transaction_type = 0, .name = "letters"};
  auto writer = world_.wait((*journal)->become_writer({"rm", "host", schema}));
  ASSERT_TRUE(writer);
  at(0).writer = kj::mv(*writer);
  append(0, {"a"});
  wipe_directory(world_.disk(), "/local");
  expect_no_acknowledgement();
  kill(0);
}

TEST_F(DiskAccidents, a_shared_journal_acknowledges_nothing_into_a_deleted_segment) {
  lead_and_append();
  const int epoch = static_cast<int>(at(0).writer->epoch().value);
  world_.disk().remove_file(log_path(epoch) + "/" + segments_of(epoch).back());
  expect_no_acknowledgement();
}

TEST_F(DiskAccidents, a_shared_journal_acknowledges_nothing_without_the_file_of_its_epoch) {
  lead_and_append();
  wipe_directory(world_.disk(), std::string(kPath) + "/epochs");
  expect_no_acknowledgement();
}

TEST_F(DiskAccidents, a_writer_whose_files_its_successor_removed_is_told_that_it_is_fenced) {
  lead(0);
  const int epoch = static_cast<int>(at(0).writer->epoch().value);
  auto over = at(0).writer->when_over();
  lead(1);
  world_.run_ready();
  ASSERT_THAT(segments_of(epoch), testing::IsEmpty());
  EXPECT_THAT(append_fails(0, "late").text(), testing::HasSubstr("another process has taken"));
  EXPECT_EQ(world_.wait(kj::mv(over)).code(), ErrorCode::kFenced);
}

TEST_F(DiskAccidents, a_look_sees_the_next_epoch_in_spite_of_an_old_listing) {
  NfsDisk nfs(world_.disk());
  world_.disk().write_all("/mnt/" + epoch_name(Epoch{7}), {});
  SharedEpochs epochs(world_.wait(nfs.open_directory("/mnt")).value());
  EXPECT_FALSE(world_.wait(epochs.newer_than(Epoch{7})).value().has_value());
  world_.disk().write_all("/mnt/" + epoch_name(Epoch{8}), {});
  EXPECT_EQ(world_.wait(epochs.newer_than(Epoch{7})).value().value_or(Epoch{0}).value, 8u);
}

TEST_F(DiskAccidents, the_newest_end_is_never_that_of_an_old_listing) {
  lead_and_append();
  for (const bool new_writer : {false, true}) {
    NfsDisk nfs(world_.disk());
    const Seams sim = world_.seams();
    const Seams seams{sim.clock, nfs, sim.network, sim.random, sim.workers, sim.log};
    auto standby = world_.wait(SharedJournal::open(seams, kPath, options_, roll_)).value();
    const LogPosition acknowledged = append(0, {"b"})->header().position();
    EXPECT_EQ(world_.wait(standby->newest_end()).value(), acknowledged);
    world_.disk().inject(
        {.op = SimOp::kRemove, .path_part = log_path(2) + "/edits", .times = SimFault::kForever});
    if (new_writer) lead(1);
    at(0).writer->roll();
    append(new_writer ? 1 : 0, {"c"});
    world_.run_for(std::chrono::milliseconds(50));
    if (!new_writer) nfs.list_without(log_path(2), segments_of(2).back());
    EXPECT_FALSE(world_.wait(standby->newest_end())) << new_writer;
    world_.disk().clear_faults();
  }
}

// A reader sees the announcement of a reign before it is durable, and a power loss undoes it.
class LostAnnouncement : public DiskAccidents {
 protected:
  void announce_without_a_sync() {
    open(1);
    world_.disk().inject({.op = SimOp::kSync, .path_part = epoch_path(3), .skip = 2});
    ASSERT_FALSE(try_lead(1));
  }
  LogPosition read_and_lose_power() {
    open(2);
    LogPosition shown;
    auto all = reader(2, at(2).journal->start());
    for (auto frames = world_.wait(all->next()); !frames->empty();
         frames = world_.wait(all->next()))
      shown = frames->back().header->position();
    EXPECT_EQ(shown.epoch.value, 3U);
    all = nullptr;
    for (const int process : {0, 1, 2}) kill(process);
    world_.disk().crash(CrashOutcome{{world_.disk().unsynced().size(), UnitFate::lost()}});
    open(2);
    return shown;
  }
};

TEST_F(LostAnnouncement, takes_nothing_from_the_newest_end_that_a_reader_has_shown) {
  lead_and_append();
  world_.disk().inject({.op = SimOp::kSync, .path_part = log_path(2) + "/edits"});
  EXPECT_FALSE(world_.wait(append_later(0, {"only the next reign makes it durable"})));
  announce_without_a_sync();
  const LogPosition shown = read_and_lose_power();
  EXPECT_EQ(world_.wait(at(2).journal->newest_end()).value(), shown);
}

TEST_F(LostAnnouncement, does_not_lead_a_reader_back_to_the_frames_of_the_deposed_writer) {
  lead_and_append();
  announce_without_a_sync();
  EXPECT_FALSE(world_.wait(append_later(0, {"too", "late"})));
  const LogPosition shown = read_and_lose_power();
  auto behind = reader(2, shown);
  EXPECT_THAT(read(*behind), testing::IsEmpty());
  lead(1);
  append(1, {"b"});
  world_.run_for(std::chrono::seconds(1));
  EXPECT_THAT(read(*behind), testing::Contains("b"));
}

TEST_F(DiskAccidents, a_new_reign_waits_for_the_slow_purge_of_the_last_one) {
  two_reigns();
  world_.disk().inject({.op = SimOp::kRemove,
                        .path_part = log_path(2),
                        .error = 0,
                        .delay = std::chrono::seconds(5)});
  bool purged = false;
  Tasks purging;
  purging.add(at(1).journal->purge(TxId{100}).then([&](Result<void>&&) { purged = true; }));
  world_.run_for(std::chrono::seconds(1));
  ASSERT_FALSE(purged);
  lead(1);
  EXPECT_TRUE(purged);
}

TEST_F(DiskAccidents, a_local_journal_refuses_a_network_file_system) {
  NfsDisk nfs(world_.disk());
  const Seams sim = world_.seams();
  const Seams seams{sim.clock, nfs, sim.network, sim.random, sim.workers, sim.log};
  const auto journal = world_.wait(LocalJournal::open(seams, "/mnt/local", options_, roll_));
  ASSERT_FALSE(journal);
  EXPECT_EQ(journal.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(journal.error().text(), testing::ContainsRegex("nfs4.*shared://"));
  EXPECT_THAT(world_.disk().list("/mnt/local"), testing::IsEmpty());
}

}  // namespace
}  // namespace varve
