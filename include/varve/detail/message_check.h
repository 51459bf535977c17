// Checks messages against the schema of their type, for varve/capnp.h.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <memory>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

enum class UnknownFields : std::uint8_t;
class MessageShape;

namespace detail {
class MessageCheck {
 public:
  explicit MessageCheck(capnp::StructSchema type);
  Result<void> operator()(Bytes bytes, UnknownFields unknown) const;
  bool fits_exactly(Bytes bytes) const;
  void clear_residue(kj::Array<capnp::word>& message, bool has_new_root) const;

 private:
  const capnp::StructSchema type_;
  const std::shared_ptr<const MessageShape> shape_;
};

// It is never destroyed, because Varve's threads may outlive main().
template <typename T>
const MessageCheck& check_of() {
  static const MessageCheck* const check = new MessageCheck(capnp::Schema::from<T>());
  return *check;
}
}  // namespace detail
}  // namespace varve
