// What the back ends share. Each lies in a module, which open_builtin_store() loads.
#pragma once

#include <cstdlib>
#include <memory>
#include <string>

#include "varve/store.h"

namespace varve {

// True if nobody waits any more for the call to a store that this thread runs.
using AbandonedCheck = bool (*)();

using BackEndOpener = Result<std::shared_ptr<Store>> (*)(const StoreAddress&, AbandonedCheck);

// The only name that a module exports.
extern "C" [[gnu::visibility("default")]] const BackEndOpener varve_store_opener;

// A server of ZooKeeper keeps its last 500 requests in memory, and drops the connection at one
// above 1 MB.
inline constexpr StoreTraits kZooKeeperTraits{.object_bytes_max = std::size_t{128} << 10,
                                              .lease = std::chrono::seconds(2),
                                              .poll_interval = std::chrono::milliseconds(100),
                                              .budget_bytes = std::uint64_t{256} << 20,
                                              .watched_poll_interval = std::chrono::seconds(2)};
inline constexpr StoreTraits kHdfsTraits{.poll_interval = std::chrono::milliseconds(100)};

// An empty variable counts as a missing one.
inline std::string environment_or(const char* name, const std::string& otherwise = "") {
  const char* value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

inline std::string with_default_port(const std::string& host, unsigned port) {
  return host.find(':') == std::string::npos ? host + ":" + std::to_string(port) : host;
}

// Puts "creating tail/1 in zk://..." before an error.
template <typename T>
Result<T> in_store(const StoreAddress& address, const char* doing, const std::string& name,
                   Result<T> result) {
  if (result) return result;
  return fail(result.error().within(doing + (" " + name) + " in " + to_string(address)));
}

}  // namespace varve
