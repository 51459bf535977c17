// The answers to requests that have a key instead of a number (protocol R158). Each stays for ten
// minutes in which a leader has served. So no number of keys ends a session, and no crowd, outage
// or step of a clock shortens that time.
//
// A key *lapses* ten minutes after its frame, by the wall clocks in the log. Each replica of
// feature version 6 applies a logged key only if the key is new or has lapsed, so that rule cannot
// change. A lapsed key stays until its time of service is over too, but only a leader looks at it,
// to keep a repeat out of the log (R89). So replicas may differ in their lapsed keys.
//
// Threads:   the event loop's; a frozen table is any thread's.
// Bound:     the leader takes no new key while is_full().
// Invariant: the keys that have not lapsed follow from the log alone.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "editlog/format/repeat_finder.h"
#include "library/state/submit/answer_record.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"

namespace varve {

inline constexpr std::chrono::minutes kKeyLifetime{10};
// While a key ages, a leader leaves no longer gap between its frames.
inline constexpr std::chrono::seconds kKeyAgeingInterval{10};
inline constexpr std::uint64_t kKeyTableBytesMax = 128U << 20;
// The answer to a new key while the table is full.
inline constexpr ErrorCode kNoRoomForKey = ErrorCode::kExists;

class IdempotencyKeys {
 public:
  struct Frozen {
    FrozenMap<Uuid, Bytes> current;
    FrozenMap<Uuid, Bytes> lapsed;
  };

  std::optional<Bytes> find(Uuid key) const { return current_.find(key); }
  std::optional<Bytes> find_lapsed(Uuid key) const { return lapsed_.find(key); }
  // `record`: see AnswerHead. Precondition: find() does not have its key.
  void put(Bytes record);

  // These two let the keys age up to a frame's time.
  void pass_transaction(std::uint64_t wall_us);
  void pass_record(std::uint64_t wall_us, Epoch epoch);
  // The leader must frame a record, because an idle log shows no time of service.
  bool needs_record(std::uint64_t wall_us) const;

  // Lets the oldest current key lapse. False: its time has not come.
  bool lapse_one(std::uint64_t wall_us);
  // Forgets the oldest lapsed key if its time of service is over, and returns its transaction.
  std::optional<TxId> forget_one();

  // Without the keys that the next transactions would remove.
  std::uint64_t needed_bytes(std::uint64_t wall_us) const;
  // A new key makes room for itself when the oldest key can go.
  bool is_full(std::uint64_t wall_us) const {
    return bytes_from(by_age_.begin()) >= kKeyTableBytesMax && !can_forget_oldest(wall_us);
  }
  // For the operator, when the table is full or nearly full.
  std::optional<std::string> warning(std::uint64_t wall_us) const;

  Frozen freeze() { return {current_.freeze(), lapsed_.freeze()}; }
  // Adds up to two sections with the id 0.
  static void save(const Frozen& frozen, ImageSink& sink);
  // As StateMachine's.
  void load(ImageSource& source);
  Result<void> finish_load();
  void reset();

 private:
  struct Age {
    std::uint64_t txid = 0;
    std::uint64_t wall_us = 0;
    std::uint64_t served_us = 0;     // served_us_ at its transaction
    std::uint64_t bytes_before = 0;  // bytes_ever_ at its transaction
    Uuid key;
  };
  using Ages = std::deque<Age>;

  bool has_served(const Age& age) const;
  bool can_forget_oldest(std::uint64_t wall_us) const;
  std::uint64_t bytes_from(const Ages::const_iterator& first) const;
  void count_in(Bytes record);
  void count_all_in(const PersistentMap<Uuid, Bytes>& answers);

  PersistentMap<Uuid, Bytes> current_;
  PersistentMap<Uuid, Bytes> lapsed_;
  MapLoader<Uuid> current_loader_;
  MapLoader<Uuid> lapsed_loader_;
  Ages by_age_;                   // the oldest first
  std::size_t lapsed_count_ = 0;  // at the front of by_age_
  std::uint64_t bytes_ever_ = 0;  // of all keys since the load
  std::uint64_t served_us_ = 0;   // the time of service since the load
  std::uint64_t last_wall_us_ = 0;
  Epoch last_epoch_;  // of a record; each term begins with a record
};

}  // namespace varve
