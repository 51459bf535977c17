// The checks of one record's bytes, for the maps and for the viewers.
#pragma once

#include <cstdint>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Refuses a record of an image that its readers could not trust.
Result<void> check_record(Bytes record);
// A map's checksum is the sum of these over its records.
std::uint64_t record_checksum(Bytes record);

}  // namespace varve
