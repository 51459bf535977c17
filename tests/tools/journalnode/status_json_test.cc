#include "journal/health/status_json.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using nlohmann::json;

json shown(const NodeStatus& node) {
  return json::parse(
      status_json(node, {.cpu_us = 5'000'000, .resident_bytes = 1, .open_files = 33}));
}

TEST(StatusJson, tells_of_the_node) {
  const json node = shown(testing::healthy_node());
  EXPECT_EQ(node["name"], "j1");
  EXPECT_EQ(node["boot"], "0000000000000001000000000000b007");
  EXPECT_EQ(node["disk_free_bytes"], 48ull << 30);
  EXPECT_EQ(node["cpu_us"], 5'000'000);
  EXPECT_EQ(node["open_files"], 33);
  EXPECT_EQ(node["ready"], true);
  EXPECT_EQ(node["not_ready"], json::array());
  EXPECT_EQ(shown(testing::empty_node())["journals"], json::array());
}

TEST(StatusJson, tells_of_each_journal) {
  const json journal = shown(testing::healthy_node())["journals"][0];
  EXPECT_EQ(journal["name"], "rm1");
  EXPECT_EQ(journal["namespace"], "99aabbccddeeff001122334455667788");
  EXPECT_EQ(journal["promised"], 7);
  EXPECT_EQ(
      journal["end"],
      json({{"txid", 1'234'567}, {"epoch", 7}, {"digest", "00000000000000060000000000000005"}}));
  EXPECT_EQ(journal["committed"]["txid"], 1'234'560);
  EXPECT_EQ(journal["lag"], 3);
  EXPECT_EQ(journal["members"].size(), 3u);
  EXPECT_EQ(journal["members"][2]["role"], "learner");
  EXPECT_EQ(journal["sync"]["p99_us"], 1'900);
}

TEST(StatusJson, tells_who_led_and_why_the_one_before_did_not_go_on) {
  const json journal = shown(testing::led_node())["journals"][0];
  EXPECT_EQ(journal["replicas"][1]["active"], true);
  EXPECT_EQ(journal["reigns"][0]["writer"], "rm2");
  EXPECT_EQ(journal["reigns"][0]["reason"], "rm1 died, or lost its connection");
  EXPECT_EQ(journal["reigns"][0]["pause_us"], 12'300);
}

TEST(StatusJson, tells_of_the_other_members_nodes) {
  NodeStatus node = testing::healthy_node();
  node.others = {{"j2.example.com:8485", false, 1'700'000'000'000'000, "connection refused", {}},
                 {"j3.example.com:8485", true, 5, "", {"rm2"}}};
  const json others = shown(node)["others"];
  EXPECT_EQ(others[0]["answers"], false);
  EXPECT_EQ(others[0]["since_us"], 1'700'000'000'000'000);
  EXPECT_EQ(others[0]["problem"], "connection refused");
  EXPECT_EQ(others[1], json({{"address", "j3.example.com:8485"},
                             {"answers", true},
                             {"since_us", 5},
                             {"problem", ""},
                             {"missing", json::array({"rm2"})},
                             {"verdict", ""}}));
}

TEST(StatusJson, tells_of_one_copy_and_of_the_next_failure) {
  const json pair = shown(testing::paired_node())["journals"][0];
  EXPECT_EQ(pair["survives_failure"], true);
  EXPECT_EQ(pair["replicas"][1]["behind"], 60);
  EXPECT_EQ(pair["replicas"][1]["ballot"], "open");
  const json alone = shown(testing::lone_node())["journals"][0];
  EXPECT_EQ(alone["one_copy"], true);
  EXPECT_EQ(alone["one_copy_since_txid"], 5121);
  EXPECT_EQ(alone["survival_problem"], "only j1.example.com:8485 has all transactions");
  EXPECT_EQ(alone["waits_for"], "");
}

TEST(StatusJson, gives_the_reasons_in_words) {
  const json node = shown(testing::damaged_node());
  EXPECT_EQ(node["ready"], false);
  EXPECT_EQ(node["not_ready"].size(), 2u);
  EXPECT_EQ(node["journals"][1]["damage"].size(), 1u);
  EXPECT_EQ(node["journals"][1]["pulling_from"], "j2.example.com:8485");
}

TEST(StatusJson, stays_json_whatever_the_names_are) {
  NodeStatus node = testing::healthy_node();
  node.journals[0].name = "a\"b\\c\n\xff</script>";
  node.journals[0].end.txid = TxId{UINT64_MAX};
  const json journal = shown(node)["journals"][0];
  EXPECT_EQ(journal["name"], "a\"b\\c\n\xef\xbf\xbd</script>");
  EXPECT_EQ(journal["end"]["txid"], "18446744073709551615");
}

TEST(StatusJson, has_no_lag_when_the_copy_is_ahead_of_what_the_writer_told) {
  NodeStatus node = testing::healthy_node();
  node.journals[0].writer_end = TxId{5};
  EXPECT_EQ(shown(node)["journals"][0]["lag"], 0);
}

}  // namespace
}  // namespace varve
