// Tracks what the log says about the user's program, and compares it with the program that this
// process runs. The log gives three things:
// - The schema in force, which is that of the newest segment. The active replica refuses
//   transactions that do not fit it, and a replica stops before a transaction that fits it better
//   than the replica's own schema (protocol R81 to R83).
// - The program's version, which each ProgramVersion record raises. A replica stops where it cannot
//   run the version (R84).
// - For a program without a schema, the writer's build. A replica of another build validates each
//   transaction (R101).
//
// Threads:   the event loop's.
// Durable:   the schema in force and the version follow from the log. An image keeps them in a
//            section, unless they are the image's own schema and version 1.
// Invariant: the version never falls between two loads.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "library/records/schema_change.h"
#include "library/state/program/replay_facts.h"
#include "library/state/program/residue_rule.h"
#include "library/state/program/shaped_schema.h"
#include "library/state/program/submission_gate.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

// These call the machine's schema(), reset() and finish_load(). For a RecordState they also do the
// base class's work, even if the user's class overrides the function and omits it.
SchemaInfo schema_of_machine(const StateMachine& machine);
void reset_state_of(StateMachine& machine);
Result<void> finish_load_of(StateMachine& machine);

// Returns the sections that an image of the machine would have now.
std::vector<SectionInfo> sections_of(StateMachine& machine);
// Returns the text of the error or exception from validate(); nullopt: the transaction is valid.
// Any thread may call it.
std::optional<std::string> why_invalid(const StateMachine& machine, Bytes transaction);
// The same, but a lack of memory goes on as an exception: it says nothing about the transaction.
std::optional<std::string> why_invalid_or_throw(const StateMachine& machine, Bytes transaction);

class ProgramState {
 public:
  explicit ProgramState(StateMachine& machine) : machine_(machine) {}

  // Sets the build of this process. With 0, the default, segments name no build, and
  // follows_another_build() is always false.
  void set_build(std::uint64_t build);

  // Call each of these three before the StateMachine's function of the same name. `written` is the
  // image's schema.
  // kRefused: this program cannot run the image's version, or would misread its schema.
  void reset();
  Result<void> load(ImageSource& source, const SchemaInfo& written);
  Result<void> finish_load();
  // The returned function adds the program's sections to an image, with the id 0.
  std::function<void(ImageSink&)> freeze() const;

  // Returns why this program must not apply the next transaction of the log; nullopt: it may. The
  // call may point `transaction` at a copy without residue, which apply() must get instead. That
  // copy is valid until the next call.
  std::optional<std::string> objection_to(Bytes& transaction) {
    has_transactions_ = true;
    if (!checks_) [[likely]]
      return std::nullopt;
    return check(transaction);
  }
  // Returns why this program must stop at the record; nullopt: it can continue.
  std::optional<std::string> objection_to(const ProgramVersion& record) const;

  // True if the program has no schema, and another build has written the next transaction.
  bool follows_another_build() const {
    return writer_build_ != build_ && writer_build_ != 0 && build_ != 0;
  }

  // Puts the schema of a new segment in force, or returns why this program must stop here. A
  // segment without a schema, such as the tools begin, leaves the schema in force unchanged.
  std::optional<std::string> take(const SegmentStart& start);
  // Raises the version, and calls upgrade() for each step, which may throw. The version then
  // stays, and a RecordState undoes all steps. Precondition: objection_to(record) has returned
  // nullopt.
  void take(const ProgramVersion& record);
  // Called when the writer begins a segment with the program's own schema.
  void put_own_schema_in_force() { put_in_force(own_); }

  StateMachine& machine() const { return machine_; }
  const Versions& versions() const { return versions_; }
  std::uint32_t version() const { return machine_.version(); }
  void note_transaction() { has_transactions_ = true; }
  bool has_transactions() const { return has_transactions_; }
  const ShapedSchema& own() const { return *own_; }
  // The schema in force. This is own() if the log has no schema, or one of the same shape.
  const ShapedSchema& in_force() const { return *in_force_; }
  bool own_is_in_force() const { return in_force_ == own_; }
  // The program's own schema, as segments and images store it. If the program has no schema,
  // `transaction_type` names a build instead: this process's in a segment, and the last writer's in
  // an image.
  SchemaInfo own_for_segments() const { return own_with(build_); }
  SchemaInfo own_for_images() const { return own_with(writer_build_); }
  ResidueRule& residue() { return residue_; }
  const ResidueRule& residue() const { return residue_; }
  // Calls the machine's add_checksums(). For a RecordState the result has the checksums of its
  // maps, even if the user's class overrides that function.
  void add_checksums(std::vector<PartChecksum>& parts) const;
  // Two checksums of a part are comparable only if their forms are equal.
  std::uint64_t form_of_checksum(std::string_view part) const;
  // The check that submitted transactions must pass. Null: the program has no schema.
  const std::shared_ptr<const SubmissionGate>& gate() const { return gate_; }
  ReplayFacts& facts() { return facts_; }
  const ReplayFacts& facts() const { return facts_; }
  std::uint64_t build() const { return build_; }
  // Returns why this program would misread these types of a stored schema (R103).
  std::optional<std::string> why_misread(const SchemaInfo& stored,
                                         const std::vector<TypeInBoth>& types) const;

 private:
  using SharedSchema = std::shared_ptr<const ShapedSchema>;

  std::optional<std::string> check(Bytes& transaction);
  SchemaInfo own_with(std::uint64_t build) const;
  std::optional<std::string> meet(const SchemaInfo& stored);
  bool runs(std::uint32_t version) const;
  std::string cannot_run(std::uint32_t version) const;
  void set_version(std::uint32_t version);
  void put_in_force(SchemaInfo schema);
  void put_in_force(SharedSchema schema);

  StateMachine& machine_;
  ReplayFacts facts_{machine_};
  Versions versions_;
  SharedSchema own_ = std::make_shared<ShapedSchema>();
  SharedSchema in_force_ = own_;
  std::shared_ptr<const SubmissionGate> gate_;
  ShapeGap gap_;
  kj::Array<capnp::word> cleared_;  // the last transaction, if it had residue
  ResidueRule residue_;
  const RecordMaps* records_ = nullptr;  // the machine, if it is a RecordState
  SchemaInfo met_;                       // the last stored schema that was compared with own_
  std::uint64_t build_ = 0;
  std::uint64_t writer_build_ = 0;  // 0: unknown, or the program has a schema
  bool checks_ = false;             // the schema in force is not own_, or runs(version()) is false
  bool has_transactions_ = false;
  std::optional<std::string> loaded_;  // the section's record, between load() and finish_load()
};

}  // namespace varve
