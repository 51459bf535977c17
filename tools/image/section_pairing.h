// Walks two sections side by side, and pairs the records that have the same key. Two images of one
// program have their records in one order, so only added and removed records are left. The walk
// knows nothing of that order: with another order it leaves more records.
//
// Memory: one bit for each record of a chunk that has a record left, and the keys that the walk has
//         read ahead.
#pragma once

#include <cstdint>
#include <functional>

#include "tools/image/image_section.h"

namespace varve {

struct UnpairedRecords {
  RecordSet in_a;
  RecordSet in_b;
};

struct PairingOptions {
  // nullptr: the whole record is its own key.
  const KeyFields* key_of_a = nullptr;
  const KeyFields* key_of_b = nullptr;
  std::uint64_t key_bytes_max = 0;
  // Gets each pair of different records. False ends the walk.
  std::function<bool(Bytes in_a, Bytes in_b)> on_change;
};

Task<Result<UnpairedRecords>> pair_records(ImageSection& a, ImageSection& b,
                                           PairingOptions options);

}  // namespace varve
