#include "library/records/check_record.h"

#include "base/digest.h"
#include "base/result.h"
#include "library/records/canonical_form.h"

namespace varve {

// A canonical message has no pointer that leaves it and none that leads back, so that all of it may
// be read without a look at its bounds.
Result<void> check_record(Bytes record) {
  if (record.empty() || record.size() % sizeof(capnp::word) != 0)
    return fail(ErrorCode::kDamaged, "is not a whole number of words");
  if (canonical_form_of(record)) return ok();
  return fail(ErrorCode::kDamaged, "is not in canonical form");
}

std::uint64_t record_checksum(Bytes record) {
  return keyed_digest_of(record, 0);
}

}  // namespace varve
