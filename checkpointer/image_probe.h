// Finds out when the journal has lost the image that a start needs, and has a new one made
// (protocol R114). Once the log is purged, only a running replica can do that.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <string>

#include "base/seams.h"
#include "base/tasks.h"
#include "checkpointer/checkpointer.h"

namespace varve {

class ImageProbe {
 public:
  static constexpr std::chrono::seconds kInterval{10};

  // All outlive it. `is_suspected`: the start of this process has passed an image over.
  ImageProbe(Seams seams, HostImages& images, const Journal& journal, Checkpointer& checkpointer,
             bool is_suspected);
  ~ImageProbe() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(ImageProbe);

  // Empty: no loss is known.
  const std::string& loss() const { return loss_; }
  // Replaces an image that a probe has found corrupt, if no other host has the state. The check of
  // a stop does not read each byte, and so could miss that. An error: the next start would fail.
  Task<Result<void>> before_stop();

 private:
  Task<void> run();
  Task<void> probe(std::uint64_t read_bytes_max);
  Task<Result<void>> replace();

  Seams seams_;
  HostImages& images_;
  const Journal& journal_;
  Checkpointer& checkpointer_;
  std::chrono::seconds unread_for_;
  std::string loss_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
