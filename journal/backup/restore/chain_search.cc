#include "journal/backup/restore/chain_search.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace varve {
namespace {

class ChainSearch {
 public:
  ChainSearch(const Inventory& all, const ChainRules& rules) : all_(all), rules_(rules) {
    for (const FrameRun& run : all.runs) {
      if (!run.own && rules.one_of_several) continue;
      ends_.push_back(run.last);
      ends_.insert(ends_.end(), run.stops.begin(), run.stops.end());
    }
    for (const FoundImage& image : all.images) {
      if (!image.point) continue;
      images_.push_back(image.point->position);
      if (image.own || !rules.one_of_several) ends_.push_back(images_.back());
    }
    for (const LogPosition& trace : all.traces)
      if (holder_of(trace) != nullptr) ends_.push_back(trace);
    if (all.small.start) ends_.push_back(*all.small.start);
    std::ranges::stable_sort(ends_, std::bind_front(&Inventory::is_later, &all));
  }

  std::optional<LogChain> run() {
    for (const LogPosition& end : ends_) {
      if (end.txid > rules_.end_max) continue;
      if (walked_.contains({end.txid, end.digest.low}) && !has_image_at(end)) continue;
      if (auto chain = walk_back_from(end)) return chain;
    }
    return std::nullopt;
  }

 private:
  std::optional<LogChain> walk_back_from(const LogPosition& end) {
    std::vector<ChainPiece> pieces;  // newest first
    std::optional<LogPosition> start;
    std::size_t pieces_behind_start = 0;
    bool opens = true;     // a segment begins behind `at`
    bool covered = false;  // an image at or above `at` lies on the chain
    for (LogPosition at = end;;) {
      walked_.emplace(at.txid, at.digest.low);
      covered |= has_image_at(at);
      if (const auto here = opens ? as_start(at, covered) : std::nullopt) {
        start = here;
        pieces_behind_start = pieces.size();
        if (all_.small.start && at.txid <= all_.small.start->txid) break;
      }
      if (const FrameRun* run = holder_of(at)) {
        pieces.push_back({run, at});
        for (const LogPosition& image : images_)
          covered |= image.txid <= at.txid && run->holds(image);
        opens = run->opening.has_value();
        at = run->before;
        continue;
      }
      if (start || pieces.empty() || rules_.one_of_several) break;
      if (covered) {  // the state is whole, but a placeholder must open the segment
        start = LogPosition{at.txid.previous(), Epoch{}, Digest{}};
        pieces_behind_start = pieces.size();
        break;
      }
      const auto below = across_hole(at.txid, pieces.back().run->first_epoch);
      if (!below) break;
      at = *below;
      opens = true;  // the first placeholder does
    }
    if (!start) return std::nullopt;
    pieces.resize(pieces_behind_start);
    std::ranges::reverse(pieces);
    LogChain chain{*start, end, std::move(pieces)};
    chain.give_start_an_epoch();
    return chain;
  }

  // The position with its epoch, if the log may begin there.
  std::optional<LogPosition> as_start(const LogPosition& at, bool covered) const {
    // A node fetches a missing image by itself.
    const bool as_before =
        rules_.one_of_several && all_.small.start && same_frame(at, *all_.small.start);
    if (!covered && !as_before && at.txid.value > 0) return std::nullopt;
    for (const LogPosition& known : ends_)
      if (same_frame(known, at)) return known;
    if (rules_.one_of_several) return std::nullopt;  // the protocol compares the epoch
    return at;
  }

  // Where the chain goes on below the lost transaction.
  std::optional<LogPosition> across_hole(TxId lost, Epoch epoch_max) const {
    TxId lowest = lost;
    while (all_.idle.contains(lowest)) lowest = lowest.previous();
    for (const LogPosition& end : ends_)
      if (end.txid < lost && end.epoch <= epoch_max && (rules_.skip_lost || end.txid >= lowest))
        return end;
    if (lowest.value == 0) return LogPosition{};
    return std::nullopt;
  }

  // Prefers own files, then undamaged ones, then long runs.
  const FrameRun* holder_of(const LogPosition& frame) const {
    const FrameRun* best = nullptr;
    const auto rank = [](const FrameRun& run) {
      return std::tuple(!run.own, !run.whole_file, run.before.txid);
    };
    for (const FrameRun& run : all_.runs)
      if (run.holds(frame) && (best == nullptr || rank(run) < rank(*best))) best = &run;
    return best;
  }

  bool has_image_at(const LogPosition& at) const {
    return std::ranges::any_of(images_,
                               [&](const LogPosition& image) { return same_frame(image, at); });
  }

  const Inventory& all_;
  const ChainRules& rules_;
  std::vector<LogPosition> ends_;  // where a log may end, the latest first
  std::vector<LogPosition> images_;
  std::set<std::pair<TxId, std::uint64_t>> walked_;  // frames of chains that were not usable
};

}  // namespace

void LogChain::give_start_an_epoch() {
  if (start.txid.value > 0 && start.epoch == Epoch{})
    start.epoch = pieces.empty() ? Epoch{1} : pieces.front().run->first_epoch;
}

std::vector<TxidRange> LogChain::holes() const {
  std::vector<TxidRange> holes;
  TxId at = start.txid;
  for (const ChainPiece& piece : pieces) {
    if (piece.run->before.txid > at) holes.push_back({at.next(), piece.run->before.txid});
    at = piece.last.txid;
  }
  return holes;
}

bool LogChain::holds(const LogPosition& frame) const {
  return same_frame(start, frame) || std::ranges::any_of(pieces, [&](const ChainPiece& piece) {
           return same_frame(piece.run->before, frame) ||
                  (frame.txid <= piece.last.txid && piece.run->holds(frame));
         });
}

std::optional<LogChain> best_chain(const Inventory& all, const ChainRules& rules) {
  return ChainSearch(all, rules).run();
}

}  // namespace varve
