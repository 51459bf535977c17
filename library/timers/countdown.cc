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

// The work of one turn of the loop, and the size of one expiry.
constexpr std::size_t kTimersInSlice = 512;
constexpr std::size_t kExpiryKeyBytesMax = 16U << 10;

struct CountedTimer {
  std::string key;
  Countdown::Time due;
  Countdown::Time duration{0};  // of a lease
  std::uint32_t restarts = 0;   // of the clock, when `due` was set
};

constexpr Countdown::Time kExpiring = Countdown::Time::max();

using TimerTable = boost::multi_index_container<
    CountedTimer,
    boost::multi_index::indexed_by<
        boost::multi_index::ordered_unique<boost::multi_index::key<&CountedTimer::key>>,
        boost::multi_index::ordered_non_unique<boost::multi_index::key<&CountedTimer::due>>>>;

void count_from(LeaseClock::Reading from, CountedTimer& lease) {
  lease.due = std::max(lease.due, std::chrono::ceil<Countdown::Time>(from.time) + lease.duration);
  lease.restarts = from.restarts;
}

Countdown::Time first_due(const TimerTable& table) {
  return table.empty() ? kExpiring : table.get<1>().begin()->due;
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

void Countdown::on_set(const std::string& key, schema::Timer::Reader timer) {
  on_removed(key);
  add(key, timer, clock_.read());
}

void Countdown::on_removed(const std::string& key) {
  tables_->leases.erase(key);
  tables_->deadlines.erase(key);
  if (inherited_ != nullptr) changed_.insert(key);
}

Result<void> Countdown::renew(const std::string& key) {
  const std::optional<LeaseClock::Reading> now = clock_.read_to_renew();
  if (!now) return fail(ErrorCode::kNotActive, "not renewed: this replica has no leader lease now");
  if (inherited_ != nullptr && !changed_.contains(key))
    if (const auto timer = inherited_->find(key)) add(key, *timer, *now);
  const auto lease = tables_->leases.find(key);
  if (lease == tables_->leases.end() || lease->due == kExpiring)
    return fail(ErrorCode::kNotFound, "not renewed: there is no such lease, or it has expired");
  tables_->leases.modify(lease, [&now](CountedTimer& one) { count_from(*now, one); });
  return ok();
}

Countdown::Batch Countdown::take_due(std::optional<LeaseClock::Time> leases_until, Time wall) {
  const std::scoped_lock lock(set_.mutex());
  Batch batch{{set_.name(), {}}};
  std::size_t key_bytes = 0;
  const auto take = [&](TimerTable& table, Time until) {
    auto& by_due = table.get<1>();
    for (std::size_t steps = 0;
         steps < kTimersInSlice && key_bytes < kExpiryKeyBytesMax && first_due(table) <= until;
         ++steps) {
      const auto first = by_due.begin();
      if (&table == &tables_->leases && first->restarts != clock_.floor().restarts) {
        by_due.modify(first, [this](CountedTimer& one) { count_from(clock_.floor(), one); });
        continue;
      }
      const auto timer = set_.records().find(first->key);
      CHECK(timer.has_value(), set_.name(), first->key);
      batch.expiry.timers.push_back({first->key, TxId{timer->getSetBy()}});
      batch.late = std::max(batch.late, until - first->due);
      key_bytes += first->key.size();
      by_due.modify(first, [](CountedTimer& one) { one.due = kExpiring; });
    }
  };
  if (leases_until) take(tables_->leases, std::chrono::floor<Time>(*leases_until));
  take(tables_->deadlines, wall);
  return batch;
}

Countdown::Time Countdown::rest(Time wall) {
  const std::scoped_lock lock(set_.mutex());
  return std::min(first_due(tables_->leases) - std::chrono::floor<Time>(clock_.read().time),
                  first_due(tables_->deadlines) - wall);
}

}  // namespace varve
