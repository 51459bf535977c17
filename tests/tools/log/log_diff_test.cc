// Where two logs differ.

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "editlog/format/segment_format.h"
#include "tests/tools/observatory_world.h"
#include "tools/log/commands.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::ObservatoryWorld;
using varve::testing::Printed;

constexpr const char* kJournal = "/data/journal";

class LogDiffTest : public ::testing::Test {
 protected:
  void write_nights(unsigned count,
                    const testing::RecordBytes& night = testing::make_full_night()) {
    world_.start();
    world_.record_nights(count, night);
    world_.stop();
  }
  void copy(const std::string& from, const std::string& to) {
    disk().add_directory(to);
    for (const std::string& name : disk().list(to)) disk().remove_file(to + "/" + name);
    for (const std::string& name : disk().list(from))
      disk().write_all(to + "/" + name, disk().read_all(from + "/" + name));
  }
  // /old is the common beginning of /a and /b, which two writers continued.
  void fork() {
    write_nights(9);
    copy(kJournal, "/old");
    write_nights(9);
    copy(kJournal, "/a");
    copy("/old", kJournal);
    write_nights(9, testing::make_long_night());
    copy(kJournal, "/b");
  }
  std::uint64_t end_of(const std::string& path) {
    const auto lines = world_.view(log_cat, {.paths = {path}, .json = true}).lines();
    return nlohmann::json::parse(lines.back())["txid"];
  }
  // The first one that begins behind this txid.
  std::string segment_behind(const std::string& path, TxId txid) {
    for (const std::string& name : disk().list(path)) {
      const auto segment = parse_segment_name(name);
      if (segment && segment->first > txid) return path + "/" + name;
    }
    return "";
  }
  std::string oldest_segment(const std::string& path) { return segment_behind(path, TxId{}); }
  Printed diff(const std::string& a, const std::string& b, bool json = false) {
    return world_.view(log_diff, {.paths = {a, b}, .json = json});
  }
  SimDisk& disk() { return world_.disk(); }

  ObservatoryWorld world_;
};

TEST_F(LogDiffTest, copies_are_the_same) {
  write_nights(9);
  copy(kJournal, "/a");
  const Printed found = diff("/data", "/a");
  EXPECT_EQ(found.exit_status, kExitFine) << found.problems;
  EXPECT_EQ(found.out, fmt::format("the same up to txid {}\n", end_of("/a")));
}

TEST_F(LogDiffTest, a_log_that_ends_earlier_or_begins_later_is_no_difference) {
  fork();
  const std::uint64_t end = end_of("/old");
  EXPECT_EQ(diff("/a", "/old").out, fmt::format("the same up to txid {}, where /old ends\n", end));
  disk().remove_file(oldest_segment("/a"));
  disk().remove_file(oldest_segment("/a"));
  const Printed purged = diff("/old", "/a", true);
  EXPECT_EQ(purged.exit_status, kExitFine) << purged.problems;
  EXPECT_EQ(nlohmann::json::parse(purged.out),
            nlohmann::json({{"same", true}, {"same_to", end}, {"ends_first", "/old"}}));
}

TEST_F(LogDiffTest, the_first_difference_is_shown_with_the_transactions_of_both) {
  fork();
  const std::uint64_t end = end_of("/old");
  const Printed found = diff("/a", "/b");
  EXPECT_EQ(found.exit_status, kExitFailed);
  EXPECT_THAT(found.problems, HasSubstr(fmt::format("they differ from txid {} on", end + 1)));
  EXPECT_THAT(found.out, HasSubstr("/a:\n"));
  EXPECT_THAT(found.out, HasSubstr("/b:\n"));
  const std::string a = found.out.substr(0, found.out.find("/b:\n"));
  EXPECT_THAT(a, HasSubstr(fmt::format("\n{:>12} ", end + 1)));
  EXPECT_THAT(a, HasSubstr(fmt::format("\n{:>12} ", end + 10)));
  EXPECT_THAT(a, Not(HasSubstr(fmt::format("\n{:>12} ", end))));
  EXPECT_THAT(a, Not(HasSubstr(fmt::format("\n{:>12} ", end + 11))));
  EXPECT_THAT(a, HasSubstr("\"moon\":")) << "the fields have names";
}

TEST_F(LogDiffTest, logs_may_differ_before_the_first_transaction_that_both_hold) {
  fork();
  const std::uint64_t end = end_of("/old");
  const std::string kept = segment_behind("/a", TxId{end + 1});
  while (oldest_segment("/a") != kept) disk().remove_file(oldest_segment("/a"));
  const Printed found = diff("/b", "/a");
  EXPECT_EQ(found.exit_status, kExitFailed);
  EXPECT_THAT(found.problems, HasSubstr("they differ already before txid"));
}

TEST_F(LogDiffTest, damage_and_gaps_behind_the_first_difference_are_told) {
  fork();
  const std::string next = segment_behind("/a", TxId{end_of("/old") + 1});
  disk().flip_bits(next, kFramesOffset + 300);
  const Printed damaged = diff("/a", "/b");
  EXPECT_THAT(damaged.problems, HasSubstr("they differ from txid"));
  EXPECT_THAT(damaged.problems, HasSubstr(next));
  disk().remove_file(next);
  EXPECT_THAT(diff("/a", "/b").problems, HasSubstr("does not continue the log"));
}

TEST_F(LogDiffTest, logs_of_different_journals_are_not_compared) {
  write_nights(1);
  copy(kJournal, "/other");
  for (const std::string& file : world_.files()) disk().remove_file(file);
  write_nights(1);
  EXPECT_THAT(diff("/data", "/other").problems, HasSubstr("logs of different journals"));
}

}  // namespace
}  // namespace varve
