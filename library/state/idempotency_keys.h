// The answers to requests that have a key instead of a number (protocol R158). Each stays for a
// fixed time of the log. So no number of keys ends a session, and no crowd shortens that time.
//
// Threads:   the event loop's; a frozen table is any thread's.
// Bound:     the leader takes no new key while is_full().
// Invariant: the content follows from the log alone.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "editlog/format/repeat_finder.h"
#include "library/state/answer_record.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"

namespace varve {

inline constexpr std::chrono::minutes kKeyLifetime{10};
inline constexpr std::uint64_t kKeyTableBytesMax = 128U << 20;
// The answer to a new key while the table is full.
inline constexpr ErrorCode kNoRoomForKey = ErrorCode::kExists;

class IdempotencyKeys {
 public:
  using Frozen = FrozenMap<Uuid, Bytes>;

  std::optional<Bytes> find(Uuid key) const { return answers_.find(key); }
  // `record`: see AnswerHead. Precondition: its key is new.
  void put(Bytes record);
  // Forgets the oldest key if its time is over, and returns its transaction.
  std::optional<TxId> expire_one(std::uint64_t wall_us);
  // A new key makes room for itself when the oldest key has expired.
  bool is_full(std::uint64_t wall_us) const {
    return bytes_ >= kKeyTableBytesMax && !has_expired_key(wall_us);
  }

  Frozen freeze() { return answers_.freeze(); }
  // Adds a section with the id 0, unless there is no key.
  static void save(const Frozen& frozen, ImageSink& sink);
  // As StateMachine's.
  void load(ImageSource& source);
  Result<void> finish_load();
  void reset();

 private:
  struct Age {
    std::uint64_t txid = 0;
    std::uint64_t wall_us = 0;
    Uuid key;
  };

  bool has_expired_key(std::uint64_t wall_us) const;
  void count_in(Bytes record);

  PersistentMap<Uuid, Bytes> answers_;
  MapLoader<Uuid> loader_;
  std::deque<Age> by_age_;  // the oldest first
  std::uint64_t bytes_ = 0;
};

}  // namespace varve
