// Reads chunks of an image in parallel: the loop reads each one, then a worker verifies, decodes
// and consumes it.
//
// Owns:    the memory of the chunks under way: at most kWindowBytes, or two chunks if those are
//          larger.
// Threads: run() the event loop's; consumers run on the workers, several at once, in no order.
// Errors:  the failure of the first chunk in the order of the file that failed; no new chunk is
//          begun after a failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/signal.h"
#include "base/task.h"
#include "base/turns.h"
#include "base/workers.h"
#include "fsimage/chunk_codec.h"
#include "fsimage/chunk_records.h"
#include "fsimage/give_way.h"
#include "fsimage/image_reader.h"
#include "varve/image.h"

namespace varve {

class ImageScan {
 public:
  static constexpr std::uint64_t kWindowBytes = 32u << 20;
  static constexpr unsigned kLanesGivingWay = 3;

  // With `give_way` chunks are read one after the other, in small pieces.
  ImageScan(ImageReader& image, Workers& workers, GiveWay give_way = {});

  // Adds the chunks of a section, whose records go to `consumer`; nullptr: the chunks are only
  // verified.
  void add(const SectionEntry& section, const ChunkConsumer* consumer);
  // Checks only the digests of compressed chunks. Precondition: there is no consumer.
  void leave_compressed() { leaves_compressed_ = true; }
  Task<Result<void>> run();

 private:
  struct Item {
    std::size_t chunk;  // index in the table
    std::uint32_t sequence;
    std::size_t section;  // index in sections_
  };
  struct Section {
    const SectionEntry& entry;
    const ChunkConsumer* consumer;
    std::uint64_t records = 0;  // seen
  };
  // A lane has one chunk under way at a time. Lanes run side by side.
  struct Lane {
    Item item{};
    AlignedBuffer stored;
    std::size_t stored_bytes = 0;
    ChunkDecoder decoder;
    ChunkRecords records;
    Result<void> outcome;
  };

  Task<void> run_lane(Lane& lane);
  Task<void> pass(Lane& lane);
  void work(Lane& lane) const;  // on a worker
  Result<void> decode_and_consume(Lane& lane) const;
  void settle(Lane& lane);
  Result<void> check_record_counts() const;
  std::uint64_t cost(const Item& item) const;
  bool has_room_for(const Item& item) const;

  ImageReader& image_;
  Workers& workers_;
  GiveWay give_way_;
  bool leaves_compressed_ = false;
  std::vector<Section> sections_;
  std::vector<Item> items_;
  std::size_t next_ = 0;  // item
  std::uint64_t outstanding_bytes_ = 0;
  Signal room_;
  Turns reading_;
  std::optional<Error> failure_;
  std::size_t failed_chunk_ = 0;
};

}  // namespace varve
