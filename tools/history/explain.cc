#include "tools/history/explain.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/wall_time.h"
#include "tools/history/history_index.h"
#include "tools/history/past_state.h"
#include "tools/history/state_schema.h"
#include "tools/view/control_printer.h"
#include "tools/view/filter_check.h"
#include "tools/view/frame_printer.h"
#include "tools/view/view_options.h"

namespace varve {
namespace {

// Prints the changes that `explain` finds: for people, or as JSON Lines
// (docs/reference/history.md).

using RecordCopy = std::optional<std::vector<std::byte>>;  // nullopt: there is no such record

struct RecordChange {
  std::string key;
  std::uint64_t record_type = 0;
  RecordCopy before;
  RecordCopy after;
  TxId txid;
  std::optional<FrameHeader> frame;  // nullopt: the oldest state that is kept has the record
  std::vector<std::byte> transaction;
  std::string submitter{};
};

class ChangePrinter {
 public:
  // All of them outlive it.
  ChangePrinter(const StateSchema& schema, const HistoryIndex& index, const ViewOptions& options,
                TextSink& out)
      : schema_(schema), index_(index), options_(options), out_(out) {}

  // Whether --where wants the transaction of this change.
  bool wants(const RecordChange& change) const;
  // A secret field that has changed is named, and its values stay hidden.
  void print(const RecordChange& change);

 private:
  const StateSchema& schema_;
  const HistoryIndex& index_;
  const ViewOptions& options_;
  TextSink& out_;
};

using Json = nlohmann::ordered_json;

Json tree_of(const StateSchema& schema, std::uint64_t type, Bytes record, Secrets secrets) {
  JsonWriter json;
  schema.print(type, record, secrets, json);
  return Json::parse(json.whole());
}

void write_tree(const Json& value, JsonWriter& json) {
  if (value.is_object()) {
    json.begin_object();
    for (const auto& field : value.items()) {
      json.key(field.key());
      write_tree(field.value(), json);
    }
    json.end_object();
  } else if (value.is_array()) {
    json.begin_array();
    for (const Json& element : value) write_tree(element, json);
    json.end_array();
  } else if (value.is_string()) {
    json.text(value.get_ref<const std::string&>());
  } else if (value.is_number_unsigned()) {
    json.unsigned_integer(value.get<std::uint64_t>());
  } else if (value.is_number_integer()) {
    json.integer(value.get<std::int64_t>());
  } else if (value.is_number_float()) {
    json.number(value.get<double>());
  } else if (value.is_boolean()) {
    json.boolean(value.get<bool>());
  } else {
    json.null();
  }
}

std::string json_text(const Json& value) {
  JsonWriter json;
  write_tree(value, json);
  return json.whole();
}

// A value of a record, twice. Both are nullptr when the record does not have it.
struct FieldValue {
  const Json* shown = nullptr;
  const Json* real = nullptr;  // with its secrets: only for comparing

