// A plain encoding of numbers and bytes, which Java has too (FieldWriter.java, FieldReader.java). A
// number has 8 bytes, little-endian. Bytes and texts follow their length.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace varve {

class FieldWriter {
 public:
  template <typename Number>
  FieldWriter& number(Number value) {
    bytes_ += as_text(bytes_of(static_cast<std::uint64_t>(value)));
    return *this;
  }
  FieldWriter& bytes(std::string_view value) {
    number(value.size());
    bytes_ += value;
    return *this;
  }

  FieldWriter& fields(const FieldWriter& more) {
    bytes_ += more.bytes_;
    return *this;
  }

  std::size_t size() const { return bytes_.size(); }
  std::string take() { return std::exchange(bytes_, {}); }

 private:
  std::string bytes_;
};

// Errors: behind the end every field is zero or empty, and is_complete() is false.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t number() {
    const std::string_view field = take(sizeof(std::uint64_t));
    return field.empty() ? 0 : load_as<std::uint64_t>(as_bytes(field));
  }
  std::string_view bytes() { return take(number()); }
  std::vector<std::string> texts() {
    std::vector<std::string> all;
    for (auto count = number(); count > 0 && !cut_; count--) all.emplace_back(bytes());
    return all;
  }

  bool has_more() const { return !cut_ && !rest_.empty(); }
  bool is_cut() const { return cut_; }
  // All bytes were read, and none was missing.
  bool is_complete() const { return !cut_ && rest_.empty(); }

 private:
  std::string_view take(std::uint64_t size) {
    cut_ = cut_ || size > rest_.size();
    if (cut_) return {};
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }

  std::string_view rest_;
  bool cut_ = false;
};

}  // namespace varve
