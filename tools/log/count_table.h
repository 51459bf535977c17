// Prints rows of numbers and texts: in columns, or as JSON Lines that name their table.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "tools/view/viewer.h"

namespace varve {

class CountTable {
 public:
  struct Column {
    std::string name;
    int width = 14;  // below 0: the cells stand at the left
  };
  using Cell = std::variant<std::uint64_t, std::string>;

  CountTable(Viewer& viewer, std::string name, std::vector<Column> columns)
      : viewer_(viewer), name_(std::move(name)), columns_(std::move(columns)) {}

  // A table without rows prints nothing. Precondition: there is one cell for each column.
  void print(const std::vector<Cell>& row);

 private:
  void print_text(const std::vector<Cell>& row);

  Viewer& viewer_;
  std::string name_;
  std::vector<Column> columns_;
  bool titled_ = false;
};

}  // namespace varve
