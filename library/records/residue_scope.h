// Tells MessageBytes on this thread what to do with the residue in unions (protocol R100). The bytes
// cannot tell residue from a field of a newer schema. Only apply() and upgrade() are sure to get no
// such field (R82), so only they may clear all residue. The program makes its messages inside these
// functions, where no argument reaches.
#pragma once

#include <cstdint>

namespace varve {

enum class Residue : std::uint8_t {
  kUnsure,  // outside any scope: only the root of make_message() is cleared, because it is no copy
  kKept,
  kCleared,
};

class ResidueScope {
 public:
  explicit ResidueScope(Residue residue);
  ~ResidueScope();
  ResidueScope(const ResidueScope&) = delete;
  ResidueScope& operator=(const ResidueScope&) = delete;

 private:
  const Residue outer_;
};

}  // namespace varve
