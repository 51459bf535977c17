// What stands behind a RecordMap and its indexes, whatever its records and keys are.
#pragma once

#include <capnp/any.h>
#include <capnp/message.h>
#include <capnp/schema.h>

#include <concepts>
#include <cstddef>
#include <string>
#include <type_traits>

#include "varve/detail/key_parts.h"
#include "varve/detail/message_check.h"
#include "varve/detail/record_source.h"
#include "varve/state_machine.h"

namespace varve {

class RecordMaps;

namespace detail {

class RecordTable;

const StateMachine& machine_of(const RecordMaps& state);

// Refers to the program's function, which changes the root of a message.
struct RecordChange {
  void* object;
  void (*function)();  // instead of an object
  void (*call)(const RecordChange& change, capnp::MessageBuilder& message);
};

// A RecordChange as an argument.
template <typename Record>
struct ChangeOf : RecordChange {
  template <typename Given, typename Change = std::remove_reference_t<Given>>
  // NOLINTNEXTLINE(*-explicit-*,*-forwarding-*,*-missing-std-forward)
  ChangeOf(Given&& change) : RecordChange() {
    constexpr bool kTakesBuilder = std::is_invocable_v<Change&, typename Record::Builder>;
    static_assert(kTakesBuilder,
                  "take the record's Builder by value, as in [](Job::Builder job) { ... }");
    if constexpr (std::is_function_v<Change>)
      function = reinterpret_cast<void (*)()>(&change);
    else
      object = const_cast<std::remove_const_t<Change>*>(__builtin_addressof(change));
    if constexpr (kTakesBuilder) call = call_as<Change>;
  }

 private:
  template <typename Change>
  static void call_as(const RecordChange& change, capnp::MessageBuilder& message) {
    if constexpr (std::is_function_v<Change>)
      (void)reinterpret_cast<Change*>(change.function)(message.getRoot<Record>());
    else if constexpr (std::is_member_function_pointer_v<Change>)
      (void)(message.getRoot<Record>().**static_cast<Change*>(change.object))();
    else
      (void)(*static_cast<Change*>(change.object))(message.getRoot<Record>());
  }
};

class MapOfRecords {
 public:
  MapOfRecords(RecordMaps& state, const std::string& name, const MessageCheck& records,
               const KeyFunction& key, bool is_value);
  MapOfRecords(const MapOfRecords&) = delete;
  ~MapOfRecords();

  // The functions of RecordMap. The change of a RecordValue begins with an empty record.
  void put(capnp::AnyStruct::Reader record, const RecordChange* change);
  void put_canonical(Bytes record);
  bool change(const KeyParts& key, const RecordChange& change);
  bool erase(const KeyParts& key);
  void clear();

  const RecordSource& source() const;
  const RecordSource& add_index(const KeyFunction& key);
  const StateMachine& machine() const;
  // `index` is that of a KeySource.
  const FrozenReader& in(const StateView& view, std::size_t index) const;
  RecordTable& table() const { return *table_; }

 private:
  RecordTable* const table_;  // a unique_ptr would make code in each program
};

}  // namespace detail
}  // namespace varve
