// Parses XML piece by piece, with Expat. Each child of the root is an entry. A document type is
// refused, and with it all entities.
#pragma once

#include <expat.h>

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "tools/view/entry_reader.h"

namespace varve {

inline bool is_blank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == text.npos;
}

class XmlEntries {
 public:
  // Adds each whole entry to `ready`, which outlives it.
  explicit XmlEntries(std::deque<NumberedEntry>& ready);
  ~XmlEntries();
  XmlEntries(const XmlEntries&) = delete;

  // An empty piece ends the document. Errors: kInvalidArgument with the line.
  Result<void> take(std::string_view piece);

 private:
  struct Open : NumberedEntry {
    bool is_hex = false;
  };

  void open(const char* name, const char** attributes);
  void add_text(std::string_view text);
  void close();
  void refuse(std::string mistake);

  std::deque<NumberedEntry>& ready_;
  XML_Parser parser_;
  std::vector<Open> open_;  // from the root on
  std::string mistake_;
};

}  // namespace varve
