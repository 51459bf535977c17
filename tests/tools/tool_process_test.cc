// Tests the `varve` tool as a process: arguments, printed lines and exit status.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/check.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/night_log.h"
#include "tools/console/exit_status.h"
#include "varve/engine.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using varve::testing::make_full_night;
using varve::testing::NightLog;
using varve::testing::read_file;

struct Ended {
  int exit_status = 0;
  std::string out;
  std::string problems;
};

class ToolProcessTest : public ::testing::Test {
 protected:
  std::string path(const std::string& name) const { return directory_.path(name); }

  // Runs `varve` with these arguments, as a shell would read them.
  Ended run(const std::string& arguments) const {
    const std::string command = std::string("'") + built_path("bin/varve") + "' " + arguments +
                                " >'" + path("out") + "' 2>'" + path("problems") + "' </dev/null";
    const int status = std::system(command.c_str());
    CHECK(WIFEXITED(status), status);
    return {WEXITSTATUS(status), read_file(path("out")), read_file(path("problems"))};
  }

  // Writes a data directory with a real engine.
  std::string write_nights(unsigned count) {
    const std::string data = path("data");
    std::filesystem::create_directory(data);
    NightLog nights;
    Options options{.journal = "file://" + data + "/journal",
                    .segment_bytes_max = 64u << 10,
                    .segment_transactions_max = 10,
                    .disk_reserve_bytes = 64u << 10,
                    .create_if_missing = true};
    auto engine = Engine::open(options, nights);
    CHECK(engine.has_value(), engine.error().text());
    const auto night = make_full_night();
    for (unsigned i = 0; i < count; ++i) CHECK((*engine)->submit(night.bytes()).get().has_value());
    CHECK((*engine)->checkpoint().has_value());
    CHECK((*engine)->close().has_value());
    return data;
  }

  static void expect_one_line(const Ended& ended) {
    EXPECT_THAT(ended.problems, StartsWith("varve: "));
    EXPECT_EQ(ended.problems.find('\n'), ended.problems.size() - 1) << ended.problems;
  }

  TempDirectory directory_;
};

TEST_F(ToolProcessTest, looks_at_what_an_engine_left) {
  const std::string data = write_nights(25);
  for (const std::string what :
       {"log cat", "log stat", "log verify", "image cat", "image stat", "image verify"}) {
    for (const std::string flag : {" ", " --json "}) {
      const Ended ended = run(what + flag + data);
      EXPECT_EQ(ended.exit_status, kExitFine) << what << flag << ended.problems;
      const char* const note = what == "image cat" ? "varve: note: [^\n]*\n" : "";
      EXPECT_THAT(ended.problems, ::testing::MatchesRegex(note)) << what << flag;
      EXPECT_NE(ended.out, "") << what << flag;
    }
  }
}

TEST_F(ToolProcessTest, wrong_usage_is_status_two_and_one_line) {
  for (const std::string arguments :
       {"", "log", "log cat", "log dance x", "log cat --blue x", "log cat --from x y",
        "log cat --from -1 y", "log cat --to 99999999999999999999 y", "log cat --from 0x10 y",
        "log cat --from 3 --to 2 .", "image", "image stat", "--blue", "dance"}) {
    const Ended ended = run(arguments);
    EXPECT_EQ(ended.exit_status, kExitUsage) << arguments;
    EXPECT_EQ(ended.out, "") << arguments;
    expect_one_line(ended);
  }
}

TEST_F(ToolProcessTest, the_commands_for_replicas_reach_an_engine) {
  const std::string journal = "file://" + write_nights(1) + "/journal";
  NightLog nights;
  const auto engine = Engine::open({.journal = journal}, nights).value();
  ASSERT_TRUE(engine->submit(make_full_night().bytes()).get());
  EXPECT_EQ(run("ha wait-active --timeout 30 --journal " + journal).exit_status, kExitFine);
  EXPECT_THAT(run("ha status --journal " + journal).out, HasSubstr("is active"));
  EXPECT_THAT(run("ha checkpoint --journal " + journal).out, HasSubstr("the image of txid"));
}

