#include "tools/history/state_schema.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/control.h"
#include "tools/view/record_field.h"

namespace varve {

Result<StateSchema> StateSchema::of(const SchemaInfo& info) {
  StateSchema schema;
  schema.known_ = true;
  if (info.compiled.empty()) return schema;
  schema.transaction_type_ = info.transaction_type;
  ASSIGN_OR_RETURN(schema.compiled_, CompiledSchema::load(as_bytes(info.compiled)));
  return schema;
}

StateSchema StateSchema::of_segment(TransactionCursor opening) {
  if (!opening.next()) return {};
  const Result<SegmentStart> start = decode_segment_start(opening.bytes());
  if (!start) return {};
  return of({start->schema, start->transaction_type}).value_or(StateSchema());
}

const RecordPrinter* StateSchema::printer(std::uint64_t type, Secrets secrets) const {
  const auto [entry, is_new] = printers_.try_emplace({type, secrets});
  if (is_new && compiled_ != nullptr) {
    const auto found = compiled_->struct_type(type);
    if (found) entry->second.emplace(compiled_.get(), *found, secrets);
  }
  return entry->second ? &*entry->second : nullptr;
}

void StateSchema::print(std::uint64_t type, Bytes record, Secrets secrets, JsonWriter& json) const {
  print_record_field(printer(type, secrets), known_ && type == 0, secrets, record, json);
}

std::string StateSchema::operations_of(Bytes transaction) const {
  const RecordPrinter* reader = printer(transaction_type_, Secrets::kHide);
  std::vector<std::string> names;
  const auto add = [&](std::string_view name, std::uint64_t) {
    if (std::ranges::find(names, name) == names.end()) names.emplace_back(name);
  };
  if (reader == nullptr || !reader->each_operation(transaction, add)) return "";
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace varve
