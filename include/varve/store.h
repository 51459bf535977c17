// A passive store of named objects, on which Varve keeps a journal or a backup. Varve has stores
// for zk://, s3:// and hdfs://. A program can bring its own: see docs/operating/stores.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// SCHEME://HOST,.../PATH?endpoint=URL&tls=yes&open=yes. An address never holds a key.
struct StoreAddress {
  std::string scheme;  // "zk", "s3", "hdfs", "store" (only a program has these), or "file"
  std::vector<std::string> hosts;  // HOST or HOST:PORT; for S3 the bucket
  std::string path;                // begins with '/', and does not end with one
  std::string endpoint;            // for S3: http(s)://HOST[:PORT]; empty: Amazon's
  bool tls = false;
  bool open = false;  // the user accepts that others can read the objects

  bool operator==(const StoreAddress&) const = default;
};

std::string to_string(const StoreAddress& address);

struct StoreTraits {
  std::size_t object_bytes_max = std::size_t{8} << 20;  // Varve cuts larger things into parts
  std::chrono::milliseconds lease{10'000};              // of a new journal
  std::chrono::milliseconds poll_interval{250};         // how often a standby asks for news
  std::uint64_t budget_bytes = 0;  // one journal keeps at most this much here; 0: no bound
  // How often a standby asks while it has a watch. Set this interval only if a watch also wakes
  // when its connection ends. 0: as poll_interval.
  std::chrono::milliseconds watched_poll_interval{0};
  // While reconnects() stays the same, no read shows an older state of the store than a fresh read
  // that has returned before it.
  bool has_ordered_reads = false;
};

enum class StoreRead : std::uint8_t {
  kAny,      // may miss a new object, or show one that is not durable yet
  kDurable,  // an object that it finds survives a crash of the store
  kFresh,    // the same, and the answer was true at some moment during the call
};

using StoreBytes = std::vector<std::byte>;

// Names:   "NAME" or "FOLDER/NAME", of letters, digits and "-_.%". Folders need not be made.
// Threads: Varve calls from several threads at once. A call may block, but needs a time limit.
// Errors:  kIo says that the call may take effect now, later or never; Varve tries again, and the
//          store must not. kPermission, kNoSpace, kTooLarge and kInvalidArgument say that this call
//          had no effect. An exception counts as kIo.
class Store {
 public:
  virtual ~Store() = default;

  virtual StoreTraits traits() const { return {}; }

  // Makes the object whole and durable, or not at all. Of all calls for one name, from all
  // machines, only one call succeeds. The other calls get kExists.
  virtual Result<void> create(const std::string& name, Bytes bytes) = 0;
  // Makes or replaces the object. The object need not be durable.
  virtual Result<void> overwrite(const std::string& name, Bytes bytes) = 0;
  // kNotFound is only for an object that is missing, never for a missing store or right.
  virtual Result<StoreBytes> get(const std::string& name, StoreRead read) = 0;
  // The names above `after` in the folder, sorted. `after` and the names are without the folder.
  // The list has each object that is there all through the call. A missing folder is empty.
  virtual Result<std::vector<std::string>> list(const std::string& folder,
                                                const std::string& after) = 0;
  // A missing object is no error. For an arbiter the removal must be durable when the call returns.
  virtual Result<void> remove(const std::string& name) = 0;

  // Optional, and only a hint: calls `wake` on any thread when the object exists. A new watch of a
  // name replaces the old watch. The call must not block.
  virtual void watch(const std::string& /*name*/, const std::function<void()>& /*wake*/) {}
  // Optional: Varve needs this store no longer, and calls under way should end soon.
  virtual void cancel() {}
  // Optional: a number that rises when a connection has broken, also if no call has failed. Varve
  // then checks the journal before it acknowledges a commit. The call must not block.
  virtual std::uint64_t reconnects() const { return 0; }
  // Optional: a call is slow, and Varve will repeat that call beside the first attempt. Calls from
  // now on should use a new connection, to another server if possible. Calls under way go on. This
  // call must not block.
  virtual void reroute() {}
  // Optional: the dangers to a journal that the store's answers have shown so far, such as a rule
  // that removes old objects. One line each, with the remedy. The call must not block.
  virtual std::vector<std::string> problems() const { return {}; }
  // Optional, for `varve doctor`: asks for the layouts and settings with which one silent server
  // stalls a journal. One line each, with the remedy.
  virtual Result<std::vector<std::string>> stall_risks() { return std::vector<std::string>(); }
  // Optional: a cheaper list() of a whole folder, which may be out of date as a read with kAny.
  virtual Result<std::vector<std::string>> list_any(const std::string& folder) {
    return list(folder, "");
  }
};

// Gives the program's own store for an address, or null to leave the address to Varve. Varve may
// open one address several times, on any thread.
using StoreOpener = std::function<Result<std::shared_ptr<Store>>(const StoreAddress& address)>;

// Varve's own store for a zk://, s3:// or hdfs:// address. The store connects at its first call.
Result<std::shared_ptr<Store>> open_builtin_store(const StoreAddress& address);

}  // namespace varve
