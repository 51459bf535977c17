#include "journal/wire/work_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

namespace varve {
namespace {

using WorkKind = BackgroundWork::Kind;
using WorkState = BackgroundWork::State;
using Reporters = std::vector<wire::ReplicaInfo>;

// nullopt: the replica reports nothing about this kind of work.
std::optional<BackgroundWork> told_work(const wire::ReplicaInfo& replica, WorkKind kind) {
  const auto found = std::ranges::find(replica.background, kind, &BackgroundWork::kind);
  return found == replica.background.end() ? std::nullopt : std::optional(*found);
}

std::string reporter_name(const wire::ReplicaInfo& replica) {
  return replica.name.empty() ? "the writer" : replica.name;
}

// Picks the active replica with the highest epoch, because a deposed one may still report itself as
// active.
const wire::ReplicaInfo* active_reporter(const Reporters& there) {
  const wire::ReplicaInfo* newest = nullptr;
  for (const wire::ReplicaInfo& replica : there)
    if (replica.role == wire::ReplicaRole::kActive &&
        (newest == nullptr || replica.epoch > newest->epoch))
      newest = &replica;
  return newest;
}

WorkFinding untold_by(const wire::ReplicaInfo& replica, WorkKind kind) {
  return {kind, WorkVerdict::kUnknown,
          fmt::format("{} does not tell of it", reporter_name(replica))};
}

// Judges work that the active replica's options do not enable. If another replica's options do,
// that is probably a mistake in the configuration.
WorkFinding judge_undone(WorkKind kind, const std::string& leader, const Reporters& there,
                         const Reporters& gone) {
  for (const Reporters* others : {&there, &gone})
    for (const wire::ReplicaInfo& other : *others)
      if (const auto work = told_work(other, kind); work && work->state != WorkState::kOff)
        return {kind, WorkVerdict::kUnattended,
                fmt::format("nobody makes it: {} leads without it in its options, and {}{} has it",
                            leader, reporter_name(other),
                            others == &gone ? ", which is unreachable," : "")};
  for (const wire::ReplicaInfo& other : there)
    if (!told_work(other, kind)) return untold_by(other, kind);
  return {kind, WorkVerdict::kOff, "no replica has it in its options"};
}

std::optional<std::string> why_at_risk(WorkKind kind, const Reporters& there, bool is_wanted) {
  for (const wire::ReplicaInfo& replica : there) {
    const std::optional<BackgroundWork> work = told_work(replica, kind);
    if (work && work->state == WorkState::kFailing)
      return fmt::format("it fails at the standby {}: {}", reporter_name(replica), work->problem);
    if (work && work->state == WorkState::kOff && is_wanted)
      return fmt::format("a failover to {} would end it: its options lack it",
                         reporter_name(replica));
  }
  return std::nullopt;
}

WorkFinding judge_kind(WorkKind kind, const Reporters& there, const Reporters& gone) {
  const wire::ReplicaInfo* leader = active_reporter(there);
  if (leader == nullptr) return {kind, WorkVerdict::kUnknown, "no active replica tells of it"};
  const std::string name = reporter_name(*leader);
  const std::optional<BackgroundWork> work = told_work(*leader, kind);
  if (work && work->state == WorkState::kFailing)
    return {kind, WorkVerdict::kFailing, fmt::format("it fails at {}: {}", name, work->problem)};
  if (work && work->state == WorkState::kOff) return judge_undone(kind, name, there, gone);
  if (const auto why = why_at_risk(kind, there, work.has_value()))
    return {kind, WorkVerdict::kAtRisk, *why};
  if (!work) return untold_by(*leader, kind);
  if (work->state == WorkState::kReady)
    return {kind, WorkVerdict::kReady,
            fmt::format("none was due at {} yet, or the first one still runs", name)};
  return {kind, WorkVerdict::kOk, fmt::format("the last attempt of {} has succeeded", name)};
}

WorkFinding with_age(WorkFinding finding, const Reporters& there) {
  const wire::ReplicaInfo* leader = active_reporter(there);
  const auto work = leader == nullptr ? std::nullopt : told_work(*leader, finding.kind);
  if (!work || !work->age) return finding;
  const auto seconds = work->age->count();
  const bool is_short = seconds < 120;
  finding.text += fmt::format("; the last {} is {} {} old", word_for(finding.kind),
                              is_short ? seconds : seconds / 60, is_short ? "s" : "min");
  finding.has_age = true;
  return finding;
}

}  // namespace

std::vector<WorkFinding> judge_work(const Reporters& there, const Reporters& gone) {
  std::vector<WorkFinding> findings{with_age(judge_kind(WorkKind::kCheckpoint, there, gone), there),
                                    with_age(judge_kind(WorkKind::kBackup, there, gone), there)};
  for (const WorkKind kind : {WorkKind::kArchive, WorkKind::kPacking, WorkKind::kStoreCheck}) {
    const auto tells = [kind](const auto& replica) { return told_work(replica, kind).has_value(); };
    if (std::ranges::any_of(there, tells)) findings.push_back(judge_kind(kind, there, gone));
  }
  return findings;
}

const char* word_for(BackgroundWork::Kind kind) {
  return std::array{"checkpoint", "backup", "archive", "packing", "store_check"}.at(
      static_cast<std::size_t>(kind));
}

const char* word_for(BackgroundWork::State state) {
  return std::array{"off", "ready", "ok", "failing"}.at(static_cast<std::size_t>(state));
}

const char* word_for(WorkVerdict verdict) {
  return std::array{"unknown", "off", "ready", "ok", "at_risk", "unattended", "failing"}.at(
      static_cast<std::size_t>(verdict));
}

}  // namespace varve
