// strace kills a journal node at its n-th system call of each kind, during an append, a roll, a
// promise and a cut.
#include <signal.h>

#include <iostream>
#include <set>

#include "tests/process/cluster_test.h"

namespace varve {
namespace {

class ClusterSystemCallTest : public ClusterTest {
 protected:
  void SetUp() override {
    VARVE_NEEDS_PROGRAM("strace");
    if (run({{find_program("strace"), "-qq", "-o", "/dev/null", find_program("true")}, {}})
            .status != 0)
      GTEST_SKIP() << "strace may not trace here";
    options = {"--interval-us", "2000", "--segment-bytes", "131072"};
    begin(3);
  }

  static constexpr std::size_t kVictim = 2;

  // The victim runs until its n-th `call`, counted in each thread. -D makes the daemon the test's
  // child process, and not strace.
  void launch_victim(const std::string& call, int n) {
    node(kVictim).prefix = {find_program("strace"),
                            "-D",
                            "-f",
                            "-qq",
                            "-o",
                            "/dev/null",
                            "-e",
                            "trace=" + call,
                            "-e",
                            "inject=" + call + ":signal=KILL:when=" + std::to_string(n)};
    node(kVictim).launch();
    node(kVictim).prefix.clear();
  }
  // True when the victim died at that call, at its start or later. It gets time until the writer
  // has acknowledged `within` more transactions, and until the victim has them too.
  bool victim_dies(std::uint64_t within) {
    node(kVictim).wait_until_ready();
    const std::uint64_t target = record().acknowledged() + within;
    node(kVictim).process().wait_until(
        [&] { return record().acknowledged() >= target || process().ended(); });
    if (node(kVictim).runs()) victim_outlives(writer("level"));
    return !node(kVictim).runs();
  }
  bool victim_outlives(const Launch& launch) {
    ChildProcess other(launch);
    return node(kVictim).process().wait_until([&] { return other.ended(); });
  }
  void restart_victim() {
    if (node(kVictim).runs()) kill_node(kVictim);
    start_node(kVictim);
  }
  // Only the victim has the last frames of a writer that is dead. The others go on without them.
  void leave_a_tail_with_the_victim() {
    write(1);
    for (std::size_t i = 0; i < kVictim; ++i) kill_node(i);
    pass(std::chrono::milliseconds(30));
    kill();
    kill_node(kVictim);
    for (std::size_t i = 0; i < kVictim; ++i) start_node(i);
  }
  bool victim_has_cut() {
    return node(kVictim).process().output().find("truncated txids") != std::string::npos;
  }
  void expect_all_well() {
    EXPECT_EQ(check(), "");
    EXPECT_EQ(compare_files(), "");
  }
};

TEST_F(ClusterSystemCallTest, nothing_is_lost_by_a_kill_at_any_system_call_of_an_append_or_a_roll) {
  const std::set<std::string> calls{"pwritev2",  "fdatasync", "fsync",  "ftruncate",
                                    "fallocate", "renameat",  "sendmsg"};
  std::set<std::string> died_at;
  write();
  for (const std::string& call : calls)
    for (int n = 1; n <= 9 && !HasFatalFailure(); n *= 3) {
      kill_node(kVictim);
      launch_victim(call, n);
      if (victim_dies(1500)) died_at.insert(call);
      restart_victim();
      ASSERT_EQ(level(), "") << call << " number " << n;
    }
  kill();
  EXPECT_EQ(died_at, calls) << "at each of them at least once; later ones may not come in time";
  expect_all_well();
}

TEST_F(ClusterSystemCallTest, nothing_is_lost_by_a_kill_at_any_system_call_of_a_promise) {
  const std::set<std::string> calls{"pwritev2", "fdatasync", "fsync", "sendmsg", "write"};
  std::set<std::string> died_at;
  ASSERT_EQ(check(), "");
  for (const std::string& call : calls)
    for (int n = 1; n <= 9 && !HasFatalFailure(); n += 2) {
      kill_node(kVictim);
      launch_victim(call, n);
      node(kVictim).wait_until_ready();  // returns early when it dies
      const Ran ran = run(writer("write", {"--count", "10"}));
      ASSERT_EQ(ran.status, 0) << call << " number " << n << ": " << ran.output;
      // This writer waits for all nodes, which the one before does not.
      if (node(kVictim).runs()) victim_outlives(writer("check"));
      if (!node(kVictim).runs()) died_at.insert(call);
      restart_victim();
    }
  EXPECT_EQ(died_at, calls);
  expect_all_well();
}

TEST_F(ClusterSystemCallTest, nothing_is_lost_by_a_kill_at_any_system_call_of_a_cut) {
  const std::vector<std::string> calls{"pwritev2", "fdatasync", "ftruncate"};
  int kills = 0;
  int cuts = 0;
  // Milliseconds decide whether the victim has frames to cut, so there are more rounds until enough
  // cuts have happened.
  for (int round = 0; round < 12 || ((kills < 5 || cuts < 3) && round < 40); ++round) {
    const std::string& call = calls[static_cast<std::size_t>(round) / 4 % calls.size()];
    const int n = 1 + 2 * (round % 4);
    leave_a_tail_with_the_victim();
    if (HasFatalFailure()) return;
    write(1);
    if (HasFatalFailure()) return;
    launch_victim(call, n);
    if (victim_dies(1000)) ++kills;
    if (victim_has_cut()) ++cuts;
    restart_victim();
    EXPECT_EQ(level(), "") << call << " number " << n;
    if (victim_has_cut()) ++cuts;
    kill();
  }
  std::cout << kills << " kills, " << cuts << " cuts\n";
  EXPECT_GE(kills, 5) << "the node was hardly ever killed";
  EXPECT_GE(cuts, 3) << "there was hardly ever anything to cut";
  expect_all_well();
}

}  // namespace
}  // namespace varve
