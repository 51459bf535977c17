#include "tests/support/sim/sim_workers.h"

namespace varve {

kj::Promise<void> SimWorkers::run(std::function<void()> work) {
  // As a real one: begins unasked.
  return kj::evalLater([work = std::move(work)] { work(); }).eagerlyEvaluate(nullptr);
}

}  // namespace varve
