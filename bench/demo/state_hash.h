// A fingerprint of a resource manager's state: the sum of the digests of its entries. It can
// be updated entry by entry. The killed process computes it from the loaded state, the judge
// from the submitted transactions.
#pragma once

#include <string>

#include "base/digest.h"
#include "varve/rm_types.h"

namespace varve {

struct StateHash : Digest {
  bool operator==(const StateHash&) const = default;

  void add(const Digest& entry) {
    low += entry.low;
    high += entry.high;
  }
  void remove(const Digest& entry) {
    low -= entry.low;
    high -= entry.high;
  }
};

Digest digest_of_entry(const rm::Application& application);
Digest digest_of_entry(const rm::Attempt& attempt);
Digest digest_of_entry(const rm::DelegationToken& token);
Digest digest_of_entry(const rm::MasterKey& key);
Digest digest_of_entry(const rm::AmrmTokens& tokens);

StateHash hash_of(const rm::Snapshot& snapshot);

}  // namespace varve
