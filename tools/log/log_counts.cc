#include <fmt/format.h>

#include <cctype>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/utf8.h"
#include "base/text/wall_time.h"
#include "editlog/format/control.h"
#include "tools/log/commands.h"
#include "tools/log/wanted_frames.h"
#include "tools/view/control_printer.h"
#include "tools/view/frame_printer.h"
#include "tools/view/viewer.h"

namespace varve {
namespace {

// Prints rows of numbers and texts: in columns, or as JSON Lines that name their table.
class CountTable {
 public:
  struct Column {
    std::string name;
    int width = 14;  // below 0: the cells stand at the left
  };
  using Cell = std::variant<std::uint64_t, std::string>;

  CountTable(Viewer& viewer, std::string name, std::vector<Column> columns)
      : viewer_(viewer), name_(std::move(name)), columns_(std::move(columns)) {}

  // A table without rows prints nothing. Precondition: there is one cell for each column.
  void print(const std::vector<Cell>& row);

 private:
  void print_text(const std::vector<Cell>& row);

  Viewer& viewer_;
  std::string name_;
  std::vector<Column> columns_;
  bool titled_ = false;
};

void CountTable::print(const std::vector<Cell>& row) {
  if (viewer_.options().json) {
    JsonWriter json(viewer_.out());
    json.begin_object();
    json.field("table", name_);
    for (std::size_t i = 0; i < row.size(); ++i)
      std::visit([&](const auto& value) { json.field(columns_[i].name, value); }, row[i]);
    json.end_object();
    return json.end_line();
  }
  if (!std::exchange(titled_, true)) {
    viewer_.out().write(fmt::format("\n{}:\n", name_));
    std::vector<Cell> titles;
    for (Column column : columns_) {
      for (char& c : column.name) c = c == '_' ? ' ' : static_cast<char>(std::toupper(c));
      titles.emplace_back(column.name);
    }
    print_text(titles);
  }
  print_text(row);
}

void CountTable::print_text(const std::vector<Cell>& row) {
  std::string line;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const std::string text =
        std::visit([](const auto& value) { return escaped(fmt::to_string(value)); }, row[i]);
    const int width = columns_[i].width;
    line +=
        width < 0 ? fmt::format("  {:<{}}", text, -width) : fmt::format("  {:>{}}", text, width);
  }
  line.erase(line.find_last_not_of(' ') + 1);
  viewer_.out().write(line + "\n");
}

}  // namespace

namespace {

constexpr std::uint64_t kSecondUs = 1'000'000;
constexpr std::uint64_t kMinuteUs = 60 * kSecondUs;
constexpr std::size_t kHighestKept = 5;

struct Tally {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;

  void add(std::uint64_t size) {
    ++count;
    bytes += size;
  }
};

struct EpochTally : Tally {
  TxId first;
  TxId last;
  std::uint64_t first_wall_us = 0;
};

struct NotedTxid {
  TxId txid;
  std::string text;
};
using Highest = std::multimap<std::uint64_t, NotedTxid, std::greater<>>;

void keep_if_high(Highest& highest, std::uint64_t value, TxId txid, std::string_view text) {
  if (highest.size() == kHighestKept) {
    if (value <= highest.rbegin()->first) return;
    highest.erase(std::prev(highest.end()));
  }
  highest.emplace(value, NotedTxid{txid, std::string(text)});
}

class LogCounts {
 public:
  explicit LogCounts(Viewer& viewer) : viewer_(viewer), schema_(viewer.options(), viewer.out()) {}

  void add(const FrameView& frame);
  void print_sums();
  void print_outliers();

 private:
  void note_distance(const FrameHeader& before, const FrameHeader& header);
  void count(const FrameHeader& header, TxId txid, Bytes transaction);

