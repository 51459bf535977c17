// The request that a node removes its copy of a closed journal. It is a purge of all txids in epoch
// 0, which no writer has, and names the copy by its disk id. A client sends it on a connection to
// the node itself.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "journal/wire/wire.h"

namespace varve::wire {

inline Request removal_of_copy(Uuid disk) {
  return PurgeRequest{.epoch = Epoch{0}, .writer = disk, .upto = TxId{UINT64_MAX}};
}

// The disk id of the copy; nullopt: the request is another one.
inline std::optional<Uuid> copy_to_remove(const Request& request) {
  const auto* purge = std::get_if<PurgeRequest>(&request);
  if (purge == nullptr || purge->epoch != Epoch{0} || purge->upto != TxId{UINT64_MAX})
    return std::nullopt;
  return purge->writer;
}

}  // namespace varve::wire
