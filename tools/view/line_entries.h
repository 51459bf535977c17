// Splits a text into lines, piece by piece. Each line is an entry, also an empty one. Its text has
// no LF and no CR LF at its end.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "tools/view/entry_parser.h"

namespace varve {

class LineEntries final : public EntryParser {
 public:
  // Adds each whole line to `ready`, which outlives it.
  LineEntries(std::deque<NumberedEntry>& ready, EntryLimit limit) : ready_(ready), limit_(limit) {}

  Result<void> take(std::string_view piece) override;

 private:
  Result<void> take_all(std::string_view piece);
  Result<void> finish_line();

  std::deque<NumberedEntry>& ready_;
  const EntryLimit limit_;
  std::uint64_t line_ = 1;
  std::string text_;
};

}  // namespace varve
