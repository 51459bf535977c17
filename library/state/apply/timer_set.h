// What stands behind varve::Timers: a map of the state, and the way to the leader's countdown.
//
// Threads: the event loop's, but for renew().
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "editlog/control.capnp.h"
#include "editlog/format/control.h"
#include "library/records/record_table.h"
#include "varve/timers.h"

namespace varve {

using TimerRecords = Records<schema::Timer, &schema::Timer::Reader::getKey>;

// Counts the timers of one set for one term. Each call holds TimerSet::mutex().
class TimerCounter {
 public:
  // Null: the timer is removed.
  virtual void on_change(const std::string& key, const schema::Timer::Reader* timer) = 0;
  virtual void on_clear() = 0;
  // As Timers::renew().
  virtual Result<void> renew(const std::string& key) = 0;

 protected:
  ~TimerCounter() = default;
};

// It follows its map, so the counter hears each change.
class detail::TimerSet final : private RecordTable::Follower {
 public:
  TimerSet(StateMachine& machine, RecordMaps& maps, const std::string& name,
           Timers::OnExpiry on_expiry);

  static std::vector<TimerSet*> all_of(const StateMachine& machine);
  // Null: the program has no such set.
  static TimerSet* find(const StateMachine& machine, const std::string& name);
  static std::uint64_t timers_of(const StateMachine& machine);

  // With these two, a MapLoader loads the timers of an image without their program.
  static bool has_timers(const SectionInfo& section);
  static Result<std::string> key_of_stored(Bytes timer);

  const std::string& name() const { return name_; }
  const TimerRecords& records() const { return map_; }
  const TimerRecords& in(const StateView& view) const { return map_.in(view); }
  std::shared_ptr<const TimerRecords> freeze();

  // Throws, or returns false by the old rules (R151).
  bool refuse(const std::string& why) const;
  // `fill` sets the duration or the time.
  bool set(std::string_view key, const std::function<void(schema::Timer::Builder)>& fill);
  bool remove(const std::string& key);
  // The set's function may throw, and a RecordState then keeps the timer. An expiry that an
  // operator skips only removes its timer, which would otherwise be due again at once.
  void expire(const Expiry::Due& due, bool is_skipped);

  Result<void> renew(const std::string& key);
  // Null: this replica does not lead.
  void set_counter(TimerCounter* counter);
  std::mutex& mutex() { return mutex_; }

 private:
  void on_change(KeySpan key, Bytes record) override;
  void on_new_content() override;

  const StateMachine& machine_;
  RecordMaps& maps_;
  const std::string name_;
  const Timers::OnExpiry on_expiry_;
  TimerSet* const next_;
  RecordMap<schema::Timer, &schema::Timer::Reader::getKey> map_;
  std::mutex mutex_;
  TimerCounter* counter_ = nullptr;  // under mutex_
};

}  // namespace varve
