// Keeps the replies that are too large for the client table. Each such answer has a mark under its
// txid. The data stays only in memory, and the oldest is dropped first. A repeated transaction gets
// the whole reply or kExpired, and never a success without the data (protocol R88).
//
// Owns:    a mark for each such answer in the table, and the data of the newest ones.
// Threads: the event loop's; any thread may read frozen marks.
// Durable: images have the marks, but not the data. Neither is a part of the state's digest.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "varve/engine.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"

namespace varve {

inline constexpr std::uint64_t kLargeReplyBytesMax = 64u << 20;  // of all replies together

class LargeReplies {
 public:
  using Frozen = FrozenMap<TxId, Bytes>;

  void put(TxId txid, const std::string& data);
  void erase(TxId txid);
  // Adds the data to an answer from the client table, if the answer has a mark. kExpired: the data
  // is not kept any more.
  Result<Committed> complete(Committed answer) const;

  Frozen freeze() { return marks_.freeze(); }
  // Saves the marks as a section with the id 0. Adds no section if there are no marks.
  static void save(const Frozen& frozen, ImageSink& sink);
  // These three work as StateMachine's functions of the same names.
  void load(ImageSource& source);
  Result<void> finish_load() { return loader_.finish(marks_); }
  void reset();

 private:
  void drop_data(TxId txid);

  PersistentMap<TxId, Bytes> marks_;  // each record is its txid
  MapLoader<TxId> loader_;
  std::map<TxId, std::string> data_;
  std::uint64_t bytes_ = 0;  // the total size of the replies in data_
};

}  // namespace varve
