// A schema as segments and images store it, together with the shape of its transactions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "library/records/message_shape.h"
#include "varve/state_machine.h"

namespace varve {

inline bool is_same_schema(const SchemaInfo& a, const SchemaInfo& b) {
  return a.transaction_type == b.transaction_type && a.compiled == b.compiled && a.name == b.name;
}

struct ShapedSchema {
  ShapedSchema() = default;
  explicit ShapedSchema(SchemaInfo schema)
      : info(std::move(schema)), shape(MessageShape::of(info.compiled, info.transaction_type)) {}

  std::uint64_t digest() const { return shape == nullptr ? 0 : shape->digest(); }

  SchemaInfo info;
  std::shared_ptr<const MessageShape> shape;  // null: the transactions are opaque
};

// Compares how this program (`own`) and the writer (`writers`) read a message. A replica must stop
// at a message that fits the writer's schema better than its own (protocol R82). A message that
// fits both equally badly passes, because its writer did not understand it either. Any thread may
// call the functions.
struct ShapeGap {
  bool hides_part_of(Bytes message) const {
    const Fit fit = own->fit_of(message);
    if (fit == Fit::kFits || (keeps_unknown_fields && fit <= Fit::kUnknownField)) return false;
    return writers->fit_of(message) < fit;
  }

  // Returns a copy of the message without the writer's residue, if this program would mistake some
  // of that residue for a field (R100). Empty: the program can read the message as it is.
  kj::Array<capnp::word> without_misread_residue(Bytes message) const {
    if (keeps_unknown_fields) return nullptr;
    kj::Array<capnp::word> cleared = writers->without_residue(message);
    const Bytes bytes = bytes_of_words(cleared);
    if (bytes.empty() || writers->fit_of(bytes) != Fit::kFits) return nullptr;
    if (std::ranges::equal(bytes_of_words(own->without_residue(message)), bytes)) return nullptr;
    return cleared;
  }

  std::shared_ptr<const MessageShape> own;
  std::shared_ptr<const MessageShape> writers;
  bool keeps_unknown_fields = false;
};

}  // namespace varve
