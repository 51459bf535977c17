#include "tools/history/explain.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <deque>
#include <utility>

#include "base/result.h"
#include "tools/history/change_printer.h"
#include "tools/history/past_state.h"
#include "tools/view/filter_check.h"

namespace varve {

namespace {

// Remembers some records of a state, and prints them when they differ from the last look.
class RecordWatch {
 public:
  RecordWatch(Viewer& viewer, ChangePrinter& printer, std::optional<std::uint64_t> last)
      : viewer_(viewer), printer_(printer), last_(last) {}

  Result<void> add(const RecordFinder& find, const std::string& key) {
    if (!find)
      return fail(ErrorCode::kInvalidArgument,
                  "this program knows no keys; give a RecordFinder to varve::history_main()");
    ASSIGN_OR_RETURN(RecordLookup lookup, find(key));
    records_.push_back({key, std::move(lookup)});
    return ok();
  }

  void look(TxId txid, const FrameHeader* frame = nullptr, Bytes transaction = {}) {
    for (Watched& record : records_) {
      const std::optional<Bytes> now = record.lookup.read();
      if (now && record.seen ? as_text(*now) == as_text(*record.seen) : !now && !record.seen)
        continue;
      RecordChange change{.key = record.key,
                          .record_type = record.lookup.record_type,
                          .txid = txid,
                          .transaction = {transaction.begin(), transaction.end()}};
      if (frame != nullptr) change.frame = *frame;
      if (now) change.after.emplace(now->begin(), now->end());
      change.before = std::exchange(record.seen, change.after);
      found_any_ = true;
      if (!printer_.wants(change)) continue;
      held_.push_back(std::move(change));
      if (!last_) print_held();
      if (last_ && held_.size() > *last_) held_.pop_front();
    }
  }

  void print_held() {
    viewer_.progress("");
    for (; !held_.empty() && !viewer_.done(); held_.pop_front()) printer_.print(held_.front());
    held_.clear();
  }

  bool found_any() const { return found_any_; }

 private:
  struct Watched {
    std::string key;
    RecordLookup lookup;
    RecordCopy seen;
  };

  Viewer& viewer_;
  ChangePrinter& printer_;
  const std::optional<std::uint64_t> last_;
  std::vector<Watched> records_;
  std::deque<RecordChange> held_;
  bool found_any_ = false;
};

}  // namespace

std::vector<std::string> split_keys(const std::vector<std::string>& words,
                                    const RecordFinder& find) {
  std::vector<std::string> keys;
  for (const std::string& word : words) {
    std::vector<std::string> pieces(1);
    for (const char c : word) {
      if (c != ',') {
        pieces.back() += c;
      } else if (pieces.back().ends_with('\\')) {
        pieces.back().back() = c;
      } else {
        pieces.emplace_back();
      }
    }
    const std::size_t before = keys.size();
    for (const std::string& piece : pieces) {
      if (piece.empty()) continue;
      if (find && keys.size() > before && !find(piece) && find(keys.back() + "," + piece)) {
        keys.back() += "," + piece;
      } else {
        keys.push_back(piece);
      }
    }
  }
  return keys;
}

Task<Result<void>> explain_records(KeptHistory& history, const LinkedState& state,
                                   ExplainQuestion question, TextSink& out) {
  const ViewOptions& options = history.viewer().options();
  CO_ASSIGN_OR_RETURN(const auto schema, StateSchema::of(state.machine.schema()));
  ChangePrinter printer(schema, history.index(), options, out);
  RecordWatch watch(history.viewer(), printer, question.last);
  CO_TRY(check_machine_fits(history, state.machine));
  FilterCheck filter(options.where);
  filter.add_transactions(schema.printer(schema.transaction_type(), options.secrets));
  CO_TRY(filter.result());
  for (const std::string& key : question.keys) CO_TRY(watch.add(state.find, key));

  CO_ASSIGN_OR_RETURN(const TxId target, co_await history.txid_at(question.to));
  PastState past(history, state.machine, target);
  CO_ASSIGN_OR_RETURN(const TxId base, co_await past.load(PastState::Base::kOldest));
  watch.look(base);
  const PastState::Applied look = [&](const FrameHeader& frame, const TransactionCursor& one) {
    watch.look(one.txid(), &frame, one.bytes());
  };
  CO_TRY(co_await past.advance(look));
  watch.print_held();
  if (watch.found_any()) co_return ok();
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("the state has no record {} from txid {} to txid {}",
                             fmt::join(question.keys, " or "), base.value, target.value));
}

}  // namespace varve
