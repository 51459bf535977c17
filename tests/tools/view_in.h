// Runs a viewer that returns its error, in a simulated world.
#pragma once

#include <functional>

#include "tests/support/sim/sim_world.h"
#include "tests/tools/printed.h"
#include "tools/view/viewer.h"

namespace varve {

// `meanwhile` runs when the viewer has begun.
inline testing::Printed view_in(
    SimWorld& world, const ViewOptions& options,
    const std::function<Task<Result<void>>(Viewer&)>& view,
    const std::function<void()>& meanwhile = [] {}) {
  const auto command = [&](Viewer& viewer) {
    return kj::Promise<Result<void>>(view(viewer)).then([&viewer](Result<void>&& done) {
      if (!done) viewer.problem(done.error());
    });
  };
  return testing::run_with_console<Viewer>(command, world.seams(), options,
                                           [&](kj::Promise<void> viewing) {
                                             meanwhile();
                                             world.wait(kj::mv(viewing));
                                           });
}

}  // namespace varve
