// Files and directories that somebody deletes or moves while they are open, on the real disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "base/open_names.h"
#include "base/real/posix_directory.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

class LostPath : public testing::Test {
 protected:
  LostPath() { open(temp_.path("d")); }
  ~LostPath() noexcept override = default;

  void open(const std::string& path) {
    directory_ = PosixDirectory::create(path).value();
    file_ = directory_->open_file("f", {.write = true}, true).value();
  }
  Result<void> write() { return file_->write_durably(0, {as_bytes("abc")}); }
  void expect_good() {
    EXPECT_TRUE(write());
    EXPECT_TRUE(file_->sync());
    EXPECT_TRUE(directory_->sync());
  }
  template <typename T>
  static void expect_lost(const Result<T>& result, const std::string& path) {
    ASSERT_FALSE(result);
    EXPECT_TRUE(is_path_lost(result.error().within("more context")));
    EXPECT_THAT(result.error().text(), testing::HasSubstr(path));
  }
  void expect_file_lost(const std::string& path = "d/f") {
    expect_lost(write(), temp_.path(path));
    expect_lost(file_->sync(), temp_.path(path));
  }
  void expect_directory_lost(const std::string& path = "d") {
    expect_file_lost(path + "/f");
    expect_lost(directory_->sync(), temp_.path(path));
    expect_lost(directory_->list(), temp_.path(path));
  }

  TempDirectory temp_;
  std::shared_ptr<PosixDirectory> directory_;
  std::shared_ptr<PosixFile> file_;
};

TEST_F(LostPath, nothing_is_durable_in_a_deleted_file) {
  expect_good();
  std::filesystem::remove(temp_.path("d/f"));
  expect_file_lost();
}

TEST_F(LostPath, nothing_is_durable_in_a_renamed_file) {
  std::filesystem::rename(temp_.path("d/f"), temp_.path("d/f.old"));
  expect_file_lost();
}

TEST_F(LostPath, nothing_is_durable_in_a_replaced_file_that_has_another_link) {
  std::filesystem::create_hard_link(temp_.path("d/f"), temp_.path("backup"));
  std::ofstream(temp_.path("d/new")) << "abc";
  std::filesystem::rename(temp_.path("d/new"), temp_.path("d/f"));
  expect_file_lost();
}

TEST_F(LostPath, nothing_is_durable_in_a_deleted_directory) {
  std::filesystem::remove_all(temp_.path("d"));
  expect_directory_lost();
}

TEST_F(LostPath, nothing_is_durable_in_a_directory_whose_copy_took_its_place) {
  std::filesystem::rename(temp_.path("d"), temp_.path("old"));
  std::filesystem::copy(temp_.path("old"), temp_.path("d"));
  expect_directory_lost();
}

TEST_F(LostPath, nothing_is_durable_behind_a_link_that_points_elsewhere_now) {
  std::filesystem::create_directory_symlink(temp_.path("d"), temp_.path("link"));
  open(temp_.path("link/e"));
  expect_good();
  std::filesystem::remove(temp_.path("link"));
  std::filesystem::create_directory_symlink(temp_.path(), temp_.path("link"));
  expect_directory_lost("link/e");
}

TEST_F(LostPath, a_file_is_followed_through_its_own_renames) {
  ASSERT_TRUE(directory_->rename("f", "g"));
  expect_good();
  std::filesystem::remove(temp_.path("d/g"));
  expect_file_lost("d/g");
}

TEST_F(LostPath, an_own_removal_is_no_accident) {
  ASSERT_TRUE(directory_->remove("f"));
  expect_good();
}

TEST_F(LostPath, an_own_replacement_is_no_accident) {
  ASSERT_TRUE(directory_->open_file("g", {.write = true}, true));
  ASSERT_TRUE(directory_->rename("g", "f"));
  expect_good();
}

TEST_F(LostPath, an_own_rename_on_another_thread_is_no_accident) {
  std::atomic<bool> done = false;
  std::thread renamer([&] {
    for (int i = 0; i < 200; ++i)
      EXPECT_TRUE(directory_->rename("f", "g") && directory_->rename("g", "f"));
    done = true;
  });
  while (!done) EXPECT_TRUE(file_->sync());
  renamer.join();
}

TEST_F(LostPath, a_relative_path_outlasts_a_change_of_the_working_directory) {
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(temp_.path());
  open("relative");
  std::filesystem::current_path(before);
  expect_good();
}

TEST(NetworkFileSystem, is_known_by_its_type) {
  for (const char* type : {"nfs", "nfs4", "cifs", "smb3", "fuse", "fuse.sshfs", "fuse.glusterfs"})
    EXPECT_TRUE(is_network_file_system(type)) << type;
  for (const char* type : {"ext4", "xfs", "tmpfs", "overlay", "fuseblk", "fuse.fuse-overlayfs"})
    EXPECT_FALSE(is_network_file_system(type)) << type;
}

TEST(NetworkFileSystem, has_the_options_of_its_mount_and_its_own) {
  const std::string mountinfo =
      "29 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n"
      "35 29 0:5 / /other rw - nfs4 server:/other rw,soft\n"
      "36 29 0:52 / /mnt/a\\040-\\040b ro,noatime shared:7 master:2 - nfs4 server:/ rw,hard\n";
  std::istringstream lines(mountinfo);
  const MountEntry mount = find_mount(lines, "0:52").value_or(MountEntry());
  EXPECT_EQ(mount.type, "nfs4");
  EXPECT_THAT(mount.options, testing::ElementsAre("ro", "noatime", "rw", "hard"));
  std::istringstream again(mountinfo);
  EXPECT_FALSE(find_mount(again, "0:53"));
}

}  // namespace
}  // namespace varve
