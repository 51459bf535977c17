// The newest changes of the maps, in memory, for the readers of changes
// (docs/internals/change-protocol.md). The ring is a queue of chunks. The loop only appends to the
// newest chunk, so a reader needs the lock only to copy the pointers of the chunks.
//
// Threads:   extent() and after() are any thread's, and all other functions the event loop's.
// Invariant: the ring has each change behind Extent::complete_after that the state has.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "library/records/change_notes.h"
#include "varve/types.h"

namespace varve {

class ChangeRing {
 public:
  struct Extent {
    std::uint64_t generation = 0;  // rises when the state is replaced
    TxId complete_after;
    TxId newest;                 // the last transaction that may have changed a map
    std::uint64_t checksum = 0;  // of all maps, after `newest`
  };

  struct Transaction {
    TxId txid;
    std::uint64_t wall_us = 0;
    std::uint64_t checksum_before = 0;
    std::string_view submitter;
    Bytes changes;  // see ChangeNotes::take_first()
  };

  // The transactions behind a txid. It keeps their chunks, also if the ring drops them meanwhile.
  class Tail {
   public:
    // nullopt: there are no more.
    std::optional<Transaction> next();

    Extent extent;

   private:
    friend class ChangeRing;
    std::vector<std::shared_ptr<const void>> owners_;
    std::deque<Bytes> unread_;
    TxId after_;
  };

  // Comes before the first load. 0: the ring keeps nothing.
  void set_bytes_max(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  std::size_t bytes_max() const { return bytes_max_; }

  // Drops all changes: the state is now that of this txid.
  void restart(TxId txid, std::uint64_t checksum);
  // `checksum` is that of all maps after these changes.
  void add(const ChangeNotes& notes, TxId txid, std::uint64_t wall_us, std::string_view submitter,
           std::uint64_t checksum);

  Extent extent() const;
  Tail after(TxId txid) const;

 private:
  struct Chunk {
    std::shared_ptr<std::uint64_t[]> words;
    std::size_t capacity = 0;
    std::size_t size = 0;
    TxId last;
  };

  // Both need the lock. False: there is no memory.
  bool make_room(std::size_t bytes);
  void drop_all(TxId up_to);

  std::size_t bytes_max_ = 0;
  mutable std::mutex mutex_;  // for all below
  Extent extent_;
  std::deque<Chunk> chunks_;
  std::size_t bytes_ = 0;  // the sum of their capacities
};

}  // namespace varve
