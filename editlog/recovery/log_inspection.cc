#include "editlog/recovery/log_inspection.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/digest.h"
#include "base/result.h"
#include "editlog/recovery/damage_detour.h"
#include "editlog/recovery/inspected_log.h"
#include "editlog/recovery/recovery_error.h"
#include "editlog/recovery/superseded_segment.h"
#include "editlog/segment/segment_file.h"

namespace varve {
namespace {

bool is_about_bytes(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kForeign ||
         error.code() == ErrorCode::kNewerLayout;
}

std::string describe_file(const SegmentScan& scan, std::optional<TxId> next) {
  const std::string where =
      fmt::format("{} frame{} up to txid {} and offset {} of {} bytes", scan.contents.frames(),
                  scan.contents.frames() == 1 ? "" : "s", scan.contents.last().txid.value,
                  scan.contents.end(), scan.head.file_bytes);
  if (next)
    return fmt::format("{}, the next segment begins at txid {}; {}", where, next->value,
                       scan.stop.text);
  if (scan.head.preallocation && scan.head.preallocation->total_bytes() != scan.head.file_bytes)
    return fmt::format("{}, preallocated {}", where, scan.head.preallocation->total_bytes());
  return fmt::format("{}; {}", where, scan.stop.text);
}

// Judges the files in their order, then the end of the log. The first refusal ends it, unless there
// is a detour.
class Inspection {
 public:
  Inspection(Directory& directory, DirectorySurvey found, SlotState slots,
             const LocalLogOptions& options)
      : log_{.directory = directory, .found = std::move(found), .slots = std::move(slots)} {
    const LogStart& start = log_.slots.start;
    log_.mark = std::max(start.position.txid, log_.slots.mark.txid);
    log_.plan.end = log_.plan.committed = start.position;
    log_.plan.configurations.begin_at(start);
    log_.plan.ignored = log_.found.foreign;
    if (options.on_damage == DamagePolicy::kServe) detour_.emplace(log_, options.end_behind_hole);
  }

  Task<Result<RecoveryPlan>> run() {
    if (!log_.slots.restarting) CO_TRY(co_await drop_superseded());
    if (log_.slots.cut) CO_TRY(begin_cut());
    if (detour_ && !log_.slots.restarting) CO_TRY(co_await detour_->drop_unusable_newest());
    for (std::size_t i = 0; i < log_.found.segments.size();) {
      auto done = co_await inspect(i);
      auto next = DamageDetour::Next::kNextFile;
      if (!done) {
        if (!detour_ || !refused_) co_return fail(done.error());
        const RecoveryRow row = *std::exchange(refused_, std::nullopt);
        CO_ASSIGN_OR_RETURN(next, co_await detour_->go_around(i, row, done.error()));
      }
      if (next == DamageDetour::Next::kNextFile) ++i;
    }
    if (detour_) detour_->drop_open_damage();
    CO_TRY(co_await judge_end());
    CO_TRY(co_await read_newest_finalized());
    log_.plan.configurations.commit(log_.plan.committed.txid);
    for (const std::string& name : log_.found.leftovers) log_.plan.remove.push_back(name);
    co_return std::move(log_.plan);
  }

 private:
  // First of all: the newest file, and where each one must end, are told by the files that count.
  Task<Result<void>> drop_superseded() {
    auto& segments = log_.found.segments;
    for (std::size_t i = 1; i < segments.size();) {
      const SegmentName name = segments[i];
      SequenceFacts facts{.begins = Order::kBelow};
      if (name.first > log_.slots.start.position.txid) {
        CO_ASSIGN_OR_RETURN(
            facts.superseded,
            co_await is_superseded(log_.directory, name, segments[i - 1], log_.slots.namespace_id));
      }
      if (decision_of(classify_sequence(facts)) == RecoveryDecision::kSetAside)
        set_superseded_aside(i);
      else
        ++i;
    }
    co_return ok();
  }

  void set_superseded_aside(std::size_t i) {
    auto& segments = log_.found.segments;
    log_.plan.superseded.push_back(file_name(segments[i]));
    segments.erase(segments.begin() + static_cast<std::ptrdiff_t>(i));
  }