  Viewer& viewer_;
  FramePrinter schema_;
  std::optional<FrameHeader> before_;
  std::map<std::string, Tally> kinds_;
  std::map<std::string, Tally> operations_;
  std::map<std::uint64_t, EpochTally> epochs_;
  std::map<std::uint64_t, EpochStart> writers_;  // by epoch
  std::map<std::uint64_t, Tally> minutes_;
  std::vector<std::pair<TxId, TxId>> gaps_;
  Highest largest_;  // by bytes
  Highest pauses_;   // by microseconds
};

void LogCounts::add(const FrameView& frame) {
  const FrameHeader& header = *frame.header;
  if (header.rolls()) {
    const auto begun = schema_.begin_segment(frame);
    if (!begun) viewer_.problem(begun.error());
  }
  if (before_ && header.first() > viewer_.options().from) note_distance(*before_, header);
  before_ = header;
  for (TransactionCursor at = frame.transactions(); at.next();) {
    if (header.frame_kind() == FrameKind::kEpochStart)
      writers_[header.epoch] = decode_epoch_start(at.bytes()).value_or(EpochStart());
    if (viewer_.options().wants(at.txid()) && schema_.fits(header, at))
      count(header, at.txid(), at.bytes());
  }
}

void LogCounts::note_distance(const FrameHeader& before, const FrameHeader& header) {
  if (header.first() > before.last().next()) {
    gaps_.emplace_back(before.last().next(), header.first().previous());
  } else if (header.wall_us >= before.wall_us + kSecondUs) {
    keep_if_high(pauses_, header.wall_us - before.wall_us, before.last(), to_utc(before.wall_us));
  }
}

void LogCounts::count(const FrameHeader& header, TxId txid, Bytes transaction) {
  std::string_view kind = kind_name(header.frame_kind());
  kinds_[std::string(kind)].add(transaction.size());
  minutes_[header.wall_us / kMinuteUs].add(transaction.size());
  EpochTally& epoch = epochs_[header.epoch];
  if (epoch.count == 0) {
    epoch.first = txid;
    epoch.first_wall_us = header.wall_us;
  }
  epoch.last = txid;
  epoch.add(transaction.size());
  if (header.frame_kind() != FrameKind::kData) return;
  std::uint64_t largest_operation = 0;
  const auto count_operation = [&](std::string_view name, std::uint64_t bytes) {
    operations_[std::string(name)].add(bytes);
    if (bytes < largest_operation) return;
    largest_operation = bytes;
    kind = name;
  };
  if (schema_.records() != nullptr &&
      !schema_.records()->each_operation(transaction, count_operation))
    operations_["(malformed)"].add(transaction.size());
  keep_if_high(largest_, transaction.size(), txid, kind);
}

void LogCounts::print_sums() {
  CountTable kinds(viewer_, "kinds", {{"kind", -24}, {"transactions"}, {"bytes"}});
  for (const auto& [kind, sum] : kinds_) kinds.print({kind, sum.count, sum.bytes});
  CountTable operations(viewer_, "operations", {{"kind", -24}, {"operations"}, {"bytes"}});
  for (const auto& [kind, sum] : operations_) operations.print({kind, sum.count, sum.bytes});
  CountTable epochs(viewer_, "epochs",
                    {{"epoch", 5},
                     {"first_txid", 10},
                     {"last_txid", 10},
                     {"transactions", 12},
                     {"bytes", 12},
                     {"since", -27},
                     {"writer", -12},
                     {"host", -1}});
  for (const auto& [epoch, sum] : epochs_)
    epochs.print({epoch, sum.first.value, sum.last.value, sum.count, sum.bytes,
                  to_utc(sum.first_wall_us), writers_[epoch].name, writers_[epoch].host});
  CountTable minutes(viewer_, "minutes", {{"minute", -24}, {"transactions"}, {"bytes"}});
  for (const auto& [minute, sum] : minutes_) {
    const std::string time = to_utc(minute * kMinuteUs);
    minutes.print({time.substr(0, time.rfind(':')), sum.count, sum.bytes});
  }
}

void LogCounts::print_outliers() {
  CountTable largest(viewer_, "largest", {{"kind", -24}, {"txid"}, {"bytes"}});
  for (const auto& [bytes, one] : largest_) largest.print({one.text, one.txid.value, bytes});
  CountTable pauses(viewer_, "pauses", {{"since", -27}, {"behind_txid", 11}, {"milliseconds"}});
  for (const auto& [us, one] : pauses_) pauses.print({one.text, one.txid.value, us / 1000});
  CountTable gaps(viewer_, "gaps", {{"first_missing"}, {"last_missing"}});
  for (const auto& [first, last] : gaps_) gaps.print({first.value, last.value});
}

// log_stat() has told why a place or a segment cannot be opened.
Task<Result<void>> count_place(Viewer& viewer, std::string place, LogCounts& counts) {
  bool is_open = false;
  const auto tell = [&](const Error& damage) {
    if (is_open) viewer.problem(damage);
  };
  auto log = co_await LogWalk::open(viewer.seams(), place, tell);
  if (!log && (viewer.exit_status() != kExitFine || log.error().code() == ErrorCode::kNotFound))
    co_return ok();
  if (!log) co_return fail(log.error());
  is_open = true;
  const auto add = [&](const FrameView& frame) {
    counts.add(frame);
    return ok();
  };
  co_return co_await each_wanted_frame(viewer, **log, add);
}

}  // namespace

Task<void> log_stat_and_counts(Viewer& viewer) {
  co_await log_stat(viewer);
  viewer.flush();
  LogCounts counts(viewer);
  for (const std::string& place : viewer.options().paths) {
    const Result<void> done = co_await count_place(viewer, place, counts);
    if (!done) viewer.problem(done.error());
  }
  counts.print_sums();
  counts.print_outliers();
}

}  // namespace varve
