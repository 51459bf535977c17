// The public library's Client with Varve's own transport.
#pragma once

#include <memory>
#include <optional>

#include "journal/journal_url.h"
#include "varve/client.h"

namespace varve {

// `journal` names the replicas; nullopt: only the options do. Precondition: Client::open() has
// checked the options.
Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal);

}  // namespace varve
