// Which processes have answered for one disk, by the number that each draws when it starts.
//
// A process that another one has followed is dead. If it answers again, two live nodes have the
// same disk's identity: one of them runs on a copy of the disk (protocol R5).
#pragma once

#include <cstddef>
#include <deque>

#include "varve/types.h"

namespace varve {

class BootHistory {
 public:
  static constexpr std::size_t kRemembered = 16;

  // `boot` answers now. False: another process has followed it before.
  bool note(Uuid boot);

 private:
  Uuid newest_;
  std::deque<Uuid> earlier_;
};

}  // namespace varve
