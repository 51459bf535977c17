// Counts the descriptors that the ports of one replica share.
//
// Threads: any.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace varve {

struct DescriptorPool {
  std::size_t most = 0;
  std::atomic<std::size_t> used{0};

  // How many more may be taken if `reserve` shall stay free.
  std::size_t room(std::size_t reserve) const { return most - std::min(most, used + reserve); }
};

}  // namespace varve
