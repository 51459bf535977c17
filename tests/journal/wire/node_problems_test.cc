#include "journal/wire/node_problems.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

TEST(NodeProblemsTest, a_line_names_its_node_once) {
  EXPECT_EQ(with_address("a:1", "connecting to a:1 by TLS: Connection refused"),
            "a:1: connecting to the node by TLS: Connection refused");
  EXPECT_EQ(with_address("a:1", "a:1: the disk is full"), "a:1: the disk is full");
}

TEST(NodeProblemsTest, the_address_of_another_node_stays) {
  EXPECT_EQ(with_address("a:1", "connecting to a:12: Connection refused"),
            "a:1: connecting to a:12: Connection refused");
}

TEST(NodeProblemsTest, nodes_with_the_same_problem_share_an_entry) {
  NodeProblems problems;
  problems.add("a:1", "connecting to a:1: Connection refused");
  problems.add("b:1", "it holds no journal main");
  problems.add("c:1", "connecting to c:1: Connection refused");
  EXPECT_EQ(problems.text(),
            "a:1, c:1: connecting to the node: Connection refused; "
            "b:1: it holds no journal main");
}

}  // namespace
}  // namespace varve
