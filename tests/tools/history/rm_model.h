// Makes random transactions of a resource manager, and knows what they do. It shares no code with
// the state machine: a state is a map from a key to the number that stands in its record.
#pragma once

#include <fmt/format.h>

#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "varve/rm_types.h"

namespace varve::testing {

using ModelState = std::map<std::string, std::uint64_t>;

// The number of "meta" is the highest sequence number of a stored token.
inline ModelState empty_model_state() {
  return {{"meta", 0}};
}

// Changes `state` as the operation will. There are few keys and few values. So an operation often
// stores what is there already, or removes what is not there.
inline rm::Operation random_operation(Random& random, ModelState& state) {
  const auto id = static_cast<std::uint32_t>(1 + random.below(3));
  const auto number = static_cast<std::uint32_t>(1 + random.below(2));
  const std::uint64_t value = 1 + random.below(3);
  const bool stores = random.below(4) > 0;
  const bool updates = random.below(2) > 0;
  const auto change = [&](const std::string& key, rm::Operation store, rm::Operation update,
                          rm::Operation remove) {
    state.erase(key);
    if (!stores) return remove;
    state[key] = value;
    return updates ? update : store;
  };
  if (random.below(100) == 0) {
    state = empty_model_state();
    return rm::DeleteStore{};
  }
  switch (random.below(5)) {
    case 0: {
      const rm::Application one{.id = {7, id}, .start_time = value};
      if (!stores)
        for (const int attempt : {1, 2}) state.erase(fmt::format("attempts/7/{}/{}", id, attempt));
      return change(fmt::format("applications/7/{}", id), rm::StoreApplication{one},
                    rm::UpdateApplication{one}, rm::RemoveApplication{one.id});
    }
    case 1: {
      const rm::Attempt one{.id = {{7, id}, number}, .start_time = value};
      return change(fmt::format("attempts/7/{}/{}", id, number), rm::StoreAttempt{one},
                    rm::UpdateAttempt{one}, rm::RemoveAttempt{one.id});
    }
    case 2: {
      const rm::DelegationToken one{.sequence_number = id, .renew_date = value};
      if (stores && !updates && id > state["meta"]) state["meta"] = id;
      return change(fmt::format("delegation_tokens/{}", id), rm::StoreToken{one},
                    rm::UpdateToken{one}, rm::RemoveToken{id});
    }
    case 3: {
      const rm::StoreMasterKey store{{.id = id, .expiry_date = value}};
      return change(fmt::format("delegation_keys/{}", id), store, store, rm::RemoveMasterKey{id});
    }
    default: {
      const rm::StoreReservation store{{{"plan", 7, id}, {static_cast<std::byte>(value)}}};
      return change(fmt::format("reservations/plan/7/{}", id), store, store,
                    rm::RemoveReservation{store.reservation.id});
    }
  }
}

inline rm::Transaction random_transaction(Random& random, ModelState& state) {
  rm::Transaction transaction(1 + random.below(3));
  for (rm::Operation& operation : transaction) operation = random_operation(random, state);
  return transaction;
}

// "KEY created 2", "KEY changed 3", "KEY removed".
inline std::set<std::string> model_changes(const ModelState& before, const ModelState& after) {
  std::set<std::string> changes;
  for (const auto& [key, value] : before)
    if (!after.contains(key)) changes.insert(key + " removed");
  for (const auto& [key, value] : after) {
    if (!before.contains(key))
      changes.insert(fmt::format("{} created {}", key, value));
    else if (before.at(key) != value)
      changes.insert(fmt::format("{} changed {}", key, value));
  }
  return changes;
}

}  // namespace varve::testing
