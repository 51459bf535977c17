// The real stores of one event loop: the program's own, and Varve's back ends.
//
// Owns:    one Store for each address that was opened, and threads for its blocking calls. So a
//          store that hangs does not hold up another one, and the loop never waits for it.
// Threads: the event loop's. The destructor cancels the calls under way, and waits for them.
#pragma once

#include "base/real/loop_mailbox.h"
#include "store/store.h"

namespace varve {

// `own` may be empty.
kj::Own<Stores> real_stores(LoopMailbox& mailbox, Clock& clock, StoreOpener own);

}  // namespace varve
