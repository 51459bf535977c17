// Refuses a submitted transaction that does not fit this program's schema, or the schema in force.
// So each replica that has the schema of a segment understands its transactions (protocol R81).
//
// Threads: any; a gate is immutable.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "library/records/message_shape.h"
#include "library/records/residue_note.h"
#include "varve/error.h"

namespace varve {

class SubmissionGate {
 public:
  // `in_force` is null if the shape in force is the program's own. With `needs_messages` each
  // transaction must be a message of one segment, which a RecordState requires.
  SubmissionGate(std::shared_ptr<const MessageShape> own,
                 std::shared_ptr<const MessageShape> in_force, bool keeps_unknown_fields,
                 bool needs_messages)
      : own_(std::move(own)),
        in_force_(std::move(in_force)),
        allowed_(keeps_unknown_fields ? Fit::kUnknownField : Fit::kFits),
        needs_messages_(needs_messages) {}

  // Returns a kRefused error, or nullopt if the transaction passes. Without `needs_messages`, bytes
  // in another encoding than that of varve/capnp.h pass, and are left to validate().
  std::optional<Error> refusal_of(Bytes transaction) const;
  // The transaction without the residue that its builder has noted (U18). Empty: the transaction
  // stays as it is. Errors: kRefused.
  Result<kj::Array<capnp::word>> without_residue(Bytes transaction, ResidueNote note) const;
  // For a replica that forwards the transaction. It refuses a new field that a leader with the
  // schema in force would take for residue.
  std::optional<Error> refusal_to_forward(Bytes transaction) const;

 private:
  const std::shared_ptr<const MessageShape> own_;
  const std::shared_ptr<const MessageShape> in_force_;
  const Fit allowed_;
  const bool needs_messages_;
};

}  // namespace varve
