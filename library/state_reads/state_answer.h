// Answers one question about the records or the changes of a state, from one view and the ring of
// changes (docs/internals/change-protocol.md).
//
// Threads: a worker of the queries.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "library/json/compiled_schema.h"
#include "library/records/encoded_maps.h"
#include "library/state/apply/change_ring.h"
#include "library/state_reads/change_cursor.h"
#include "library/wire/state_wire.h"
#include "varve/record_state.h"
#include "varve/replica.h"

namespace varve {

// The maps of a state machine. Exactly one of the two pointers is set.
struct ReadableMaps {
  const RecordMaps* records = nullptr;
  const EncodedMaps* encoded = nullptr;
  std::map<std::string, std::size_t> places;  // by their names
};

// All that the worker needs beside the view.
struct StateRead {
  state_wire::Question question;
  const ReadableMaps& maps;
  std::shared_ptr<const CompiledSchema> schema;  // null unless secrets are hidden
  std::shared_ptr<const ChangeRing> ring;
  std::uint64_t generation = 0;          // of the ring, before the view was asked for
  std::optional<ChangeCursor> cursor{};  // nullopt: the reader starts over
};

// Errors: kExpired: see ChangeCursor::check(). kBusy: another replica may answer.
// kInvalidArgument: the question does not fit the maps. kRefused: the program has thrown.
Result<Reply> answer_from(const View& view, const StateRead& read);

}  // namespace varve
