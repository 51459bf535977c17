#include "tools/history/history_index.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {

void HistoryIndex::add_image(std::string name, LogPosition position) {
  images_.emplace(position.txid, KeptImage{std::move(name), position});
}

Result<void> HistoryIndex::add_frame(const FrameHeader& header, TransactionCursor transactions) {
  if (stretches_.empty() || end().next() != header.first()) {
    stretches_.push_back({.first = header.first()});
    prove_image(header.first().previous(), header.previous, header.wall_us);
  }
  stretches_.back().last = header.last();
  prove_image(header.last(), header.self, header.wall_us);

  CHECK(transactions.next());
  switch (header.frame_kind()) {
    case FrameKind::kSegmentStart: {
      ASSIGN_OR_RETURN(SegmentStart start, decode_segment_start(transactions.bytes()));
      nameless_.reset();
      const bool has_name = !start.schema.empty() || !start.schema_name.empty();
      (has_name ? opening_ : nameless_) = std::move(start);
      break;
    }
    case FrameKind::kData:
      if (nameless_) opening_ = std::exchange(nameless_, std::nullopt);
      break;
    case FrameKind::kEpochStart: {
      ASSIGN_OR_RETURN(const EpochStart start, decode_epoch_start(transactions.bytes()));
      writers_[Epoch{header.epoch}] = start.name.empty() ? start.host : start.name;
      break;
    }
    case FrameKind::kSkip: {
      ASSIGN_OR_RETURN(const Skip skip, decode_skip(transactions.bytes()));
      skipped_.emplace(skip.txid, KnownSkip{skip, header.first()});
      break;
    }
    case FrameKind::kConfiguration:
    case FrameKind::kCheckpointMark:
    case FrameKind::kProgramVersion:
    case FrameKind::kFeatureVersion:
    case FrameKind::kExpiry:
    case FrameKind::kChecksums:
      break;  // PastState applies these in their order
  }
  return ok();
}

void HistoryIndex::prove_image(TxId txid, Digest digest, std::uint64_t wall_us) {
  const auto image = images_.find(txid);
  if (image == images_.end() || image->second.position.digest != digest) return;
  image->second.on_log = true;
  image->second.wall_us = wall_us;
}

std::string HistoryIndex::writer_of(Epoch epoch) const {
  const auto writer = writers_.find(epoch);
  return writer == writers_.end() ? "" : writer->second;
}

std::vector<TxId> HistoryIndex::bases_in(LogStretch stretch) const {
  std::vector<TxId> bases;
  if (stretch.first == TxId{1}) bases.emplace_back();
  for (const auto& [txid, image] : images_) {
    // An image from between a transaction and the record that skips it may hold its effect (R49).
    const bool holds_skipped = std::ranges::any_of(skipped_, [at = txid](const auto& skip) {
      return skip.first <= at && at < skip.second.record;
    });
    if (image.on_log && !holds_skipped && stretch.first <= txid.next() && txid <= stretch.last)
      bases.push_back(txid);
  }
  return bases;
}

Result<std::vector<TxId>> HistoryIndex::bases_for(TxId target) const {
  std::vector<std::string> reached;
  for (const LogStretch& stretch : stretches_) {
    std::vector<TxId> bases = bases_in(stretch);
    if (bases.empty()) continue;
    const TxId oldest = std::max(bases.front(), TxId{1});
    reached.push_back(fmt::format("{} to {}", oldest.value, stretch.last.value));
    if (target < oldest || target > stretch.last) continue;
    std::erase_if(bases, [&](TxId base) { return base > target; });
    return bases;
  }
  if (reached.empty())
    return fail(ErrorCode::kNotFound,
                "the log does not begin with txid 1, and no image of it was found; name the "
                "directory of its images with --images");
  return fail(ErrorCode::kNotFound,
              fmt::format("the state of txid {} is not kept: log and images give txids {}",
                          target.value, fmt::join(reached, " and ")));
}

}  // namespace varve
