// The Client of another process than the replica's.
#pragma once

#include <future>
#include <memory>
#include <optional>
#include <utility>

#include "journal/journal_url.h"
#include "varve/client.h"

namespace varve {

// The client asks `journal` for the replicas. With nullopt it starts from options.replicas alone.
// Precondition: Client::open() has checked the options.
Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal);

// Calls `ask` with a completion, and blocks until that completion is called.
template <typename T, typename Ask>
Result<T> wait_for_completion(const Ask& ask) {
  const auto promise = std::make_shared<std::promise<Result<T>>>();
  ask([promise](Result<T> done) { promise->set_value(std::move(done)); });
  return promise->get_future().get();
}

}  // namespace varve
