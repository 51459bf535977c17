#include "tools/history/browser_rows.h"

#include <algorithm>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "tools/view/control_printer.h"
#include "tools/view/filter_check.h"
#include "tools/view/frame_printer.h"
#include "tools/view/record_values.h"

namespace varve {

namespace {

bool record_fits(const RecordPrinter* printer, Bytes record, const Filter& where) {
  if (where.empty()) return true;
  FilterSubject subject;
  return printer != nullptr && add_values(*printer, record, where, subject) &&
         where.matches(subject);
}

class LogRows {
 public:
  LogRows(const BrowserQuery& query, TextSink& out)
      : options_{.from = query.from.txid.value_or(TxId()), .where = query.where},
        left_(query.rows),
        filter_(options_, out),
        json_(out) {}

  // Returns false when the page is full.
  Result<bool> take(const FrameView& frame) {
    const FrameHeader& header = *frame.header;
    if (header.rolls()) {
      schema_ = StateSchema::of_segment(frame.transactions());
      if (!options_.where.empty()) TRY(filter_.begin_segment(frame));
    }
    repeats_.begin_frame(header);
    for (TransactionCursor one = frame.transactions(); left_ > 0 && one.next();) {
      const bool had_effect = !one.id() || repeats_.had_effect(*one.id());
      if (!options_.wants(one.txid())) continue;
      if (!filter_.fits(header, one)) continue;
      print(header, one, had_effect);
      --left_;
    }
    return left_ > 0;
  }

 private:
  void print(const FrameHeader& header, const TransactionCursor& transaction, bool had_effect) {
    json_.begin_object();
    json_.field("txid", transaction.txid().value);
    json_.field("epoch", header.epoch);
    json_.field("time", to_utc(header.wall_us));
    json_.field("kind", kind_name(header.frame_kind()));
    json_.key("transaction");
    if (header.frame_kind() == FrameKind::kData) {
      schema_.print(schema_.transaction_type(), transaction.bytes(), Secrets::kHide, json_);
      json_.field("operations", schema_.operations_of(transaction.bytes()));
    } else {
      print_control(header.frame_kind(), transaction.bytes(), json_);
    }
    print_submission(transaction, had_effect, json_);
    json_.end_object();
    json_.end_line();
  }

  const ViewOptions options_;
  std::uint64_t left_;
  FramePrinter filter_;
  StateSchema schema_;
  RepeatFinder repeats_;
  JsonWriter json_;
};

}  // namespace

Result<void> print_record_rows(const StateSections& state, const StateSchema& schema, TxId txid,
                               const BrowserQuery& query, TextSink& out) {
  const std::vector<SectionInfo> sections = state.list();
  const auto section = std::ranges::find(sections, query.section, &SectionInfo::name);
  if (section == sections.end())
    return fail(ErrorCode::kNotFound, "the state has no section " + query.section);
  const RecordPrinter* printer = schema.printer(section->record_type, Secrets::kHide);
  FilterCheck filter(query.where);
  if (printer != nullptr) filter.add_fields(*printer);
  TRY(filter.result());
  JsonWriter json(out);
  json.begin_object();
  json.field("txid", txid.value);
  json.begin_array("records");
  std::uint64_t matches = 0;
  state.read(query.section, [&](Bytes record) {
    if (!record_fits(printer, record, query.where)) return;
    if (matches >= query.skip && matches - query.skip < query.rows)
      schema.print(section->record_type, record, Secrets::kHide, json);
    ++matches;
  });
  json.end_array();
  json.field("matches", matches);
  json.end_object();
  json.end_line();
  return ok();
}

Task<Result<void>> print_log_rows(KeptHistory& history, const BrowserQuery& query, TextSink& out) {
  const std::vector<std::string> places(1, history.place().log);
  CO_TRY(co_await check_log_filter(history.viewer().seams(), places, query.where, Secrets::kHide));
  BrowserQuery wanted = query;
  if (const auto from_us = query.from.wall_us) {
    // A frame of exactly that time belongs to the rows.
    CO_ASSIGN_OR_RETURN(const TimeBorder border,
                        co_await history.border_at(std::max<std::uint64_t>(*from_us, 1) - 1));
    wanted.from.txid = border.lowest().next();
  }
  if (!wanted.from.txid) wanted.from.txid = history.index().end();
  LogRows rows(wanted, out);
  const KeptHistory::Visit visit = [&](const FrameView& frame) { return rows.take(frame); };
  const TxId from = wanted.from.txid.value_or(TxId());
  co_return co_await history.read(from, visit);
}

}  // namespace varve
