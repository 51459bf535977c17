// Transactions that take effect once, however often they are submitted.
//
// When the active replica dies, a client does not know which of its last transactions are
// committed. It submits them again to the next one, with the same numbers. What has taken effect
// already does not do so again: the client gets the first answer.
//
//   varve::SubmissionId call{*replica->new_client(), 1};  // a remote client gets it, and keeps it
//   replica->submit(call, bytes, done);
//   ++call.number;                                        // for its next transaction
//
// varve/client.h does all this for a client on another machine.
//
// Every replica remembers 65,536 clients, and the last 64 answers for each; all together take at
// most 64 MiB. Who submitted last the longest ago is forgotten first. A forgotten client is refused
// and never served twice. Then it asks for a new identity.
#pragma once

#include <cstdint>

#include "varve/types.h"

namespace varve {

struct ClientId {
  Uuid id;
  TxId born;  // was committed when the id was drawn
  constexpr bool operator==(const ClientId&) const = default;
};

// Names one transaction of one client.
//
// The client counts its transactions: 1, 2, 3, ... A number is used up when its transaction is in
// the log, also if the state machine said no or has thrown (ErrorCause::kSkipped). So there is
// never a gap in what takes effect:
//
//   the next number          takes effect
//   one of the last 64       the first answer again, with the first txid. Or kExpired, when its
//                            Reply::data had more than 1 KiB and is not kept any more: a replica
//                            has the newest 64 MiB of these, and none from before its image.
//   the same, other bytes    kOutOfOrder: the number belongs to another transaction
//   an older one             kExpired: it took effect, and nobody knows the answer any more
//   a later one              kOutOfOrder: one before it did not get into the log. The text names
//                            the next number.
//   of a forgotten client    kExpired: nobody knows whether it took effect
struct SubmissionId {
  ClientId client;
  std::uint64_t number = 0;
  constexpr bool operator==(const SubmissionId&) const = default;
};

}  // namespace varve
