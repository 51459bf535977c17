// Parses JSON piece by piece. Each outermost object is an entry, on one line or on many. The
// entries may also be the items of one list, as `jq --slurp` prints them.
//
// An entry is whole when its line ends, or the next one begins. So a bracket that closes too early
// does not make an entry of the first part of a line.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "tools/view/entry_parser.h"

namespace varve {

class JsonEntries final : public EntryParser {
 public:
  // Adds each whole entry to `ready`, which outlives it.
  JsonEntries(std::deque<NumberedEntry>& ready, EntryLimit limit) : ready_(ready), limit_(limit) {}

  Result<void> take(std::string_view piece) override;

 private:
  Result<void> take_all(std::string_view piece);
  Result<void> take_between_entries(char c);
  // How much of the piece belongs to the entry. nullopt: the entry goes on behind the piece.
  std::optional<std::size_t> end_of_entry(std::string_view piece);
  // True when the entry ends with `c`, or when `c` shows that it is malformed.
  bool ends_entry(char c);
  Result<void> finish_entry();
  Result<void> finish_text();
  void release_entry();

  std::deque<NumberedEntry>& ready_;
  const EntryLimit limit_;
  std::uint64_t line_ = 1;
  bool in_list_ = false;
  std::optional<NumberedEntry> closed_;  // waits for the rest of its line

  // Of the entry that is being read.
  std::string text_;
  std::uint64_t first_line_ = 1;
  std::uint64_t values_ = 0;
  std::size_t depth_ = 0;
  char last_ = '\0';  // outside of strings, and no blank
  bool in_string_ = false;
  bool is_escaped_ = false;
};

}  // namespace varve
