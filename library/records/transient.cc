#include "varve/transient.h"

#include <atomic>
#include <utility>

#include "library/records/change_rule.h"
#include "library/records/map_set.h"

namespace varve::detail {
namespace {

constexpr const char* kTransientName = "varve::Transient";

MapSet* maps_of(const StateMachine& state) {
  const auto* const maps = dynamic_cast<const RecordMaps*>(&state);
  return maps == nullptr ? nullptr : &MapSet::of(*maps);
}

}  // namespace

TransientGuard::TransientGuard(const StateMachine& state, std::function<void()> restore)
    : state_(state), maps_(maps_of(state)), restore_(std::move(restore)) {
  if (MapSet* const maps = maps_of(state)) maps->add(*this);
}

void TransientGuard::check_thread() const {
  check_read(state_, kTransientName,
             "keep what a query needs in a RecordValue, and share an object with other threads as "
             "Transient<const std::unique_ptr<T>>");
}

void TransientGuard::begin_change() {
  if (belongs_to_log_.load(std::memory_order_relaxed)) check_change(state_, kTransientName);
  // The program may change a setting or a cache of its own on any thread.
  if (!is_driven(state_) || maps_ == nullptr || !(maps_->runs_program() || is_restore_due_)) {
    if (!belongs_to_log_) is_configured_ = true;
    return;
  }
  if (is_restore_due_) restore();
  belongs_to_log_.store(true, std::memory_order_relaxed);
  std::atomic_ref(MachineHooks::of(state_).has_touched_transient)
      .store(true, std::memory_order_relaxed);
}

void TransientGuard::restore() {
  is_restore_due_ = false;
  if (belongs_to_log_ && !is_configured_ && restore_) restore_();
}

}  // namespace varve::detail
