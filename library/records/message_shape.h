// Says whether a schema describes all of a message. Cap'n Proto's own readers pass over what they
// do not know, and throw only when a getter meets a pointer of another type.
//
// Threads: any; it never changes.
// Errors:  schemas and messages are not trusted. A check reads each word of a message at most once,
//          and goes at most kShapeDepthMax pointers deep.
#pragma once

#include <capnp/common.h>
#include <kj/array.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "library/records/shape_table.h"
#include "varve/detail/message_limits.h"
#include "varve/types.h"

namespace varve {

inline constexpr unsigned kShapeDepthMax = detail::kRecursionLevelsMax;

// From good to bad. A message has the worst value of all its parts.
enum class Fit : std::uint8_t {
  kFits,
  // A member of a union that is not set has a value. A builder leaves this residue when the member
  // changes, and a newer schema may have a field there.
  kResidue,
  // The same while a group is set. A new field of that group is likely to lie there.
  kResidueInGroup,
  kUnknownField,
  // An unknown member of a union, an unknown enumerant, or a pointer of another type.
  kUnknownValue,
  // No message of one segment, whatever the schema.
  kMalformed,
};

inline Bytes bytes_of_words(const kj::Array<capnp::word>& words) {
  return {reinterpret_cast<const std::byte*>(words.begin()), words.size() * sizeof(capnp::word)};
}

class MessageShape {
 public:
  // The arguments are those of make_shape_table(). Null: there is no such struct.
  static std::shared_ptr<const MessageShape> of(std::string_view compiled, std::uint64_t root);
  explicit MessageShape(ShapeTable table);

  // The bytes may have any alignment.
  Fit fit_of(Bytes message) const;
  // The first of the worst parts: "Operation.deposit has an unknown field". Empty when it fits.
  std::string misfit_of(Bytes message) const;

  // The canonical message without what only other members of its unions use. Empty: there is
  // nothing to clear, or the message is malformed. With `only_root` the message must be well
  // formed, and its other structs stay as they are.
  kj::Array<capnp::word> without_residue(Bytes message, bool only_root = false) const;
  bool can_have_residue() const { return can_have_residue_; }

  // Shapes with the same digest judge each message alike. Names are no part of it. Never 0.
  std::uint64_t digest() const { return digest_; }

 private:
  const ShapeTable table_;
  const std::uint64_t digest_;
  const bool can_have_residue_;
};

}  // namespace varve
