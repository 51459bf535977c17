// What comes before a log in a store is read: its VERSION is found or made, and its archive is
// opened. Afterwards its stores are watched. The rules are in docs/internals/store-protocol.md.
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

// A journal without a history, whose only member is the store.
StoredVersion new_stored_version(Random& random);

// Gives `objects` their archive too. It writes nothing. kNotFound: there is no journal.
Task<Result<StoredVersion>> read_stored_version(StoredObjects& objects, StoredPlace place);
// The same, and it probes the store. When there is no journal, it makes `fresh`, if that is given.
// It fills in the archive, and a lease of 0. kRefused: the store is not fit for a new journal.
Task<Result<StoredVersion>> read_or_make_stored_version(StoredObjects& objects, StoredPlace place,
                                                        std::optional<StoredVersion> fresh);

// The store of a log and its archive, while they are in use (S27).
class WatchedStores {
 public:
  Result<void> watch(Seams seams, const StoredPlace& place, const StoredVersion& version);
  // Why they could lose the log.
  std::vector<std::string> problems() const;
  bool are_checked() const { return std::ranges::all_of(stores_, &StoreFitness::is_checked); }

 private:
  std::list<StoreFitness> stores_;
};

}  // namespace varve
