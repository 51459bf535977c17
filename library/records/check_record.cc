#include <capnp/message.h>
#include <kj/exception.h>

#include "base/digest.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "varve/record_section.h"

namespace varve {
namespace {

// Deeper than any record that a transaction can bring (MessageView).
constexpr int kDepthMax = 1000;

}  // namespace

// A canonical message has no pointer that leaves it and none that leads back, so that all of it may
// be read without a look at its bounds.
Result<void> check_record(Bytes record) {
  if (record.empty() || record.size() % sizeof(capnp::word) != 0)
    return fail(ErrorCode::kDamaged, "is not a whole number of words");
  const kj::ArrayPtr<const capnp::word> segment = kj::arrayPtr(
      reinterpret_cast<const capnp::word*>(record.data()), record.size() / sizeof(capnp::word));
  try {
    capnp::SegmentArrayMessageReader message(
        kj::arrayPtr(&segment, 1),
        {.traversalLimitInWords = 2 * segment.size() + 64, .nestingLimit = kDepthMax});
    if (message.isCanonical()) return ok();
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kDamaged, "is malformed: " + cause_of(error));
  }
  return fail(ErrorCode::kDamaged, "is not in canonical form");
}

std::uint64_t record_checksum(Bytes record) {
  return keyed_digest_of(record, 0);
}

}  // namespace varve
