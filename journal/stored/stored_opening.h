// The steps before a log in a store can be read: find or create its VERSION, and open its archive.
// WatchedStores then keeps testing both stores. The rules are in docs/internals/store-protocol.md.
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "journal/stored/stored_objects.h"
#include "store/store_fitness.h"

namespace varve {

struct StoredPlace {
  StoreAddress store;
  std::optional<StoreAddress> archive;  // nullopt: the one that VERSION names, if any
  std::chrono::nanoseconds patience = std::chrono::seconds(10);
  bool viewer = false;  // see StoredObjects::allow_weak_reads()
  // How much open() reads. With kUpToDamage the log may be shorter than what was committed.
  enum class Reading : std::uint8_t { kAll, kUpToDamage, kNoLog } reading = Reading::kAll;
};

// The VERSION of a new, empty journal whose only member is the store.
StoredVersion new_stored_version(Random& random);

// Reads VERSION, and attaches the journal's archive to `objects`. Writes nothing. kNotFound: there
// is no journal.
Task<Result<StoredVersion>> read_stored_version(StoredObjects& objects, StoredPlace place);
// As read_stored_version(), and also probes the store. If there is no journal and `fresh` is given,
// creates VERSION from `fresh`. The archive then comes from `place`, and an election timeout of 0
// becomes the store's default. kRefused: the store is unsafe for a new journal.
Task<Result<StoredVersion>> read_or_make_stored_version(StoredObjects& objects, StoredPlace place,
                                                        std::optional<StoredVersion> fresh);

// Keeps testing a log's store and its archive with racing creates while they are in use (S27).
class WatchedStores {
 public:
  Result<void> watch(Seams seams, const StoredPlace& place, const StoredVersion& version);
  // The reasons why these stores could lose the log.
  std::vector<std::string> problems() const;
  // Waits for the first test of the stores. kRefused: a store is unsafe, and must get no more data.
  Task<Result<void>> require_safe(Clock& clock, std::chrono::nanoseconds archive_timeout);
  // The same, but only by what is known so far.
  Result<void> verdict() const;
  bool are_checked() const { return std::ranges::all_of(stores_, &StoreFitness::is_checked); }

 private:
  std::list<StoreFitness> stores_;
};

}  // namespace varve
