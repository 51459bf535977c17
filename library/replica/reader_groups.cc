#include "library/replica/reader_groups.h"

#include <utility>

#include "library/state/submit/call_waits.h"

namespace varve {

Result<View> ReaderGroups::latest(const Clock& clock, std::chrono::milliseconds within,
                                  const Read& read) {
  const CallWaits::Wait wait = CallWaits::begin();
  const std::chrono::nanoseconds until = clock.now() + within;
  std::unique_lock lock(mutex_);
  std::shared_ptr<Group> group = newest_.lock();
  // A thread joins only a group whose timeout is no longer than its own. If the group fails with
  // kBusy, the thread tries again with the time that it has left.
  while (group != nullptr && group->is_open && group->within <= within) {
    lock.unlock();
    const std::shared_future<Result<View>> shared = group->view;
    Result<View> view = shared.get();
    if (view || view.error().code() != ErrorCode::kBusy) return view;
    within = std::chrono::floor<std::chrono::milliseconds>(until - clock.now());
    if (within.count() <= 0) return view;
    lock.lock();
    group = newest_.lock();
  }
  group = std::make_shared<Group>();
  group->within = within;
  newest_ = group;
  lock.unlock();
  Result<View> view = read(within, [weak = std::weak_ptr(group)] {
    if (const std::shared_ptr<Group> asked = weak.lock()) asked->is_open = false;
  });
  group->is_open = false;
  group->promise.set_value(view);
  return view;
}

}  // namespace varve
