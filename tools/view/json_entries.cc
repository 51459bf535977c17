#include "tools/view/json_entries.h"

#include <utility>

#include "base/result.h"
#include "base/text/plain_text.h"
#include "library/json/json_element.h"

namespace varve {

Result<void> JsonEntries::take(std::string_view piece) {
  const Result<void> taken = piece.empty() ? finish_text() : take_all(piece);
  if (!taken) return fail(taken.error().within("line " + std::to_string(first_line_)));
  return ok();
}

Result<void> JsonEntries::take_all(std::string_view piece) {
  while (!piece.empty()) {
    std::size_t length = 1;
    if (text_.empty()) {
      TRY(take_between_entries(piece.front()));
      if (piece.front() == '\n') ++line_;
    } else {
      const std::optional<std::size_t> end = end_of_entry(piece);
      length = end.value_or(piece.size());
      text_ += piece.substr(0, length);
      if (end) TRY(finish_entry());
    }
    piece.remove_prefix(length);
  }
  return limit_.check(text_.size(), values_);
}

Result<void> JsonEntries::take_between_entries(char c) {
  first_line_ = line_;
  if (c == '\n') release_entry();
  if (is_blank({&c, 1}) || (in_list_ && c == ',')) return ok();
  if (c == (in_list_ ? ']' : '[')) {
    in_list_ = !in_list_;
    return ok();
  }
  if (c != '{' && c != '[')
    return fail(ErrorCode::kInvalidArgument,
                closed_ ? "the line continues after the last bracket of its entry"
                        : "expected an entry of JSON, which begins with {");
  release_entry();
  text_ = c;
  last_ = c;
  depth_ = 1;
  return ok();
}

std::optional<std::size_t> JsonEntries::end_of_entry(std::string_view piece) {
  for (std::size_t at = 0; at < piece.size();) {
    if (in_string_ && !is_escaped_) at += plain_length(piece.substr(at));
    if (at < piece.size() && ends_entry(piece[at++])) return at;
  }
  return std::nullopt;
}

bool JsonEntries::ends_entry(char c) {
  if (c == '\n') ++line_;
  if (in_string_) {
    if (!std::exchange(is_escaped_, false)) {
      is_escaped_ = c == '\\';
      in_string_ = c != '"';
    }
    return c == '\n';
  }
  if (c == ' ' || c == '\t' || c == '\r' || c == '\n') return false;
  const char before = std::exchange(last_, c);
  in_string_ = c == '"';
  if (c == ',' || c == '{' || c == '[') ++values_;
  if (c == '}' || c == ']') return --depth_ == 0;
  if (c != '{' && c != '[') return false;
  // An entry that lacks its last bracket must not take in all that follow.
  return ++depth_ > kElementDepthMax || (before != ':' && before != ',' && before != '[');
}

Result<void> JsonEntries::finish_entry() {
  TRY(limit_.check(text_.size(), std::exchange(values_, 0)));
  ASSIGN_OR_RETURN(Document entry, parse_json(text_));
  closed_ = {std::move(entry), first_line_};
  text_.clear();
  return ok();
}

Result<void> JsonEntries::finish_text() {
  if (!text_.empty()) TRY(finish_entry());
  release_entry();
  if (in_list_) return fail(ErrorCode::kInvalidArgument, "the input ends before the ] of its list");
  return ok();
}

void JsonEntries::release_entry() {
  if (closed_) ready_.push_back(*std::exchange(closed_, std::nullopt));
}

}  // namespace varve
