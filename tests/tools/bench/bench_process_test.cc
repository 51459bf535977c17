// The output of `varve bench` for scripts: the last line is one object with the figures that
// all commands have.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/observatory.h"

namespace varve {
namespace {

using varve::testing::read_file;

class BenchProcessTest : public ::testing::Test {
 protected:
  // Of `varve bench` with these arguments. Null: it failed.
  nlohmann::json figures_of(const std::string& arguments) const {
    const std::string out = directory_.path("out");
    const std::string command = std::string("'") + built_path("bin/varve") + "' bench " +
                                arguments + " --json --dir '" + directory_.path("data") + "' >'" +
                                out + "'";
    const int status = std::system(command.c_str());
    EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
    const std::string printed = read_file(out);
    if (!printed.ends_with("\n")) return nullptr;
    // 0 when there is only one line.
    const std::size_t last = printed.find_last_of('\n', printed.size() - 2) + 1;
    return nlohmann::json::parse(printed.substr(last));
  }

 private:
  TempDirectory directory_;
};

class BenchFiguresTest : public BenchProcessTest,
                         public ::testing::WithParamInterface<const char*> {};

TEST_P(BenchFiguresTest, ends_with_the_common_figures) {
  const auto figures = figures_of(GetParam());
  for (const char* key : {"ops_per_s", "bytes_per_s", "p50_us", "p99_us", "p999_us", "cpu_s"}) {
    ASSERT_TRUE(figures.contains(key)) << key;
    EXPECT_GE(figures[key].get<double>(), 0) << key;
  }
  EXPECT_GT(figures["ops_per_s"].get<double>(), 0);
}

INSTANTIATE_TEST_SUITE_P(Commands, BenchFiguresTest,
                         ::testing::Values("log append --payload 100 --inflight 10 --seconds 1",
                                           "log replay --transactions 5000 --payload 100",
                                           "image save --applications 500",
                                           "image load --applications 500",
                                           "cluster --payload 100 --inflight 10 --seconds 1 "
                                           "--segment-bytes 4194304"));

TEST_F(BenchProcessTest, fail_overs_lose_nothing_and_their_steps_are_told_apart) {
  const auto figures = figures_of("failover --kills 2 --applications 100");
  ASSERT_TRUE(figures.contains("lost"));
  EXPECT_EQ(figures["lost"].get<double>(), 0);
  for (const char* key : {"median_ms", "p99_ms", "commit_ms", "to_process_ended_ms"})
    EXPECT_GT(figures.value(key, 0.0), 0) << key;
}

}  // namespace
}  // namespace varve
