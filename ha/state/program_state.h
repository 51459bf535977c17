// What the log has put in force of the user's program, beside what this process runs: the schema of
// the newest segment (protocol R81 to R83), and the version (R84).
//
// Threads:   the event loop's.
// Durable:   both follow from the log. An image keeps them in a section, unless they are the
//            image's own schema and version 1.
// Invariant: the version never falls between two loads.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "editlog/format/control.h"
#include "ha/state/shaped_schema.h"
#include "ha/state/submission_gate.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

class ProgramState {
 public:
  explicit ProgramState(StateMachine& machine) : machine_(machine) {}

  // As StateMachine's, and before these. `written`: the image's schema.
  // kRefused: this program cannot run the image's version.
  void reset();
  Result<void> load(ImageSource& source, const SchemaInfo& written);
  Result<void> finish_load();
  // Declares its section, if one is needed, with the id 0.
  std::function<void(ImageSink&)> freeze() const;

  // Why this program must not apply the next transaction of the log.
  std::optional<std::string> objection_to(Bytes transaction) {
    has_transactions_ = true;
    if (!checks_) [[likely]]
      return std::nullopt;
    return check(transaction);
  }
  // Why it must stop at this record.
  std::optional<std::string> objection_to(const ProgramVersion& record) const;

  // A segment without a schema changes nothing: the tools begin such segments.
  void take(const SegmentStart& start);
  // Calls upgrade(), which may throw. Precondition: there is no objection.
  void take(const ProgramVersion& record);
  // The writer begins a segment with the program's own schema.
  void put_own_schema_in_force() { put_in_force(own_); }

  const Versions& versions() const { return versions_; }
  std::uint32_t version() const { return machine_.version(); }
  bool has_transactions() const { return has_transactions_; }
  const ShapedSchema& own() const { return *own_; }
  // The program's own when the log has none, or one of the same shape.
  const ShapedSchema& in_force() const { return *in_force_; }
  bool own_is_in_force() const { return in_force_ == own_; }
  // For submissions. Null: the program has no schema.
  const std::shared_ptr<const SubmissionGate>& gate() const { return gate_; }

 private:
  using SharedSchema = std::shared_ptr<const ShapedSchema>;

  std::optional<std::string> check(Bytes transaction) const;
  bool runs(std::uint32_t version) const;
  std::string cannot_run(std::uint32_t version) const;
  void set_version(std::uint32_t version);
  void put_in_force(SchemaInfo schema);
  void put_in_force(SharedSchema schema);

  StateMachine& machine_;
  Versions versions_;
  SharedSchema own_ = std::make_shared<ShapedSchema>();
  SharedSchema in_force_ = own_;
  std::shared_ptr<const SubmissionGate> gate_;
  ShapeGap gap_;
  bool checks_ = false;  // the schema in force, or the version, is not one of this program
  bool has_transactions_ = false;
  std::optional<std::string> loaded_;  // the section's record, between load() and finish_load()
};

}  // namespace varve
