// Parses XML piece by piece, with Expat. Each child of the root is an entry. A document type is
// refused, and with it all entities.
#pragma once

#include <expat.h>

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "tools/view/entry_parser.h"

namespace varve {

class XmlEntries final : public EntryParser {
 public:
  // Adds each whole entry to `ready`, which outlives it. `encoding`: nullptr when the document's
  // own declaration counts.
  XmlEntries(std::deque<NumberedEntry>& ready, EntryLimit limit, const char* encoding);
  ~XmlEntries() override;
  XmlEntries(const XmlEntries&) = delete;

  Result<void> take(std::string_view piece) override;

 private:
  struct Open : NumberedEntry {
    bool is_hex = false;
  };

  void open(const char* name, const char** attributes);
  void add_text(std::string_view text);
  void close();
  void refuse(std::string mistake);

  std::deque<NumberedEntry>& ready_;
  const EntryLimit limit_;
  XML_Parser parser_;
  std::uint64_t entry_bytes_ = 0;
  std::uint64_t entry_values_ = 0;
  std::uint64_t silent_bytes_ = 0;  // since Expat has last reported something
  std::vector<Open> open_;          // from the root on
  std::string mistake_;
};

}  // namespace varve
