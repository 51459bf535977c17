#include "base/recurring_failure.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <utility>

namespace varve {
namespace {

constexpr std::size_t kCausesMax = 8;

// Without the words that have a digit, or only hexadecimal letters.
std::string without_numbers(const std::string& text) {
  const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0; };
  const auto is_digit = [](unsigned char c) { return std::isdigit(c) != 0; };
  const auto is_hex = [](unsigned char c) { return std::isxdigit(c) != 0; };
  std::string cause;
  for (auto end = text.begin(); end != text.end();) {
    const auto begin = std::find_if(end, text.end(), is_in_word);
    end = std::find_if_not(begin, text.end(), is_in_word);
    if (std::none_of(begin, end, is_digit) && !std::all_of(begin, end, is_hex))
      cause.append(begin, end);
  }
  return cause;
}

}  // namespace

bool RecurringFailure::note(const Error& error) {
  text_ = error.text().empty() ? "it has failed" : error.text();
  std::string cause = without_numbers(text_);
  if (std::ranges::count(causes_, cause) > 0) return false;
  if (causes_.size() == kCausesMax) causes_.erase(causes_.begin());
  causes_.push_back(std::move(cause));
  return true;
}

bool RecurringFailure::clear() {
  causes_.clear();
  return !std::exchange(text_, "").empty();
}

}  // namespace varve
