#include "library/state/apply/validation.h"

#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <fmt/format.h>
#include <kj/exception.h>

#include <cstring>
#include <set>

#include "base/bytes.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "library/records/map_set.h"
#include "library/state/apply/timer_set.h"

namespace varve {
namespace {

// The viewers read no larger one, and no more segments.
constexpr std::size_t kSchemaBytesMax = 16u << 20;
constexpr std::uint32_t kSegmentsMax = 512;

enum class Found : std::uint8_t { kNothing, kStruct, kOther };

// Throws where the bytes are malformed.
Found find_type(kj::ArrayPtr<const capnp::word> words, std::uint64_t type) {
  capnp::FlatArrayMessageReader message(
      words, {.traversalLimitInWords = 8 * words.size() + 1024, .nestingLimit = 64});
  for (const auto node : message.getRoot<capnp::schema::CodeGeneratorRequest>().getNodes())
    if (node.getId() == type) return node.isStruct() ? Found::kStruct : Found::kOther;
  return Found::kNothing;
}

Result<void> refuse_schema(const SchemaInfo& schema, std::string_view why) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the schema \"{}\" of the state machine, {} bytes, {}; "
                          "SchemaInfo::compiled is what `capnp compile -o- FILE.capnp` "
                          "writes, or empty",
                          schema.name, schema.compiled.size(), why));
}

Result<void> check_map_names_differ(const StateMachine& machine) {
  const auto* const maps = dynamic_cast<const RecordMaps*>(&machine);
  if (maps == nullptr) return ok();
  std::set<std::string> seen;
  for (const detail::RecordTable* map : detail::MapSet::of(*maps).maps())
    if (!seen.insert(map->name()).second)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("two maps are named {:?}: give each map and each value a name of its "
                              "own; the timers NAME have the map NAME_timers",
                              map->name()));
  return ok();
}

}  // namespace

Result<void> check_schema(const SchemaInfo& schema) {
  const std::string& compiled = schema.compiled;
  if (compiled.empty()) return ok();
  if (compiled.size() > kSchemaBytesMax)
    return refuse_schema(schema,
                         fmt::format("is too large: the limit is {} bytes", kSchemaBytesMax));
  if (compiled.size() % sizeof(capnp::word) != 0 ||
      load_as<std::uint32_t>(as_bytes(compiled)) >= kSegmentsMax)
    return refuse_schema(schema, "is no compiled schema");
  auto words = kj::heapArray<capnp::word>(compiled.size() / sizeof(capnp::word));
  std::memcpy(words.asBytes().begin(), compiled.data(), compiled.size());
  try {
    switch (find_type(words, schema.transaction_type)) {
      case Found::kStruct:
        return ok();
      case Found::kOther:
        return refuse_schema(schema,
                             fmt::format("has the transaction_type {:#018x}, which is no struct",
                                         schema.transaction_type));
      case Found::kNothing:
        break;
    }
  } catch (const kj::Exception& error) {
    return refuse_schema(schema, fmt::format("is no compiled schema: {}", cause_of(error)));
  }
  return refuse_schema(
      schema, fmt::format("does not have the transaction_type {:#018x}", schema.transaction_type));
}

Result<void> check_program(const StateMachine& machine) {
  const Versions versions = machine.versions();
  if (versions.oldest == 0 || versions.oldest > versions.newest)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the state machine runs the versions {} to {}; the oldest must be at "
                            "least 1, and at most the newest",
                            versions.oldest, versions.newest));
  for (const detail::TimerSet* set : detail::TimerSet::all_of(machine))
    if (set->name().size() > 57 ||
        set->name().find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string::npos)
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("timers are named {:?}; expected up to 57 bytes of [a-z0-9_]", set->name()));
  TRY(check_map_names_differ(machine));
  return check_schema(machine.schema());
}

}  // namespace varve
