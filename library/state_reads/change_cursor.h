// How far a reader of changes has come. The replicas keep nothing about a reader, so the cursor
// also tells the progress of the first copy (C5). A reader stores the cursor as an opaque text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "library/state/apply/change_ring.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct ChangeCursor {
  // The copy goes through the maps in the order of their names.
  struct Copy {
    std::string map;
    std::string position;  // see MapReader
  };

  // kInvalidArgument: the text is no cursor, or was changed.
  static Result<ChangeCursor> of_text(std::string_view text);
  std::string text() const;

  // The digest of the maps that a reader has chosen, in any order.
  static std::uint64_t choice_of(std::vector<std::string> maps);
  // kExpired: that ring cannot continue this cursor for a reader of those maps (C4).
  Result<void> check(const ChangeRing::Extent& ring, std::uint64_t its_choice) const;

  TxId txid;                   // the reader has each change up to here
  std::uint64_t checksum = 0;  // of all maps, at that txid
  std::uint64_t choice = 0;
  bool is_behind = false;      // the last answer was full, so more changes wait
  std::optional<Copy> copy{};  // nullopt: the copy is complete
};

}  // namespace varve
