// Prints the transactions of frames, one line each: as JSON Lines, or in columns.
//
//   {"txid":2,"epoch":1,"time":"2024-02-29T23:59:59.000000Z","kind":"data","transaction":{...}}
//
// kind_name() has the kinds of control frames.
// A numbered transaction also has "client" and "number", and "repeat" when it had no effect.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/text/json_writer.h"
#include "editlog/format/repeat_finder.h"
#include "editlog/segment/frame_reader.h"
#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "tools/view/view_options.h"

namespace varve {

// Whether `where` wants this transaction. Without `records` it has no fields.
bool transaction_fits(const Filter& where, const RecordPrinter* records, const FrameHeader& header,
                      TxId txid, Bytes transaction, std::string_view submitter);

// Adds "submitter", and "client", "number" and "repeat" for a numbered transaction.
void print_submission(const TransactionCursor& transaction, bool had_effect, JsonWriter& json);

class FramePrinter {
 public:
  FramePrinter(const ViewOptions& options, TextSink& out)
      : options_(options), out_(out), json_(out) {}

  // Reads the schema from a segment's first frame. After an error, data is printed as bytes.
  Result<void> begin_segment(const FrameView& first);
  // Prints the transactions from --from to --to that fit --where. Without --json the first call
  // also prints the names of the columns.
  void print(const FrameView& frame);

  // Number of transactions of this segment that the schema could not decode.
  std::uint64_t undecoded() const { return undecoded_; }
  // Whether --where wants this transaction.
  bool fits(const FrameHeader& header, const TransactionCursor& one) const;
  // nullptr: no schema describes the transactions of this segment.
  const RecordPrinter* records() const { return records_ ? &*records_ : nullptr; }
  bool has_secrets() const { return schema_ != nullptr && schema_->has_secrets(); }

 private:
  void print_json(const FrameHeader& header, const TransactionCursor& one, bool had_effect,
                  std::string_view time, const JsonWriter& body);
  void print_text(const FrameHeader& header, TxId txid, bool had_effect, std::string_view time,
                  const JsonWriter& body);

  const ViewOptions& options_;
  TextSink& out_;
  bool opaque_ = false;
  std::unique_ptr<CompiledSchema> schema_;
  std::optional<RecordPrinter> records_;
  JsonWriter json_;
  RepeatFinder repeats_;
  bool titled_ = false;
  std::uint64_t undecoded_ = 0;
};

}  // namespace varve
