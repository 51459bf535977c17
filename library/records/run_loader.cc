#include "varve/detail/run_loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>

#include "base/result.h"
#include "library/records/key_as_text.h"
#include "library/records/key_copier.h"
#include "library/records/key_search.h"
#include "library/records/record_cells.h"
#include "varve/map_section.h"

namespace varve::detail {
namespace {

std::string place_in_section(std::size_t record, std::uint32_t chunk) {
  return fmt::format("record {} in chunk {}", record, chunk);
}

bool key_has_nan(KeySpan key) {
  return std::ranges::any_of(key, [](const KeyPart& part) {
    if (part.kind == KeyPart::Kind::kFloat) return std::isnan(part.as_float());
    return part.kind == KeyPart::Kind::kObject && part.type->has_nan != nullptr &&
           part.type->has_nan(part.address);
  });
}

// Begins a new run at a key that is out of order.
void append_record(std::vector<LeafRun>& runs, const TreeLayout& layout, KeyParts key,
                   Bytes record) {
  if (runs.empty() || !runs.back().takes(key)) runs.emplace_back(layout);
  const Cell<Bytes>* const cell = Cell<Bytes>::make(record, kFirstGeneration);
  point_into(key, record, cell->value());
  runs.back().append(key, cell);
}

// The first and the last key of each chunk.
class ChunkEnds {
 public:
  // False: the chunk overlaps a neighbour.
  bool add(std::uint32_t chunk, const KeyCopy& first, const KeyCopy& last) {
    const std::scoped_lock lock(mutex_);
    const auto at = keys_.try_emplace(chunk, first, last).first;
    return (at == keys_.begin() ||
            compare_keys(std::prev(at)->second.second.parts(), first.parts()) < 0) &&
           (std::next(at) == keys_.end() ||
            compare_keys(last.parts(), std::next(at)->second.first.parts()) < 0);
  }

 private:
  std::mutex mutex_;
  std::map<std::uint32_t, std::pair<KeyCopy, KeyCopy>> keys_;
};

}  // namespace

RunLoader::RunLoader(const TreeLayout& layout) : layout_(&layout) {}
RunLoader::RunLoader(RunLoader&& other) noexcept = default;
RunLoader& RunLoader::operator=(RunLoader&& other) noexcept = default;
RunLoader::~RunLoader() = default;

void RunLoader::consume(ImageSource& source, const ImageSource::Section& section, KeyOf key_of,
                        std::function<void(const RecordView&)> sees) {
  *this = RunLoader(*layout_);
  chunks_.resize(section.chunks);
  section_ = section.info.name;
  txid_ = source.txid();
  source.consume(section.info.id, [this, key_of = std::move(key_of), sees = std::move(sees)](
                                      std::uint32_t chunk, const RecordView& records) {
    if (sees) sees(records);
    return take(chunk, records, key_of);
  });
}

Result<void> RunLoader::take(std::uint32_t chunk, const RecordView& records, const KeyOf& key_of) {
  std::vector<LeafRun>& runs = chunks_.at(chunk);
  for (std::size_t i = 0; i < records.count(); i++) {
    const Bytes record = records.record(i);
    KeyTaker taker([&](const KeyParts& key) { append_record(runs, *layout_, key, record); });
    if (const Result<void> taken = key_of(record, taker); !taken)
      return fail(damaged(fmt::format("{} of section {} {}", place_in_section(i, chunk), section_,
                                      taken.error().text())));
  }
  return ok();
}

Result<void> RunLoader::finish(LiveTree& tree) {
  TRY(put_in_order());
  if (tree.adopt(std::exchange(runs_, {}))) return ok();
  return fail(damaged("the keys of section " + section_ + " have no strict order"));
}

Result<void> RunLoader::put_in_order() {
  for (std::vector<LeafRun>& chunk : std::exchange(chunks_, {}))
    for (LeafRun& run : chunk) runs_.push_back(std::move(run));
  return LeafRun::ascend(runs_) ? ok() : sort();
}

Result<void> RunLoader::sort() {
  struct Taken {
    const Node* leaf;
    unsigned index;
    std::size_t rank;
  };
  std::vector<Taken> all;
  for (const LeafRun& run : runs_)
    for (std::size_t leaf = 0; leaf < run.leaf_count(); ++leaf)
      for (unsigned i = 0; i < run.leaf(leaf)->count; ++i)
        all.push_back({run.leaf(leaf), i, all.size()});
  const auto key_of = [this](const Taken& one) { return key_in(*layout_, one.leaf, one.index); };
  const auto order = [&](const Taken& one, const Taken& other) {
    return compare_keys(key_of(one), key_of(other));
  };
  std::ranges::stable_sort(
      all, [&](const Taken& one, const Taken& other) { return order(one, other) < 0; });
  std::vector<LeafRun> sorted;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const KeyParts key = key_of(all[i]);
    if (i + 1 == all.size() || order(all[i], all[i + 1]) != 0)
      append_record(sorted, *layout_, key, record_at(all[i].leaf, all[i].index));
    else if (key_has_nan(key))
      dropped_records_ = true;
    else
      return fail(damaged(
          fmt::format("section {} has the key \"{}\" twice, in its records {} and {}", section_,
                      text_of_key(key).substr(0, 200), all[i].rank, all[i + 1].rank)));
  }
  runs_ = std::move(sorted);
  return ok();
}

Error RunLoader::damaged(const std::string& what) const {
  return {ErrorCode::kDamaged,
          fmt::format("loading the image of txid {}: {}; load an older image", txid_.value, what)};
}

ChunkConsumer RunLoader::check(KeyOf key_of) {
  return [key_of = std::move(key_of), ends = std::make_shared<ChunkEnds>()](
             std::uint32_t chunk, const RecordView& records) -> Result<void> {
    KeyCopy first;
    KeyCopy last;
    bool ascends = true;
    KeyTaker taker([&](const KeyParts& key) {
      ascends = !last.is_set() || compare_keys(last.parts(), key) < 0;
      last.assign(key);
      if (!first.is_set()) first.assign(key);
    });
    for (std::size_t i = 0; i < records.count(); i++) {
      const Result<void> taken = key_of(records.record(i), taker);
      if (!taken || !ascends)
        return fail(ErrorCode::kDamaged, place_in_section(i, chunk) + " " +
                                             (taken ? "is out of order" : taken.error().text()));
    }
    if (!first.is_set() || ends->add(chunk, first, last)) return ok();
    return fail(ErrorCode::kDamaged, fmt::format("chunk {} is out of order", chunk));
  };
}

std::vector<RecordProducer> parts_of_tree(const FrozenTree& tree) {
  std::vector<RecordProducer> parts;
  for (std::size_t rank = 0; rank < values_below(tree.root); rank += kPartRecords) {
    parts.emplace_back([tree, next = TreeCursor::at_rank(tree.root, rank),
                        end = rank + kPartRecords](RecordBuffer& chunk) mutable {
      const auto has_more = [&] { return next.leaf != nullptr && next.rank < end; };
      if (!has_more()) return false;
      do {
        const Bytes record = record_at(next.leaf, next.index);
        const std::span<std::byte> room = chunk.add(record.size());
        if (!record.empty()) std::memcpy(room.data(), record.data(), record.size());
        next.step_and_fetch();
      } while (has_more() && !chunk.full());
      return true;
    });
  }
  return parts;
}

}  // namespace varve::detail
