// What a state machine sees of an image: named sections of records, which several threads write and
// read at once. A RecordState (varve/record_state.h) does all of this for you.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// One chunk of an image while it is filled. It ends with the first record that brings it to
// Options::image_chunk_bytes. So its content depends on the records alone, and the same state gives
// the same bytes.
class RecordBuffer {
 public:
  virtual ~RecordBuffer() = default;
  // Room for one record of at most 4 GiB - 1, 8-byte aligned. Fill it before the next call.
  virtual std::span<std::byte> add(std::size_t bytes) = 0;
  // True when the chunk is large enough: the producer should return.
  virtual bool full() const = 0;
};

// Adds records of one part of a section to a chunk, in their order. It is called until it returns
// false: this part has no more records. Each other call adds at least one record. Calls come one at
// a time, but not always on the same thread.
using RecordProducer = std::function<bool(RecordBuffer&)>;

// One chunk's records, in order. Valid during the call that gave it.
class RecordView {
 public:
  virtual ~RecordView() = default;
  virtual std::size_t count() const = 0;
  virtual Bytes record(std::size_t index) const = 0;  // 8-byte aligned
};

// Takes one chunk of a section; `chunk` counts from 0 in the order of the records. Called once for
// each chunk, by several threads at once and in any order. An error ends the load.
using ChunkConsumer = std::function<Result<void>(std::uint32_t chunk, const RecordView&)>;

struct SectionInfo {
  std::uint32_t id = 0;  // unique within the image, 1..65534; 65535 is Varve's own
  std::string name;      // for viewers, up to 64 bytes of [a-z0-9_]
  // Cap'n Proto type id of each record, for viewers; 0: opaque bytes.
  std::uint64_t record_type = 0;
  // A reader that does not know the id must refuse the image; false: it may skip the section.
  bool required = true;
  bool compress = false;  // zstd, for each chunk that shrinks enough
  // The loader takes only Cap'n Proto structs in canonical form, so the tools refuse others too.
  bool canonical = false;
  // Gets each chunk when a new image is read back, while apply() goes on. Let it refuse what your
  // load() would refuse: then the checkpoint fails, and the log stays. See MapLoader::check().
  ChunkConsumer check{};
};

// Collects what is to be saved. Several threads produce the parts of a section at once; they are
// written in the order given here. The division into parts must follow from the state alone, never
// from the number of threads.
class ImageSink {
 public:
  virtual ~ImageSink() = default;
  virtual void add_section(SectionInfo info, std::vector<RecordProducer> parts) = 0;
};

// An image that is about to be loaded. Every chunk is verified before a consumer gets it.
class ImageSource {
 public:
  struct Section {
    SectionInfo info;
    std::uint64_t records = 0;
    std::uint32_t chunks = 0;
  };
  virtual ~ImageSource() = default;
  virtual TxId txid() const = 0;
  virtual const std::vector<Section>& sections() const = 0;
  // Declares the consumer of a section's chunks. Without a consumer, a required section with
  // records makes the load fail, and another one is skipped.
  virtual void consume(std::uint32_t section_id, ChunkConsumer consumer) = 0;
};

}  // namespace varve
