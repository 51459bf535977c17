// The records of a RecordMap and the entries of its indexes, as they were when the state was
// frozen.
//
// Threads: any. It may outlive its state.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "library/records/key_reads.h"
#include "library/records/table_index.h"
#include "varve/detail/map_tree.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve::detail {

class FrozenTable final {
 public:
  using NewReader = FrozenReader* (*)(const RecordSource&);

  FrozenTable(LiveTree& records, const RecordSource& live, NewReader new_reader,
              const std::vector<std::unique_ptr<TableIndex>>& indexes);

  // `index` is that of a KeySource.
  const FrozenReader& reader(std::size_t index) const { return *trees_.at(index).reader; }

  const RecordSource& source() const { return trees_.front().source; }
  std::vector<RecordProducer> parts() const;
  // Names each key of the map and of its indexes that has changed since an older freeze of that
  // map. The key is a KeySpan.
  using ChangedKey = std::function<void(const KeySource&, const void* key)>;
  void each_key_changed_since(const FrozenTable& older, const ChangedKey& changed) const;
  StrayReads& stray_reads() const { return strays_; }

 private:
  struct Tree {
    FrozenTree frozen;
    RecordSource source;
    std::unique_ptr<const FrozenReader> reader;
  };
  Tree& add(LiveTree& tree, const RecordSource& live);

  mutable StrayReads strays_;
  std::vector<Tree> trees_;  // the map, and then its indexes; the sources point into this vector
};

}  // namespace varve::detail

namespace varve {

// The view of a RecordState.
struct FrozenMaps final : StateView {
  std::vector<std::unique_ptr<const detail::FrozenTable>> sections;  // as MapSet::maps()
};

}  // namespace varve
