// The questions about the records and the changes of a state, and their answers:
// docs/internals/change-protocol.md. Each travels as the bytes of a query, in the encoding of
// base/fields.h. Java's client reads and writes the same bytes.
//
// Errors: no decoder trusts its input.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "varve/changes.h"
#include "varve/record_page.h"

namespace varve::state_wire {

inline constexpr std::chrono::seconds kWaitMax{20};

struct Question {
  enum class Kind : std::uint8_t { kMaps, kRecord, kPage, kChanges };

  Kind kind = Kind::kMaps;
  RecordForm form = RecordForm::kBytes;
  bool quotes_large_integers = true;  // in JSON; see JsonWriter
  std::vector<std::string> maps{};    // kRecord and kPage have exactly one
  std::optional<std::string> key{};   // of kRecord; a page begins behind it
  std::string token{};                // RecordPage::next, or ChangeBatch::cursor
  std::uint64_t limit = 1;            // of a page
  std::chrono::milliseconds wait{0};  // for a change
};

std::string encode(const Question& question);
// kInvalidArgument: the question is malformed, or is beyond a limit.
Result<Question> decode_question(std::string_view bytes);

// The answer to kMaps has the name and the size of each map. That to kRecord and kPage has `next`,
// and then each key with its record. That to kChanges is a head and a body, which these write:
void write_head(FieldWriter& out, const ChangeBatch& batch);
void write_transaction(FieldWriter& out, TxId txid, bool is_copy, std::uint64_t wall_us,
                       std::string_view submitter);
void write_change(FieldWriter& out, std::string_view map, const KeyedRecord& shown, bool is_erased);

// kDamaged: the answer is malformed.
Result<MapList> decode_maps(const Answer& answer);
Result<RecordPage> decode_page(const Answer& answer);
Result<ChangeBatch> decode_changes(std::string_view bytes);
// Leaves the transactions out.
ChangeBatch read_head(FieldReader& in);

}  // namespace varve::state_wire
