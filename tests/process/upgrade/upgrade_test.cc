// An upgrade one by one: three journal nodes and three replicas, each replaced by the next version
// while the others work. Then the log gets the new level, and this version refuses it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "tests/process/child_process.h"
#include "tests/process/journal_daemon.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class UpgradeTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int i = 1; i <= 3; ++i) {
      const std::string name = "n" + std::to_string(i);
      const std::string address = "127.0.71." + std::to_string(i) + ":8485";
      nodes_.push_back(std::make_unique<JournalDaemon>(name, directory_.path(name), address));
      url_ += (i == 1 ? "quorum://" : ",") + address;
      start(*nodes_.back());
    }
    url_ += "/rm";
    const Ran formatted = tool({"journal", "format", url_});
    ASSERT_EQ(formatted.status, 0) << formatted.output;
    for (int i = 0; i < 3; ++i)
      replicas_.push_back(start_replica(i, built_path("tests/process/upgrade/upgrade_replica")));
    wait_for_work();
  }
  void start(JournalDaemon& node) {
    node.launch();
    ASSERT_TRUE(node.wait_until_ready()) << node.process().output();
  }
  Ran tool(std::vector<std::string> words) {
    words.insert(words.begin(), built_path("bin/varve"));
    return run({.command = std::move(words), .environment = {}});
  }
  Ran ha(std::vector<std::string> words) {
    words.insert(words.begin(), "ha");
    words.insert(words.end(), {"--journal", url_});
    return tool(std::move(words));
  }
  static std::string name_of(int replica) { return "rm" + std::to_string(replica + 1); }
  std::unique_ptr<ChildProcess> start_replica(int number, const std::string& program) {
    return std::make_unique<ChildProcess>(
        Launch{.command = {program, url_, directory_.path(name_of(number)), name_of(number)},
               .environment = {}});
  }
  // A replica leads, and all replicas apply what it submits.
  void wait_for_work() {
    const Ran waited = ha({"wait-active"});
    ASSERT_EQ(waited.status, 0) << waited.output;
    const std::uint64_t wanted = most_entries() + 25;
    for (const auto& replica : replicas_)
      EXPECT_TRUE(replica->wait_until([&] { return entries_of(*replica) >= wanted; }))
          << replica->output();
  }
  void replace_node(int number) {
    EXPECT_EQ(nodes_[number]->terminate(), 0);
    nodes_[number]->program = built_path("tests/process/upgrade/next_journalnode");
    start(*nodes_[number]);
    wait_for_work();
  }
  // Its name is free for the next one.
  void end_replica(int number) {
    acknowledged_ += acknowledged_by(*replicas_[number]);
    replicas_[number] = nullptr;
  }
  void replace_replica(int number) {
    end_replica(number);
    replicas_[number] = start_replica(number, built_path("tests/process/upgrade/next_upgrade_replica"));
    wait_for_work();
  }
  // The numbers of the last whole line like "acknowledged 12 of 34". A replica that has just
  // started has printed none.
  static std::pair<std::uint64_t, std::uint64_t> counts_of(const ChildProcess& replica) {
    std::pair<std::uint64_t, std::uint64_t> last;
    std::istringstream lines(replica.output());
    for (std::string line; std::getline(lines, line) && !lines.eof();)
      std::sscanf(line.c_str(), "acknowledged %lu of %lu", &last.first, &last.second);
    return last;
  }
  static std::uint64_t acknowledged_by(const ChildProcess& replica) {
    return counts_of(replica).first;
  }
  static std::uint64_t entries_of(const ChildProcess& replica) { return counts_of(replica).second; }
  std::uint64_t most_entries() const {
    std::uint64_t most = 0;
    for (const auto& replica : replicas_) most = std::max(most, entries_of(*replica));
    return most;
  }

  TempDirectory directory_;
  std::string url_;
  std::vector<std::unique_ptr<JournalDaemon>> nodes_;
  std::vector<std::unique_ptr<ChildProcess>> replicas_;
  std::uint64_t acknowledged_ = 0;  // by processes that are gone
};

TEST_F(UpgradeTest, one_by_one_and_back_until_it_is_finalized) {
  EXPECT_THAT(ha({"finalize-upgrade"}).output, HasSubstr("nothing to finalize"));
  for (int node = 0; node < 3; ++node) replace_node(node);
  replace_replica(0);
  replace_replica(1);
  // The command waits for two seconds. On a busy disk the new reign may need longer to begin.
  Ran moved = ha({"transfer", "--to", "rm1"});
  for (int again = 0; again < 5 && moved.status != 0; ++again) {
    wait_for_work();
    moved = ha({"transfer", "--to", "rm1"});
  }
  EXPECT_EQ(moved.status, 0) << moved.output;
  wait_for_work();

  const Ran early = ha({"finalize-upgrade"});
  EXPECT_EQ(early.status, 1);
  EXPECT_THAT(early.output, HasSubstr("feature version 7: rm3 has an older release"));

  // Until then there is a way back.
  nodes_[0]->terminate();
  nodes_[0]->program.clear();
  start(*nodes_[0]);
  wait_for_work();
  replace_replica(2);
  EXPECT_THAT(ha({"finalize-upgrade"}).output, HasSubstr(nodes_[0]->address() + " has an older"));
  replace_node(0);

  const Ran raised = ha({"finalize-upgrade"});
  EXPECT_EQ(raised.status, 0) << raised.output;
  EXPECT_THAT(raised.output, HasSubstr("the log has feature version 8 now"));
  // Without the second node, the third must have the record of the new level.
  EXPECT_EQ(nodes_[1]->terminate(), 0);
  wait_for_work();
  start(*nodes_[1]);

  // This version refuses, and changes nothing.
  end_replica(2);
  replicas_[2] = start_replica(2, built_path("tests/process/upgrade/upgrade_replica"));
  replicas_[2]->wait_until([&] { return entries_of(*replicas_[2]) > 0; });  // or until it ends
  ASSERT_EQ(entries_of(*replicas_[2]), 0u) << "it runs on a log that it cannot read";
  EXPECT_THAT(replicas_[2]->output(), HasSubstr("reads up to feature version 7"));
  EXPECT_EQ(nodes_[2]->terminate(), 0);
  nodes_[2]->program.clear();
  nodes_[2]->launch();
  EXPECT_TRUE(nodes_[2]->wait_until_says("reads up to feature version 7"))
      << nodes_[2]->process().output();
  nodes_[2]->kill();
  nodes_[2]->program = built_path("tests/process/upgrade/next_journalnode");
  start(*nodes_[2]);
  replicas_[2] = nullptr;
  replicas_[2] = start_replica(2, built_path("tests/process/upgrade/next_upgrade_replica"));
  wait_for_work();

  for (const auto& replica : replicas_) acknowledged_ += acknowledged_by(*replica);
  EXPECT_GE(most_entries(), acknowledged_);
  EXPECT_GT(acknowledged_, 20u);
}

}  // namespace
}  // namespace varve
