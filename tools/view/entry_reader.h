// Reads the entries of a text one at a time, for the imports, `submit` and `query`. The text may be
// in UTF-8 or UTF-16.
//
// Memory: one entry within its limit, and the entries of one piece of the input.
// Errors: those of the source, kInvalidArgument and kTooLarge, with the line. An error comes behind
//         the entries before it, and is final.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "tools/view/entry_parser.h"
#include "varve/error.h"

namespace varve {

// Turns a text into UTF-8 without a byte order mark, piece by piece. The first four bytes tell
// whether it is in UTF-16; for that its first character must be a mark, or of ASCII.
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

// Gives the next piece of a text; an empty one at its end.
using TextSource = std::function<Result<std::string>()>;
// The text in a file or pipe; "-" is standard input.
Result<TextSource> open_text(const std::string& path);

enum class EntryForm : std::uint8_t {
  kJsonOrXml,  // the first character that is no blank decides; XML as XmlSink writes it
  kJson,
  kLines,
};

class EntryReader {
 public:
  EntryReader(TextSource source, EntryLimit limit, EntryForm form = EntryForm::kJsonOrXml);

  // nullopt: the input has ended.
  Result<std::optional<NumberedEntry>> next();

 private:
  Result<void> take_piece();
  Result<std::string> next_text();
  Error at_this_line(const Error& error) const;

  TextSource source_;
  const EntryLimit limit_;
  const EntryForm form_;
  bool has_form_;  // it is known whether the text is XML
  TextDecoder decoder_;
  std::uint64_t line_ = 1;  // of the next piece
  bool ended_ = false;
  Result<void> taken_;
  std::deque<NumberedEntry> ready_;
  std::unique_ptr<EntryParser> parser_;
};

}  // namespace varve
