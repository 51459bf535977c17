#include "journal/quorum/level_raise.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/result.h"
#include "editlog/format/log_level.h"

namespace varve {
namespace {

// How long to wait for members that have not answered, and then for a running configuration change.
// A new writer has heard only from a majority, and may have a change of its own in flight.
constexpr std::chrono::seconds kRaisePatience{2};
constexpr std::chrono::milliseconds kRaisePause{10};

Result<void> check_members_read(const QuorumMembers& members, std::uint32_t level, bool force) {
  for (const auto& member : members.all()) {
    const std::uint32_t read = member->level_read();
    if (read >= level || (read == 0 && force)) continue;
    return fail(ErrorCode::kRefused,
                fmt::format("the log needs feature version {}, and the journal node {} {}", level,
                            member->member().address,
                            read == 0 ? "does not answer" : "has an older version of Varve"));
  }
  return ok();
}

}  // namespace

Task<Result<void>> raise_level_for_record(Clock& clock, QuorumMembers& members,
                                          ConfigurationChanges& changes, std::uint32_t level,
                                          bool force) {
  if (level_of(members.configuration()) >= level) co_return ok();
  const auto is_unheard = [](const auto& member) { return member->level_read() == 0; };
  std::chrono::nanoseconds until = clock.now() + kRaisePatience;
  while (std::ranges::any_of(members.all(), is_unheard) && clock.now() < until)
    co_await clock.after(kRaisePause);
  until = clock.now() + kRaisePatience;
  while (true) {
    CO_TRY(check_members_read(members, level, force));
    wire::ChangeRequest request;
    request.change = wire::RaiseLevel{level};
    request.force = true;  // the voters stay the same
    Result<void> raised = co_await changes.change(request);
    if (raised || raised.error().code() != ErrorCode::kBusy || clock.now() >= until)
      co_return raised;
    co_await clock.after(kRaisePause);
  }
}

}  // namespace varve
