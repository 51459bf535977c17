// Freezes the machine for an image, and takes the samples of that view (protocol R102). The
// program's producers may be slow or take a lock, so a worker runs them. An image gets no samples
// while the worker still has those of the last image.
//
// Threads: the event loop's. The destructor waits for the user's code, so close() comes first.
#pragma once

#include <functional>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "varve/state_machine.h"

namespace varve {

class ViewSampler {
 public:
  ViewSampler(Seams seams, StateMachine& machine) : seams_(seams), machine_(machine) {}
  ~ViewSampler() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(ViewSampler);

  // The returned function adds the machine's sections to an image.
  std::function<void(ImageSink&)> freeze();

  bool is_busy() const { return is_sampling_; }
  // Resolves when the worker has ended.
  Task<void> close();

 private:
  Seams seams_;
  StateMachine& machine_;
  bool is_sampling_ = false;
  Signal ended_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