  bool is_leaf() const { return shown != nullptr && !shown->is_object(); }
  FieldValue operator[](const std::string& name) const {
    if (shown == nullptr || !shown->contains(name) || !real->contains(name)) return {};
    return {&shown->at(name), &real->at(name)};
  }
};

void add_differences(const std::string& path, FieldValue from, FieldValue to, Json& fields) {
  if (from.real != nullptr && to.real != nullptr && *from.real == *to.real) return;
  if (from.is_leaf() || to.is_leaf() || to.shown == nullptr) {
    Json& field = fields.emplace_back();
    field["field"] = path;
    if (from.shown != nullptr) field["from"] = *from.shown;
    if (to.shown != nullptr) field["to"] = *to.shown;
    return;
  }
  const std::string prefix = path.empty() ? "" : path + ".";
  for (const auto& one : to.shown->items())
    add_differences(prefix + one.key(), from[one.key()], to[one.key()], fields);
  if (from.shown == nullptr) return;
  for (const auto& one : from.shown->items())
    if (!to.shown->contains(one.key()))
      add_differences(prefix + one.key(), from[one.key()], {}, fields);
}

void add_record(const StateSchema& schema, const RecordChange& change, Secrets secrets,
                Json& line) {
  line["fields"] = Json::array();
  if (!change.after) return;
  const auto tree = [&](const RecordCopy& record, Secrets how) {
    return record ? tree_of(schema, change.record_type, *record, how) : Json();
  };
  const Json before = tree(change.before, secrets);
  const Json real_before = tree(change.before, Secrets::kShow);
  const Json after = tree(change.after, secrets);
  const Json real_after = tree(change.after, Secrets::kShow);
  add_differences("", change.before ? FieldValue{&before, &real_before} : FieldValue{},
                  {&after, &real_after}, line["fields"]);
  line["record"] = after;
}

// Control characters of a user's text must not reach the terminal.
std::string unquoted(const Json& text) {
  const std::string quoted = json_text(text);
  return quoted.substr(1, quoted.size() - 2);
}

std::string headline_of(const Json& line) {
  const auto txid = line["txid"].get<std::uint64_t>();
  const std::string key = unquoted(line["key"]);
  if (!line.contains("time"))
    return fmt::format("txid {}  the oldest state that is kept\n  {} is there\n", txid, key);
  const std::string writer = unquoted(line["writer"]);
  const std::string operations = unquoted(line["operations"]);
  return fmt::format("txid {}  {}  epoch {}{}\n  {} is {}{}\n", txid, unquoted(line["time"]),
                     line["epoch"].get<std::uint64_t>(), writer.empty() ? "" : " of " + writer, key,
                     unquoted(line["change"]), operations.empty() ? "" : " by " + operations);
}

void print_for_people(const Json& line, TextSink& out) {
  out.write(headline_of(line));
  std::size_t width = 0;
  for (const Json& field : line["fields"]) width = std::max(width, unquoted(field["field"]).size());
  const bool is_new = line["change"] != "changed";
  for (const Json& field : line["fields"]) {
    const std::string from = field.contains("from") ? json_text(field["from"]) : "(not set)";
    const std::string to = field.contains("to") ? json_text(field["to"]) : "(not set)";
    if (!field.contains("from") && (to == "0" || to == "false")) continue;
    out.write(fmt::format("    {:<{}}  {}{}\n", unquoted(field["field"]), width,
                          is_new ? "" : from + " -> ", to));
  }
}

// "expiry of workers: w1, w2"
std::string cause_in_record(FrameKind kind, Bytes record) {
  if (kind != FrameKind::kExpiry) return std::string(kind_name(kind));
  constexpr std::size_t kKeysShown = 3;
  const Expiry expiry = decode_expiry(record).value_or(Expiry());
  std::string text = "expiry of " + expiry.set;
  for (std::size_t i = 0; i < std::min(kKeysShown, expiry.timers.size()); ++i)
    text += (i == 0 ? ": " : ", ") + expiry.timers[i].key;
  if (expiry.timers.size() > kKeysShown)
    text += fmt::format(" and {} more", expiry.timers.size() - kKeysShown);
  return text;
}

const char* verb_of(const RecordChange& change) {
  if (!change.frame) return "present";
  if (!change.after) return "removed";
  return change.before ? "changed" : "created";
}

bool ChangePrinter::wants(const RecordChange& change) const {
  if (!change.frame) return options_.where.empty();
  const RecordPrinter* records = schema_.printer(schema_.transaction_type(), options_.secrets);
  return transaction_fits(options_.where, records, *change.frame, change.txid, change.transaction,
                          change.submitter);
}

void ChangePrinter::print(const RecordChange& change) {
  const FrameKind kind = change.frame ? change.frame->frame_kind() : FrameKind::kData;
  Json line;
  line["txid"] = change.txid.value;
  line["key"] = change.key;
  line["change"] = verb_of(change);
  if (change.frame) {
    line["epoch"] = change.frame->epoch;
    line["time"] = to_utc(change.frame->wall_us);
    line["writer"] = index_.writer_of(Epoch{change.frame->epoch});
    if (!change.submitter.empty()) line["submitter"] = change.submitter;
    line["operations"] = kind == FrameKind::kData ? schema_.operations_of(change.transaction)
                                                  : cause_in_record(kind, change.transaction);
  }
  add_record(schema_, change, options_.secrets, line);
  if (!options_.json) return print_for_people(line, out_);
  if (change.frame) {
    JsonWriter cause;
    if (kind == FrameKind::kData)
      schema_.print(schema_.transaction_type(), change.transaction, options_.secrets, cause);
    else
      print_control(kind, change.transaction, cause);
    line["transaction"] = Json::parse(cause.whole());
    line["kind"] = kind_name(kind);
  }
  JsonWriter json(out_);
  write_tree(line, json);
  json.end_line();
}

}  // namespace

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

  void look(TxId txid, const FrameHeader* frame = nullptr, Bytes transaction = {},
            std::string_view submitter = {}) {
    for (Watched& record : records_) {
      if (record.lookup.checksum) {
        const std::uint64_t checksum = record.lookup.checksum();
        if (std::exchange(record.checksum, checksum) == checksum) continue;
      }
      const std::optional<Bytes> now = record.lookup.read();
      if (now && record.seen ? as_text(*now) == as_text(*record.seen) : !now && !record.seen)
        continue;
      RecordChange change{.key = record.key,
                          .record_type = record.lookup.record_type,
                          .txid = txid,
                          .transaction = {transaction.begin(), transaction.end()},
                          .submitter = std::string(submitter)};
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
    std::optional<std::uint64_t> checksum;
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
    watch.look(one.txid(), &frame, one.bytes(), one.submitter());
  };
  CO_TRY(co_await past.advance(look));
  watch.print_held();
  if (watch.found_any()) co_return ok();
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("the state has no record {} from txid {} to txid {}",
                             fmt::join(question.keys, " or "), base.value, target.value));
}

}  // namespace varve
