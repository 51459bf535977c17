// Tells MessageBytes on this thread what to do with the residue in unions (protocol R100). The
// bytes cannot tell residue from a field of a newer schema. Only apply() and upgrade() are sure to
// get no such field (R82), so only they may clear all residue. The program makes its messages
// inside these functions, where no argument reaches.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <set>

namespace varve {

enum class Residue : std::uint8_t {
  kUnsure,  // only the root of make_message() is cleared, because it is no copy
  kKept,
  kCleared,
};

class ResidueScope {
 public:
  // kCleared holds only for the ids in `types`, which are those that R82 has checked. Null: for
  // all.
  explicit ResidueScope(Residue residue, const std::set<std::uint64_t>* types = nullptr);
  ~ResidueScope();
  ResidueScope(const ResidueScope&) = delete;
  ResidueScope& operator=(const ResidueScope&) = delete;

  // For a message of this type on this thread.
  static Residue of(capnp::StructSchema type);

 private:
  const Residue residue_;
  const std::set<std::uint64_t>* const types_;
  const ResidueScope* const outer_;
};

}  // namespace varve
