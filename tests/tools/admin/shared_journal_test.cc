// The viewers and `varve journal` on a journal in a shared directory.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "base/tasks.h"
#include "tests/journal/shared_fixture.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using varve::testing::Printed;
using varve::testing::run_command;

std::vector<json> parsed(const Printed& printed) {
  std::vector<json> all;
  for (const std::string& line : printed.lines()) all.push_back(json::parse(line));
  return all;
}

class SharedToolsTest : public SharedFixture {
 protected:
  // The last txid of the log, including control frames.
  std::uint64_t end() { return at(1).writer->end().txid.value; }

  Printed view(Task<void> (*what)(Viewer&), ViewOptions options) {
    return run_command(what, world_.seams(), options,
                       [this](Task<void> viewing) { world_.wait(kj::mv(viewing)); });
  }
  Printed view(Task<void> (*what)(Viewer&), const std::string& path = kPath) {
    ViewOptions options;
    options.paths = {path};
    options.json = true;
    return view(what, std::move(options));
  }
  Printed run(Task<void> (*work)(JournalConsole&), JournalOptions options) {
    if (options.journal.empty()) options.journal = std::string("shared://") + kPath;
    options.view.json = true;
    return run_command(work, world_.seams(), options,
                       [this](Task<void> working) { world_.wait(kj::mv(working)); });
  }
  kj::Promise<void> take_over(int process) {
    return stand(process).then([this, process](Result<kj::Own<JournalWriter>>&& writer) {
      ASSERT_TRUE(writer) << writer.error().text();
      at(process).writer = kj::mv(*writer);
    });
  }
  static std::vector<std::uint64_t> txids(const Printed& shown) {
    std::vector<std::uint64_t> all;
    for (const json& line : parsed(shown)) all.push_back(line["txid"]);
    return all;
  }
  static std::vector<std::uint64_t> numbers(std::uint64_t first, std::uint64_t last) {
    std::vector<std::uint64_t> all;
    while (first <= last) all.push_back(first++);
    return all;
  }
};

TEST_F(SharedToolsTest, log_cat_prints_the_log_across_epochs) {
  two_reigns();
  const Printed shown = view(log_cat);
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_EQ(txids(shown), numbers(1, end()));
  EXPECT_EQ(txids(view(log_cat, "/mnt/")), numbers(1, end()))
      << "the directory that holds it as journal";
  ViewOptions some;
  some.paths = {kPath};
  some.json = true;
  some.from = TxId{3};
  some.to = TxId{4};
  EXPECT_EQ(txids(view(log_cat, some)), numbers(3, 4));
}

TEST_F(SharedToolsTest, log_cat_prints_what_a_deposed_writer_added_only_where_it_counts) {
  lead(0);
  append(0, {"a"});
  lead(1);
  EXPECT_EQ(append_fails(0, "late").code(), ErrorCode::kOutcomeUnknown);
  append(1, {"b"});
  const Printed shown = view(log_cat);
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_EQ(txids(shown), numbers(1, end()));
}

TEST_F(SharedToolsTest, log_stat_shows_whose_it_is_and_its_segments) {
  two_reigns();
  const std::vector<json> lines = parsed(view(log_stat));
  ASSERT_GE(lines.size(), 3u);
  EXPECT_EQ(lines[0]["epoch"], 3);
  EXPECT_EQ(lines[0]["committed_txid"], end());
  EXPECT_EQ(lines[1]["first_txid"], 1);
  EXPECT_EQ(lines[1]["state"], "final");
  EXPECT_EQ(lines.back()["last_txid"], end());
}

TEST_F(SharedToolsTest, log_verify_finds_it_good_and_damage_in_each_epoch) {
  two_reigns();
  world_.disk().settle();
  const Printed good = view(log_verify);
  EXPECT_EQ(good.exit_status, kExitFine) << good.problems;
  EXPECT_EQ(good.problems, "");
  EXPECT_EQ(parsed(good).back()["transactions"], end());
  for (const int epoch : {2, 3}) {
    const std::string path = log_path(epoch) + "/" + segments_of(epoch).front();
    world_.disk().flip_bits(path, kFramesOffset + 140);
    const Printed bad = view(log_verify);
    EXPECT_EQ(bad.exit_status, kExitFailed);
    EXPECT_THAT(bad.problems, HasSubstr(path));
    world_.disk().flip_bits(path, kFramesOffset + 140);
  }
}

