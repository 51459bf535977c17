// Makes the Checksums records of a leader, and compares each such record with this replica's state
// (protocol R156). A leader with frames in flight cannot know the state at its new record. It
// describes the state at the record before, so each replica keeps its checksums of that place.
//
// Threads: the event loop's.
#pragma once

#include <optional>
#include <string>

#include "editlog/format/control.h"
#include "library/state/program/program_state.h"

namespace varve {

class LoggedChecksums {
 public:
  explicit LoggedChecksums(const ProgramState& program) : program_(program) {}

  // A state was loaded from the image of `txid`, or is empty.
  void begin_at(TxId txid);
  // `is_idle`: each frame of this leader is applied.
  Checksums next_record(bool is_idle) const;
  // False: the log has all that a record could say now.
  bool is_due() const;

  // For each record, in its order. Names the parts that differ. Empty: none does, or the record is
  // of other inputs.
  std::string compare(const Checksums& logged) const;
  // The state passes the record. With `differs` its next record as a leader voids this one.
  void pass(const Checksums& logged, bool differs);
  bool must_override() const { return must_override_; }

 private:
  Checksums of_state() const;

  const ProgramState& program_;
  std::optional<Checksums> at_last_record_;
  std::optional<std::uint64_t> logged_inputs_;  // that the last record has described
  bool must_override_ = false;
};

}  // namespace varve
