// What an image directory remembers of its journal. The suite of all kinds has the main stories.
#include "journal/open/used_journal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "journal/kinds/journal_kind.h"
#include "library/replica/replica_start.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

std::string golden_used_journal() {
  std::ostringstream text;
  text << std::ifstream(source_path("tests/golden/used1/used_journal")).rdbuf();
  return text.str();
}

TEST(UsedJournalFile, is_read_and_written_as_in_its_first_layout) {
  const UsedJournal used{{1, 2}, 3, "zk://z1:2181/varve/rm1"};
  EXPECT_EQ(encode_used_journal(used), golden_used_journal());
  EXPECT_TRUE(decode_used_journal(golden_used_journal(), "file") == used);
}

TEST(UsedJournalFile, is_damaged_by_each_flipped_byte_and_each_cut) {
  const std::string text = golden_used_journal();
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string flipped = text;
    flipped[at] ^= 1;
    EXPECT_FALSE(decode_used_journal(flipped, "file")) << at;
    EXPECT_FALSE(decode_used_journal(text.substr(0, at), "file")) << at;
  }
}

class UsedDirectory : public ::testing::Test {
 protected:
  UsedDirectory() {
    options_.segment_bytes_max = std::uint64_t{64} << 10;
    options_.disk_reserve_bytes = 0;
    options_.create_if_missing = true;
  }
  ~UsedDirectory() noexcept override {}

  Result<OpenedJournal> open(const std::string& address) {
    const JournalUrl url = parse_journal_url(address).value();
    return world().wait(kind_of(url).open(world().seams(), url, options_, "/images"));
  }
  Result<UsedJournal> noted() { return world().wait(read_used_journal(world().disk(), "/images")); }
  void note(const UsedJournal& used) {
    world().disk().add_directory("/images");
    ASSERT_TRUE(world().wait(write_used_journal(world().disk(), "/images", used)));
  }
  // True: the nodes have a journal afterwards.
  bool formats_empty_nodes() {
    StartAttempts attempts(world().seams(), cluster_.url(), options_, {.format_if_empty = true},
                           "/images");
    EXPECT_TRUE(world().wait(attempts.prepare()));
    return cluster_.node(1).copy(SimCluster::kJournal) != nullptr;
  }
  SimWorld& world() { return cluster_.world(); }

  SimCluster cluster_;
  Options options_;
};

TEST_F(UsedDirectory, a_damaged_file_lets_no_journal_be_made_and_is_replaced) {
  ASSERT_TRUE(open("file:///journal"));
  world().disk().flip_bits("/images/used_journal", 30);
  const auto mistyped = open("file:///journl");
  ASSERT_FALSE(mistyped);
  EXPECT_THAT(mistyped.error().text(), ::testing::HasSubstr("/images/used_journal"));
  ASSERT_TRUE(open("file:///journal"));
  EXPECT_THAT(world().log_lines(), ::testing::Contains(::testing::HasSubstr("not checked")));
  EXPECT_TRUE(noted());
}

TEST_F(UsedDirectory, an_open_by_a_command_keeps_the_address) {
  options_.journal = "file:///journal";
  ASSERT_TRUE(open("file:///journal"));
  options_.journal.clear();  // as in `varve ha skip`
  ASSERT_TRUE(open("file:///journal"));
  EXPECT_EQ(noted().value().address, "file:///journal");
}

TEST_F(UsedDirectory, a_read_that_fails_once_lets_no_other_journal_be_joined) {
  ASSERT_TRUE(open("file:///journal"));
  note({{1, 2}, 0, ""});
  world().disk().inject({.op = SimOp::kRead, .path_part = "used_journal"});
  const auto other = open("file:///journal");
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code(), ErrorCode::kForeign);
  EXPECT_EQ(noted().value().namespace_id, (Uuid{1, 2}));
}

TEST_F(UsedDirectory, a_lineage_that_a_repair_has_left_behind_is_not_joined) {
  ASSERT_TRUE(open("file:///journal"));
  note({noted().value().namespace_id, 1, ""});
  const auto older = open("file:///journal");
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().code(), ErrorCode::kForeign);
}

TEST_F(UsedDirectory, a_file_that_cannot_be_written_keeps_no_journal_from_opening) {
  world().disk().inject({.path_part = "used_journal.tmp", .times = SimFault::kForever});
  EXPECT_TRUE(open("file:///journal"));
  EXPECT_TRUE(world().log_contains("noting which journal is used"));
}

TEST_F(UsedDirectory, a_replica_that_has_only_followed_nodes_makes_no_other_journal) {
  cluster_.start_all();
  cluster_.format();
  const JournalUrl nodes = cluster_.url();
  ASSERT_TRUE(world().wait(kind_of(nodes).open(world().seams(), nodes, options_, "/images")));
  for (const char* address : {"file:///other", "shared:///other?elect=yes"}) {
    const auto mistaken = open(address);
    ASSERT_FALSE(mistaken) << address;
    EXPECT_EQ(mistaken.error().code(), ErrorCode::kForeign);
  }
}

TEST_F(UsedDirectory, empty_nodes_are_formatted_only_by_a_replica_without_a_past) {
  cluster_.start_all();
  note({{1, 2}, 0, ""});
  EXPECT_FALSE(formats_empty_nodes());
  wipe_directory(world().disk(), "/images");
  options_.create_if_missing = false;
  EXPECT_TRUE(formats_empty_nodes());
}

TEST(JournalInMemory, does_not_bind_the_image_directory) {
  const TempDirectory directory;
  for (const char* address : {"memory:used-first", "memory:used-second"}) {
    LedgerMachine ledger;
    const Options options{.journal = address, .image_directory = directory.path("images")};
    EXPECT_TRUE(Engine::open(options, ledger)) << address;
  }
}

}  // namespace
}  // namespace varve
