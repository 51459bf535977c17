// An operator's orders to the replicas of a journal, through one of its nodes. A node of another
// journal refuses each order with kForeign.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/wire/wire.h"
#include "varve/error.h"

namespace varve {

// `node`: one to which the active replica is connected; when nobody leads, the one that shall lead.
// Returns when the replica of the name `to` leads.
// Errors: those of the active replica; kPermission: the node does not permit it; kClosed, kIo: the
//         reign may have passed on all the same.
Task<Result<void>> transfer_reign(Seams seams, JournalIdentity journal, std::string node,
                                  std::string to);

// No replica stands by itself for so many seconds; 0: they do again. `node`: one to which the
// active replica is connected. Errors: kClosed, kIo: it may have been ordered all the same.
Task<Result<void>> pause_elections(Seams seams, JournalIdentity journal, std::string node,
                                   std::uint32_t seconds);

// Raises the log's level. Versions that read less cannot go on with it (protocol R46), so ask
// ReplicaFindings::who_cannot_read() before. `node` and errors: as with a pause.
Task<Result<void>> raise_level(Seams seams, JournalIdentity journal, std::string node,
                               std::uint32_t level);

// Sets the journal's election timeout. kInvalidArgument: see check_lease().
Task<Result<void>> set_lease(Seams seams, JournalIdentity journal, std::string node,
                             std::chrono::milliseconds lease);

// Has the writer commit a record that changes nothing (protocol R93).
// kPermission, kRefused: no record can be had.
Task<Result<void>> commit_test_record(Seams seams, JournalIdentity journal, std::string node,
                                      std::chrono::nanoseconds patience);

// Returns the active replica's answer, for people. It goes on with the work after `patience`.
Task<Result<std::string>> order_replica(Seams seams, JournalIdentity journal, std::string node,
                                        wire::ReplicaOrder order,
                                        std::chrono::nanoseconds patience);

}  // namespace varve
