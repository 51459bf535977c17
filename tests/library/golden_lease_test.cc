// A node's copy of a journal of level 2, as it was written when that level was new.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "editlog/format/log_level.h"
#include "journal/lease_setting.h"
#include "tests/journal/sim_cluster.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

TEST(GoldenLease, R46_a_node_opens_it_whole_and_a_leader_raises_its_level) {
  SimCluster cluster(2, 1);
  SimDisk& disk = cluster.machine(1).disk();
  disk.add_directory("/journal/rm");
  const std::string golden = source_path("tests/golden") + "/level2/lease";
  for (const auto& file : std::filesystem::directory_iterator(golden)) {
    std::ifstream in(file.path(), std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(in), {});
    disk.write_all("/journal/rm/" + file.path().filename().string(), as_bytes(bytes));
  }
  cluster.start(1);
  EXPECT_EQ(lease_of(cluster.copy(1).log()->start().configuration), std::chrono::seconds(10));

  const std::string& stored = cluster.copy(1).log()->configuration().bytes;
  EXPECT_EQ(level_of(decode_configuration(as_bytes(stored)).value()), 2u);

  SimWriter writer(cluster);
  ASSERT_TRUE(writer.open());
  ASSERT_TRUE(writer.reign());
  EXPECT_EQ(level_of(writer.quorum().configuration()), kBaseLevel);
  EXPECT_EQ(writer.quorum().configuration().lease_ms, 300u);
  ASSERT_TRUE(writer.append_and_wait("today"));
  EXPECT_THAT(writer.read_all(), ::testing::ElementsAre("under 10 s", "under 300 ms", "today"));
}

}  // namespace
}  // namespace varve