  // The files above the cut go, newest first. The others are judged as if those had never been.
  Result<void> begin_cut() {
    const TxId cut = log_.slots.cut->txid;
    const TxId start = log_.slots.start.position.txid;
    if (cut < start)
      return fail(recovery_error(
          RecoveryRow::kSequenceAcrossStart, log_.directory.path(),
          fmt::format("a truncation at txid {} below the start at {}", cut.value, start.value)));
    auto& segments = log_.found.segments;
    while (!segments.empty() && segments.back().first > cut) {
      const SegmentName name = segments.back();
      if (name.last) return fail(cut_into_final(name));
      log_.plan.remove.push_back(file_name(name));
      segments.pop_back();
    }
    if (!segments.empty() && segments.back().last > cut)
      return fail(cut_into_final(segments.back()));
    log_.mark = std::min(log_.mark, cut);
    return ok();
  }

  Error cut_into_final(const SegmentName& name) const {
    return recovery_error(
        RecoveryRow::kSequenceOverlap, log_.path_of(name),
        fmt::format("the superblock holds a truncation at txid {}, below committed transactions",
                    log_.slots.cut->txid.value));
  }

  Task<Result<void>> inspect(std::size_t i) {
    const SegmentName name = log_.found.segments[i];
    const LogPosition start = log_.slots.start.position;
    const TxId expected = log_.plan.end.txid.next();
    SequenceFacts facts{.finalized = name.last.has_value(),
                        .ends_at_or_below_start = name.last && *name.last <= start.txid,
                        .begins_at_or_below_start = name.first <= start.txid,
                        .begins = name.first < expected
                                      ? Order::kBelow
                                      : (name.first > expected ? Order::kAbove : Order::kNext),
                        .restarting = log_.slots.restarting};
    if (!name.last && facts.begins_at_or_below_start && !facts.restarting) {
      CO_ASSIGN_OR_RETURN(
          facts.ends_at_or_below_start,
          co_await was_purged(log_.directory, name, start, log_.slots.namespace_id));
    }
    const RecoveryRow row = classify_sequence(facts);
    if (decision_of(row) == RecoveryDecision::kRemove) {
      log_.plan.remove.push_back(file_name(name));
      co_return ok();
    }
    if (refuses(row))
      co_return fail(
          refuse(row, log_.path_of(name),
                 fmt::format("expected to begin at txid {}, begins at {}; the log starts after {}",
                             expected.value, name.first.value, start.txid.value)));
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log_.directory.open(file_name(name), {}));
    CO_ASSIGN_OR_RETURN(const SegmentHead head, co_await read_head(*file, name));
    CO_TRY(check_chain(name, head.header, facts));
    if (name.last) co_return co_await inspect_finalized(*file, name, head);
    co_return co_await inspect_open(*file, i, head);
  }

  // An error that a detour may go around.
  Error refuse(RecoveryRow row, const std::string& path, const std::string& detail) {
    refused_ = row;
    return recovery_error(row, path, detail);
  }

  Task<Result<SegmentHead>> read_head(File& file, SegmentName name) {
    auto head = co_await read_segment_head(file, log_.slots.namespace_id);
    FileFacts facts{.finalized = name.last.has_value(), .trailer_good = true};
    std::string detail;
    if (head) {
      facts.name_agrees = head->header.first() == name.first;
      detail = fmt::format("the header says txid {}", head->header.first_txid);
    } else {
      detail = head.error().text();
      switch (head.error().code()) {
        case ErrorCode::kDamaged:
          facts.header = FileHeaderState::kBad;
          break;
        case ErrorCode::kForeign:
          facts.header = FileHeaderState::kForeign;
          break;
        case ErrorCode::kNewerLayout:
          facts.header = FileHeaderState::kNewer;
          break;
        default:
          co_return fail(head.error());
      }
    }
    const RecoveryRow row = classify_file(facts);
    if (refuses(row)) co_return fail(refuse(row, file.path(), detail));
    if (detour_) CO_TRY(co_await detour_->end_damage_before(file, head->header));
    co_return *head;
  }

  Result<void> check_chain(SegmentName name, const SegmentHeader& header,
                           SequenceFacts facts) const {
    const Digest expected = log_.plan.end.digest;
    const std::uint64_t lineage = log_.slots.lineage;
    facts.chains = header.previous == expected && header.lineage == lineage;
    const RecoveryRow row = classify_sequence(facts);
    if (!refuses(row)) return ok();
    return fail(recovery_error(
        row, log_.path_of(name),
        fmt::format("expected checksum {} of lineage {} before it, found {} of {}",
                    to_hex(expected), lineage, to_hex(header.previous), header.lineage)));
  }

