// The records of a RecordMap and the entries of its indexes, as they were when the state was
// frozen.
//
// Threads: any. It may outlive its state.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "library/records/key_reads.h"
#include "library/records/table_index.h"
#include "varve/detail/map_tree.h"
#include "varve/record_section.h"

namespace varve::detail {

class FrozenTable final : public FrozenSection {
 public:
  using NewReader = FrozenReader* (*)(const RecordSource&);

  FrozenTable(LiveTree& records, const RecordSource& live, NewReader new_reader,
              const std::vector<std::unique_ptr<TableIndex>>& indexes,
              std::shared_ptr<std::atomic<const RecordSection*>> wrong_page);

  // `index` is that of a KeySource.
  const FrozenReader& reader(std::size_t index) const { return *trees_.at(index).reader; }

  std::vector<RecordProducer> parts() const override;
  void each_key_changed_since(const FrozenSection& older, const ChangedKey& changed) const override;
  StrayReads* stray_reads() const override { return &strays_; }

 private:
  struct Tree {
    FrozenTree frozen;
    RecordSource source;
    std::unique_ptr<const FrozenReader> reader;
  };
  Tree& add(LiveTree& tree, const RecordSource& live);

  mutable StrayReads strays_;
  const std::shared_ptr<std::atomic<const RecordSection*>> wrong_page_;
  std::vector<Tree> trees_;  // the map, and then its indexes; the sources point into this vector
};

}  // namespace varve::detail
