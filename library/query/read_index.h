// Finds the watches that have read a key. Each map and each index has an interval tree: a treap by
// the low ends, whose nodes know the highest end below them.
//
// Threads: one at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "library/records/query_scope.h"

namespace varve {

class ReadIndex {
 public:
  struct Node {
    detail::KeyRead read;
    void* reader = nullptr;
    std::uint64_t number = 0;  // orders equal reads, and gives the priority
    const void* highest = nullptr;
    Node* left = nullptr;
    Node* right = nullptr;
  };
  // They must be removed before they are dropped, unless the index is dropped too.
  using Entries = std::vector<Node>;

  Entries add(KeyReads reads, void* reader);
  void remove(Entries& entries);
  // Each reader once, in an order that does not depend on addresses.
  std::vector<void*> readers_of_changes(const FrozenMaps& before, const FrozenMaps& now) const;

 private:
  std::map<std::pair<const detail::RecordTable*, std::size_t>, Node*> roots_;
  std::uint64_t added_ = 0;
};

}  // namespace varve
