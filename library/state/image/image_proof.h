// Checks that an image holds the state of its txid. The view of a plain StateMachine may share data
// with the live state, which apply() changes while the image is written. There are two checks
// (protocol R102). The first records of each part are sampled at the freeze, and compared when they
// are written. The image also keeps the machine's checksums, which the same build compares after a
// load.
//
// Threads: the event loop's. Only workers call the producers.
// Errors:  at changed records a producer throws, so the checkpoint fails.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "varve/error.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

struct SampledView {
  // For a worker, as soon as possible. Empty: there are no samples.
  std::function<void()> take_samples;
  // Adds the machine's sections to an image. Their producers compare their records with the
  // samples.
  std::function<void(ImageSink&)> declare;
};

SampledView freeze_with_samples(StateMachine& machine, bool takes_samples);
// The returned function adds an empty section with the id 0, whose name holds `build` and the sum
// of the machine's current checksums. `build` is that of this process; with 0 (unknown) no section
// is added.
std::function<void(ImageSink&)> freeze_checksums(const StateMachine& machine, std::uint64_t build);

// Returns the sum of checksums that `build` has stored in the image; 0: there is none.
std::uint64_t checksums_in(const ImageSource& image, std::uint64_t build);
// Compares the loaded state with `noted`, the result of checksums_in(). kDamaged: they differ.
Result<void> check_loaded(const StateMachine& machine, std::uint64_t noted);

}  // namespace varve
