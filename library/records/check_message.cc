// What stands behind varve/capnp.h.
#include <fmt/format.h>
#include <kj/debug.h>

#include <cstring>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "library/records/canonical_copy.h"
#include "library/records/canonical_form.h"
#include "library/records/message_shape.h"
#include "library/records/residue_note.h"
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

MessageBytes::MessageBytes(const detail::MessageCheck& check, capnp::AnyStruct::Reader root)
    : words_(root.canonicalize()), check_(&check) {
  if (auto cleared = check.without_residue(bytes(), false); cleared.size() > 0)
    words_ = kj::mv(cleared);
  check.note_residue(bytes());
}

MessageBytes::MessageBytes(const detail::MessageCheck& check, capnp::MessageBuilder& message)
    : check_(&check) {
  const CanonicalCopy copy(message);
  words_ = check.without_residue(copy.bytes(), true);
  if (words_.size() == 0) {
    words_ = kj::heapArray<capnp::word>(copy.bytes().size() / sizeof(capnp::word));
    std::memcpy(words_.asBytes().begin(), copy.bytes().data(), copy.bytes().size());
  }
  check.note_residue(bytes());
}

MessageBytes::MessageBytes(MessageBytes&& other) noexcept = default;
MessageBytes& MessageBytes::operator=(MessageBytes&& other) noexcept = default;
MessageBytes::~MessageBytes() = default;

Bytes MessageBytes::bytes() const {
  return bytes_of_words(words_);
}

MessageBytes::operator std::string() const {
  return {words_.asChars().begin(), words_.asChars().size()};
}

void MessageBytes::expect_type(capnp::StructSchema wanted) const {
  const capnp::StructSchema type = check_->type();
  KJ_REQUIRE(type == wanted || type.getProto().getId() == wanted.getProto().getId(),
             "a message has another type", type.getShortDisplayName(),
             wanted.getShortDisplayName());
}

MessageView::MessageView(Bytes bytes) : MessageView(bytes, words_allowed_in(bytes)) {}

namespace detail {

SmallMessage::SmallMessage() : builder(kj::arrayPtr(first_segment, std::size(first_segment))) {}
SmallMessage::~SmallMessage() noexcept(false) = default;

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

kj::Array<capnp::word> MessageCheck::without_residue(Bytes message, bool has_new_root) const {
  if (shape_ == nullptr || !shape_->can_have_residue()) return nullptr;
  const Residue residue = ResidueScope::of(type_);
  const bool only_root = residue == Residue::kUnsure;
  if (residue == Residue::kKept || (only_root && !has_new_root)) return nullptr;
  return shape_->without_residue(message, only_root);
}

// Within a scope the message is a record or a reply, and no request.
void MessageCheck::note_residue(Bytes message) const {
  if (shape_ != nullptr && innermost_scope == nullptr) varve::note_residue(message, *shape_);
}

}  // namespace detail
}  // namespace varve
