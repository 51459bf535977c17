// Opens the passive stores of base/async_store.h.
#pragma once

#include "base/async_store.h"
#include "base/seams.h"

namespace varve {

// Opens a directory on the disk of `seams`, and any other store through Seams::stores. It writes
// nothing, and need not reach the store: the first call tells whether the store is there.
kj::Promise<Result<kj::Own<AsyncStore>>> open_store(Seams seams, StoreAddress address);

}  // namespace varve
