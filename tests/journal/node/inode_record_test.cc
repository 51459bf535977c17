#include "journal/inode_record.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "base/real/real_seams.h"
#include "tests/support/formats_document.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

std::string text_of_a_record() {
  return encode_inode_record({.disk = "0123456789abcdef0123456789abcdef",
                              .slots = {131074, 1'790'000'000'123'456'789},
                              .self = {131080, 1'790'000'600'000'000'000}});
}

TEST(InodeRecord, is_the_text_of_the_document_and_of_the_golden_file) {
  std::ifstream file(source_path("tests/golden/inodes1/inodes"));
  const std::string golden{std::istreambuf_iterator<char>(file), {}};
  EXPECT_EQ(golden, text_of_a_record());
  EXPECT_EQ(formats::code_block("text inodes"), golden);
  EXPECT_EQ(decode_inode_record(golden).value().self.inode, 131080U);
}

TEST(InodeRecord, each_flipped_byte_and_each_cut_is_found) {
  const std::string good = text_of_a_record();
  for (std::size_t i = 0; i < good.size(); ++i) {
    std::string changed = good;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(decode_inode_record(changed)) << i;
    EXPECT_FALSE(decode_inode_record(good.substr(0, i))) << i;
  }
}

TEST(InodeRecord, the_birth_time_decides_where_the_file_system_tells_it) {
  EXPECT_FALSE(is_same_file({7, 100}, {7, 200}));
  EXPECT_TRUE(is_same_file({7, 100}, {8, 100}));
  EXPECT_TRUE(is_same_file({7, 0}, {7, 100}));
  EXPECT_FALSE(is_same_file({7, 0}, {8, 0}));
}

TEST(InodeRecord, R142_tells_a_copy_from_a_renamed_directory_on_a_real_disk) {
  const TempDirectory temp;
  RealSeams real;
  Disk& disk = real.seams().disk;
  const Uuid id{1, 2};
  const auto is_copy = [&](const std::string& name, Uuid disk_id) {
    kj::Promise<Result<bool>> asking = are_files_copied(disk, temp.path(name), disk_id);
    return asking.wait(real.scope()).value();
  };
  std::filesystem::create_directory(temp.path("first"));
  std::ofstream(temp.path("first") + "/slots") << "slots";
  EXPECT_FALSE(is_copy("first", id));
  kj::Promise<Result<void>> writing = write_inode_record(disk, temp.path("first"), id);
  ASSERT_TRUE(writing.wait(real.scope()));
  std::filesystem::rename(temp.path("first"), temp.path("renamed"));
  EXPECT_FALSE(is_copy("renamed", id));
  // The birth time of a file is as coarse as the kernel's tick.
  real.seams().clock.after(std::chrono::milliseconds(20)).wait(real.scope());
  std::filesystem::copy(temp.path("renamed"), temp.path("copy"));
  EXPECT_TRUE(is_copy("copy", id));
  EXPECT_FALSE(is_copy("copy", Uuid{3, 4}));
}

}  // namespace
}  // namespace varve
