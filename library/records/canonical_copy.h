// The canonical form of a message that a builder has made. capnp::canonicalize() gives the same
// bytes, but walks the message three times and allocates twice, because it trusts no reader.
//
// Errors: throws kj::Exception for a capability, and for 4 GiB or more.
#pragma once

#include <capnp/message.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "varve/types.h"

namespace varve {

class CanonicalCopy {
 public:
  // Precondition: the root is a struct.
  explicit CanonicalCopy(capnp::MessageBuilder& message);
  CanonicalCopy(const CanonicalCopy&) = delete;

  Bytes bytes() const { return {reinterpret_cast<const std::byte*>(words_), 8 * count_}; }

 private:
  // What a pointer leads to. `tag` has its kind and its sizes.
  struct Target {
    const std::uint64_t* first;
    std::uint64_t tag;
  };
  Target follow(const std::uint64_t* pointer) const;
  void copy(const std::uint64_t* pointer, std::size_t to);
  // Returns the sizes of each copy, as the upper half of a pointer has them.
  std::uint64_t copy_structs(const std::uint64_t* first, std::uint64_t count, std::uint64_t tag);
  std::size_t take(std::size_t words);

  kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments_;
  std::array<std::uint64_t, 128> small_;
  std::unique_ptr<std::uint64_t[]> large_;  // NOLINT(*-avoid-c-arrays)
  std::uint64_t* words_;
  std::size_t count_ = 0;
  std::size_t room_ = 0;
};

}  // namespace varve
