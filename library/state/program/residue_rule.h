// Decides whether this replica clears the residue in its records. Residue is what a builder leaves
// of a union's old member when another member is set. Varve 0.3.0 keeps it, and two replicas agree
// only if their records have the same bytes. So a state keeps residue too, until a checkpoint
// record says to clear it, or the state meets records of another shape (protocol R100).
//
// Threads:   the event loop's.
// Durable:   an image of a state that clears has an empty section which says so.
// Invariant: between two loads, a state that clears never keeps residue again.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "editlog/format/control.h"
#include "library/records/residue_scope.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

class RecordMaps;

class ResidueRule {
 public:
  // `own`: the machine's schema.
  void reset(StateMachine& machine, const SchemaInfo& own);
  void load(const ImageSource& source);
  // If `clears`, adds the empty section that says so to an image, with the id 0.
  static void save(bool clears, ImageSink& sink);

  // These two only note that clearing is due. Call settle() afterwards, once the maps are fully
  // loaded.
  void meet(const SchemaInfo& stored);
  void take(const CheckpointMark& mark);
  // Clears all records, if that is due.
  void settle();

  // True if the program is a RecordState, and one of its record types can have residue.
  bool matters() const { return !maps_.empty(); }
  bool clears() const { return clears_; }
  // What becomes of the residue in the messages that apply() builds.
  ResidueScope in_apply() const {
    const bool keeps = keeps_unknown_fields_ || (matters() && !clears_);
    return ResidueScope(keeps ? Residue::kKept : Residue::kCleared, &types_);
  }
  // Whether this state's digest can be compared with those of other replicas at the last checkpoint
  // record. False: their digests cover records with residue, and this state has cleared it.
  bool is_comparable() const { return !clears_ || mark_clears_; }
  // Returns 1 if the part is cleared of residue, else 0. Two checksums of a part can be compared
  // only if their forms are equal.
  std::uint64_t form_of(std::string_view part) const;

 private:
  struct Map {
    std::string name;
    std::uint64_t type = 0;
    std::uint64_t shape = 0;  // the digest of the records' shape
  };

  RecordMaps* records_ = nullptr;
  std::vector<Map> maps_;          // the maps whose records can have residue
  std::set<std::uint64_t> types_;  // the ids in the program's schema
  bool keeps_unknown_fields_ = false;
  bool clears_ = false;
  bool is_due_ = false;
  bool mark_clears_ = false;
};

}  // namespace varve