TEST_F(ToolProcessTest, what_is_not_there_is_status_one_and_one_line) {
  std::ofstream(path("poem")) << "tyger tyger";
  std::filesystem::create_directory(path("empty"));
  for (const std::string group : {"log ", "image "}) {
    for (const std::string what : {"cat ", "stat ", "verify "}) {
      for (const std::string name :
           {"absent", "absent/deeper", "poem", "poem/", "poem/deeper", "empty", "empty/"}) {
        const Ended ended = run(group + what + path(name));
        EXPECT_EQ(ended.exit_status, kExitFailed) << group << what << name;
        expect_one_line(ended);
      }
    }
  }
}

TEST_F(ToolProcessTest, commands_for_replicas_want_a_quorum_and_names) {
  const std::string quorum = " --journal quorum://127.0.0.1:1/rm";
  for (const std::string& arguments :
       {std::string("ha"), std::string("ha status"), "ha dance" + quorum, "ha transfer" + quorum,
        "ha wait-active --timeout 0" + quorum, "ha wait-active --timeout 5x" + quorum,
        "ha set" + quorum, "ha set --election-timeout 10" + quorum,
        "ha set --election-timeout 299ms" + quorum, "ha set --election-timeout 6m" + quorum,
        "ha set --election-timeout -1s" + quorum, std::string("ha pause --journal file:///a"),
        std::string("ha status --journal a"),
        std::string("ha transfer --to rm2 --journal file:///a"),
        std::string("ha finalize-upgrade --journal shared:///a")}) {
    const Ended ended = run(arguments);
    EXPECT_EQ(ended.exit_status, kExitUsage) << arguments;
    expect_one_line(ended);
  }
  EXPECT_THAT(run("ha resume --journal shared:///a").problems,
              HasSubstr("your own program elects there"));
  for (const std::string what : {"status", "transfer --to rm2", "wait-active --timeout 1s"}) {
    const Ended ended = run("ha " + what + quorum);
    EXPECT_EQ(ended.exit_status, kExitFailed) << what;
    EXPECT_THAT(ended.problems,
                HasSubstr("cannot tell who leads: no journal node answers: connecting to "));
    expect_one_line(ended);
  }
}

TEST_F(ToolProcessTest, help_and_version_are_fine) {
  EXPECT_EQ(run("--version").exit_status, kExitFine);
  EXPECT_THAT(run("--version").out, StartsWith("varve 0."));
  for (const std::string arguments :
       {"--help", "log --help", "log cat --help", "image verify --help", "ha status --help"}) {
    const Ended ended = run(arguments);
    EXPECT_EQ(ended.exit_status, kExitFine) << arguments;
    EXPECT_THAT(ended.out, HasSubstr("varve"));
    EXPECT_EQ(ended.problems, "");
  }
}

