#include "journal/node/copy/copy_activity.h"

#include <algorithm>
#include <utility>

#include "journal/node/copy/append_request.h"

namespace varve {

void CopyActivity::note_writer(std::string name, std::string host, TxId end) {
  writer_name_ = std::move(name);
  writer_host_ = std::move(host);
  writer_end_ = end;
}

void CopyActivity::note_stored(const std::vector<FramePtr>& frames,
                               std::chrono::nanoseconds began) {
  const auto now = clock_.now();
  sync_.add(now - began, now);
  last_append_wall_us_ = clock_.wall_us();
  refusal_.clear();
  ++counts_.batches;
  if (writer_end_ > frames.back()->header().last()) ++counts_.batches_lagging;
  counts_.frames += frames.size();
  counts_.bytes += total_bytes(frames);
  for (const FramePtr& frame : frames) counts_.transactions += frame->header().transactions;
}

void CopyActivity::note_stored(const SegmentContents& segment) {
  last_append_wall_us_ = clock_.wall_us();
  refusal_.clear();
  ++counts_.segments_pulled_whole;
  counts_.frames += segment.frames();
  counts_.bytes += segment.frame_bytes();
  counts_.transactions += segment.transactions();
}

void CopyActivity::note_refusal(std::string why) {
  refusal_ = std::move(why);
  refused_at_ = clock_.now();
}

bool CopyActivity::refuses() const {
  constexpr std::chrono::seconds kRefusalLife{30};
  return !refusal_.empty() && clock_.now() - refused_at_ < kRefusalLife;
}

void CopyActivity::fill(JournalCopyStatus& status) {
  if (refuses()) status.refusal = refusal_;
  status.writer = writer_name_;
  status.writer_host = writer_host_;
  status.writer_end = std::max(writer_end_, status.end.txid);
  status.counts = counts_;
  status.sync = sync_.summary(clock_.now());
  status.last_append_wall_us = last_append_wall_us_;
}

}  // namespace varve
