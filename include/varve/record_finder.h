// How `explain` finds a record of a state by a key that a person has typed (varve/history.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// The place of one record in a state. The record need not exist.
struct RecordLookup {
  std::uint64_t record_type = 0;  // as in SectionInfo; 0: opaque bytes
  // Returns the record as the state has it now. The bytes must be valid until the next call or the
  // next change of the state. It is called after each transaction, so it should be quick.
  std::function<std::optional<Bytes>()> read;
  // Optional, for large records: a checksum of what `read` would give, which is quicker than a
  // comparison of the bytes.
  std::function<std::uint64_t()> checksum{};
};

// Errors: kInvalidArgument when the text is no key. The error should say what a key looks like.
using RecordFinder = std::function<Result<RecordLookup>(std::string_view key)>;

}  // namespace varve
