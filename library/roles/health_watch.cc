#include "library/roles/health_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/tick.h"

namespace varve {
namespace {

// The watch logs the end of a problem only when the problem has been absent for this long.
// Otherwise a value that hovers around its threshold would flood the log.
constexpr std::chrono::seconds kFindingEndsAfter{10};

std::string_view end_of_finding(HealthFinding::Kind kind) {
  switch (kind) {
    case HealthFinding::Kind::kWritesRefused:
      return "the journal has refused no write lately";
    case HealthFinding::Kind::kNotReached:
      return "clients are served again";
    case HealthFinding::Kind::kDiskFull:
      return "no disk is full any more";
    case HealthFinding::Kind::kDiskNearlyFull:
      return "the disks have enough room again";
    case HealthFinding::Kind::kMemoryNearlyFull:
      break;
  }
  return "the process has enough memory again";
}

}  // namespace

// Measuring and checking are separate tasks. A hung disk blocks keep_measuring(), and
// keep_looking() must then still report the stalled appends.
void HealthWatch::begin() {
  if (!meter_) return;
  tasks_.add(keep_looking());
  tasks_.add(keep_measuring());
}

Task<void> HealthWatch::keep_measuring() {
  while (true) {
    kj::Promise<wire::ReplicaHealth> measuring = meter_();
    wire::ReplicaHealth measured = co_await kj::mv(measuring);
    for (wire::ReplicaDisk& disk : measured.disks)
      if (disk.use == wire::ReplicaDisk::Use::kImages)
        disk.needed_bytes = std::max(disk.needed_bytes, image_bytes_);
    measured.write_problem = std::move(health_.write_problem);
    measured.client_problem = std::move(health_.client_problem);
    health_ = std::move(measured);
    co_await at_tick_within(seams_.clock, kInterval);
  }
}

Task<void> HealthWatch::keep_looking() {
  while (true) {
    const Facts facts = facts_();
    if (facts.image_bytes > 0) image_bytes_ = facts.image_bytes;
    health_.write_problem = find_write_problem(facts);
    log_changes();
    co_await at_tick_within(seams_.clock, kInterval);
  }
}

std::string HealthWatch::find_write_problem(const Facts& facts) {
  const AppendFacts& appends = facts.appends;
  CHECK(appends.ended <= appends.begun, appends.ended, appends.begun);
  const bool has_advanced = std::exchange(appends_ended_, appends.ended) != appends.ended;
  stalled_looks_ = appends.begun > appends.ended && !has_advanced ? stalled_looks_ + 1 : 0;
  leaderless_looks_ = facts.failure_to_lead.empty() ? 0 : leaderless_looks_ + 1;
  if (leaderless_looks_ >= kLeaderlessLooks) return "nobody leads: " + facts.failure_to_lead;
  if (stalled_looks_ >= kStalledLooks)
    return fmt::format("an append has not ended for {} s", (stalled_looks_ * kInterval).count());
  if (!appends.refusal) return "";
  const AppendFacts::Refusal& refusal = *appends.refusal;
  const bool is_recent = seams_.clock.now() - refusal.at < kRefusalCountsFor;
  return appends.is_full || (!refusal.was_full && is_recent) ? refusal.text : "";
}

void HealthWatch::log_changes() {
  using Kind = HealthFinding::Kind;
  const std::chrono::nanoseconds now = seams_.clock.now();
  for (const HealthFinding& finding : judge_health(health_)) {
    if (logged_.insert_or_assign(finding.kind, now).second)
      seams_.log(LogLevel::kWarning, fmt::format("health: {}; {}", finding.text, finding.advice));
    // A disk that becomes full is no longer reported as "nearly full". Forget that problem
    // silently. Otherwise the loop below would log its end, and say that the disk has enough room
    // again.
    if (finding.kind == Kind::kDiskFull) logged_.erase(Kind::kDiskNearlyFull);
  }
  for (const Kind kind : HealthFinding::kKinds) {
    const auto told = logged_.find(kind);
    if (told == logged_.end() || now - told->second < kFindingEndsAfter) continue;
    logged_.erase(told);
    seams_.log(LogLevel::kInfo, fmt::format("health: {}", end_of_finding(kind)));
  }
}

}  // namespace varve
