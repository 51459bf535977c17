// How far a copy of a journal is behind its writer.
#pragma once

#include <cstdint>

#include "journal/node/copy/node_status.h"

namespace varve {

// Number of transactions that the writer has and this copy misses, as far as the node knows.
inline std::uint64_t lag_of(const JournalCopyStatus& journal) {
  return journal.writer_end > journal.end.txid ? journal.writer_end.value - journal.end.txid.value
                                               : 0;
}

}  // namespace varve
