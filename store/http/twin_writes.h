// Calls that write the same bytes under the same name at the same time: a slow call, and those that
// Varve makes beside it. One of them can wait for another, and take its outcome.
//
// Threads: any.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace varve {

class TwinWrites {
 public:
  enum class Stage : std::uint8_t { kUploading, kRenaming, kDecided };
  using Twins = std::shared_ptr<Stage>;

  // Joins only calls that have not begun to rename. So their effect comes after this call's start.
  Twins join(const std::string& object);
  void advance(const Twins& twins, Stage stage);
  // Returns when one of them has an outcome, or after `patience`, or at cancel().
  Stage await(const Twins& twins, std::chrono::seconds patience);
  void cancel();

 private:
  std::mutex mutex_;  // for all below, and for each Stage
  std::condition_variable changed_;
  std::map<std::string, std::weak_ptr<Stage>> under_way_;
  bool cancelled_ = false;
};

}  // namespace varve
