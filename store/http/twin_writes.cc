#include "store/http/twin_writes.h"

#include <algorithm>

namespace varve {

TwinWrites::Twins TwinWrites::join(const std::string& object) {
  const std::lock_guard lock(mutex_);
  std::erase_if(under_way_, [](const auto& entry) { return entry.second.expired(); });
  Twins twins = under_way_[object].lock();
  if (twins == nullptr || *twins != Stage::kUploading)
    under_way_[object] = twins = std::make_shared<Stage>(Stage::kUploading);
  return twins;
}

void TwinWrites::advance(const Twins& twins, Stage stage) {
  const std::lock_guard lock(mutex_);
  *twins = std::max(*twins, stage);
  changed_.notify_all();
}

TwinWrites::Stage TwinWrites::await(const Twins& twins, std::chrono::seconds patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [&] { return cancelled_ || *twins == Stage::kDecided; });
  return *twins;
}

void TwinWrites::cancel() {
  const std::lock_guard lock(mutex_);
  cancelled_ = true;
  changed_.notify_all();
}

}  // namespace varve
