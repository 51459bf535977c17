#include "library/timers/countdown.h"

#include <boost/multi_index/key.hpp>
#include <boost/multi_index/ordered_index.hpp>
#include <boost/multi_index_container.hpp>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// The work of one turn of the loop.
constexpr std::size_t kTimersInSlice = 512;

struct CountedTimer {
  std::string key;
  Countdown::Time due;
  Countdown::Time duration{0};  // of a lease
  std::uint32_t restarts = 0;   // of the clock, when `due` was set
  std::uint32_t delay_us = 0;   // the part of `due` that waiting callers have added
  bool is_inherited = false;    // and not yet renewed in this term
};

constexpr Countdown::Time kExpiring = Countdown::Time::max();

using TimerTable = boost::multi_index_container<
    CountedTimer,
    boost::multi_index::indexed_by<
        boost::multi_index::ordered_unique<boost::multi_index::key<&CountedTimer::key>>,
        boost::multi_index::ordered_non_unique<boost::multi_index::key<&CountedTimer::due>>>>;

void count_from(LeaseClock::Reading from, CountedTimer& lease) {
  lease.due -= Countdown::Time(std::exchange(lease.delay_us, 0));
  lease.due = std::max(lease.due, std::chrono::ceil<Countdown::Time>(from.time) + lease.duration);
  lease.restarts = from.restarts;
}

Countdown::Time first_due(const TimerTable& table) {
  return table.empty() ? kExpiring : table.get<1>().begin()->due;
}

// The timer must be due by `until`. Its lateness counts up to `now`.
Countdown::Taken take_first(const detail::TimerSet& set, TimerTable& table, Countdown::Time until,
                            Countdown::Time now) {
  const auto first = table.get<1>().begin();
  const auto timer = set.records().find(first->key);
  CHECK(timer.has_value() && first->due <= until, set.name(), first->key);
  Countdown::Taken taken{{set.name(), {{first->key, TxId{timer->getSetBy()}}}},
                         now - first->due + Countdown::Time(first->delay_us)};
  table.get<1>().modify(first, [](CountedTimer& one) { one.due = kExpiring; });
  return taken;
}

}  // namespace

struct Countdown::Tables {
  TimerTable leases;     // by the LeaseClock
  TimerTable deadlines;  // by the wall clock
};

Countdown::Countdown(detail::TimerSet& set, LeaseClock& clock)
    : set_(set),
      clock_(clock),
      tables_(std::make_unique<Tables>()),
      inherited_(set.freeze()),
      unread_(inherited_->begin()) {
  set_.set_counter(this);
}

Countdown::~Countdown() {
  stop();
}

void Countdown::stop() {
  if (!std::exchange(is_stopped_, true)) set_.set_counter(nullptr);
}

// It leaves a timer alone that is there already.
void Countdown::add(const std::string& key, schema::Timer::Reader timer, LeaseClock::Reading from) {
  if (timer.isDeadlineUs()) {
    tables_->deadlines.insert(tables_->deadlines.end(), {key, Time(timer.getDeadlineUs())});
    return;
  }
  CountedTimer lease{key, Time(0), std::chrono::milliseconds(timer.getLeaseMs())};
  count_from(from, lease);
  lease.is_inherited = inherited_ != nullptr && !changed_.contains(key);
  tables_->leases.insert(tables_->leases.end(), std::move(lease));
}

bool Countdown::read_on() {
  const std::scoped_lock lock(set_.mutex());
  if (inherited_ == nullptr) return false;
  for (std::size_t count = 0; count < kTimersInSlice && unread_ != std::default_sentinel;
       ++count, ++unread_)
    if (const std::string key = detail::whole_text((*unread_).getKey()); !changed_.contains(key))
      add(key, *unread_, clock_.floor());
  if (unread_ != std::default_sentinel) return true;
  inherited_ = nullptr;
  changed_.clear();
  return false;
}

void Countdown::on_change(const std::string& key, const schema::Timer::Reader* timer) {
  tables_->leases.erase(key);
  tables_->deadlines.erase(key);
  if (inherited_ != nullptr) changed_.insert(key);
  if (timer != nullptr) add(key, *timer, clock_.read());
}

void Countdown::on_clear() {
  *tables_ = {};
  inherited_ = nullptr;
  changed_.clear();
}

Result<void> Countdown::renew(const std::string& key) {
  const std::optional<LeaseClock::Reading> now = clock_.read_to_renew();
  if (!now) return fail(ErrorCode::kNotActive, "not renewed: this replica has no leader lease now");
  if (inherited_ != nullptr && !changed_.contains(key))
    if (const auto timer = inherited_->find(key)) add(key, *timer, *now);
  const auto lease = tables_->leases.find(key);
  if (lease == tables_->leases.end() || lease->due == kExpiring)
    return fail(ErrorCode::kNotFound, "not renewed: there is no such lease, or it has expired");
  if (lease->is_inherited) clock_.note_return(lease->duration);
  tables_->leases.modify(lease, [&now](CountedTimer& one) {
    count_from(*now, one);
    one.is_inherited = false;
  });
  return ok();
}

Countdown::Time Countdown::take_leases(LeaseClock::Time until, std::size_t count,
                                       std::vector<Taken>& taken) {
  const std::scoped_lock lock(set_.mutex());
  const Time now = std::chrono::floor<Time>(until);
  Time delay{0};
  auto& by_due = tables_->leases.get<1>();
  for (; count > 0 && first_due(tables_->leases) <= now; --count) {
    const Time own = by_due.begin()->due - Time(by_due.begin()->delay_us);
    const Time end = std::chrono::ceil<Time>(clock_.end_of(own, by_due.begin()->duration));
    CHECK(end - own <= LeaseClock::kDelayMax, end.count(), own.count());
    if (by_due.begin()->restarts != clock_.floor().restarts)
      by_due.modify(by_due.begin(), [this](CountedTimer& one) { count_from(clock_.floor(), one); });
    else if (end > by_due.begin()->due)
      by_due.modify(by_due.begin(), [&](CountedTimer& one) {
        one.due = end;
        one.delay_us = static_cast<std::uint32_t>((end - own).count());
        delay = std::max(delay, end - own);
      });
    else
      taken.push_back(
          take_first(set_, tables_->leases, now, std::chrono::floor<Time>(clock_.read().time)));
  }
  return delay;
}

bool Countdown::still_has(const Expiry& expiry) const {
  if (expiry.set != set_.name()) return false;
  const auto timer = set_.records().find(expiry.timers.front().key);
  return timer && timer->getSetBy() == expiry.timers.front().set_by.value;
}

Countdown::Time Countdown::overdue() {
  const std::scoped_lock lock(set_.mutex());
  const Time now = std::chrono::floor<Time>(clock_.read().time);
  if (first_due(tables_->leases) > now) return Time(0);
  const CountedTimer& first = *tables_->leases.get<1>().begin();
  return first.restarts == clock_.floor().restarts ? now - first.due : Time(0);
}

Countdown::Time Countdown::first_deadline() const {
  const std::scoped_lock lock(set_.mutex());
  return first_due(tables_->deadlines);
}

Countdown::Taken Countdown::take_first_deadline(Time wall) {
  const std::scoped_lock lock(set_.mutex());
  return take_first(set_, tables_->deadlines, wall, wall);
}

Countdown::Time Countdown::rest(Time wall) {
  const std::scoped_lock lock(set_.mutex());
  return std::min(first_due(tables_->leases) - std::chrono::floor<Time>(clock_.read().time),
                  first_due(tables_->deadlines) - wall);
}

}  // namespace varve
