// Reads the entries of JSON Lines, or of XML as XmlSink writes it, one at a time. The first
// character tells which of the two it is.
//
// Memory: one entry and one piece of the input.
// Errors: those of the source, and kInvalidArgument with the line. Each error is final.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tools/view/element.h"
#include "varve/error.h"

namespace varve {

// Gives the next piece of a text; an empty one at its end.
using TextSource = std::function<Result<std::string>()>;
// The text in a file or pipe; "-" is standard input.
Result<TextSource> open_text(const std::string& path);

struct NumberedEntry {
  Element element;
  std::uint64_t line = 0;  // where it begins
};

class XmlEntries;

class EntryReader {
 public:
  explicit EntryReader(TextSource source);
  ~EntryReader();

  // nullopt: the input has ended.
  Result<std::optional<NumberedEntry>> next();

 private:
  Result<void> take_json(std::string_view piece);

  TextSource source_;
  bool begun_ = false;
  bool ended_ = false;
  std::deque<NumberedEntry> ready_;
  std::unique_ptr<XmlEntries> xml_;  // null: the input is JSON
  std::string line_;
  std::uint64_t lines_ = 0;
};

}  // namespace varve
