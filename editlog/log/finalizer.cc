#include "editlog/log/finalizer.h"

#include <algorithm>
#include <functional>

#include "base/flag.h"

namespace varve {
namespace {

// Freeing this many bytes takes a disk about as long as writing one.
constexpr std::uint64_t kFreedPerWritten = 4;

// More than `count` segments begin behind `txid`.
bool has_more_behind(const SegmentList& segments, TxId txid, std::size_t count) {
  const auto& all = segments.all();
  return all.size() > count && all[all.size() - 1 - count]->header.first() > txid;
}

}  // namespace

void Finalizer::look() {
  if (putting_off_ && !may_put_off()) pace_.look_again();
  if (working_ || next() == nullptr) return;
  working_ = true;
  work_ = work().fork();
}

// The oldest segment in progress, when the first frame behind it is committed. Until then that
// frame may be cut, and this segment may grow again.
LogSegment* Finalizer::next() const {
  if (pauses_ > 0 || health_.failure()) return nullptr;
  const SegmentList& segments = contents_.segments();
  LogSegment* oldest = nullptr;
  const auto& all = segments.all();
  for (auto segment = all.rbegin();
       segment != all.rend() && (!(*segment)->finalized() || (*segment)->damage); ++segment)
    if (!(*segment)->finalized()) oldest = segment->get();
  if (oldest == nullptr || oldest == &segments.newest()) return nullptr;
  return oldest->last.txid < contents_.committed().txid ? oldest : nullptr;
}

kj::Promise<void> Finalizer::when_done() {
  awaited_ = true;
  pace_.look_again();
  return work_->addBranch();
}

Task<void> Finalizer::when_past(TxId upto) {
  needed_ = std::max(needed_, upto);
  pace_.look_again();
  while (working_ && at_ <= upto) co_await moved_.wait();
}

bool Finalizer::may_put_off() const {
  const LogSegment* oldest = next();
  if (oldest == nullptr || awaited_ || oldest->last.txid <= needed_) return false;
  return pace_.is_busy() && !has_more_behind(contents_.segments(), oldest->last.txid, put_off_max_);
}

Urgency Finalizer::urgency() const {
  if (awaited_) return Urgency::kAwaited;
  const bool more_wait = has_more_behind(contents_.segments(), at_, put_off_max_ + 1);
  return more_wait ? Urgency::kBehind : Urgency::kGentle;
}

Task<void> Finalizer::work() {
  auto step_began = pace_.now();
  const CutSteps steps{kFreedPerWritten * pace_.step_bytes(),
                       [&] { return pace_.rest(step_began, [this] { return urgency(); }); }};
  const std::function<bool()> may_wait = [this] { return may_put_off(); };
  while (LogSegment* segment = next()) {
    at_ = segment->last.txid;
    moved_.raise();
    if (may_put_off()) {
      const Flag putting_off(putting_off_);
      co_await pace_.when_calm(may_wait);
      step_began = pace_.now();
      continue;
    }
    auto finalized = co_await segment->writer->finalize(directory_, steps);
    if (!finalized) {
      health_.fail_with(finalized.error());
      break;
    }
    segment->bytes = segment->writer->end() + segment->writer->contents().footer_bytes();
    segment->reuse_table = segment->writer->next_table();
    segment->writer = nullptr;
  }
  working_ = awaited_ = false;
  moved_.raise();
}

}  // namespace varve
