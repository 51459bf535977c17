#include "journal/health/metrics.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>

#include "journal/health/health_output.h"
#include "tests/support/test_paths.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

std::string metrics(const NodeStatus& node) {
  return metrics_text(node, {.cpu_us = 1'500'000, .resident_bytes = 1, .open_files = 12});
}

std::vector<std::string> lines_of(const std::string& text) {
  std::istringstream stream(text);
  std::vector<std::string> lines;
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

TEST(Metrics, show_the_node_and_each_journal) {
  const std::string text = metrics(testing::healthy_node());
  for (const char* line : {
           "varve_journal_node_info{name=\"j1\",address=\"j1.example.com:8485\",version=\"1.2.3\","
           "boot="
           "\"0000000000000001000000000000b007\"} 1\n",
           "varve_journal_node_ready 1\n",
           "varve_journal_node_cpu_seconds_total 1.5\n",
           "varve_journal_node_disk_free_bytes 51539607552\n",
           "varve_journal_promised_epoch{journal=\"rm1\"} 7\n",
           "varve_journal_last_writer_epoch{journal=\"rm2\"} 7\n",
           "varve_journal_end_txid{journal=\"rm1\"} 1234567\n",
           "varve_journal_lag_transactions{journal=\"rm1\"} 3\n",
           "varve_journal_transactions_total{journal=\"rm1\"} 1234567\n",
           "varve_journal_sync_seconds_bucket{journal=\"rm1\",le=\"0.0005\"} 31000\n",
           "varve_journal_sync_seconds_bucket{journal=\"rm1\",le=\"+Inf\"} 50000\n",
           "varve_journal_sync_seconds_sum{journal=\"rm1\"} 21\n",
           "varve_journal_sync_seconds_count{journal=\"rm1\"} 50000\n",
       }) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST(Metrics, tell_of_members_that_do_not_answer_and_of_their_own_age) {
  NodeStatus node = testing::healthy_node();
  node.others = {{"j2:8485", false, 1, "", {}}, {"j3:8485", true, 1, "", {}}};
  node.age_us = 1'500'000;
  EXPECT_THAT(metrics(node), HasSubstr("varve_journal_node_silent_members 1\n"));
  EXPECT_THAT(metrics(node), HasSubstr("varve_journal_node_status_age_seconds 1.5\n"));
}

TEST(Metrics, say_who_leads_and_how_far_each_standby_is_behind) {
  NodeStatus node = testing::paired_node();
  node.journals[0].replicas.push_back(
      testing::sample_replica("deposed", wire::ReplicaRole::kActive));
  for (const char* line : {"_replica_active{journal=\"pair\",replica=\"rm1\"} 1\n",
                           "_replica_active{journal=\"pair\",replica=\"rm2\"} 0\n",
                           "_replica_active{journal=\"pair\",replica=\"deposed\"} 0\n",
                           "_replica_behind_transactions{journal=\"pair\",replica=\"rm1\"} 0\n",
                           "_replica_behind_transactions{journal=\"pair\",replica=\"rm2\"} 60\n"}) {
    EXPECT_THAT(metrics(node), HasSubstr(line));
  }
}

TEST(Metrics, say_whether_a_pair_would_survive_a_failure) {
  NodeStatus node = testing::paired_node();
  EXPECT_THAT(metrics(node), HasSubstr("_survives_failure{journal=\"pair\"} 1\n"));
  node.others = {{"j2.example.com:8485", false, 1, "", {}}};
  EXPECT_THAT(metrics(node), HasSubstr("_survives_failure{journal=\"pair\"} 0\n"));
  node.others.clear();
  node.journals[0].replicas[1].arbiter.state = wire::ArbiterState::kMissing;
  EXPECT_THAT(metrics(node), HasSubstr("_survives_failure{journal=\"pair\"} 0\n"));
  EXPECT_THAT(metrics(node), HasSubstr("_finds_ballot{journal=\"pair\",replica=\"rm2\"} 0\n"));
  for (const char* line : {"_one_copy{journal=\"pair\"} 1\n", "_voters{journal=\"pair\"} 1\n",
                           "_since_timestamp_seconds{journal=\"pair\"} 1699999700\n"}) {
    EXPECT_THAT(metrics(testing::lone_node()), HasSubstr(line));
  }
}

TEST(Metrics, include_each_one_that_an_alert_rule_names) {
  std::ostringstream file;
  file << std::ifstream(source_path("packaging/varve-alerts.yml")).rdbuf();
  const std::string rules = file.str();
  NodeStatus node = testing::paired_node();
  node.journals.front().replicas.front().health.write_problem = "the disk is full";
  std::string text = metrics(node);
  // Those of `varve backup --follow`.
  text += "varve_backup_complete_timestamp_seconds 0\nvarve_backup_failures_total 0\n";
  // Those of a Service.
  text += "varve_replica_ready 0\nvarve_replica_active 0\nvarve_replica_background 1\n";
  text += "varve_replica_skipped_transactions_total 0\nvarve_replica_hangs 0\n";
  text += "varve_replica_key_table_ratio 0\n";
  PrometheusWriter own;
  write_health(own, "varve_replica_", {{"rm", "a", {.disks = {wire::ReplicaDisk()}}, {}}});
  text += own.text();
  const std::regex name("varve_[a-z_]+");
  std::set<std::string> named;
  for (std::sregex_iterator found(rules.begin(), rules.end(), name), end; found != end; ++found)
    named.insert(found->str());
  EXPECT_TRUE(named.contains("varve_journal_one_copy"));
  for (const std::string& metric : named)
    EXPECT_TRUE(text.find("\n" + metric + "{") != std::string::npos ||
                text.find("\n" + metric + " ") != std::string::npos)
        << metric;
}

TEST(Metrics, tell_when_the_certificate_ends) {
  NodeStatus node = testing::healthy_node();
  node.certificate_end_s = 1'700'000'000;
  node.certificate_problem = "the certificate of j1 expired";
  EXPECT_THAT(metrics(node), HasSubstr("_certificate_end_timestamp_seconds 1700000000\n"));
  EXPECT_THAT(metrics(node), HasSubstr("varve_journal_node_ready 0\n"));
}

TEST(Metrics, turn_when_something_is_wrong) {
  const std::string text = metrics(testing::damaged_node());
  for (const char* line :
       {"varve_journal_node_ready 0\n", "varve_journal_damage{journal=\"rm2\"} 1\n",
        "varve_journal_tail_certain{journal=\"rm2\"} 0\n",
        "varve_journal_tail_certain{journal=\"rm1\"} 1\n"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

// The format's rules: each family occurs once. HELP and TYPE come first, then the samples, each
// once.
TEST(Metrics, are_what_prometheus_reads) {
  const std::regex sample(
      R"(([a-z_]+)(\{[a-z]+="([^"\\]|\\.)*"(,[a-z]+="([^"\\]|\\.)*")*\})? [0-9.e+-]+)");
  std::set<std::string> families;
  std::set<std::string> samples;
  std::string family;
  for (const std::string& line : lines_of(metrics(testing::damaged_node()))) {
    std::smatch part;
    if (line.starts_with("# HELP ")) {
      family = line.substr(7, line.find(' ', 7) - 7);
      EXPECT_TRUE(families.insert(family).second) << family;
      EXPECT_TRUE(family.starts_with("varve_journal_"));
    } else if (line.starts_with("# TYPE ")) {
      EXPECT_TRUE(
          std::regex_match(line, std::regex("# TYPE " + family + " (counter|gauge|histogram)")))
          << line;
      EXPECT_EQ(line.ends_with(" counter"), family.ends_with("_total")) << line;
    } else {
      ASSERT_TRUE(std::regex_match(line, part, sample)) << line;
      EXPECT_TRUE(part[1].str().starts_with(family)) << line;
      EXPECT_TRUE(samples.insert(line.substr(0, line.rfind(' '))).second) << line;
    }
  }
  EXPECT_GT(families.size(), 30u);
}

TEST(Metrics, escape_odd_names) {
  NodeStatus node = testing::healthy_node();
  node.journals[0].name = "a\"b\\c\nd\xff";
  EXPECT_THAT(metrics(node), HasSubstr(R"(varve_journal_end_txid{journal="a\"b\\c\nd?"} 1234567)"));
}

// docs/reference/metrics.md has a row for each family: | `name` | type | help |.
TEST(Metrics, stand_in_the_document) {
  const std::ifstream file(source_path("docs/reference/metrics.md"));
  std::ostringstream document;
  document << file.rdbuf();
  std::string name;
  std::string help;
  for (const std::string& line : lines_of(metrics(testing::healthy_node()))) {
    if (line.starts_with("# HELP ")) {
      name = line.substr(7, line.find(' ', 7) - 7);
      help = line.substr(8 + name.size());
    }
    if (!line.starts_with("# TYPE ")) continue;
    EXPECT_THAT(document.str(), HasSubstr(fmt::format("| `{}` | {} | {} |\n", name,
                                                      line.substr(8 + name.size()), help)));
  }
}

}  // namespace
}  // namespace varve
