// Reads one map of one view without the program's help, and shows its records in the form that a
// question asks for.
//
// Threads: one worker. The reader must not outlive its view or its question.
// Errors:  kInvalidArgument: a key or a position does not fit the map. The program's key function
//          may throw.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/text/json_writer.h"
#include "library/json/compiled_schema.h"
#include "library/records/change_notes.h"
#include "library/records/encoded_maps.h"
#include "library/wire/state_wire.h"
#include "varve/record_state.h"

namespace varve {

// This letter and a typed key are the position of that key.
inline constexpr char kPositionOfKey = 'k';

class MapReader {
 public:
  // Returns false to end the scan.
  using Visit = std::function<Result<bool>(StoredRecord)>;

  virtual ~MapReader() = default;

  virtual Result<std::uint64_t> size() = 0;
  // Visits the record of that key, if any. `visit` returns false. The key is as a person types it.
  virtual Result<void> find(std::string_view key, const Visit& visit) = 0;
  // Visits the records behind a position, in their order. An empty position is before all records.
  virtual Result<void> scan(std::string_view position, const Visit& visit) = 0;
  // A position stays valid when its record is erased, and at each replica.
  virtual std::string position_of(StoredRecord stored) = 0;
  // The record may also be one that the view lacks.
  virtual Result<void> show(StoredRecord stored, KeyedRecord& shown) = 0;
};

// `map` is a place in MapSet::maps(). `schema` tells the secrets, and is null unless the question
// asks for RecordForm::kJson.
std::unique_ptr<MapReader> read_record_map(const RecordMaps& state, const StateView& view,
                                           std::size_t map, const state_wire::Question& question,
                                           const CompiledSchema* schema);
std::unique_ptr<MapReader> read_encoded_map(const EncodedMaps& state, const StateView& view,
                                            std::size_t map, const state_wire::Question& question);

// The JSON that `write` gives to its JsonWriter.
std::string json_for(const state_wire::Question& question, const auto& write) {
  JsonWriter json;
  json.quotes_large_integers = question.quotes_large_integers;
  write(json);
  return std::move(json).take_whole();
}

}  // namespace varve
