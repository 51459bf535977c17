// The public library's Client with Varve's own transport.
#pragma once

#include <memory>
#include <optional>

#include "journal/journal_url.h"
#include "varve/client.h"

namespace varve {

// The client asks `journal` for the replicas. With nullopt it starts from options.replicas alone.
// Precondition: Client::open() has checked the options.
Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal);

}  // namespace varve
