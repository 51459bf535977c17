// The rules of RFC 9112 for the head of a request that KJ's parser does not check. A proxy may read
// a head that breaks them in another way, and pass on a hidden request.
//
// A request needs no Host, and a line may end with a bare LF.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text_parts.h"

namespace varve {

// Checks one head. Each function returns what is wrong; nullopt: nothing is.
class HeadRules {
 public:
  using Fault = std::optional<std::string_view>;

  // `head` has no empty line.
  Fault take_head(std::string_view head) {
    while (!head.empty()) {
      const std::string_view line = head.substr(0, head.find('\n'));
      if (const Fault fault = take_line(line)) return fault;
      head.remove_prefix(std::min(head.size(), line.size() + 1));
    }
    return std::nullopt;
  }

  // For a header or a trailer, without its line end. This refuses a folded line too (5.1, 5.2).
  static Fault fault_of_field(std::string_view line) {
    const std::size_t colon = line.find(':');
    if (colon == 0 || colon == line.npos || !has_only(line.substr(0, colon), "!#$%&'*+-.^_`|~"))
      return "expected a field's name at the start of a line, and a colon right after it";
    return fault_of_bytes(line);
  }

  // The next line of the head, without its LF.
  Fault take_line(std::string_view line) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!std::exchange(has_begun_, true)) return take_request_line(line);
    if (const Fault fault = fault_of_field(line)) return fault;
    const std::string name = lower_case(line.substr(0, line.find(':')));
    const std::string_view value = trimmed(line.substr(name.size() + 1));
    if (value.empty()) empty_fields_.push_back(name);
    if (!names_.insert(name).second) doubled_fields_.insert(name);
    if (name == "host" && (has_twice(name) || !has_only(value, "-._~%!$&'()*+,;=:[]")))
      return "Host: expected one host";
    if (name == "content-length" &&
        (has_twice(name) || value.empty() || value.find_first_not_of("0123456789") != value.npos))
      return "Content-Length: expected one number";
    if (name == "transfer-encoding" &&
        (has_twice(name) || is_old_ || lower_case(value) != "chunked"))
      return "Transfer-Encoding: expected chunked, once, and HTTP/1.1";
    return std::nullopt;
  }

  // KJ's parser drops a header without a value.
  bool has_empty_field(std::string_view name) const {
    return !empty_fields_.empty() && std::ranges::count(empty_fields_, lower_case(name)) > 0;
  }
  // KJ's parser joins the values of such a header with a comma.
  bool has_twice(std::string_view name) const {
    return !doubled_fields_.empty() && doubled_fields_.contains(lower_case(name));
  }

 private:
  Fault take_request_line(std::string_view line) {
    if (const Fault fault = fault_of_bytes(line)) return fault;
    line = trimmed(line);
    const std::size_t first = line.find_first_of(" \t");
    const std::size_t last = line.find_last_of(" \t");
    const std::string_view target = first == last ? "" : trimmed(line.substr(first, last - first));
    const std::string_view version = line.substr(last + 1);
    if (target.empty() || target.find_first_of(" \t") != target.npos || version.size() != 8 ||
        !version.starts_with("HTTP/1.") || version.back() < '0' || version.back() > '9')
      return "expected a method, a target and HTTP/1.1 in the first line";
    is_old_ = version.back() == '0';
    return std::nullopt;
  }

  static Fault fault_of_bytes(std::string_view line) {
    if (line.find('\r') == line.npos && line.find('\0') == line.npos) return std::nullopt;
    return "expected no CR and no zero byte within a line";
  }

  // Letters, digits and these signs.
  static bool has_only(std::string_view text, std::string_view signs) {
    return std::ranges::all_of(text, [signs](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             signs.find(c) != signs.npos;
    });
  }

  static std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& c : lower)
      if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return lower;
  }

  bool has_begun_ = false;
  bool is_old_ = false;
  std::set<std::string> names_;
  std::set<std::string> doubled_fields_;
  std::vector<std::string> empty_fields_;
};

}  // namespace varve
