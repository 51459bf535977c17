// Who owns the files that root creates.
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <string>
#include <thread>

#include "base/real/mapped_file.h"
#include "base/real/new_owner.h"
#include "base/real/posix_directory.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

class NewOwner : public testing::Test {
 protected:
  static constexpr uid_t kUser = 1234;
  static constexpr gid_t kGroup = 5678;

  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "only root may give a file away";
    if (::chown(temp_.path().c_str(), kUser, kGroup) != 0) GTEST_SKIP() << "there is one user only";
  }

  // A directory, and two files in that directory.
  void create_all() {
    const auto directory = PosixDirectory::create(temp_.path("journal") + "/");
    ASSERT_TRUE(directory);
    ASSERT_TRUE((*directory)->open_file("file", {.write = true}, true));
    ASSERT_TRUE(map_file(temp_.path("journal/mapped"), 4096));
  }

  void expect_owner_of_all(uid_t user, gid_t group) {
    for (const char* name : {"journal", "journal/file", "journal/mapped"}) {
      struct stat facts{};
      ASSERT_EQ(::stat(temp_.path(name).c_str(), &facts), 0) << name;
      EXPECT_EQ(facts.st_uid, user) << name;
      EXPECT_EQ(facts.st_gid, group) << name;
      EXPECT_EQ(facts.st_mode & 077, 0U) << name;
    }
  }

  TempDirectory temp_;
};

TEST_F(NewOwner, the_owner_of_a_directory_gets_what_root_creates_there) {
  create_all();
  expect_owner_of_all(kUser, kGroup);
}

TEST_F(NewOwner, root_keeps_what_it_creates_where_everybody_may_write) {
  ASSERT_EQ(::chmod(temp_.path().c_str(), 01777), 0);
  create_all();
  expect_owner_of_all(0, ::getegid());
}

TEST_F(NewOwner, on_a_volume_of_a_group_the_owner_of_the_journal_gets_what_root_creates) {
  ASSERT_EQ(::chown(temp_.path().c_str(), 0, kGroup), 0);
  ASSERT_EQ(::chmod(temp_.path().c_str(), 02775), 0);
  std::ofstream(temp_.path("VERSION")) << "of the server";
  ASSERT_EQ(::chown(temp_.path("VERSION").c_str(), kUser, kGroup), 0);
  create_all();
  expect_owner_of_all(kUser, kGroup);
}

TEST_F(NewOwner, root_makes_no_first_journal_on_a_volume_of_a_group) {
  ASSERT_EQ(::chown(temp_.path().c_str(), 0, kGroup), 0);
  ASSERT_EQ(::chmod(temp_.path().c_str(), 02775), 0);
  EXPECT_FALSE(check_owner_is_known(temp_.path("a/journal")));
  ASSERT_EQ(::mkdir(temp_.path("a").c_str(), 0755), 0);
  EXPECT_TRUE(check_owner_is_known(temp_.path("a/journal")));
}

TEST_F(NewOwner, a_file_in_a_sticky_directory_takes_no_new_journal_of_root) {
  ASSERT_EQ(::chmod(temp_.path().c_str(), 01777), 0);
  std::ofstream(temp_.path("VERSION")) << "of anybody";
  ASSERT_EQ(::chown(temp_.path("VERSION").c_str(), kUser, kGroup), 0);
  create_all();
  expect_owner_of_all(0, ::getegid());
}

TEST_F(NewOwner, root_keeps_what_it_could_not_open_as_the_file_of_another_user) {
  ASSERT_EQ(::chown(temp_.path().c_str(), kUser, ::getegid()), 0);
  ASSERT_EQ(::chmod(temp_.path().c_str(), 0770), 0);
  std::thread([this] {  // each thread has its own capabilities
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
    sets[0].effective = sets[0].permitted = CAP_TO_MASK(CAP_CHOWN);
    ASSERT_EQ(::syscall(SYS_capset, &header, sets.data()), 0);
    create_all();
  })
      .join();
  expect_owner_of_all(0, ::getegid());
}

TEST_F(NewOwner, root_keeps_a_directory_that_it_had_before) {
  ASSERT_EQ(::mkdir(temp_.path("journal").c_str(), 0700), 0);
  create_all();
  expect_owner_of_all(0, ::getegid());
}

}  // namespace
}  // namespace varve
