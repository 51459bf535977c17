#include "library/state/image/view_sampler.h"

#include <chrono>
#include <utility>

#include "library/state/image/image_proof.h"

namespace varve {
namespace {

// A sample shows most when no apply() comes before it. The loop waits at most this long for it.
constexpr std::chrono::milliseconds kSampleHeadStart{20};

}  // namespace

std::function<void(ImageSink&)> ViewSampler::freeze() {
  SampledView frozen = freeze_with_samples(machine_, !is_sampling_);
  if (frozen.take_samples) {
    is_sampling_ = true;
    tasks_.add(seams_.workers.run_with_head_start(std::move(frozen.take_samples), kSampleHeadStart)
                   .then([this] {
                     is_sampling_ = false;
                     ended_.raise();
                   }));
  }
  return std::move(frozen.declare);
}

Task<void> ViewSampler::close() {
  while (is_sampling_) co_await ended_.wait();
}

}  // namespace varve
