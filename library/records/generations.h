// Counts the freezes of a map, and keeps what frozen views still see.
//
// Owns:      what was taken out of the map while a view could see it, until no view can.
// Threads:   the map's. A view is released on any thread.
// Invariant: an object that has left the map is kept by the newest view that may see it. When that
//            view is released, the object goes to the next older view that sees it, or is freed.
//            So memory follows the live views, and not the number of changes.
// Errors:    an object leaks if there is no memory to note it. An exception would leave a key in
//            the caller's tree that is retired too, and the next reset would free that key twice.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include "varve/detail/map_node.h"

namespace varve::detail {

class Generations {
 public:
  explicit Generations(Generation first = kFirstGeneration) : current_(first) {}
  Generations(const Generations&) = delete;
  ~Generations();  // frees all that it keeps: no view may be left

  Generation current() const { return current_; }
  // True when a view may see what was made in `born`: then it must be copied before it is changed.
  bool seen(Generation born) const { return born <= newest_view_; }

  // A view of everything made up to now; the map goes on in the next generation. The view is
  // released when the last copy of the pointer is gone.
  std::shared_ptr<const void> freeze();

  // Takes over an object that has left the map: freed at once, or when no view sees it.
  void retire(const void* object, std::size_t bytes, Generation born, Destroy destroy);

  // From now on each value that leaves the map stays as it is, until drop_old_values(). A lent one
  // always does.
  void keep_old_values() { keeps_old_values_ = true; }
  bool keeps_old_values() const { return keeps_old_values_; }
  void keep_old_value(const void* value, std::size_t bytes, Generation born, Destroy destroy);
  void drop_old_values() {
    if (!old_values_.empty()) retire_old_values();
  }

  // Notices released views, and frees or passes on at most `objects_max` of what they have kept.
  void reclaim(std::size_t objects_max) {
    if (!views_.empty() || !released_.empty()) reclaim_seen(objects_max);
  }

  bool has_released_views() const { return !released_.empty(); }

  void count_copy(std::size_t bytes) { copied_bytes_ += bytes; }
  // Because a view saw the original; since the beginning.
  std::uint64_t copied_bytes() const { return copied_bytes_; }
  std::uint64_t held_bytes() const { return held_bytes_; }  // kept for views now
  std::uint64_t kept_since_freeze() const { return kept_since_freeze_; }

 private:
  struct Retired {
    const void* object;
    Destroy destroy;
    std::size_t bytes;
    Generation born;
  };
  struct View {
    Generation generation;
    std::shared_ptr<const std::atomic<bool>> released;
    std::deque<Retired> kept;
  };

  void retire_old_values();
  void reclaim_seen(std::size_t objects_max);
  void forget_released_views();

  Generation current_;
  Generation newest_view_ = 0;  // 0: none
  std::list<View> views_;       // oldest first
  std::list<View> released_;    // each one still keeps something
  std::uint64_t copied_bytes_ = 0;
  std::uint64_t held_bytes_ = 0;
  std::uint64_t kept_since_freeze_ = 0;  // bytes
  bool keeps_old_values_ = false;
  std::vector<Retired> old_values_;
};

}  // namespace varve::detail