  Task<Result<void>> inspect_finalized(File& file, SegmentName name, SegmentHead head) {
    auto footer = co_await read_segment_footer(file, head);
    FileFacts facts{.finalized = true, .trailer_good = footer.has_value() && !head.preallocation};
    std::string detail = head.preallocation ? "it still has a preallocation record" : "";
    if (footer) {
      facts.name_agrees = footer->trailer.last_txid == name.last->value;
      if (!facts.name_agrees)
        detail = fmt::format("the trailer says that it ends at txid {}", footer->trailer.last_txid);
    } else {
      if (!is_about_bytes(footer.error())) co_return fail(footer.error());
      detail = footer.error().text();
    }
    const RecoveryRow row = classify_file(facts);
    if (refuses(row)) co_return fail(refuse(row, file.path(), detail));
    const LogPosition last = footer->last();
    RecoveryPlan& plan = log_.plan;
    if (last.epoch < plan.end.epoch)
      co_return fail(recovery_error(
          RecoveryRow::kSequenceBrokenChain, file.path(),
          fmt::format("it ends in epoch {}, below {}", last.epoch.value, plan.end.epoch.value)));
    plan.end = plan.committed = last;
    log_.mark = std::max(log_.mark, last.txid);
    plan.segments.push_back(
        FinalSegment{head.header, last, head.file_bytes, footer->trailer.frames_end});
    co_return ok();
  }

  Task<Result<void>> inspect_open(File& file, std::size_t i, SegmentHead head) {
    const SegmentName name = log_.found.segments[i];
    const std::optional<LogPosition>& cut = log_.slots.cut;
    const bool cut_here = cut && !first_behind(i) && cut->txid >= name.first;
    std::optional<TxId> upto;
    if (cut_here) upto = cut->txid;
    CO_ASSIGN_OR_RETURN(SegmentScan scan, co_await scan_segment(file, head, upto));
    const LogPosition last = scan.contents.last();
    while (first_behind(i) && last.txid >= *first_behind(i)) {
      CO_ASSIGN_OR_RETURN(const bool came_back,
                          co_await was_cut(log_.directory, log_.found.segments[i + 1], scan));
      if (!came_back) break;
      set_superseded_aside(i + 1);
    }
    const std::optional<TxId> next = first_behind(i);
    FileFacts facts{.trailer_good = scan.footer_whole,
                    .first_frame_whole = !scan.contents.empty(),
                    .has_record = !!head.preallocation};
    if (next)
      facts.reach =
          next->previous() == last.txid ? ReachState::kReachesNext : ReachState::kMissesNext;
    if (head.preallocation)
      facts.size_as_recorded = head.file_bytes == head.preallocation->total_bytes();
    const RecoveryRow row = classify_file(facts);
    const bool end_lost = detour_ && detour_->ends_in(i, row);
    if (refuses(row) && !end_lost)
      co_return fail(refuse(row, file.path(), describe_file(scan, next)));
    if (row != RecoveryRow::kFileFinalizeUnfinished) growing_path_ = file.path();
    const bool cut_lost = detour_ && cut_here && last.txid < cut->txid;
    if (last.epoch < log_.plan.end.epoch || (cut_here && last != *cut && !cut_lost))
      co_return fail(recovery_error(RecoveryRow::kSequenceBrokenChain, file.path(),
                                    fmt::format("at txid {}", last.txid.value)));
    take(name, std::move(scan), row, cut_here);
    if (end_lost || cut_lost) detour_->lose_tail();
    co_return ok();
  }

  // Where the file behind file `i` begins.
  std::optional<TxId> first_behind(std::size_t i) const {
    const auto& segments = log_.found.segments;
    return i + 1 < segments.size() ? std::optional(segments[i + 1].first) : std::nullopt;
  }

  void take(SegmentName name, SegmentScan scan, RecoveryRow row, bool cut_here) {
    RecoveryPlan& plan = log_.plan;
    const LogPosition before = std::exchange(plan.end, scan.contents.last());
    for (const LogConfiguration& configuration : scan.configurations)
      plan.configurations.add(configuration);
    if (scan.committed) plan.committed = scan.committed->position;
    // Only a committed segment gets a footer.
    if (scan.footer_whole) plan.committed = plan.end;
    log_.mark = std::max({log_.mark, plan.committed.txid, scan.mark_behind});
    if (cut_here) log_.mark = std::min(log_.mark, plan.end.txid);
    plan.segments.push_back(
        OpenSegment{.name = name,
                    .before = before,
                    .scan = std::move(scan),
                    .decision = cut_here ? RecoveryDecision::kCopy : decision_of(row)});
  }

