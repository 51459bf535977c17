// `--where EXPRESSION`: which transactions and records a viewer shows.
//
//   kind = data and user = anna and not (txid < 100 or time >= 2026-03-01T08:00)
//
// A name is txid, epoch, time, kind or section, or a field of the record at any depth. With dots it
// names the fields around it too: application.user. In a list one element is enough. A name alone
// is true when the field is set.
//
// Operators: = != < <= > >=, and ~ for "contains". Texts with blanks stand in single or double
// quotes. The parser knows no schema: see filter_check.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "varve/error.h"

namespace varve {

// A number is exact also above 2^53.
__extension__ typedef __int128 FilterNumber;
using FilterValue = std::variant<bool, FilterNumber, double, std::string>;

// What can be asked about one transaction or record.
struct FilterSubject {
  struct Field {
    std::string path;  // "application.user"
    FilterValue value;
  };
  std::vector<Field> fields;

  void add(std::string path, FilterValue value) {
    fields.push_back({std::move(path), std::move(value)});
  }
};

struct FilterNode;

class Filter {
 public:
  // Matches everything.
  Filter() = default;
  // kInvalidArgument: the text says where it stops making sense.
  static Result<Filter> parse(const std::string& text);

  bool empty() const { return root_ == nullptr; }
  // The last parts of all names in it: other fields need not be in the subject.
  bool asks_for(std::string_view field) const { return names_.contains(field); }
  bool matches(const FilterSubject& subject) const;
  // Each comparison, and each name that stands alone, from left to right.
  const std::vector<std::shared_ptr<const FilterNode>>& comparisons() const { return comparisons_; }

  struct Node;

 private:
  friend class FilterParser;

  std::shared_ptr<const Node> root_;
  std::set<std::string, std::less<>> names_;
  std::vector<std::shared_ptr<const FilterNode>> comparisons_;
};

}  // namespace varve
