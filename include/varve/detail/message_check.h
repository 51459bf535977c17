// Checks messages against the schema of their type, for varve/capnp.h.
#pragma once

#include <capnp/message.h>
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
  // Empty: the canonical message stays as it is.
  kj::Array<capnp::word> without_residue(Bytes message, bool has_new_root) const;
  // For a new message: see library/records/residue_note.h.
  void note_residue(Bytes message) const;
  capnp::StructSchema type() const { return type_; }

 private:
  const capnp::StructSchema type_;
  const std::shared_ptr<const MessageShape> shape_;
};

// A builder that needs no allocation for a small message.
struct SmallMessage {
  SmallMessage();
  ~SmallMessage() noexcept(false);

  capnp::word first_segment[64] = {};
  capnp::MallocMessageBuilder builder;
};

// It is never destroyed, because Varve's threads may outlive main().
template <typename T>
const MessageCheck& check_of() {
  static const MessageCheck* const check = new MessageCheck(capnp::Schema::from<T>());
  return *check;
}
}  // namespace detail
}  // namespace varve
