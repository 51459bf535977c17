// Seam to passive stores: the contract of varve/store.h, as promises.
//
// Threads: the event loop's. Calls that are under way together take effect in any order.
// Memory:  a call copies its bytes before it returns. No promise may outlive its store.
// Errors:  a store never tries again. After kIo, or when its promise is dropped, a call may take
//          effect now, later or never.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "varve/store.h"

namespace varve {

using StoreNames = std::vector<std::string>;

// kInvalidArgument for a name that some store cannot have, or that would lead out of its place.
// Damaged bytes may give such a name. Each AsyncStore refuses it without a request.
Result<void> check_object_name(std::string_view name);
Result<void> check_folder_name(std::string_view folder);

class AsyncStore {
 public:
  virtual ~AsyncStore() noexcept(false) = default;

  virtual const std::string& address() const = 0;  // for error texts
  virtual StoreTraits traits() const = 0;

  virtual kj::Promise<Result<void>> create(std::string name, Bytes bytes) = 0;
  virtual kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) = 0;
  virtual kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) = 0;
  virtual kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) = 0;
  virtual kj::Promise<Result<StoreNames>> list_any(std::string folder) {
    return list(std::move(folder), "");
  }
  virtual kj::Promise<Result<void>> remove(std::string name) = 0;
  // Resolves when it is worth asking again for a missing object: at a watch, or when it is time to
  // poll.
  virtual kj::Promise<void> changed(std::string name) = 0;
  virtual std::uint64_t reconnects() const { return 0; }
  virtual void reroute() {}
  virtual std::vector<std::string> problems() const { return {}; }
  virtual kj::Promise<Result<std::vector<std::string>>> stall_risks() {
    return Result<std::vector<std::string>>(std::vector<std::string>());
  }
};

class Stores {
 public:
  virtual ~Stores() noexcept(false) = default;
  virtual kj::Promise<Result<kj::Own<AsyncStore>>> open(StoreAddress address) = 0;
};

}  // namespace varve
