// Calls the key function of a RecordMap or a RecordIndex for the library.
#pragma once

#include <capnp/message.h>

#include <optional>
#include <type_traits>

#include "varve/detail/map_iterator.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/plain_key.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

// Precondition: a record that is in a map was checked, or was made by the library.
template <typename Reader>
Reader read_record(const capnp::word* record) {
  return capnp::readMessageUnchecked<typename Reader::Reads>(record);
}

template <typename Given>
void give_key(const Given& given, KeySink& sink) {
  if constexpr (PlainKey<OwnedKey<Given>>) {
    KeyParts parts;
    detail::add_plain(parts, given);
    sink.take(parts);
  } else if constexpr (std::is_same_v<OwnedKey<Given>, Given>) {
    sink.take(detail::parts_of_object(given));
  } else {
    sink.take(detail::parts_of_object(detail::owned(given)));
  }
}

// The function of an index leaves a record out by std::nullopt.
template <typename Given>
struct KeyInIndex {
  using Key = OwnedKey<Given>;
  static void give(const Given& given, KeySink& sink) { detail::give_key(given, sink); }
};
template <typename Given>
struct KeyInIndex<std::optional<Given>> {
  using Inner = KeyInIndex<std::remove_cv_t<Given>>;
  using Key = typename Inner::Key;
  static void give(const std::optional<Given>& given, KeySink& sink) {
    if (given) Inner::give(*given, sink);
  }
};

// A KeyOfRecord. `kGive` gets the result of `key_of`.
template <typename Reader, auto key_of, auto kGive>
void key_of_record(const capnp::AnyStruct::Reader& any, KeySink& sink) {
  Reader record = any.as<typename Reader::Reads>();
  if constexpr (std::is_member_function_pointer_v<decltype(key_of)>)
    kGive((record.*key_of)(), sink);
  else
    kGive(key_of(record), sink);
}

// `Readers` has a protected constructor that takes a RecordSource.
template <typename Readers>
struct FrozenAs final : FrozenReader, Readers {
  explicit FrozenAs(const RecordSource& source) : Readers(source) {}
  static FrozenReader* make(const RecordSource& source) { return new FrozenAs(source); }
};

}  // namespace varve::detail
