// Reads the entries of JSON, or of XML as XmlSink writes it, one at a time. The first character
// that is no blank tells which of the two it is. The text may be in UTF-8 or UTF-16.
//
// Memory: one entry within its limit, and one piece of the input.
// Errors: those of the source; kInvalidArgument and kTooLarge with the line. Each error is final.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "tools/view/entry_parser.h"
#include "tools/view/text_decoder.h"
#include "varve/error.h"

namespace varve {

// Gives the next piece of a text; an empty one at its end.
using TextSource = std::function<Result<std::string>()>;
// The text in a file or pipe; "-" is standard input.
Result<TextSource> open_text(const std::string& path);

class EntryReader {
 public:
  EntryReader(TextSource source, EntryLimit limit) : source_(std::move(source)), limit_(limit) {}

  // nullopt: the input has ended.
  Result<std::optional<NumberedEntry>> next();

 private:
  Result<void> take_piece();

  TextSource source_;
  const EntryLimit limit_;
  TextDecoder decoder_;
  bool ended_ = false;
  bool has_form_ = false;  // a character has told whether it is XML
  std::deque<NumberedEntry> ready_;
  std::unique_ptr<EntryParser> parser_;
};

}  // namespace varve
