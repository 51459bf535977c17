// The maps of one RecordState, and the steps that concern all of them: a reset, the end of a load,
// and a transaction.
//
// Owns:    no map. Each RecordTable adds itself when its member of the state is constructed.
// Threads: the state machine's.
#pragma once

#include <capnp/schema.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "library/records/change_notes.h"
#include "library/records/record_table.h"
#include "varve/record_state.h"

namespace varve::detail {

class MapSet {
 public:
  MapSet(RecordMaps& state, capnp::StructSchema transaction)
      : state_(state), transaction_(transaction) {}
  static MapSet& of(const RecordMaps& state) { return *state.map_set_; }

  RecordMaps& state() const { return state_; }
  capnp::StructSchema transaction() const { return transaction_; }
  // In the order of the state's members, which is also the order in a view and in an image.
  const std::vector<RecordTable*>& maps() const { return maps_; }
  // Returns the place of `map` in maps().
  std::size_t add(RecordTable& map);
  void add(TransientGuard& transient) { transients_.push_back(&transient); }

  // Makes the state before the first transaction.
  void reset();
  void clear_maps();
  // Resets the state. The maps take chunks from now on, and show them after finish_maps().
  void begin_load();
  // Gives the maps their loaded records, and then calls the program's finish_load().
  Result<void> finish_load();
  // Does nothing unless a load has begun, because the program may call its base class too.
  Result<void> finish_maps();

  // Frees what no view sees any more: at most `objects_max` objects of each map. The default is so
  // low that a transaction does not notice the time.
  void reclaim(std::size_t objects_max = 16);
  MapUsage usage() const;
  // Whether the stored notes of 0.5.0 can have a wrong checksum for this map.
  bool has_new_checksum(std::string_view map) const {
    return std::ranges::count(with_new_checksums_, map) > 0;
  }

  // Runs a transaction (R150). After an exception the maps are as before, the state's hooks say
  // `has_undone`, and the exception goes on. A Rollback gives its reply instead. Without
  // `has_undone` the maps are torn or the undo has failed, and only reset() mends the state.
  Reply transact(const std::function<Reply()>& change);
  // The bytes that apply() reads; empty at other times.
  Bytes& applied() { return applied_; }
  bool is_in_transaction() const { return phase_ == Phase::kTransaction; }
  // True within a transaction, and within the program's reset() and finish_load().
  bool runs_program() const { return is_in_transaction() || is_rebuilding_; }
  bool is_undoing() const { return phase_ == Phase::kUndo; }
  // `notes` gets the changes of each later transaction that is not undone. Null: nobody does.
  void set_notes(ChangeNotes* notes) { notes_ = notes; }
  ChangeNotes* notes() const { return notes_; }
  // Comes before each change of a map. Outside a transaction no undo log names the changed keys.
  void note_change() {
    if (phase_ == Phase::kOutside && notes_ != nullptr) notes_->lose();
  }

  // An allocation has failed within the change of a tree, which may be half changed now.
  void note_tear() { is_torn_ = true; }
  bool is_torn() const { return is_torn_; }
  // Throws std::bad_alloc in a transaction with torn maps: the program may have caught the first.
  void check_is_whole() const {
    if (is_torn_ && is_in_transaction()) [[unlikely]]
      throw std::bad_alloc();
  }

  // kInvalidArgument: the first reset() has dropped records of the constructor.
  Result<void> check_constructor() const;
  // Where the members lie that Varve knows.
  std::vector<ObjectBytes>& members() { return members_; }
  // Bytes that the start has taken for a pointer to a member, or for the flag of a std::optional.
  // They might be a plain member too, so a transaction that changes them fails.
  struct Fixed {
    const std::byte* place;
    std::vector<std::byte> value;
  };
  void set_fixed(std::vector<Fixed> fixed) { fixed_ = std::move(fixed); }

 private:
  enum class Phase : std::uint8_t { kOutside, kTransaction, kUndo };

  // Clears the maps, restores the Transients, and then calls the program's reset().
  void call_reset();
  void restore_transients();
  void forget_first_records();
  Result<void> call_finish_load();
  void rebuild_transients();
  // Returns false if a transaction has changed them.
  bool restore_fixed();
  void undo();
  void undo_maps();
  void abandon();

  RecordMaps& state_;
  const capnp::StructSchema transaction_;
  std::vector<RecordTable*> maps_;
  bool is_loading_ = false;  // from begin_load() to finish_maps() or clear_maps()
  bool was_reset_ = false;   // false: the maps may still have the records of the constructor
  std::vector<std::string> with_new_checksums_;  // names of maps, as of the last reset()
  const RecordTable* constructed_ = nullptr;     // a map whose records the first reset() dropped
  std::vector<ObjectBytes> members_;
  std::vector<Fixed> fixed_;
  std::vector<TransientGuard*> transients_;
  bool is_rebuilding_ = false;
  Phase phase_ = Phase::kOutside;
  bool is_torn_ = false;
  Bytes applied_;
  ChangeNotes* notes_ = nullptr;
};

}  // namespace varve::detail
