#include "tools/log/count_table.h"

#include <fmt/format.h>

#include <cctype>
#include <utility>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"

namespace varve {

void CountTable::print(const std::vector<Cell>& row) {
  if (viewer_.options().json) {
    JsonWriter json(viewer_.out());
    json.begin_object();
    json.field("table", name_);
    for (std::size_t i = 0; i < row.size(); ++i)
      std::visit([&](const auto& value) { json.field(columns_[i].name, value); }, row[i]);
    json.end_object();
    return json.end_line();
  }
  if (!std::exchange(titled_, true)) {
    viewer_.out().write(fmt::format("\n{}:\n", name_));
    std::vector<Cell> titles;
    for (Column column : columns_) {
      for (char& c : column.name) c = c == '_' ? ' ' : static_cast<char>(std::toupper(c));
      titles.emplace_back(column.name);
    }
    print_text(titles);
  }
  print_text(row);
}

void CountTable::print_text(const std::vector<Cell>& row) {
  std::string line;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const std::string text =
        std::visit([](const auto& value) { return escaped(fmt::to_string(value)); }, row[i]);
    const int width = columns_[i].width;
    line +=
        width < 0 ? fmt::format("  {:<{}}", text, -width) : fmt::format("  {:>{}}", text, width);
  }
  line.erase(line.find_last_not_of(' ') + 1);
  viewer_.out().write(line + "\n");
}

}  // namespace varve
