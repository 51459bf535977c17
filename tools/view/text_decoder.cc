#include "tools/view/text_decoder.h"

#include <kj/encoding.h>

#include <utility>

#include "base/result.h"
#include "base/text_parts.h"

namespace varve {

Result<std::string> TextDecoder::take(std::string_view piece) {
  held_ += piece;
  if (form_ == Form::kUnknown) {
    // The writer of a short line may wait for its answer.
    const bool has_line = held_.find('\n', 1) != std::string::npos;
    if (held_.size() < 4 && !piece.empty() && !has_line) return std::string();
    TRY(choose_form());
  }
  if (is_utf16()) return take_utf16(piece.empty());
  return std::exchange(held_, {});
}

Result<void> TextDecoder::choose_form() {
  const auto take_mark = [this](std::string_view mark) {
    has_mark_ = held_.starts_with(mark);
    if (has_mark_) held_.erase(0, mark.size());
    return has_mark_;
  };
  const auto is_zero = [this](std::size_t at) { return at < held_.size() && held_[at] == '\0'; };
  if ((is_zero(0) && is_zero(1)) != (is_zero(2) && is_zero(3)))
    return fail(ErrorCode::kInvalidArgument, "the text looks like UTF-32; save it as UTF-8");
  if (take_mark("\xff\xfe") || (!is_zero(0) && is_zero(1))) {
    form_ = Form::kLittleEndian;
  } else if (take_mark("\xfe\xff") || (is_zero(0) && !is_zero(1))) {
    form_ = Form::kBigEndian;
  } else {
    take_mark(kByteOrderMark);
    form_ = Form::kBytes;
  }
  return ok();
}

Result<std::string> TextDecoder::take_utf16(bool is_end) {
  const std::size_t high = form_ == Form::kBigEndian ? 0 : 1;
  std::u16string units;
  for (std::size_t at = 0; at + 1 < held_.size(); at += 2)
    units += static_cast<char16_t>(static_cast<unsigned char>(held_[at + high]) << 8 |
                                   static_cast<unsigned char>(held_[at + 1 - high]));
  // The first half of a pair waits for the second.
  if (!units.empty() && (units.back() & 0xfc00) == 0xd800) units.pop_back();
  held_.erase(0, 2 * units.size());
  const auto text = kj::decodeUtf16(kj::arrayPtr(std::as_const(units).data(), units.size()));
  if (text.hadErrors || (is_end && !held_.empty()))
    return fail(ErrorCode::kInvalidArgument, "the text is in UTF-16, and holds half a character");
  return std::string(text.cStr(), text.size());
}

}  // namespace varve
