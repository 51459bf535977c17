// Which writer may change a copy: the one with the highest epoch that the copy has heard of
// (protocol R9, R10, R15). A plain value.
//
// Durable:   nothing. JournalCopy makes the epoch durable before it answers anything of that epoch.
// Invariant: the epoch never falls, and each epoch has one writer.
#pragma once

#include <optional>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

class Fence {
 public:
  Epoch epoch() const { return epoch_; }
  Uuid writer() const { return writer_; }

  // Why this writer may not change the copy; nullopt when it may.
  std::optional<Error> objection(Epoch epoch, Uuid writer) const;
  // Shuts out all writers of older epochs. Does nothing when `epoch` is older itself.
  void raise(Epoch epoch, Uuid writer);

 private:
  Epoch epoch_;
  Uuid writer_;
};

}  // namespace varve
