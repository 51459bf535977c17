#include "journal/node/copy/fence.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "journal/epoch_floor.h"

namespace varve {
namespace {

// One wild number must not use the epochs up. But a restore may leap up to kEpochFloorMax, and a
// new copy of that journal has seen only the epochs before the leap.
constexpr std::uint64_t kEpochLeapMax = std::uint64_t{1} << 32;

}  // namespace

std::optional<Error> Fence::objection(Epoch epoch, Uuid writer) const {
  if (epoch < epoch_)
    return Error(ErrorCode::kFenced,
                 fmt::format("epoch {} is over, epoch {} is promised", epoch.value, epoch_.value));
  if (epoch == epoch_ && writer != writer_)
    return Error(ErrorCode::kFenced,
                 fmt::format("epoch {} is promised to another writer", epoch.value));
  if (epoch.value > std::max(epoch_, kEpochFloorMax).value + kEpochLeapMax)
    return Error(ErrorCode::kRefused,
                 fmt::format("epoch {} is too far above {}, the highest promised", epoch.value,
                             epoch_.value));
  return std::nullopt;
}

void Fence::raise(Epoch epoch, Uuid writer) {
  if (epoch < epoch_) return;
  CHECK(epoch > epoch_ || writer == writer_, epoch.value);
  epoch_ = epoch;
  writer_ = writer;
}

}  // namespace varve
