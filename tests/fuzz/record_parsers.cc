// Entry points for compiled schemas, for the records that they print, and for the resource
// manager's transactions.
#include <sys/time.h>

#include <array>
#include <nlohmann/json.hpp>

#include "base/check.h"
#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "library/records/message_shape.h"
#include "library/rm/rm_schema.h"
#include "library/rm/transaction_decoder.h"
#include "rm/rm.capnp.h"
#include "tests/fuzz/entry_points.h"
#include "tests/fuzz/exact_bytes.h"
#include "tests/tools/observatory.h"

namespace varve::fuzz {

namespace {

const CompiledSchema& sound_schema(std::string_view compiled) {
  auto loaded = CompiledSchema::load(as_bytes(compiled));
  CHECK(loaded.has_value(), loaded.error().text());
  return *loaded->release();  // kept until the process ends
}

// A small record can have millions of default values. The time that the parser of the test needs
// for them is no hang of the printer, so the watchdog pauses.
bool is_json(std::string_view text) {
  itimerval left{};
  const itimerval off{};
  ::setitimer(ITIMER_REAL, &off, &left);
  const bool is_valid = nlohmann::json::accept(text);
  ::setitimer(ITIMER_REAL, &left, nullptr);
  return is_valid;
}

// Checks that a printed record is valid JSON, with and without secrets.
bool print(const CompiledSchema& schema, std::uint64_t type_id, Bytes record) {
  const auto type = schema.struct_type(type_id);
  if (!type) return false;
  bool printed = false;
  for (const Secrets secrets : {Secrets::kShow, Secrets::kHide}) {
    JsonWriter json;
    printed = RecordPrinter(&schema, *type, secrets).print(record, json).has_value();
    if (printed) CHECK(is_json(json.whole()), json.whole());
  }
  return printed;
}

// Checks that the shape has words for exactly the records that do not fit.
void judge(const std::shared_ptr<const MessageShape>& shape, Bytes record) {
  if (shape != nullptr)
    CHECK((shape->fit_of(record) == Fit::kFits) == shape->misfit_of(record).empty());
}

constexpr std::uint64_t kRmTransaction = capnp::typeId<schema::rm::Transaction>();

}  // namespace

bool run_schema(Bytes input) {
  static const testing::RecordBytes night = testing::make_full_night();
  const ExactBytes bytes(input);
  for (const std::uint64_t type : {testing::kNightType, kRmTransaction})
    judge(MessageShape::of(as_text(bytes.bytes()), type), night.bytes());
  const auto schema = CompiledSchema::load(bytes.bytes());
  if (!schema) return false;
  const bool nights = print(**schema, testing::kNightType, night.bytes());
  const bool transactions = print(**schema, kRmTransaction, night.bytes());
  return nights || transactions;
}

bool run_record(Bytes input) {
  static const CompiledSchema& observatory = sound_schema(testing::observatory_schema());
  static const CompiledSchema& resource_manager = sound_schema(rm_schema());
  static const std::array shapes{
      MessageShape::of(testing::observatory_schema(), testing::kNightType),
      MessageShape::of(rm_schema(), kRmTransaction)};
  const ExactBytes bytes(input);
  for (const auto& shape : shapes) judge(shape, bytes.bytes());
  const bool night = print(observatory, testing::kNightType, bytes.bytes());
  const bool transaction = print(resource_manager, kRmTransaction, bytes.bytes());
  return night || transaction;
}

bool run_operations(Bytes input) {
  const ExactBytes bytes(input);
  TransactionDecoder decoder;
  return !decoder.decode(bytes.bytes());
}

}  // namespace varve::fuzz
