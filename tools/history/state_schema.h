// Prints the transactions and the records of one state machine, by its schema.
// Threads: one at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "editlog/format/frame.h"
#include "library/json/record_printer.h"
#include "varve/state_machine.h"

namespace varve {

class StateSchema {
 public:
  // Without a schema any byte may be a secret.
  StateSchema() = default;
  static Result<StateSchema> of(const SchemaInfo& info);
  // Of the first frame of a segment. When that has no usable schema, all bytes are hidden.
  static StateSchema of_segment(TransactionCursor opening);

  std::uint64_t transaction_type() const { return transaction_type_; }
  // nullptr: the schema has no such struct.
  const RecordPrinter* printer(std::uint64_t type, Secrets secrets) const;
  void print(std::uint64_t type, Bytes record, Secrets secrets, JsonWriter& json) const;
  // "storeAttempt, updateApplication": each name once. Empty when the schema names none.
  std::string operations_of(Bytes transaction) const;

 private:
  bool known_ = false;
  std::uint64_t transaction_type_ = 0;
  std::unique_ptr<CompiledSchema> compiled_;
  mutable std::map<std::pair<std::uint64_t, Secrets>, std::optional<RecordPrinter>> printers_;
};

}  // namespace varve
