// A busy loop looks at descriptors and timers between two events, and KJ puts what it finds in
// front of the queue. So the continuation of a promise that has resolved could be overtaken, and
// promises that resolve in order would be continued in another order. The simulation never does
// that. Each wait for something outside the loop therefore goes through this function.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

namespace varve {

// Resolves after `outside`, and after all that is ready at that moment.
inline kj::Promise<void> behind_ready(kj::Promise<void> outside) {
  return outside.then([] { return kj::evalLater([] {}); });
}

}  // namespace varve
