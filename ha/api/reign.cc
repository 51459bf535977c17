// The public library's Reign: the clock of this machine beside what the writer knows.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/real/real_clock.h"
#include "base/result.h"
#include "journal/reign_hold.h"
#include "varve/replica.h"

namespace varve {

bool Reign::holds() const {
  return hold_ != nullptr && hold_->holds(time_since_boot());
}

Result<void> Reign::wait_until_it_holds() const {
  if (hold_ == nullptr)
    return fail(ErrorCode::kInvalidArgument,
                "on this journal nobody can tell whether a reign holds");
  while (!holds()) {
    if (hold_->over())
      return fail(ErrorCode::kNotActive,
                  fmt::format("the reign of epoch {} is over", epoch_.value));
    const auto rest = hold_->from() - time_since_boot();
    std::this_thread::sleep_for(
        std::max<std::chrono::nanoseconds>(rest, std::chrono::milliseconds(1)));
  }
  return ok();
}

}  // namespace varve
