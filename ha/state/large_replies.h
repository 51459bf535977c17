// The replies that are too large for the client table (protocol R88). A repeat gets the whole reply
// from here, or an error. It never gets a success without the data.
//
// Owns:    a mark for each such answer of the table, and the data of the newest ones.
// Threads: the event loop's; frozen marks are any thread's.
// Durable: images have the marks, and not the data. Neither is a part of the state's digest.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "varve/engine.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"

namespace varve {

inline constexpr std::uint64_t kLargeReplyBytesMax = 64u << 20;  // of all

class LargeReplies {
 public:
  using Frozen = FrozenMap<TxId, Bytes>;

  void put(TxId txid, const std::string& data);
  void erase(TxId txid);
  // Gives an answer of the table its data back. kExpired: the data is not kept.
  Result<Committed> complete(Committed answer) const;

  Frozen freeze() { return marks_.freeze(); }
  // As a section with the id 0; none when there is nothing to save.
  static void save(const Frozen& frozen, ImageSink& sink);
  // As StateMachine's.
  void load(ImageSource& source);
  Result<void> finish_load() { return loader_.finish(marks_); }
  void reset();

 private:
  void drop_data(TxId txid);

  PersistentMap<TxId, Bytes> marks_;  // each record is its txid
  MapLoader<TxId> loader_;
  std::map<TxId, std::string> data_;
  std::uint64_t bytes_ = 0;  // of that
};

}  // namespace varve
