#include "journal/backup/restore/frame_run.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"
#include "journal/backup/copy/history_copy.h"

namespace varve {

bool FrameRun::holds(const LogPosition& frame) const {
  return same_frame(last, frame) || std::ranges::any_of(stops, [&](const LogPosition& stop) {
           return same_frame(stop, frame);
         });
}

void ControlFacts::note(const Configuration& configuration) {
  if (newest.members.empty() || configuration.txid > newest.txid) newest = configuration;
}

SegmentStart ControlFacts::schema_at(TxId txid) const {
  if (schemas.empty()) return {};
  const auto above = schemas.upper_bound(txid);
  return (above == schemas.begin() ? above : std::prev(above))->second;
}

void add_to_runs(std::vector<FrameRun>& runs, const FrameRun& like, std::uint64_t offset,
                 const Frame& frame, ControlFacts& facts) {
  const FrameHeader& header = frame.header();
  const LogPosition before{header.first().previous(), Epoch{}, header.previous};
  if (runs.empty() || header.rolls() || runs.back().end_offset != offset ||
      !same_frame(runs.back().last, before)) {
    runs.push_back(like);
    runs.back().offset = offset;
    runs.back().before = before;
    runs.back().first_epoch = Epoch{header.epoch};
    runs.back().wall_us_first = header.wall_us;
  }
  FrameRun& run = runs.back();
  run.end_offset = offset + header.frame_bytes();
  run.last = header.position();
  run.steps_back |= header.wall_us < run.wall_us_max;
  run.wall_us_max = std::max(run.wall_us_max, header.wall_us);
  run.has_transactions |=
      header.frame_kind() == FrameKind::kData || header.frame_kind() == FrameKind::kExpiry;
  run.committed = std::max(run.committed, TxId{header.committed});

  if (header.frame_kind() == FrameKind::kConfiguration)
    if (const auto members = decode_configuration(as_bytes(control_record(frame))))
      facts.note(*members);
  if (!header.rolls()) return;
  const SegmentStart start =
      decode_segment_start(as_bytes(control_record(frame))).value_or(SegmentStart());
  run.opening = start.configuration;
  facts.note(start.configuration);
  // A reign that only fenced the journal did not know the schema.
  if (facts.schemas.empty() ||
      (!start.schema.empty() && facts.schema_at(header.first()).schema != start.schema))
    facts.schemas[header.first()] = start;
}

std::string control_record(const Frame& frame) {
  TransactionCursor record = frame.transactions();
  return record.next() ? std::string(as_text(record.bytes())) : std::string();
}

Task<Result<std::vector<FramePtr>>> RunReader::next() {
  std::vector<FramePtr> frames;
  if (run_.remote) {
    if (remote_.get() == nullptr) {
      CO_ASSIGN_OR_RETURN(remote_, co_await run_.remote(at_));
    }
    CO_ASSIGN_OR_RETURN(const auto views, co_await remote_->next());
    for (const FrameView& view : views) frames.push_back(aligned_frame(view));
  } else {
    if (!sweep_) {
      CO_ASSIGN_OR_RETURN(file_, co_await open_to_read(disk_, run_.file));
      sweep_.emplace(*file_, run_.offset);
    }
    CO_ASSIGN_OR_RETURN(const auto swept, co_await sweep_->next());
    for (const SweptFrame& found : swept) frames.push_back(found.frame);
  }
  co_return chained(std::move(frames));
}

Result<std::vector<FramePtr>> RunReader::chained(std::vector<FramePtr> frames) {
  std::size_t good = 0;
  while (good < frames.size() && !done() && frames[good] &&
         frames[good]->header().previous == at_.digest)
    at_ = frames[good++]->header().position();
  if (!done() && (good == 0 || good < frames.size()))
    return fail(
        ErrorCode::kDamaged,
        fmt::format(
            "reading {}: txid {} was good a moment ago, and now it is not; run the command again",
            run_.file.text(), at_.txid.next().value));
  frames.resize(good);
  return frames;
}

}  // namespace varve
