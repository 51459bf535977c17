#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/result.h"
#include "tools/log/commands.h"
#include "tools/view/frame_printer.h"
#include "tools/view/kept_start.h"
#include "tools/view/log_walk.h"
#include "tools/view/progress.h"

namespace varve {
namespace {

constexpr std::uint64_t kShown = 10;  // transactions of each log, from the first difference on

// Both are in the same state when their next frames begin at the same txid.
class LogComparison {
 public:
  LogComparison(Viewer& viewer, LogWalk& a, LogWalk& b) : viewer_(viewer), a_(a), b_(b) {}

  Task<Result<void>> run();

 private:
  TxId common_start() const;
  Task<Result<void>> advance(LogWalk& log, std::optional<FrameView>& frame, TxId from);
  Task<Result<void>> advance(TxId from);
  void say_same(TxId start) const;
  Task<Result<void>> show_difference(TxId start);
  Task<Result<void>> show(LogWalk& log, std::optional<FrameView> frame, ViewOptions options);

  Viewer& viewer_;
  LogWalk& a_;
  LogWalk& b_;
  std::optional<FrameView> in_a_;  // the next frame to compare; nullopt: the log has ended
  std::optional<FrameView> in_b_;
  std::optional<TxId> same_to_;
};

// A segment's head has the digest of all that stands before the segment. The logs agree up to the
// last segment that begins alike in both.
TxId LogComparison::common_start() const {
  TxId start = std::max(a_.segments().front().header.first(), b_.segments().front().header.first());
  for (const LogWalk::Segment& segment : a_.segments()) {
    const TxId first = segment.header.first();
    const auto other = std::ranges::lower_bound(
        b_.segments(), first, {}, [](const LogWalk::Segment& s) { return s.header.first(); });
    if (other != b_.segments().end() && other->header.first() == first &&
        other->header.previous == segment.header.previous && segment.header.previous != Digest{})
      start = std::max(start, first);
  }
  return start;
}

Task<Result<void>> LogComparison::advance(LogWalk& log, std::optional<FrameView>& frame,
                                          TxId from) {
  do {
    CO_ASSIGN_OR_RETURN(frame, co_await log.next());
  } while (frame && frame->header->last() < from);
  co_return ok();
}

Task<Result<void>> LogComparison::advance(TxId from) {
  CO_TRY(co_await advance(a_, in_a_, from));
  CO_TRY(co_await advance(b_, in_b_, from));
  co_return ok();
}

Task<Result<void>> LogComparison::run() {
  if (a_.segments().front().header.namespace_id != b_.segments().front().header.namespace_id)
    co_return fail(ErrorCode::kForeign,
                   fmt::format("{} and {} are logs of different journals", a_.path(), b_.path()));
  const TxId start = common_start();
  a_.seek(start);
  b_.seek(start);
  Progress progress(viewer_, a_.path(), a_.bytes_ahead());
  std::uint64_t bytes = 0;
  CO_TRY(co_await advance(start));
  while (in_a_ && in_b_ && in_a_->header->self == in_b_->header->self) {
    same_to_ = in_a_->header->last();
    bytes += in_a_->header->frame_bytes();
    progress.reached(bytes);
    if (viewer_.done()) co_return ok();
    CO_TRY(co_await advance(start));
  }
  if (in_a_ && in_b_) co_return co_await show_difference(start);
  say_same(start);
  co_return ok();
}

void LogComparison::say_same(TxId start) const {
  const bool both_end = !in_a_ && !in_b_;
  const std::string& shorter = in_a_ ? b_.path() : a_.path();
  if (viewer_.options().json) {
    JsonWriter json(viewer_.out());
    json.begin_object();
    json.flag("same", true);
    json.field("same_to", same_to_.value_or(start.previous()).value);
    json.field("ends_first", both_end ? "" : shorter);
    json.end_object();
    json.end_line();
  } else if (!same_to_) {
    viewer_.out().write(
        fmt::format("no transaction is in both: {} ends before txid {}\n", shorter, start.value));
  } else {
    viewer_.out().write(fmt::format("the same up to txid {}{}\n", same_to_->value,
                                    both_end ? "" : fmt::format(", where {} ends", shorter)));
  }
}

// The first transaction of these frames that is not the same.
TxId first_difference(const FrameView& a, const FrameView& b) {
  const TxId first = std::max(a.header->first(), b.header->first());
  if (a.header->previous != b.header->previous || a.header->kind != b.header->kind ||
      a.header->epoch != b.header->epoch)
    return first;
  TransactionCursor in_a = a.transactions();
  TransactionCursor in_b = b.transactions();
  TxId txid = first;
  for (; in_a.next() && in_b.next(); txid = txid.next())
    if (!std::ranges::equal(in_a.bytes(), in_b.bytes())) return txid;
  return std::min(txid, std::min(a.header->last(), b.header->last()));
}

Task<Result<void>> LogComparison::show_difference(TxId start) {
  const TxId first = first_difference(*in_a_, *in_b_);
  const bool since_before = !same_to_ && in_a_->header->previous != in_b_->header->previous;
  viewer_.problem(since_before
                      ? fmt::format("they differ already before txid {}, the oldest that both hold",
                                    start.value)
                      : fmt::format("they differ from txid {} on", first.value));
  ViewOptions options = viewer_.options();
  options.from = std::max(options.from, first);
  options.to = std::min(options.to, TxId{options.from.value + kShown - 1});
  CO_TRY(co_await show(a_, in_a_, options));
  CO_TRY(co_await show(b_, in_b_, options));
  co_return ok();
}

Task<Result<void>> LogComparison::show(LogWalk& log, std::optional<FrameView> frame,
                                       ViewOptions options) {
  if (options.json) {
    JsonWriter json(viewer_.out());
    json.begin_object();
    json.field("log", log.path());
    json.end_object();
    json.end_line();
  } else {
    viewer_.out().write(log.path() + ":\n");
  }
  FramePrinter printer(options, viewer_.out());
  FrameView opening = log.opening();
  while (frame && frame->header->first() <= options.to && !viewer_.done()) {
    if (frame->header->frame_kind() == FrameKind::kSegmentStart) opening = *frame;
    if (opening.header != nullptr) {
      const auto begun = printer.begin_segment(opening);
      if (!begun) viewer_.problem(begun.error().within(log.path()));
      opening = {};
    }
    printer.print(*frame);
    CO_ASSIGN_OR_RETURN(frame, co_await log.next());
  }
  co_return ok();
}

Task<Result<void>> diff_logs(Viewer& viewer, std::string a_path, std::string b_path) {
  CO_TRY(co_await check_from_is_kept(viewer.seams(), viewer.options()));
  CO_ASSIGN_OR_RETURN(auto a, co_await LogWalk::open(viewer.seams(), std::move(a_path)));
  CO_ASSIGN_OR_RETURN(auto b, co_await LogWalk::open(viewer.seams(), std::move(b_path)));
  LogComparison comparison(viewer, *a, *b);
  co_return co_await comparison.run();
}

}  // namespace

Task<void> log_diff(Viewer& viewer) {
  const std::vector<std::string>& paths = viewer.options().paths;
  CHECK(paths.size() == 2);
  const Result<void> done = co_await diff_logs(viewer, paths[0], paths[1]);
  if (!done) viewer.problem(done.error());
}

}  // namespace varve
