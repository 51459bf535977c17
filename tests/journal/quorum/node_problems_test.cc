#include "journal/quorum/status/node_problems.h"

#include <gtest/gtest.h>

#include <string>

namespace varve {
namespace {

TEST(NodeProblemsTest, a_line_names_its_node_once) {
  EXPECT_EQ(with_address("a:1", "connecting to a:1 by TLS: Connection refused"),
            "a:1: connecting by TLS: Connection refused");
  EXPECT_EQ(with_address("a:1", "a:1: the disk is full"), "a:1: the disk is full");
}

TEST(NodeProblemsTest, the_address_of_another_node_stays) {
  EXPECT_EQ(with_address("a:1", "connecting to a:12: Connection refused"),
            "a:1: connecting to a:12: Connection refused");
}

TEST(NodeProblemsTest, nodes_with_the_same_problem_share_an_entry) {
  const auto untrusted = [](const std::string& host) {
    return "connecting to " + host + ":1 by TLS: the certificate of " + host + ", signed by X";
  };
  NodeProblems problems;
  problems.add("a:1", untrusted("a"));
  problems.add("b:1", "it holds no journal main");
  problems.add("c:1", untrusted("c"));
  EXPECT_EQ(problems.text(),
            "a:1, c:1: connecting by TLS: its certificate, signed by X; "
            "b:1: it holds no journal main");
}

}  // namespace
}  // namespace varve
