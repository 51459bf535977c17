#include "base/real/memory_facts.h"

#include <gtest/gtest.h>

#include <climits>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "base/real/control_groups.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

class ControlGroups : public ::testing::Test {
 protected:
  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_.path(name);
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  GroupLimits limits() const { return group_limits(root_.path()); }
  unsigned cores() const { return cores_of_groups(root_.path()); }

 private:
  TempDirectory root_;
};

TEST_F(ControlGroups, version_2_has_the_lowest_of_both_limits_of_all_parents) {
  write("proc/self/cgroup", "0::/slice/unit");
  write("sys/fs/cgroup/slice/unit/memory.max", "max");
  write("sys/fs/cgroup/slice/unit/memory.high", "max");
  EXPECT_EQ(limits().kill_bytes, UINT64_MAX);
  EXPECT_EQ(limits().throttle_bytes, UINT64_MAX);
  write("sys/fs/cgroup/slice/unit/memory.high", "700");
  EXPECT_EQ(limits().throttle_bytes, 700U);
  write("sys/fs/cgroup/slice/memory.high", "600");
  write("sys/fs/cgroup/slice/memory.max", "900");
  EXPECT_EQ(limits().throttle_bytes, 600U);
  EXPECT_EQ(limits().kill_bytes, 900U);
}

TEST_F(ControlGroups, version_2_has_the_whole_cores_of_the_lowest_quota_of_all_parents) {
  write("proc/self/cgroup", "0::/slice/unit");
  write("sys/fs/cgroup/slice/unit/cpu.max", "max 100000");
  EXPECT_EQ(cores(), UINT_MAX);
  write("sys/fs/cgroup/slice/cpu.max", "650000 100000");
  EXPECT_EQ(cores(), 6U);
  write("sys/fs/cgroup/slice/unit/cpu.max", "5000 100000");
  EXPECT_EQ(cores(), 1U);
}

TEST_F(ControlGroups, version_1_has_its_quota_beside_another_controller) {
  write("proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/task");
  write("sys/fs/cgroup/cpu/other/cpu.cfs_quota_us", "100000");
  write("sys/fs/cgroup/cpu/other/cpu.cfs_period_us", "100000");
  write("sys/fs/cgroup/cpu/task/cpu.cfs_quota_us", "-1");
  write("sys/fs/cgroup/cpu/task/cpu.cfs_period_us", "100000");
  EXPECT_EQ(cores(), UINT_MAX);
  write("sys/fs/cgroup/cpu/task/cpu.cfs_quota_us", "400000");
  EXPECT_EQ(cores(), 4U);
}

TEST_F(ControlGroups, a_container_of_version_1_has_the_limit_of_a_parent_that_it_cannot_see) {
  write("proc/self/cgroup", "5:cpu:/task/container\n4:memory:/task/container");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  write("sys/fs/cgroup/memory/memory.stat", "rss 5\nhierarchical_memory_limit 800\ntotal_rss 5");
  EXPECT_EQ(limits().kill_bytes, 800U);
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "500");
  EXPECT_EQ(limits().kill_bytes, 500U);
}

}  // namespace
}  // namespace varve
