// What a RecordMap shares with its indexes, and with RecordValue.
#pragma once

#include <capnp/blob.h>

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "varve/detail/key_reads.h"
#include "varve/detail/map_usage.h"
#include "varve/detail/owned_key.h"
#include "varve/record_section.h"

namespace varve::detail {

// Only the bytes of these texts are known to outlive them. A derived class may have a buffer.
template <typename T>
concept TextView = std::same_as<T, capnp::Text::Reader> || std::same_as<T, kj::StringPtr> ||
    std::same_as<T, std::string_view>;
// Refers to the program's function, as an argument.
template <typename Builder>
struct ChangeOf {
  template <std::invocable<Builder> Change>
  ChangeOf(Change&& change) : call(std::ref(change)) {}  // NOLINT(*-explicit-*,*-forwarding-*)
  std::function<void(Builder)> call;
};
// The key of a RecordValue.
enum class OnlyKey : std::uint8_t {};

// What a map asks of each of its indexes (varve/record_index.h). `All` is its Records.
template <typename All>
class MapIndex {
 public:
  // Null: there was no such record before, or there is none now. Only this first step calls the
  // program's key function, and it changes no entry. update() follows unless some index throws.
  virtual void prepare_update(const typename All::Reader* /*before*/,
                              const typename All::Reader* /*now*/) {}
  // If the key has a text, both records are the map's own copies, and `before` is freed afterwards.
  virtual void update(const typename All::Key& key, std::optional<Bytes> before,
                      std::optional<Bytes> now) = 0;
  // Comes before the map drops all of its records. rebuild() follows unless some index throws.
  virtual void drop_entries() {}
  virtual void rebuild() = 0;
  virtual void reclaim_entries(std::size_t /*objects_max*/) {}
  virtual MapUsage usage_of_entries() const { return {}; }
  // Null: no view reads it, and it is the only index.
  virtual std::unique_ptr<const FrozenSection> freeze(const All& records, StrayReads& strays) = 0;

 protected:
  ~MapIndex() = default;
};

template <typename Given>
std::optional<OwnedKey<Given>> key_in_index(const Given& given) {
  return owned(given);
}
template <typename Given>
std::optional<OwnedKey<Given>> key_in_index(const std::optional<Given>& given) {
  return given ? key_in_index(*given) : std::nullopt;
}

}  // namespace varve::detail