TEST_F(ToolProcessTest, damage_is_status_one) {
  const std::string data = write_nights(25);
  std::string segment;
  for (const auto& entry : std::filesystem::directory_iterator(data + "/journal")) {
    if (entry.path().filename().string().starts_with("edits_0")) segment = entry.path();
  }
  {
    std::fstream file(segment, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(4096 + 700);
    file.put('\x55');
  }
  for (const std::string what : {"log cat ", "log verify "}) {
    const Ended ended = run(what + data);
    EXPECT_EQ(ended.exit_status, kExitFailed) << what;
    EXPECT_THAT(ended.problems, HasSubstr(segment));
  }
}

TEST_F(ToolProcessTest, ends_quietly_when_nobody_reads_any_more) {
  const std::string data = write_nights(500);  // much more than a pipe holds
  const std::string command = std::string("bash -c 'set -o pipefail; \"") +
                              built_path("bin/varve") + "\" log cat " + data + " 2>" +
                              path("problems") + " | head -n 1 >/dev/null'";
  EXPECT_EQ(WEXITSTATUS(std::system(command.c_str())), kExitFine);
  EXPECT_EQ(read_file(path("problems")), "");
}

TEST_F(ToolProcessTest, a_full_disk_under_its_output_is_status_one) {
  if (!std::filesystem::exists("/dev/full")) GTEST_SKIP() << "there is no /dev/full";
  const std::string data = write_nights(5);
  const std::string command = std::string("'") + built_path("bin/varve") + "' log cat " + data +
                              " >/dev/full 2>'" + path("problems") + "'";
  EXPECT_EQ(WEXITSTATUS(std::system(command.c_str())), kExitFailed);
  EXPECT_THAT(read_file(path("problems")), HasSubstr("standard output"));
}

TEST_F(ToolProcessTest, a_closed_standard_output_is_status_one_and_no_file_takes_its_place) {
  const std::string data = write_nights(5);
  const std::string command = std::string("'") + built_path("bin/varve") + "' log cat " + data +
                              " >&- 2>'" + path("problems") + "'";
  EXPECT_EQ(WEXITSTATUS(std::system(command.c_str())), kExitFailed);
  EXPECT_THAT(read_file(path("problems")), HasSubstr("standard output: Bad file descriptor"));
}

// The demo shows an image, and the viewer says how far that image is behind.
auto has_at_most_the_note_of_an_image() {
  return ::testing::MatchesRegex("(varve: note: [^\n]* shows the image of txid [^\n]*\n)?");
}

TEST_F(ToolProcessTest, the_demo_ends_with_commands_that_can_be_copied_and_with_their_output) {
  const std::string directory = path("a demo");
  const Ended demo =
      run("demo --embedded --transactions 3000 --kills 1 --keep '" + directory + "'");
  ASSERT_EQ(demo.exit_status, kExitFine) << demo.out << demo.problems;
  const auto copy_and_run = [&](std::size_t begin) {
    const std::string command = demo.out.substr(begin, demo.out.find('\n', begin) - begin);
    EXPECT_EQ(
        std::system(
            ("(" + command + ") >'" + path("out") + "' 2>'" + path("problems") + "'").c_str()),
        0)
        << command;
    EXPECT_THAT(read_file(path("problems")), has_at_most_the_note_of_an_image()) << command;
    return command + "\n" + read_file(path("out"));
  };
  for (const std::string title : {"The edit log:\n$ ", "The newest image:\n$ "}) {
    ASSERT_THAT(demo.out, HasSubstr(title));
    const std::size_t begin = demo.out.find(title) + title.size();
    const std::string shown = demo.out.substr(begin, demo.out.find("\n\n", begin) + 1 - begin);
    EXPECT_EQ(std::ranges::count(shown, '\n'), 7) << shown;
    EXPECT_EQ(copy_and_run(begin), shown);
  }
  copy_and_run(demo.out.rfind("  rm -r "));
  EXPECT_FALSE(std::filesystem::exists(directory)) << "the last one removes it";
}

// Each life could do all the work before the demo looks at it.
TEST_F(ToolProcessTest, the_demo_kills_each_life_however_little_work_there_is) {
  const Ended demo = run("demo --embedded --transactions 40 --kills 5 --keep '" + path("d") + "'");
  EXPECT_EQ(demo.exit_status, kExitFine) << demo.out << demo.problems;
  EXPECT_THAT(demo.out, HasSubstr("kill -9 number  5"));
  EXPECT_THAT(demo.out, HasSubstr("lost 0, wrong 0"));
}

// One of each disturbance, and none of them costs a transaction or a wrong state.
TEST_F(ToolProcessTest, the_demo_with_replicas_loses_nothing) {
  const Ended demo = run("demo --keep '" + path("demo") + "'");
  EXPECT_EQ(demo.exit_status, kExitFine) << demo.out << demo.problems;
  EXPECT_THAT(demo.out, HasSubstr("copies of the state are equal"));
  EXPECT_THAT(demo.out, HasSubstr("lost 0, wrong 0"));
  EXPECT_THAT(demo.problems, has_at_most_the_note_of_an_image());
  std::uint64_t bytes_left = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path("demo")))
    if (entry.is_regular_file()) bytes_left += entry.file_size();
  EXPECT_LT(bytes_left, 100'000'000U);
}

TEST_F(ToolProcessTest, touches_nothing) {
  const std::string data = write_nights(5);
  std::filesystem::file_time_type latest{};
  for (const auto& entry : std::filesystem::recursive_directory_iterator(data))
    latest = std::max(latest, entry.last_write_time());
  for (const std::string what :
       {"log cat ", "log stat ", "log verify ", "image cat ", "image stat ", "image verify "})
    run(what + data);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(data))
    EXPECT_LE(entry.last_write_time(), latest) << entry.path();
}

}  // namespace
}  // namespace varve
