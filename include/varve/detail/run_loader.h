// Loads a section of an image into a tree of records: what stands behind MapLoader
// (varve/map_section.h), and behind the load of a RecordMap.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "varve/detail/key_parts.h"
#include "varve/detail/map_tree.h"
#include "varve/error.h"
#include "varve/image.h"

namespace varve::detail {

class RunLoader {
 public:
  // Gives the key of a record to the sink, or says why the record cannot be read.
  using KeyOf = std::function<Result<void>(Bytes record, KeySink& sink)>;

  // The layout must outlive the loader.
  explicit RunLoader(const TreeLayout& layout);
  RunLoader(RunLoader&& other) noexcept;
  RunLoader& operator=(RunLoader&& other) noexcept;
  ~RunLoader();

  // The functions of MapLoader.
  void consume(ImageSource& source, const ImageSource::Section& section, KeyOf key_of,
               std::function<void(const RecordView&)> sees);
  Result<void> finish(LiveTree& tree);
  Result<void> put_in_order();
  bool has_dropped_records() const { return dropped_records_; }
  static ChunkConsumer check(KeyOf key_of);

 private:
  Result<void> take(std::uint32_t chunk, const RecordView& records, const KeyOf& key_of);
  Result<void> sort();
  Error damaged(const std::string& what) const;

  const TreeLayout* layout_;
  std::vector<std::vector<LeafRun>> chunks_;  // a chunk in the order of its keys is one run
  std::vector<LeafRun> runs_;
  bool dropped_records_ = false;
  std::string section_;
  TxId txid_;
};

// As parts_of() in varve/map_section.h. The tree's values are Bytes.
std::vector<RecordProducer> parts_of_tree(const FrozenTree& tree);

}  // namespace varve::detail
