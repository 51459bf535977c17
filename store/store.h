// Opens the passive stores of base/async_store.h.
#pragma once

#include <chrono>

#include "base/async_store.h"
#include "base/seams.h"

namespace varve {

// Opens a directory on the disk of `seams`, and any other store through Seams::stores. It writes
// nothing, and need not reach the store: the first call tells whether the store is there.
// It sends a slow request again (store/resending_store.h), sooner if `lease` is below the store's
// usual one.
kj::Promise<Result<kj::Own<AsyncStore>>> open_store(Seams seams, StoreAddress address,
                                                    std::chrono::milliseconds lease = {});
// The same with one request for each call.
kj::Promise<Result<kj::Own<AsyncStore>>> open_plain_store(Seams seams, StoreAddress address);

}  // namespace varve
