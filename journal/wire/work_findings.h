// Judges from the replicas' reports whether a journal's background tasks get done. Pure functions.
// The findings are for people, metrics and alerts: no step of the protocol depends on them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "journal/wire/wire.h"
#include "varve/engine.h"

namespace varve {

enum class WorkVerdict : std::uint8_t {
  kUnknown,     // no replica leads, or a replica does not report on the task
  kOff,         // no replica's options enable the task
  kReady,       // the active replica has the task enabled, and no attempt has ended yet
  kOk,          // the last attempt has succeeded
  kAtRisk,      // a standby lacks the option, or fails at its part
  kUnattended,  // another replica has the option, and the active one does not
  kFailing,     // the task fails at the active replica
};

struct WorkFinding {
  BackgroundWork::Kind kind = BackgroundWork::Kind::kCheckpoint;
  WorkVerdict verdict = WorkVerdict::kUnknown;
  std::string text;      // for people
  bool has_age = false;  // `text` says how old the last result is

  bool needs_care() const { return verdict >= WorkVerdict::kAtRisk; }
};

// Returns one finding for checkpoints, one for the backup, and one for each other kind that a
// replica reports. `there`: the live replicas. `gone`: those that were alive within the last day.
// An Engine appears as a replica without a name.
std::vector<WorkFinding> judge_work(const std::vector<wire::ReplicaInfo>& there,
                                    const std::vector<wire::ReplicaInfo>& gone);

// The names used in JSON and in the labels of metrics.
const char* word_for(BackgroundWork::Kind kind);
const char* word_for(BackgroundWork::State state);
const char* word_for(WorkVerdict verdict);

}  // namespace varve
