#include "base/real/descriptors.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>

namespace varve {
namespace {

constexpr rlim_t kDescriptorsForFiles = 1024;

// An eighth of the descriptors for connections, after an attempt to get `wanted` in each eighth.
rlim_t eighth_of_descriptors(rlim_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlimit raised{std::min(kDescriptorsForFiles + (8 * wanted), limit.rlim_max),
                      limit.rlim_max};
  if (wanted > 0 && raised.rlim_cur > limit.rlim_cur && ::setrlimit(RLIMIT_NOFILE, &raised) == 0)
    limit = raised;
  return (std::max(limit.rlim_cur, kDescriptorsForFiles) - kDescriptorsForFiles) / 8;
}

}  // namespace

std::uint32_t connections_that_fit(std::uint32_t wanted, DescriptorShare share,
                                   const LogSink& log) {
  constexpr std::uint32_t kAlways = 256;
  if (wanted <= kAlways) return wanted;
  const auto eighths = static_cast<rlim_t>(share);
  const rlim_t room = eighths * eighth_of_descriptors((wanted + eighths - 1) / eighths);
  const auto fit = static_cast<std::uint32_t>(std::clamp<rlim_t>(room, kAlways, wanted));
  if (fit < wanted && log)
    log(LogLevel::kInfo, fmt::format("the limit of open files (`ulimit -Hn`) lowers "
                                     "connections_max from {} to {}",
                                     wanted, fit));
  return fit;
}

std::uint32_t handshakes_that_fit() {
  return static_cast<std::uint32_t>(std::clamp<rlim_t>(eighth_of_descriptors(0) / 3, 64, 4096));
}

void allow_more_descriptors(std::uint32_t count) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= limit.rlim_max) return;
  limit.rlim_cur = std::min(limit.rlim_cur + count, limit.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace varve
