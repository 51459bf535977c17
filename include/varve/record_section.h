// What a state of records (varve/record_state.h) asks of each of its maps, whatever their records
// and keys are. RecordMap answers; programs do not need this header.
#pragma once

#include <capnp/schema.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "varve/detail/map_usage.h"
#include "varve/detail/record_source.h"
#include "varve/detail/released_names.h"
#include "varve/error.h"
#include "varve/image.h"
#include "varve/record_finder.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

class RecordMaps;

namespace detail {
enum class MapSlip : std::uint8_t { kHasMoreAfterLoop, kNestedChange, kDroppedRecord };
}  // namespace detail

// The records of one map, frozen with the whole state.
class FrozenSection {
 public:
  virtual ~FrozenSection() = default;
  virtual std::vector<RecordProducer> parts() const = 0;
  // Names each key of the map and of its indexes that has changed since an older freeze of that
  // map. The key is a detail::KeySpan.
  using ChangedKey = std::function<void(const detail::KeySource&, const void* key)>;
  virtual void each_key_changed_since(const FrozenSection& /*older*/,
                                      const ChangedKey& /*changed*/) const {}
  // Of the map and its indexes. Null: it is no map.
  virtual detail::StrayReads* stray_reads() const { return nullptr; }
};

// A map as the state that it belongs to sees it, whatever its records and keys are.
class RecordSection {
 public:
  RecordSection(RecordMaps& state, std::string name, capnp::StructSchema type);
  RecordSection(const RecordSection&) = delete;

  const std::string& name() const { return name_; }
  capnp::StructSchema type() const { return type_; }

  virtual std::unique_ptr<const FrozenSection> freeze() = 0;
  virtual void load(ImageSource& source, const ImageSource::Section& section) = 0;
  virtual Result<void> finish_load() = 0;
  virtual void clear() = 0;
  // Puts each record again that has residue in a union.
  virtual void clear_residue() = 0;
  virtual void reclaim(std::size_t objects_max) = 0;
  // The sum of record_checksum() over its records.
  virtual std::uint64_t checksum() const = 0;
  // nullopt: the text is no key of this map. A text without data names a RecordValue.
  virtual std::optional<RecordLookup> lookup(std::string_view key) const = 0;
  // The part of finish_load() that does not change the map.
  virtual Result<void> order_loaded_records() { return {}; }
  // For SectionInfo::check.
  virtual ChunkConsumer read_back_check() const { return {}; }
  virtual bool has_float_keys() const { return false; }
  virtual detail::MapUsage usage_of_section() const { return {}; }

  // Comes before each read of the live map.
  void begin_use() const;
  // The same for a change. Throws std::logic_error if an engine has the state, and neither the log
  // nor a load drives this change.
  void begin_change() const;
  // Notes a sign of a mistake in the program: see Options::stop_on_suspicion.
  void suspect_slip_of_map(detail::MapSlip slip) const;

 protected:
  ~RecordSection() = default;
  const FrozenSection& frozen_in(const StateView& view) const;
  const std::shared_ptr<std::atomic<const RecordSection*>>& wrong_page_of_state() const;

 private:
  RecordMaps& owning_maps_;
  const std::string name_;
  const capnp::StructSchema type_;
  const std::size_t index_;  // among the maps of the state
};

// Refuses a record of an image that its readers could not trust.
Result<void> check_record(Bytes record);
std::uint64_t record_checksum(Bytes record);

}  // namespace varve
