// What the process knows of a journal node, and the node itself does not.
#pragma once

#include "journal/node/copy/node_status.h"

namespace varve {

class TlsNetwork;

// Adds the memory, the certificate's dates and the failed handshakes. `tls` is null without TLS.
NodeStatus with_process_facts(NodeStatus status, const TlsNetwork* tls);

}  // namespace varve
