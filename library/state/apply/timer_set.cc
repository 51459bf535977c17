#include "library/state/apply/timer_set.h"

#include <fmt/format.h>

#include <stdexcept>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "library/records/change_rule.h"
#include "library/records/key_copier.h"
#include "library/records/map_set.h"
#include "library/state/apply/apply_scope.h"
#include "varve/calls.h"

namespace varve {
namespace detail {

constexpr const char* kTimersSuffix = "_timers";

TimerSet::TimerSet(StateMachine& machine, RecordMaps& maps, const std::string& name,
                   Timers::OnExpiry on_expiry)
    : machine_(machine),
      maps_(maps),
      name_(name),
      on_expiry_(std::move(on_expiry)),
      next_(std::exchange(MachineHooks::of(machine).timers, this)),
      map_(maps, name + kTimersSuffix) {
  map_.map_.table().set_follower(*this);
  if (&machine != &maps) MachineHooks::of(maps).outer = &machine;
}

std::vector<TimerSet*> TimerSet::all_of(const StateMachine& machine) {
  std::vector<TimerSet*> sets;
  for (TimerSet* set = MachineHooks::of(machine).timers; set != nullptr; set = set->next_)
    sets.push_back(set);
  return sets;
}

TimerSet* TimerSet::find(const StateMachine& machine, const std::string& name) {
  for (TimerSet* set : all_of(machine))
    if (set->name_ == name) return set;
  return nullptr;
}

std::uint64_t TimerSet::timers_of(const StateMachine& machine) {
  std::uint64_t count = 0;
  for (const TimerSet* set : all_of(machine)) count += set->map_.size();
  return count;
}

// A map of the program may have such a name too.
bool TimerSet::has_timers(const SectionInfo& section) {
  return section.name.ends_with(kTimersSuffix) &&
         section.record_type == capnp::typeId<schema::Timer>();
}

Result<std::string> TimerSet::key_of_stored(Bytes timer) {
  std::string text;
  KeyTaker taker([&text](const KeyParts& key) { text = text_of(key.parts[0]); });
  using Reader = schema::Timer::Reader;
  TRY(RecordTable::key_of_stored(
      key_of_record<Reader, &Reader::getKey, give_key<capnp::Text::Reader>>, timer, taker));
  return text;
}

std::shared_ptr<const TimerRecords> TimerSet::freeze() {
  const std::shared_ptr<const StateView> view = maps_.RecordMaps::freeze();
  return {view, &map_.in(*view)};
}

bool TimerSet::refuse(const std::string& why) const {
  if (has_old_rules(machine_)) return false;
  throw std::invalid_argument(fmt::format("in the timers {:?}, {}", name_, why));
}

bool TimerSet::set(std::string_view key, const std::function<void(schema::Timer::Builder)>& fill) {
  check_change(machine_, name_);
  if (key.size() > Timers::kKeyBytesMax)
    return refuse(
        fmt::format("a key has {} bytes; the limit is {}", key.size(), Timers::kKeyBytesMax));
  const std::string own(key);
  const MessageBytes timer = make_message<schema::Timer>([&](schema::Timer::Builder made) {
    made.setKey({own.c_str(), own.size()});
    made.setSetBy(MachineHooks::of(machine_).txid.value);
    fill(made);
  });
  map_.put(timer);
  return true;
}

bool TimerSet::remove(const std::string& key) {
  check_change(machine_, name_);
  return map_.erase(key);
}

void TimerSet::on_change(KeySpan key, Bytes record) {
  const std::scoped_lock lock(mutex_);
  if (counter_ == nullptr) return;
  const std::string text(text_of(key.parts[0]));
  if (record.empty()) return counter_->on_change(text, nullptr);
  const auto timer = read_record<schema::Timer::Reader>(words_of(record));
  counter_->on_change(text, &timer);
}

// No image is loaded during a term, so the map was cleared.
void TimerSet::on_new_content() {
  const std::scoped_lock lock(mutex_);
  if (counter_ != nullptr) counter_->on_clear();
}

void TimerSet::expire(const Expiry::Due& due, bool is_skipped) {
  const auto timer = map_.find(due.key);
  if (!timer || timer->getSetBy() != due.set_by.value) return;  // R109
  const auto change = [&] {
    remove(due.key);
    try {
      if (!is_skipped && on_expiry_) on_expiry_(due.key);
    } catch (const Rollback&) {
      // Nobody would get its reply, and the timer would be due again.
      throw std::logic_error("the function of a timer has thrown a varve::Rollback");
    }
    return Reply();
  };
  // A machine that has the maps as a member has other state too. Only that machine can say that
  // its whole transaction is undone.
  MapSet::of(maps_).transact(change);
}

Result<void> TimerSet::renew(const std::string& key) {
  if (!ApplyScope::is_on_this_thread(machine_)) {
    const std::scoped_lock lock(mutex_);
    if (counter_ == nullptr)
      return fail(ErrorCode::kNotActive, "not renewed: this replica does not lead");
    return counter_->renew(key);
  }
  const auto timer = map_.find(key);  // R117
  if (!timer || !timer->isLeaseMs())
    return fail(ErrorCode::kNotFound, "not renewed: there is no such lease");
  // The new txid in the timer makes an expiry void that is under way.
  if (!has_old_rules(machine_))
    set(key, [&](schema::Timer::Builder made) { made.setLeaseMs(timer->getLeaseMs()); });
  return ok();
}

void TimerSet::set_counter(TimerCounter* counter) {
  const std::scoped_lock lock(mutex_);
  CHECK((counter_ == nullptr) != (counter == nullptr), name_);
  counter_ = counter;
}

}  // namespace detail

WallTime transaction_time(const StateMachine& machine) {
  check_is_in_apply(machine, "transaction_time()", "a query or a call has varve::query_time()");
  return WallTime(std::chrono::microseconds(detail::MachineHooks::of(machine).wall_us));
}

Timers::Timers(StateMachine& machine, RecordMaps& maps, const std::string& name, OnExpiry on_expiry)
    : set_(std::make_unique<detail::TimerSet>(machine, maps, name, std::move(on_expiry))) {
  static_assert(sizeof(*this) == 2 * sizeof(end_));
  detail::note_member(maps, *this);
}

Timers::~Timers() = default;

bool Timers::set_lease(Key key, std::chrono::milliseconds duration) {
  if (duration.count() <= 0 || duration > kLeaseMax)
    return set_->refuse(
        fmt::format("a lease has {} ms; it must last from 1 ms to 365 days", duration.count()));
  return set_->set(key.text, [duration](schema::Timer::Builder timer) {
    timer.setLeaseMs(static_cast<std::uint64_t>(duration.count()));
  });
}

bool Timers::set_at(Key key, WallTime deadline) {
  const std::int64_t us = deadline.time_since_epoch().count();
  if (us < 0) return set_->refuse("a deadline is before 1970");
  return set_->set(key.text, [us](schema::Timer::Builder timer) {
    timer.setDeadlineUs(static_cast<std::uint64_t>(us));
  });
}

bool Timers::cancel(Key key) {
  return set_->remove(std::string(key.text));
}

bool Timers::contains(Key key) const {
  return set_->records().contains(key.text);
}

std::size_t Timers::size() const {
  return set_->records().size();
}

bool Timers::InView::contains(Key key) const {
  return set.in(view).contains(key.text);
}

std::size_t Timers::InView::size() const {
  return set.in(view).size();
}

std::vector<Timers::InView::Listed> Timers::InView::list(std::size_t count,
                                                         std::optional<Key> after) const {
  auto page = set.in(view).all().first(count);
  if (after) page = page.after(after->text);
  std::vector<Listed> timers;
  for (const schema::Timer::Reader timer : page) {
    Listed& listed = timers.emplace_back(Listed{detail::whole_text(timer.getKey())});
    if (timer.isLeaseMs())
      listed.lease = std::chrono::milliseconds(timer.getLeaseMs());
    else
      listed.deadline = WallTime(std::chrono::microseconds(timer.getDeadlineUs()));
  }
  return timers;
}

// A replica that cannot renew must not make the program think that the lease is gone.
bool Timers::renew(Call& call, Key key) const {
  const Result<void> renewed = renew(key);
  if (!renewed && renewed.error().code() == ErrorCode::kNotFound) return false;
  if (!renewed) call.ask_again();
  return true;
}

Result<void> Timers::renew(Key key) const {
  return set_->renew(std::string(key.text));
}

}  // namespace varve
