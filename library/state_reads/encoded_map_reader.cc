// A MapReader for a map of a binding.
#include <fmt/format.h>

#include <bit>
#include <limits>
#include <optional>

#include "base/fields.h"
#include "base/result.h"
#include "library/json/any_bytes.h"
#include "library/json/element.h"
#include "library/state_reads/map_reader.h"

namespace varve {
namespace {

using Codec = EncodedMaps::Codec;

// Codec.java stores an integer with its highest byte first, and with its sign flipped.
template <typename Number>
std::optional<std::string> encoded_integer(std::string_view text) {
  return number_from_text<Number>(text).transform([](Number number) {
    const Number stored = std::byteswap(number ^ std::numeric_limits<Number>::min());
    return std::string(as_text(bytes_of(stored)));
  });
}

template <typename Number>
Number decoded_integer(Bytes bytes) {
  return std::byteswap(load_as<Number>(bytes)) ^ std::numeric_limits<Number>::min();
}

std::optional<std::int64_t> integer_in(Codec codec, Bytes bytes) {
  if (codec == Codec::kLong && bytes.size() == 8) return decoded_integer<std::int64_t>(bytes);
  if (codec == Codec::kInteger && bytes.size() == 4) return decoded_integer<std::int32_t>(bytes);
  return std::nullopt;
}

class EncodedMapReader final : public MapReader {
 public:
  EncodedMapReader(const EncodedMaps& state, const StateView& view, std::size_t map,
                   const state_wire::Question& question)
      : state_(state), view_(view), place_(map), question_(question) {}

  Result<std::uint64_t> size() override {
    ASSIGN_OR_RETURN(const std::string fields, state_.entries(view_, place_, {}, 0));
    return FieldReader(fields).number();
  }

  Result<void> find(std::string_view key, const Visit& visit) override {
    ASSIGN_OR_RETURN(const std::string wanted, typed_key(key));
    return scan_from(wanted, [&](StoredRecord stored) -> Result<bool> {
      return as_text(stored.key) == wanted ? visit(stored) : false;
    });
  }

  Result<void> scan(std::string_view position, const Visit& visit) override {
    if (position.empty()) return scan_from("", visit);
    ASSIGN_OR_RETURN(const std::string after, typed_key(position.substr(1)));
    return scan_from(after + '\0', visit);
  }

  std::string position_of(StoredRecord stored) override {
    return kPositionOfKey + typed_text(stored.key);
  }

  Result<void> show(StoredRecord stored, KeyedRecord& shown) override {
    if (question_.form == RecordForm::kBytes)
      shown = {typed_text(stored.key), std::string(as_text(stored.record))};
    else
      shown = {json_of(map_.keys, stored.key), json_of(map_.values, stored.record)};
    return ok();
  }

 private:
  Result<void> scan_from(std::string from, const Visit& visit) {
    constexpr std::uint32_t kEntriesOfCallMax = 4096;
    // The first calls are small, because the caller may want only one entry.
    for (std::uint32_t count = 1;; count = std::min(16 * count, kEntriesOfCallMax)) {
      ASSIGN_OR_RETURN(const std::string fields,
                       state_.entries(view_, place_, as_bytes(from), count));
      FieldReader in(fields);
      in.number();
      if (!in.has_more()) return ok();
      while (in.has_more()) {
        const StoredRecord stored{as_bytes(in.bytes()), as_bytes(in.bytes())};
        ASSIGN_OR_RETURN(const bool goes_on, visit(stored));
        if (!goes_on) return ok();
        from.assign(as_text(stored.key)).push_back('\0');
      }
    }
  }

  std::string typed_text(Bytes key) const {
    if (const auto number = integer_in(map_.keys, key)) return std::to_string(*number);
    return map_.keys == Codec::kString ? std::string(as_text(key)) : hex_of(key);
  }

  Result<std::string> typed_key(std::string_view text) const {
    std::optional<std::string> key(text);
    if (map_.keys == Codec::kBytes) key = bytes_from_hex(text);
    if (map_.keys == Codec::kLong) key = encoded_integer<std::int64_t>(text);
    if (map_.keys == Codec::kInteger) key = encoded_integer<std::int32_t>(text);
    if (key) return *key;
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("{:?} does not fit the keys of {}: expected {}", text.substr(0, 100), map_.name,
                    map_.keys == Codec::kBytes ? "hexadecimal digits" : "an integer"));
  }

  std::string json_of(Codec codec, Bytes bytes) const {
    return json_for(question_, [&](JsonWriter& json) {
      if (const auto number = integer_in(codec, bytes)) return json.integer(*number);
      if (codec == Codec::kString) return write_any_text(as_text(bytes), json);
      json.hex(bytes);
    });
  }

  const EncodedMaps& state_;
  const StateView& view_;
  const std::size_t place_;
  const EncodedMaps::Map& map_ = state_.maps().at(place_);
  const state_wire::Question& question_;
};

}  // namespace

std::unique_ptr<MapReader> read_encoded_map(const EncodedMaps& state, const StateView& view,
                                            std::size_t map, const state_wire::Question& question) {
  return std::make_unique<EncodedMapReader>(state, view, map, question);
}

}  // namespace varve
