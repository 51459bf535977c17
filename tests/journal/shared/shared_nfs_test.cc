// A shared directory on NFS: stale handles, and the options of the mount.
#include <gmock/gmock.h>

#include "base/open_names.h"
#include "base/os_error.h"
#include "base/result.h"
#include "journal/shared/shared_mount.h"
#include "journal/shared/shared_verifier.h"
#include "store/directory_store.h"
#include "tests/journal/shared_fixture.h"
#include "tests/support/nfs_mounts.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class StaleHandles : public SharedFixture {
 protected:
  StaleHandles() { disk().set_mount(fit_nfs_mount()); }
  ~StaleHandles() noexcept override { disk().observe(nullptr); }

  SimDisk& disk() { return world_.disk(); }
  // As another machine does it.
  void replace(const std::string& path, std::string_view text) {
    disk().write_all(path + ".new", as_bytes(text));
    disk().rename_file(path + ".new", path);
  }
  // Once, just before the next such operation on the file.
  void before(SimOp op, const std::string& path, const std::function<void()>& step) {
    stepped_ = false;
    disk().observe([this, op, path, step](std::uint64_t, const SimOperation& operation) {
      if (operation.op == op && operation.path == path && !std::exchange(stepped_, true)) step();
    });
  }
  kj::Own<File> open_file(OpenMode mode = {}) {
    replace("/mnt/file", "old");
    auto directory = world_.wait(disk().open_directory("/mnt")).value();
    return world_.wait(directory->open("file", mode)).value();
  }
  Result<std::string> text_of(File& file) {
    std::string text(16, ' ');
    ASSIGN_OR_RETURN(const std::size_t bytes,
                     world_.wait(file.read(0, std::as_writable_bytes(std::span(text)))));
    return text.substr(0, bytes);
  }

  bool stepped_ = false;
};

TEST_F(StaleHandles, a_replaced_file_is_opened_again) {
  kj::Own<File> file = open_file();
  replace("/mnt/file", "newer");
  disk().inject({.op = SimOp::kOpen, .times = 2, .error = ESTALE});
  EXPECT_EQ(text_of(*file).value(), "newer");
}

TEST_F(StaleHandles, a_reader_never_gets_parts_of_two_files) {
  kj::Own<File> file = open_file();
  EXPECT_EQ(world_.wait(file->size()).value(), 3U);
  replace("/mnt/file", "newer");
  const Result<std::string> text = text_of(*file);
  ASSERT_FALSE(text);
  EXPECT_TRUE(is_stale_handle(text.error()));
}

TEST_F(StaleHandles, a_removed_file_is_not_found) {
  kj::Own<File> file = open_file();
  EXPECT_EQ(text_of(*file).value(), "old");
  disk().remove_file("/mnt/file");
  EXPECT_EQ(text_of(*file).error().code(), ErrorCode::kNotFound);
}

TEST_F(StaleHandles, a_write_never_goes_to_the_new_file) {
  kj::Own<File> file = open_file({.write = true});
  replace("/mnt/file", "newer");
  const Result<void> written = world_.wait(file->write(0, {as_bytes("x")}));
  ASSERT_FALSE(written);
  EXPECT_TRUE(is_path_lost(written.error()));
  EXPECT_EQ(as_text(disk().read_all("/mnt/file")), "newer");
}

TEST_F(StaleHandles, a_store_reads_an_object_that_is_replaced_at_any_moment) {
  kj::Own<AsyncStore> store = directory_store(world_.seams(), "/mnt");
  for (const SimOp op : {SimOp::kSize, SimOp::kRead}) {
    replace("/mnt/note", "old");
    before(op, "/mnt/note", [this] { replace("/mnt/note", "newer"); });
    const Result<StoreBytes> bytes = world_.wait(store->get("note", StoreRead::kAny));
    ASSERT_TRUE(bytes) << bytes.error().text();
    EXPECT_EQ(as_text(*bytes), "newer");
  }
}

TEST_F(StaleHandles, an_epoch_that_is_purged_while_it_is_read_has_no_record) {
  two_reigns();
  auto shared = world_.wait(SharedDirectory::open_existing(world_.seams(), kPath)).value();
  before(SimOp::kRead, epoch_path(2), [this] { disk().remove_file(epoch_path(2)); });
  const auto record = world_.wait(shared->epochs().read(Epoch{2}));
  ASSERT_TRUE(record) << record.error().text();
  EXPECT_FALSE(record->has_value());
}

TEST_F(StaleHandles, a_standby_starts_and_reads_whichever_read_meets_one) {
  two_reigns();
  kill(1);
  std::uint64_t reads = 0;
  disk().observe([&reads](std::uint64_t, const SimOperation& operation) {
    if (operation.op == SimOp::kRead) ++reads;
  });
  for (std::uint64_t skip = 0; skip == 0 || skip < reads; ++skip) {
    reads = 0;
    disk().inject({.op = SimOp::kRead, .skip = skip, .error = ESTALE});
    ASSERT_NO_FATAL_FAILURE(open(2)) << skip;
    ASSERT_THAT(read_all(2), ElementsAre("S2", "E2", "a", "S2", "b", "E3", "c")) << skip;
    disk().clear_faults();
  }
  disk().observe(nullptr);
  EXPECT_FALSE(world_.log_contains("Stale"));
}

