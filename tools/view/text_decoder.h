// Turns a text into UTF-8 without a byte order mark, piece by piece. The first four bytes tell
// whether it is in UTF-16; for that its first character must be a mark, or of ASCII.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

class TextDecoder {
 public:
  // An empty piece ends the text. The result may be empty before the end. Errors: kInvalidArgument.
  Result<std::string> take(std::string_view piece);
  bool is_utf16() const { return form_ == Form::kLittleEndian || form_ == Form::kBigEndian; }
  bool has_mark() const { return has_mark_; }

 private:
  enum class Form : std::uint8_t { kUnknown, kBytes, kLittleEndian, kBigEndian };

  Result<void> choose_form();
  Result<std::string> take_utf16(bool is_end);

  Form form_ = Form::kUnknown;
  bool has_mark_ = false;
  std::string held_;  // not decoded yet
};

}  // namespace varve
