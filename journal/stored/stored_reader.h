// Readers of the committed frames of a log in a store. The log outlives them.
//
// Threads: the event loop's.
// Errors:  of next(): kIo: call again; kNotFound: the frames are purged; kDamaged.
#pragma once

#include "editlog/segment/frame_reader.h"
#include "journal/stored/stored_log.h"

namespace varve {

// Reads from the frame that contains `after` + 1 to the one that contains `upto`. Without `upto`
// the reader waits for new frames. Precondition: upto <= log.end().txid.
kj::Own<FrameReader> read_stored(StoredLog& log, TxId after, std::optional<TxId> upto);

// As read_stored(), but also checks that the log continues the position `after`.
Task<Result<kj::Own<FrameReader>>> read_stored_after(StoredLog& log, LogPosition after,
                                                     std::optional<TxId> upto);

}  // namespace varve
