#include "bench/cluster/wait_until.h"

#include <fmt/format.h>

#include <thread>

#include "base/result.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kLookInterval{1};

}  // namespace

Result<void> wait_until(const std::string& what, const std::function<bool()>& condition,
                        std::chrono::seconds patience, const std::string& logs) {
  const auto until = std::chrono::steady_clock::now() + patience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > until)
      return fail(ErrorCode::kIo, fmt::format("waited {} s until {}; see the logs {}",
                                              patience.count(), what, logs));
    std::this_thread::sleep_for(kLookInterval);
  }
  return ok();
}

}  // namespace varve