TEST_F(SharedToolsTest, status_tells_of_the_writer_and_each_epoch) {
  two_reigns();
  const Printed shown = run(journal_status, {});
  ASSERT_EQ(shown.exit_status, kExitFine) << shown.problems;
  const json status = parsed(shown).front();
  EXPECT_EQ(status["can_serve_writer"], true);
  EXPECT_EQ(status["writer"], "rm1");
  EXPECT_EQ(status["committed_txid"], end());
  ASSERT_EQ(status["epochs"].size(), 2u) << status;
  EXPECT_EQ(status["epochs"][0]["state"], "over");
  EXPECT_EQ(status["epochs"][1]["state"], "newest");
  world_.disk().write_all(std::string(kPath) + "/VERSION", as_bytes("nonsense"));
  const Printed damaged = run(journal_status, {});
  EXPECT_EQ(damaged.exit_status, kExitFailed);
  EXPECT_EQ(parsed(damaged).front()["can_serve_writer"], false);
}

TEST_F(SharedToolsTest, status_tells_that_the_journal_has_moved_away) {
  two_reigns();
  kill(1);
  JournalOptions move;
  move.source = std::string("shared://") + kPath;
  move.journal = "file:///mnt/moved";
  const Printed moved = run(journal_format, move);
  ASSERT_EQ(moved.exit_status, kExitFine) << moved.problems;
  const Printed shown = run(journal_status, {});
  EXPECT_EQ(shown.exit_status, kExitFailed);
  EXPECT_EQ(parsed(shown).front()["can_serve_writer"], false);
  EXPECT_THAT(shown.problems,
              HasSubstr("the journal has left /mnt/journal: it lives in a directory"));
}

TEST_F(SharedToolsTest, follow_prints_what_comes_across_a_take_over) {
  two_reigns();
  open(2);
  const std::uint64_t last = end() + 2;  // a transaction, and the start of the next epoch
  JournalOptions options;
  options.from = TxId{2};
  options.view.to = TxId{last};
  Tasks writing;
  writing.add(world_.clock().after(std::chrono::seconds(1)).then([this] {
    return append_later(1, {"d"}).ignoreResult();
  }));
  writing.add(world_.clock().after(std::chrono::seconds(3)).then([this] { return take_over(2); }));
  const Printed shown = run(journal_follow, options);
  EXPECT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_EQ(txids(shown), numbers(2, last));
}

TEST_F(SharedToolsTest, fence_ends_the_reign) {
  two_reigns();
  const Printed shown = run(journal_fence, {});
  ASSERT_EQ(shown.exit_status, kExitFine) << shown.problems;
  EXPECT_EQ(parsed(shown).front()["ended_epoch"], 3);
  EXPECT_EQ(parsed(shown).front()["last_txid"], end());
  EXPECT_EQ(append_fails(1, "late").code(), ErrorCode::kOutcomeUnknown);
  lead(2);
  EXPECT_EQ(at(2).writer->epoch(), Epoch{5});
  EXPECT_THAT(read_all(2), ElementsAre("S2", "E2", "a", "S2", "b", "E3", "c", "late", "E5"));
}

TEST_F(SharedToolsTest, fetch_leaves_a_log_that_the_viewers_take_and_goes_on_with_it) {
  two_reigns();
  JournalOptions options;
  options.words = {"/mnt/copy"};
  const Printed first = run(journal_fetch, options);
  ASSERT_EQ(first.exit_status, kExitFine) << first.problems;
  append(1, {"more"});
  world_.run_for(std::chrono::seconds(2));
  const Printed again = run(journal_fetch, options);
  ASSERT_EQ(again.exit_status, kExitFine) << again.problems;
  EXPECT_EQ(view(log_verify, "/mnt/copy").exit_status, kExitFine);
  EXPECT_EQ(txids(view(log_cat, "/mnt/copy")), numbers(1, end()));
}

TEST_F(SharedToolsTest, nothing_is_made_by_looking) {
  for (auto* work : {journal_status, journal_fence, journal_follow}) {
    const Printed shown = run(work, {});
    EXPECT_EQ(shown.exit_status, kExitFailed);
    EXPECT_NE(shown.problems, "");
  }
  EXPECT_FALSE(world_.disk().exists(kPath));
  EXPECT_EQ(run(journal_format, {}).exit_status, kExitFine);
  EXPECT_TRUE(world_.disk().exists(std::string(kPath) + "/VERSION"));
}

}  // namespace
}  // namespace varve