TEST_F(StaleHandles, a_mount_that_stays_stale_is_called_neither_corrupt_nor_a_bad_disk) {
  two_reigns();
  kill(1);
  for (const char* files : {"VERSION", "epochs/", "slots", "edits_"}) {
    for (const SimOp op : {SimOp::kOpen, SimOp::kRead}) {
      disk().inject({.op = op, .path_part = files, .times = SimFault::kForever, .error = ESTALE});
      const Result<void> opened = try_open(2);
      ASSERT_FALSE(opened) << files;
      EXPECT_EQ(opened.error().code(), ErrorCode::kBusy) << opened.error().text();
      EXPECT_THAT(opened.error().text(), HasSubstr("mount it again"));
      const auto verified = world_.wait(verify_shared(world_.seams(), kPath, nullptr));
      ASSERT_FALSE(verified) << files;
      EXPECT_TRUE(is_stale_handle(verified.error())) << verified.error().text();
      disk().clear_faults();
    }
  }
}

TEST_F(StaleHandles, a_writer_whose_files_its_successor_removed_is_fenced) {
  lead(0);
  auto over = at(0).writer->when_over();
  lead(1);
  world_.run_ready();
  ASSERT_THAT(segments_of(2), IsEmpty());
  EXPECT_THAT(append_fails(0, "late").text(), HasSubstr("another process has taken"));
  EXPECT_EQ(world_.wait(kj::mv(over)).code(), ErrorCode::kFenced);
}

class MountOptions : public SharedFixture {
 protected:
  // The remedies for a fit mount, after some options are taken away and one is added. Those of an
  // unfit mount end with "!".
  static std::vector<std::string> remedies(std::string_view without, const std::string& with) {
    MountEntry mount = fit_nfs_mount();
    std::erase_if(mount.options, [without](const auto& one) { return one.starts_with(without); });
    mount.options.push_back(with);
    std::vector<std::string> all;
    for (const MountFlaw& flaw : flaws_of(mount))
      all.push_back(flaw.remedy + (flaw.is_unfit ? "!" : ""));
    return all;
  }
};

TEST_F(MountOptions, each_missing_one_is_named) {
  EXPECT_THAT(flaws_of(fit_nfs_mount()), IsEmpty());
  EXPECT_THAT(flaws_of({"ext4", {"rw"}}), IsEmpty());
  EXPECT_THAT(remedies("ac", "noac"), IsEmpty());
  EXPECT_THAT(remedies("lookupcache", "lookupcache=pos"), IsEmpty());
  EXPECT_THAT(remedies("vers", "vers=4.1"), IsEmpty());
  for (const char* time : {"acregmin", "acregmax", "acdirmin", "acdirmax"})
    EXPECT_THAT(remedies(time, std::string(time) + "=1"), ElementsAre("mount with actimeo=0!"));
  EXPECT_THAT(remedies("lookupcache", "rw"), ElementsAre("mount with lookupcache=none!"));
  EXPECT_THAT(remedies("rw", "nocto"), ElementsAre("mount with cto, not nocto!"));
  for (const char* soft : {"soft", "softerr"})
    EXPECT_THAT(remedies("hard", soft), ElementsAre("mount with hard"));
  EXPECT_THAT(remedies("vers", "vers=4.0"), ElementsAre("mount with nfsvers=4.1 or higher"));
}

TEST_F(MountOptions, a_new_journal_is_refused_on_an_unfit_mount) {
  world_.disk().set_mount(default_nfs_mount());
  const Result<void> opened = try_open(0);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(opened.error().text(), testing::ContainsRegex("actimeo=0.*lookupcache=none"));
  EXPECT_THAT(world_.disk().list(kPath), IsEmpty());
}

TEST_F(MountOptions, a_soft_mount_gets_only_a_warning) {
  MountEntry mount = fit_nfs_mount();
  std::ranges::replace(mount.options, std::string("hard"), std::string("soft"));
  world_.disk().set_mount(mount);
  ASSERT_NO_FATAL_FAILURE(open(0));
  EXPECT_THAT(at(0).journal->store_problems(), testing::Optional(IsEmpty()));
  EXPECT_TRUE(world_.log_contains("mount with hard"));
}

TEST_F(MountOptions, an_existing_journal_on_an_unfit_mount_is_read_and_reported_but_not_written) {
  write_two_segments(0);
  EXPECT_EQ(at(0).journal->store_problems(), std::nullopt);
  kill(0);
  world_.disk().set_mount(default_nfs_mount());
  ASSERT_NO_FATAL_FAILURE(open(1));
  const auto writer = world_.wait(at(1).journal->become_writer({}));
  ASSERT_FALSE(writer);
  EXPECT_EQ(writer.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(writer.error().text(), HasSubstr("actimeo=0"));
  EXPECT_THAT(read_all(1), testing::IsSupersetOf({"a", "b"}));
  EXPECT_TRUE(world_.wait(at(1).journal->become_writer({.is_command = true})));
  EXPECT_THAT(at(1).journal->store_problems(),
              testing::Optional(ElementsAre(HasSubstr("actimeo=0"), HasSubstr("lookupcache"))));
  EXPECT_TRUE(world_.log_contains("actimeo=0"));
  world_.disk().remove_file(std::string(kPath) + "/VERSION");
  EXPECT_TRUE(try_open(2));
}

}  // namespace
}  // namespace varve