  // The log ends with the tail of the segment that grows, or with the last finalized one.
  Task<Result<void>> judge_end() {
    const LogPosition end = log_.plan.end;
    const SlotState& slots = log_.slots;
    const bool other_frame_marked =
        slots.mark.txid == end.txid && slots.mark.digest != end.digest && !slots.cut;
    const bool cut_above_end = slots.cut && slots.cut->txid > end.txid;
    const bool mark_above_end = log_.mark > end.txid || other_frame_marked || cut_above_end;
    if (growing_path_.empty()) {
      log_.plan.tail_lost |= mark_above_end && detour_;
      if (!mark_above_end || log_.plan.tail_lost) co_return ok();
      co_return fail(recovery_error(RecoveryRow::kSequenceNewestMissing, log_.directory.path(),
                                    describe_mark()));
    }
    OpenSegment& newest = std::get<OpenSegment>(log_.plan.segments.back());
    if ((slots.cut && !cut_above_end) || newest.damaged) co_return ok();
    const TailFacts facts{.next = newest.scan.next,
                          .mark_above_end = mark_above_end,
                          .end_above_mark = log_.mark < end.txid || !name_is_proven(newest),
                          .unwritten_sector = newest.scan.unwritten_sector,
                          .zeroed_sector = newest.scan.zeroed_sector};
    const RecoveryRow row = classify_tail(facts);
    if (decision_of(row) == RecoveryDecision::kDamaged && detour_)
      co_return co_await detour_->judge_damaged_tail(row);
    if (refuses(row)) {
      const std::string detail = mark_above_end
                                     ? fmt::format("{}; {}", describe_mark(), newest.scan.stop.text)
                                     : newest.scan.stop.text;
      co_return fail(recovery_error(row, growing_path_, detail));
    }
    newest.decision = decision_of(row);
    co_return ok();
  }

  // A file that took the place of another one under the same name may lose the name again, when the
  // sync behind that failed. The mark tells which of the two has the name for certain.
  bool name_is_proven(const OpenSegment& newest) const {
    const auto& record = newest.scan.head.preallocation;
    return record && record->salt == log_.slots.growing;
  }

  std::string describe_mark() const {
    return fmt::format("txid {} is marked as durable, the last good frame ends at {}",
                       std::max(log_.mark, log_.slots.mark.txid).value, log_.plan.end.txid.value);
  }

  // Of a log that ends with a finalized segment, no later frame repeats the configurations in it.
  // Damage is found when the segment is replayed.
  Task<Result<void>> read_newest_finalized() {
    RecoveryPlan& plan = log_.plan;
    if (plan.segments.empty() || !std::holds_alternative<FinalSegment>(plan.segments.back()))
      co_return ok();
    const FinalSegment segment = std::get<FinalSegment>(plan.segments.back());
    const std::string name = finalized_name(segment.header.first(), segment.last.txid);
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log_.directory.open(name, {}));
    SegmentRange range;
    range.namespace_id = segment.header.namespace_id;
    range.lineage = segment.header.lineage;
    range.end_offset = segment.frames_end;
    range.before = {segment.header.first().previous(), Epoch{}, segment.header.previous};
    SegmentReader reader(*file, range);
    while (true) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
      if (frames.empty()) break;
      for (const FrameView& frame : frames)
        if (auto configuration = configuration_in(*frame.header, frame.body))
          plan.configurations.add(*std::move(configuration));
    }
    // The damage may hide the newest configuration, so this copy cannot say how the log ends.
    if (detour_ && reader.stop()->kind != SegmentStop::Kind::kEnd) plan.tail_lost = true;
    co_return ok();
  }

  InspectedLog log_;
  std::optional<DamageDetour> detour_;  // with DamagePolicy::kServe
  std::optional<RecoveryRow> refused_;  // of the file inspected last
  std::string growing_path_;            // of the segment that grows; empty when there is none
};

}  // namespace

Task<Result<RecoveryPlan>> inspect_log(Directory& directory, DirectorySurvey found, SlotState slots,
                                       const LocalLogOptions& options) {
  Inspection inspection(directory, std::move(found), std::move(slots), options);
  co_return co_await inspection.run();
}

}  // namespace varve
