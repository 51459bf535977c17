// What an operator does with `varve journal`, for programs that start nodes themselves.
//
// Threads: one without an event loop. Each call waits until it is done.
#pragma once

#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

// The address of a journal on these nodes.
std::string address_of(const std::string& journal, const std::vector<std::string>& nodes);

// Makes the journal of this address (quorum://...) on its nodes.
Result<void> format_journal(const std::string& journal, const TlsFiles& tls = {});

// The node at `address` has lost its disk, and runs on an empty one: it leaves the journal, and
// joins it again. Returns when it has everything, and votes. Precondition: somebody writes.
Result<void> readmit_node(const std::string& journal, const std::string& address);

}  // namespace varve
