#include "journal/quorum/writer/boot_history.h"

#include <algorithm>

namespace varve {

bool BootHistory::note(Uuid boot) {
  if (boot == newest_) return true;
  if (std::ranges::find(earlier_, boot) != earlier_.end()) return false;
  if (!newest_.is_nil()) earlier_.push_back(newest_);
  if (earlier_.size() > kRemembered) earlier_.pop_front();
  newest_ = boot;
  return true;
}

}  // namespace varve
