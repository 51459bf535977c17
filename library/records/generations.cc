#include "library/records/generations.h"

#include <algorithm>
#include <new>

namespace varve::detail {

Generations::~Generations() {
  for (const Retired& old : old_values_) old.destroy(old.object);
  released_.splice(released_.end(), views_);
  for (const View& view : released_)
    for (const Retired& retired : view.kept) retired.destroy(retired.object);
}

std::shared_ptr<const void> Generations::freeze() {
  forget_released_views();
  kept_since_freeze_ = 0;
  auto released = std::make_shared<std::atomic<bool>>(false);
  View& added = views_.emplace_back();
  added.generation = newest_view_ = current_++;
  added.released = released;
  const void* view = released.get();
  return {view, [released = std::move(released)](const void*) {
            released->store(true, std::memory_order_release);
          }};
}

void Generations::retire(const void* object, std::size_t bytes, Generation born, Destroy destroy) {
  if (!seen(born)) return destroy(object);
  try {
    views_.back().kept.push_back({object, destroy, bytes, born});
  } catch (const std::bad_alloc&) {
    return;
  }
  held_bytes_ += bytes;
  kept_since_freeze_ += bytes;
}

void Generations::keep_old_value(const void* value, std::size_t bytes, Generation born,
                                 Destroy destroy) {
  try {
    old_values_.push_back({value, destroy, bytes, born});
  } catch (const std::bad_alloc&) {
    return;
  }
}

void Generations::retire_old_values() {
  constexpr std::size_t kCapacityKept = 4096;
  for (const Retired& old : old_values_) retire(old.object, old.bytes, old.born, old.destroy);
  old_values_.clear();
  if (old_values_.capacity() > kCapacityKept) old_values_ = std::vector<Retired>();
}

void Generations::reclaim_seen(std::size_t objects_max) {
  forget_released_views();
  while (objects_max > 0 && !released_.empty()) {
    View& gone = released_.front();
    const auto older = std::find_if(views_.rbegin(), views_.rend(), [&gone](const View& view) {
      return view.generation < gone.generation;
    });
    for (; objects_max > 0 && !gone.kept.empty(); objects_max--, gone.kept.pop_front()) {
      const Retired& retired = gone.kept.front();
      if (older != views_.rend() && retired.born <= older->generation) {
        older->kept.push_back(retired);
      } else {
        retired.destroy(retired.object);
        held_bytes_ -= retired.bytes;
      }
    }
    if (gone.kept.empty()) released_.pop_front();
  }
}

void Generations::forget_released_views() {
  for (auto next = views_.begin(); next != views_.end();) {
    const auto view = next++;
    if (!view->released->load(std::memory_order_acquire)) continue;
    if (view->kept.empty())
      views_.erase(view);
    else
      released_.splice(released_.end(), views_, view);
  }
  newest_view_ = views_.empty() ? 0 : views_.back().generation;
}

}  // namespace varve::detail
