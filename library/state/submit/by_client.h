// A hash table by a client's id. Its order differs between processes, so nothing may depend on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "base/bytes.h"
#include "base/digest.h"
#include "varve/types.h"

namespace varve {

// A client chooses its id. The key is an address, so no client can choose ids that collide.
struct ClientHash {
  std::size_t operator()(const Uuid& client) const {
    static const char key = 0;
    return keyed_digest_of(bytes_of(client), reinterpret_cast<std::uintptr_t>(&key));
  }
};

template <typename Value>
using ByClient = std::unordered_map<Uuid, Value, ClientHash>;

}  // namespace varve
