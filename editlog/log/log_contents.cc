#include "editlog/log/log_contents.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// More than a writer sends without an answer.
constexpr std::size_t kCommittedEndsMax = 16'384;

std::vector<FrameEnd> ends_above(const std::vector<FrameEnd>& ends, TxId txid) {
  std::vector<FrameEnd> above;
  std::ranges::copy_if(ends, std::back_inserter(above),
                       [txid](const FrameEnd& end) { return end.position.txid > txid; });
  return above;
}

}  // namespace

LogContents::LogContents(RecoveredLog& recovered)
    : start_(recovered.slots->state().start),
      segments_(std::move(recovered.segments)),
      end_(recovered.end),
      committed_(recovered.committed),
      configurations_(std::move(recovered.configurations)),
      uncommitted_(std::move(recovered.uncommitted)) {}

SegmentWriter* LogContents::writer() const {
  return segments_.empty() ? nullptr : segments_.newest().writer.get();
}

std::vector<LogPosition> LogContents::branches() const {
  std::vector<LogPosition> found{committed_};
  for (const FrameEnd& end : uncommitted_.all()) {
    if (found.size() > 1 && found.back().epoch == end.position.epoch) found.pop_back();
    found.push_back(end.position);
  }
  if (found.back() != end_) found.push_back(end_);  // behind damage
  return found;
}

std::optional<FrameEnd> LogContents::known_end(TxId txid) const {
  if (auto end = uncommitted_.find(txid)) return end;
  const auto segment = segments_.find(txid);
  if (!segment)
    return txid == start_.position.txid ? std::optional(FrameEnd{start_.position, 0})
                                        : std::nullopt;
  const bool in_doubt = segment->damage && !segment->damage->end_exact;
  if (txid == segment->last.txid && !in_doubt) return FrameEnd{segment->last, segment->durable_end};
  if (!segment->readable()) return std::nullopt;
  if (txid == committed_.txid) return FrameEnd{committed_, segment->visible_end};
  return committed_ends_.find(txid);
}

std::vector<DamagedSegment> LogContents::damaged() const {
  std::vector<DamagedSegment> found;
  LogPosition before = start_.position;
  TxId last_finalized{0};
  for (const auto& segment : segments_.all()) {
    if (segment->damage)
      found.push_back({segment->header.first(), before, segment->last, segment->damage->what});
    if (segment->has_final_file()) last_finalized = segment->last.txid;
    before = segment->last;
  }
  for (DamagedSegment& damaged : found) damaged.in_progress = damaged.first > last_finalized;
  return found;
}

Result<void> LogContents::may_grow() const {
  if (segments_.empty() || !segments_.newest().damage) return ok();
  return fail(ErrorCode::kDamaged,
              "the newest segment must be repaired first: " + segments_.newest().damage->what);
}

void LogContents::append(const std::vector<FramePtr>& frames, std::uint64_t offset) {
  for (const FramePtr& frame : frames) {
    offset += frame->header().frame_bytes();
    uncommitted_.add({frame->header().position(), offset});
    if (auto configuration = configuration_in(frame->header(), frame->body()))
      configurations_.add(*std::move(configuration));
  }
  end_ = frames.back()->header().position();
  segments_.newest().last = end_;
  segments_.newest().durable_end = offset;
}

void LogContents::append_committed(std::shared_ptr<LogSegment> segment,
                                   const std::vector<LogConfiguration>& configurations) {
  end_ = segment->last = segment->writer->last();
  segment->durable_end = segment->writer->end();
  uncommitted_.add({end_, segment->durable_end});
  segments_.add(std::move(segment));
  for (const LogConfiguration& configuration : configurations) configurations_.add(configuration);
  commit_up_to(end_.txid);
}

void LogContents::set_committed(LogPosition position) {
  commit_up_to(position.txid);
  if (position.txid > committed_.txid) commit_damaged_end(position);
  configurations_.commit(committed_.txid);
  CHECK(position.txid != committed_.txid || position == committed_, position.txid.value);
  CHECK(position.txid <= committed_.txid, position.txid.value, committed_.txid.value);
}

void LogContents::commit_up_to(TxId txid) {
  CHECK(txid <= end_.txid, txid.value, end_.txid.value);
  while (auto end = uncommitted_.take_first_up_to(txid)) {
    committed_ = end->position;
    segments_.find(committed_.txid)->visible_end = end->offset;
    remember_committed(*end);
  }
  configurations_.commit(committed_.txid);
}

void LogContents::remember_committed(const FrameEnd& end) {
  if (committed_ends_.all().size() == kCommittedEndsMax)
    committed_ends_.take_first_up_to(end.position.txid);
  committed_ends_.add(end);
}

// The end of a damaged segment is not among the ends that were read. The caller knows its epoch.
void LogContents::commit_damaged_end(LogPosition position) {
  const auto segment = segments_.find(position.txid);
  if (!segment || !segment->damage || segment->last.txid != position.txid ||
      segment->last.digest != position.digest)
    return;
  segment->last = committed_ = position;
  segment->damage->end_exact = true;
}

void LogContents::cut(LogPosition to) {
  uncommitted_.cut(to.txid);
  configurations_.cut(to.txid);
  end_ = to;
}

void LogContents::purge(const LogStart& start) {
  start_ = start;
  configurations_.purge(start.position.txid);
}

void LogContents::begin_at(const LogStart& start) {
  start_ = start;
  end_ = committed_ = start.position;
  uncommitted_ = committed_ends_ = FrameEnds();
  configurations_.begin_at(start);
}

void LogContents::add_mended(const std::vector<FrameEnd>& ends,
                             const std::vector<LogConfiguration>& configurations) {
  uncommitted_.insert(ends_above(ends, committed_.txid));
  for (const LogConfiguration& configuration : configurations) configurations_.add(configuration);
  configurations_.commit(committed_.txid);
}

void LogContents::check_invariants(TxId mark) const {
  const TxId start = start_.position.txid;
  CHECK(start <= mark && mark <= end_.txid, start.value, mark.value, end_.txid.value);
  CHECK(start <= committed_.txid && committed_.txid <= end_.txid, start.value,
        committed_.txid.value, end_.txid.value);
  segments_.check_invariants();
  CHECK(segments_.empty() ? end_ == start_.position : segments_.newest().last == end_,
        end_.txid.value);
  TxId before = committed_.txid;
  for (const FrameEnd& end : uncommitted_.all()) {
    CHECK(end.position.txid > before, end.position.txid.value, before.value);
    before = end.position.txid;
  }
  CHECK(before == end_.txid || segments_.newest().damage, before.value, end_.txid.value);
}

}  // namespace varve
