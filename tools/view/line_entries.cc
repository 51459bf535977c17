#include "tools/view/line_entries.h"

#include <utility>

#include "base/result.h"

namespace varve {

Result<void> LineEntries::take(std::string_view piece) {
  const Result<void> taken = piece.empty() && !text_.empty() ? finish_line() : take_all(piece);
  if (!taken) return fail(taken.error().within("line " + std::to_string(line_)));
  return ok();
}

Result<void> LineEntries::take_all(std::string_view piece) {
  while (!piece.empty()) {
    const std::string_view part = piece.substr(0, piece.find('\n'));
    TRY(limit_.check(text_.size() + part.size(), 0));
    text_ += part;
    if (part.size() == piece.size()) break;
    TRY(finish_line());
    piece.remove_prefix(part.size() + 1);
  }
  return ok();
}

Result<void> LineEntries::finish_line() {
  if (text_.ends_with('\r')) text_.pop_back();
  if (text_.find('\r') != std::string::npos)
    return fail(ErrorCode::kInvalidArgument,
                "there is a CR inside the line; end each line with LF or CR LF");
  ready_.push_back({{.text = std::exchange(text_, {}), .shape = Shape::kText}, line_++});
  return ok();
}

}  // namespace varve
