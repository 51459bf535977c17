// Formats the problems of journal nodes for messages, so that a line names each node and each cause
// only once. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace varve {

// Returns `problem` with "the node" in place of `address`, for a line that already names that node.
std::string without_address(std::string_view address, std::string_view problem);

// Returns "ADDRESS: problem", without repeating the address inside the problem.
std::string with_address(std::string_view address, std::string_view problem);

// Lists the problems of several nodes on one line. Nodes with the same problem share an entry:
// "a:1, b:1: connecting to the node: Connection refused; c:1: it holds no journal main".
class NodeProblems {
 public:
  void add(std::string_view address, std::string_view problem);
  std::string text() const;

 private:
  struct Entry {
    std::string addresses;
    std::string problem;
  };
  std::vector<Entry> entries_;
};

}  // namespace varve
