// Takes values out of one entry of an export. A value that is missing or malformed reads as zero or
// empty, and result() names the first such one.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "library/json/element.h"
#include "varve/error.h"

namespace varve {

// Of the form of exports, which docs/reference/viewers.md describes.
inline constexpr std::uint64_t kExportVersion = 1;

class EntryFields {
 public:
  explicit EntryFields(const Element& entry) : entry_(entry) {}

  bool has(std::string_view name) const { return entry_.find(name) != nullptr; }
  std::string text(std::string_view name);
  std::uint64_t number(std::string_view name, std::uint64_t max = UINT64_MAX);
  std::string bytes(std::string_view name);
  Uuid uuid(std::string_view name);
  Digest digest(std::string_view name);
  // Notes a mistake when the entry has another field than these, or one of them twice.
  void expect_only(std::initializer_list<std::string_view> names);
  // Notes a mistake unless the condition holds.
  void expect(bool condition, std::string_view name, std::string_view expected);

  // Errors: kInvalidArgument.
  const Result<void>& result() const { return result_; }

 private:
  std::string_view text_of(std::string_view name, bool is_number);

  const Element& entry_;
  Result<void> result_;
};

}  // namespace varve
