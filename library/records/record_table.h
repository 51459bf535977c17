// The records of one RecordMap, and its indexes. A change searches the tree once.
//
// Owns:      the records, each in canonical form. The texts of a key point into its record.
// Threads:   the state machine's; the chunks of a load come on several.
// Invariant: a change calls each function of the program before it changes a tree.
#pragma once

#include <capnp/any.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "library/records/change_notes.h"
#include "library/records/loop_start.h"
#include "library/records/table_index.h"
#include "library/records/undo_log.h"
#include "varve/detail/cell.h"
#include "varve/detail/map_of_records.h"
#include "varve/detail/map_tree.h"
#include "varve/detail/map_usage.h"
#include "varve/detail/run_loader.h"
#include "varve/image.h"
#include "varve/record_finder.h"

namespace varve::detail {

class FrozenTable;
class MapSet;

class RecordTable final {
 public:
  // Hears each change. Within a transaction it hears nothing before commit().
  class Follower {
   public:
    // An empty record: the key is erased.
    virtual void on_change(KeySpan key, Bytes record) = 0;
    // After clear() and after a load.
    virtual void on_new_content() = 0;

   protected:
    ~Follower() = default;
  };

  // The arguments and functions of MapOfRecords.
  RecordTable(RecordMaps& state, std::string name, const MessageCheck& records,
              const KeyFunction& key, bool is_value);
  void put(capnp::AnyStruct::Reader record, const RecordChange* change);
  void put_canonical(Bytes record);
  bool change(KeySpan key, const RecordChange& change);
  bool erase(KeySpan key);
  void clear();
  const RecordSource& source() const { return source_; }
  const RecordSource& add_index(const KeyFunction& key);
  const FrozenReader& in(const StateView& view, std::size_t index) const;

  // For a loop over the map, or over the index of that number, that begins now.
  const std::shared_ptr<LoopStart>& loop_start(std::size_t index) const {
    return loop_starts_[index];
  }
  const RecordMaps& state() const;

  // What the state asks of each of its maps.
  const std::string& name() const { return name_; }
  // Each of these three ends a transaction of the MapSet.
  void commit();
  void undo();
  void forget_undo();
  bool is_value() const { return is_value_; }
  capnp::StructSchema type() const { return check_.type(); }
  std::unique_ptr<const FrozenTable> freeze();
  void load(ImageSource& source, const ImageSource::Section& section);
  Result<void> finish_load();
  // Puts each record again that has residue in a union.
  void clear_residue();
  void reclaim(std::size_t objects_max);
  // The sum of record_checksum() over the records.
  std::uint64_t checksum() const { return checksum_; }
  // nullopt: the text is no key of this map. A text without data names a RecordValue.
  std::optional<RecordLookup> lookup(std::string_view text) const;
  // For SectionInfo::check.
  ChunkConsumer read_back_check() const;
  bool has_float_keys() const;
  MapUsage usage() const;

  void set_follower(Follower& follower) { follower_ = &follower; }
  // Checks a record of an image, and gives its key to the sink.
  static Result<void> key_of_stored(KeyOfRecord key_of, Bytes record, KeySink& sink);

 private:
  // The record that a change() began with.
  struct Replaced {
    KeyCopy key;
    TreePlace place;
    const Replaced* outer;  // of the change() whose function has called this change()

    bool is_within_own_change() const;
  };

  // What the first clear() of a transaction has replaced.
  struct Cleared {
    std::vector<std::shared_ptr<MapTree>> trees;  // the map's, and then those of its indexes
    std::uint64_t checksum = 0;
    std::uint64_t record_bytes = 0;
    std::uint64_t kept_bytes = 0;
  };

  // Throws std::logic_error if an engine has the state, and neither the log nor a load drives this
  // change.
  void begin_change() const;
  TreePlace find(KeySpan key) const;
  void put_draft(capnp::MessageBuilder& draft, const RecordChange* change,
                 const Replaced* replaced);
  // `nested`: the first of put_meanwhile_ that the function has written; nullopt: it changed
  // nothing.
  void put_changed(capnp::MessageBuilder& draft, const Replaced* replaced,
                   std::optional<std::size_t> nested);
  bool put_from_transaction(capnp::AnyStruct::Reader record);
  void put_record(Bytes canonical, const Replaced* replaced, std::optional<std::size_t> nested);
  void refuse_misuse(std::string_view what) const;
  void prepare_change(KeySpan key, const TreePlace& place);
  void freeze_for_loops();
  // Runs the part of a change that a failed allocation leaves half done.
  void change_trees(const auto& change);
  void clear_trees();
  bool tells_follower() const;
  bool loses_inner_change(const TreePlace& place, const Replaced* replaced, bool moves,
                          std::optional<std::size_t> nested) const;
  bool was_put_since(std::size_t first, const TreePlace& place) const;
  void store(const TreePlace& place, KeySpan key, Bytes record, const ReadRecord& read);
  void replace(const TreePlace& place, KeySpan key, Bytes record, const Cell<Bytes>* cell);
  bool may_keep(const Cell<Bytes>& old) const;
  void announce(KeySpan id, Bytes record, const Cell<Bytes>& cell, Bytes home, bool follows);
  bool may_overwrite(const Cell<Bytes>& old, Bytes record) const;
  void remove(const TreePlace& place);
  // `record` is what the cell has, or will get.
  std::uint64_t checksum_in(const Cell<Bytes>& cell, Bytes record) const;
  void count_in(const Cell<Bytes>& cell, Bytes record);
  void count_out(const Cell<Bytes>& cell);
  void keep_tree();
  void note_changes(ChangeNotes& notes) const;
  void note_cleared(ChangeNotes& notes, const UndoLog::FirstEntries& noted) const;
  RunLoader::KeyOf key_of_stored() const;

  MapSet& set_;
  const std::string name_;
  const std::size_t place_;  // in MapSet::maps()
  const MessageCheck& check_;
  const std::size_t root_words_;
  const KeyFunction key_;  // the addresses in its sample are not valid
  const bool is_value_;
  const TreeLayout layout_;
  LiveTree tree_;
  std::uint64_t changes_ = 0;
  const RecordSource source_;
  std::vector<std::unique_ptr<TableIndex>> indexes_;
  std::vector<std::shared_ptr<LoopStart>> loop_starts_{std::make_shared<LoopStart>()};
  UndoLog undo_;  // ends where cleared_ begins
  std::optional<Cleared> cleared_;
  Follower* follower_ = nullptr;
  std::uint64_t checksum_ = 0;
  // Of some large records of the live tree, so that no record is hashed twice.
  mutable std::unordered_map<const Cell<Bytes>*, std::uint64_t> known_checksums_;
  std::uint64_t record_bytes_ = 0;
  std::uint64_t kept_bytes_ = 0;            // of the earlier copies that keys point into
  std::size_t open_drafts_ = 0;             // the functions of put() and change() that run now
  const Replaced* replaced_ = nullptr;      // by the innermost change() that runs now
  std::vector<const void*> put_meanwhile_;  // the cells that those functions have written
  std::uint64_t cleared_bytes_ = 0;         // since the last freeze
  std::vector<FrozenTree> old_trees_;       // until apply() returns
  RunLoader loader_;
  // Of the records in loader_.
  std::atomic<std::uint64_t> loaded_checksum_ = 0;
  std::atomic<std::uint64_t> loaded_bytes_ = 0;
};

}  // namespace varve::detail
