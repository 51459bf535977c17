// What stands behind varve/capnp.h.
#include <fmt/format.h>
#include <kj/debug.h>

#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "library/records/canonical_form.h"
#include "library/records/message_shape.h"
#include "library/records/residue_scope.h"
#include "varve/capnp.h"

namespace varve {
namespace {

thread_local const ResidueScope* innermost_scope = nullptr;

bool has_larger_root(capnp::StructSchema type, Bytes bytes) {
  if (bytes.size() < 8 || bytes.size() % 8 != 0) return false;
  const auto root = load_as<std::uint64_t>(bytes);
  const auto known = type.getProto().getStruct();
  return (root & 3) == 0 &&
         ((root >> 32 & 0xffff) > known.getDataWordCount() || root >> 48 > known.getPointerCount());
}

std::uint64_t words_allowed_in(Bytes message) {
  const std::optional<CanonicalForm> form = canonical_form_of(message);
  return form && form->empty_elements <= detail::record_words_max(message.size())
             ? MessageView::kUnlimited
             : MessageView::words_read_max(message.size());
}

}  // namespace

ResidueScope::ResidueScope(Residue residue, const std::set<std::uint64_t>* types)
    : residue_(residue), types_(types), outer_(std::exchange(innermost_scope, this)) {}

ResidueScope::~ResidueScope() {
  innermost_scope = outer_;
}

Residue ResidueScope::of(capnp::StructSchema type) {
  const ResidueScope* scope = innermost_scope;
  if (scope == nullptr) return Residue::kUnsure;
  if (scope->residue_ != Residue::kCleared || scope->types_ == nullptr) return scope->residue_;
  return scope->types_->contains(type.getProto().getId()) ? Residue::kCleared : Residue::kUnsure;
}

void MessageBytes::expect_type(capnp::StructSchema wanted) const {
  KJ_REQUIRE(type_.getProto().getId() == wanted.getProto().getId(), "a message has another type",
             type_.getShortDisplayName(), wanted.getShortDisplayName());
}

MessageView::MessageView(Bytes bytes) : MessageView(bytes, words_allowed_in(bytes)) {}

namespace detail {

MessageCheck::MessageCheck(capnp::StructSchema type)
    : type_(type), shape_(MessageShape::of(schema_of({type}).compiled, type.getProto().getId())) {}

Result<void> MessageCheck::operator()(Bytes bytes, UnknownFields unknown) const {
  const Fit allowed = unknown == UnknownFields::kKept ? Fit::kUnknownField : Fit::kResidueInGroup;
  std::string why = defect_of_form(bytes);
  if (why.empty() && shape_ != nullptr && shape_->fit_of(bytes) > allowed)
    why = shape_->misfit_of(bytes) + "; is it of a newer schema, or of another program?";
  if (why.empty()) return ok();
  if (unknown == UnknownFields::kRefused && has_larger_root(type_, bytes))
    why =
        "its root is larger than that struct; is there a segment table before it, or is it of a "
        "newer schema?";
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("a message of {} bytes is no {} as varve::MessageBytes gives it: {}",
                          bytes.size(), type_.getShortDisplayName().cStr(), why));
}

bool MessageCheck::fits_exactly(Bytes bytes) const {
  return shape_ != nullptr && shape_->fit_of(bytes) == Fit::kFits;
}

void MessageCheck::clear_residue(kj::Array<capnp::word>& message, bool has_new_root) const {
  if (shape_ == nullptr || !shape_->can_have_residue()) return;
  const Residue residue = ResidueScope::of(type_);
  const bool only_root = residue == Residue::kUnsure;
  if (residue == Residue::kKept || (only_root && !has_new_root)) return;
  kj::Array<capnp::word> cleared = shape_->without_residue(bytes_of_words(message), only_root);
  if (cleared.size() > 0) message = kj::mv(cleared);
}

}  // namespace detail
}  // namespace varve
