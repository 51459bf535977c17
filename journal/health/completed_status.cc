#include "journal/health/completed_status.h"

#include <cstdint>

#include "base/tls/tls_network.h"
#include "journal/health/process_facts.h"

namespace varve {

NodeStatus with_process_facts(NodeStatus status, const TlsNetwork* tls) {
  status.memory_bytes = measure_process().resident_bytes;
  if (tls == nullptr) return status;
  status.refused_connections += tls->refused();
  status.certificate_end_s = static_cast<std::uint64_t>(tls->findings().end_s);
  return status;
}

}  // namespace varve
