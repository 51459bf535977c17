// Decides which configuration of a quorum is the newest, when its nodes report different ones.
//
// A node reports the last configuration in its log, committed or not. A stale log may end with a
// record of a higher txid that a later term has overwritten, so the txid alone cannot decide. The
// rule is that of a candidate (R11): the log that ends in the highest epoch wins. Within one epoch
// there is one history, so the higher txid wins there.
//
// Threads: any one.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"

namespace varve {

class NewestMembers {
 public:
  // Takes the configuration of this copy, unless a newer one is known. A copy with corrupt frames
  // may have lost its newest record, so every other copy goes before it.
  // Returns true when the configuration has changed.
  bool offer(const wire::CopyState& copy);
  // The same for a record that a writer of this epoch has written or inherited.
  bool offer(Epoch epoch, const Configuration& configuration);
  bool is_older_than(Epoch epoch, const Configuration& configuration) const {
    return rank_ < Rank{true, epoch, configuration.txid};
  }

  // Without members until the first offer, and when the record cannot be decoded.
  const Configuration& configuration() const;
  const std::string& encoded() const { return encoded_; }
  Epoch epoch() const { return rank_.epoch; }  // of the log that has the record

 private:
  struct Rank {
    bool is_whole = false;
    Epoch epoch;
    TxId txid;
    auto operator<=>(const Rank&) const = default;
  };

  bool take(Rank rank, const std::string& encoded);

  Rank rank_;
  std::string encoded_;
  // Decoded on demand: most callers only compare encoded() with what they have.
  mutable std::optional<Configuration> configuration_;
};

// The addresses of the members that are journal nodes. A directory or a store is none.
std::vector<std::string> nodes_of(const Configuration& configuration);
// The same for the configuration of this copy. Whoever asks the nodes must ask these too.
std::vector<std::string> nodes_named_by(const wire::CopyState& copy);

}  // namespace varve
