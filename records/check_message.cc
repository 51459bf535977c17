// What stands behind check_message() of varve/capnp.h.
#include <capnp/any.h>
#include <fmt/format.h>
#include <kj/exception.h>

#include <cstring>
#include <string>

#include "base/result.h"
#include "records/message_shape.h"
#include "varve/capnp.h"

namespace varve::detail {
namespace {

// Empty: it is canonical, and its root is no larger than `type` allows.
std::string defect_of_form(capnp::StructSchema type, Bytes bytes, UnknownFields unknown) {
  if (bytes.empty() || bytes.size() % sizeof(capnp::word) != 0)
    return "not a whole number of 8-byte words";
  kj::Array<capnp::word> aligned;
  if (reinterpret_cast<std::uintptr_t>(bytes.data()) % alignof(capnp::word) != 0) {
    aligned = kj::heapArray<capnp::word>(bytes.size() / sizeof(capnp::word));
    std::memcpy(aligned.asBytes().begin(), bytes.data(), bytes.size());
    bytes = {reinterpret_cast<const std::byte*>(aligned.begin()), bytes.size()};
  }
  try {
    MessageView message(bytes);
    const auto root = message.root<capnp::AnyStruct>();
    const auto known = type.getProto().getStruct();
    if (unknown == UnknownFields::kRefused &&
        (root.getDataSection().size() > known.getDataWordCount() * sizeof(capnp::word) ||
         root.getPointerSection().size() > known.getPointerCount()))
      return "its root is larger than that struct; is there a segment table before it, or is it of "
             "a newer schema?";
    return message.is_canonical() ? "" : "not in canonical form";
  } catch (const kj::Exception& error) {
    return error.getDescription().cStr();
  }
}

}  // namespace

MessageCheck::MessageCheck(capnp::StructSchema type)
    : type_(type), shape_(MessageShape::of(schema_of({type}).compiled, type.getProto().getId())) {}

Result<void> MessageCheck::operator()(Bytes bytes, UnknownFields unknown) const {
  std::string why = defect_of_form(type_, bytes, unknown);
  const Fit allowed = unknown == UnknownFields::kKept ? Fit::kUnknownField : Fit::kResidue;
  if (why.empty() && shape_ != nullptr && shape_->fit_of(bytes) > allowed)
    why = shape_->misfit_of(bytes) + "; is it of a newer schema, or of another program?";
  if (why.empty()) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("a message of {} bytes is no {} as varve::MessageBytes gives it: {}",
                          bytes.size(), type_.getShortDisplayName().cStr(), why));
}

}  // namespace varve::detail
