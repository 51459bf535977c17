// Everything that a resource manager's state holds.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "library/rm/keys.h"
#include "varve/persistent_map.h"
#include "varve/rm_types.h"
#include "varve/state_machine.h"

namespace varve {

// What there is only one of; small enough to be copied for a view.
struct RmMeta {
  using Record = std::shared_ptr<const std::vector<std::uint64_t>>;  // words; null: none stored

  std::optional<rm::Version> version;
  std::optional<std::uint64_t> epoch;
  std::uint32_t sequence_number = 0;
  Record amrm;      // AmrmTokens
  Record proxy_ca;  // ProxyCa
};

// The records are Cap'n Proto structs in canonical form.
struct RmTables {
  PersistentMap<ApplicationKey, Bytes> applications;
  PersistentMap<AttemptKey, Bytes> attempts;
  PersistentMap<TokenKey, Bytes> tokens;
  PersistentMap<MasterKeyKey, Bytes> master_keys;
  PersistentMap<ReservationKey, Bytes> reservations;
  PersistentMap<DocumentKey, Bytes> documents;
  RmMeta meta;

  // Calls visit(map) for each of the maps.
  template <typename Visit>
  void each_map(Visit&& visit) {
    visit(applications);
    visit(attempts);
    visit(tokens);
    visit(master_keys);
    visit(reservations);
    visit(documents);
  }
};

// The state at one moment.
// Threads: read by any number; destroyed on any.
struct RmView : StateView {
  explicit RmView(RmTables& tables)
      : applications(tables.applications.freeze()),
        attempts(tables.attempts.freeze()),
        tokens(tables.tokens.freeze()),
        master_keys(tables.master_keys.freeze()),
        reservations(tables.reservations.freeze()),
        documents(tables.documents.freeze()),
        meta(tables.meta) {}

  const FrozenMap<ApplicationKey, Bytes> applications;
  const FrozenMap<AttemptKey, Bytes> attempts;
  const FrozenMap<TokenKey, Bytes> tokens;
  const FrozenMap<MasterKeyKey, Bytes> master_keys;
  const FrozenMap<ReservationKey, Bytes> reservations;
  const FrozenMap<DocumentKey, Bytes> documents;
  const RmMeta meta;
};

}  // namespace varve
