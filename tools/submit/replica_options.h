// The options of each command that talks to the replicas, and the client that they describe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "journal/journal_url.h"
#include "tools/console/commands.h"
#include "tools/view/journal_options.h"
#include "varve/client.h"

namespace varve {

struct ReplicaAccess {
  std::string noun;  // what the command sends: "transaction", "question" and so on
  JournalOptions common{};
  std::vector<std::string> replicas{};
  std::uint64_t timeout_s = 30;
};

// Adds JOURNAL, --replica and --timeout. The caller adds its arguments, and then the options of
// TLS.
void add_replica_options(CLI::App& command, ReplicaAccess& access);

// kInvalidArgument: the options name no journal, or one that does not know its replicas.
Result<JournalUrl> journal_of_replicas(const ReplicaAccess& access);
ClientOptions client_options_of(const ReplicaAccess& access, const JournalUrl& url);

}  // namespace varve
