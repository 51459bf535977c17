// The plans say where each field stands, so the builder asks Cap'n Proto only for memory.
#include "library/json/record_builder.h"

#include <capnp/any.h>
#include <capnp/message.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <kj/debug.h>
#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>
#include <vector>

#include "base/bytes.h"
#include "base/kj_error.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "library/json/any_bytes.h"
#include "library/json/scalar_bits.h"
#include "library/records/canonical_copy.h"
#include "library/records/canonical_form.h"
#include "library/records/pointer_type.h"
#include "library/records/record_draft.h"

namespace varve {
namespace {

constexpr unsigned kOmittedGroupsMax = 500;

struct GivenField {
  const FieldPlan* field;
  const Element* value;
  std::size_t place;  // in the order of RecordPrinter; the members of a union share the last place
};
using GivenFields = boost::container::small_vector<GivenField, 8>;

Error unknown_field(capnp::StructSchema type, std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto known : type.getFields()) names.push_back(view(known.getProto().getName()));
  return {ErrorCode::kInvalidArgument,
          fmt::format("{}: the schema has no such field; here it has {}", name.substr(0, 100),
                      fmt::join(names, ", "))};
}

// Most inputs have the order of the schema, so the search begins at `next`.
const FieldPlan* field_named(const StructPlan& plan, std::string_view name, std::size_t next) {
  for (std::size_t place = next; place < plan.fields.size(); ++place)
    if (plan.fields[place].name == name) return &plan.fields[place];
  for (const FieldPlan& member : plan.members)
    if (member.name == name) return &member;
  return next == 0 ? nullptr : field_named(plan, name, 0);
}

// The order in which fields are set decides the bytes of a plain record. That of the input must
// not.
Result<void> put_in_order(const StructPlan& plan, GivenFields& given) {
  // A client with one struct for a whole union sends null for the other members.
  const auto is_member = [&](const GivenField& one) { return one.place == plan.fields.size(); };
  if (std::ranges::any_of(given,
                          [&](auto& one) { return !one.value->is_null && is_member(one); })) {
    const auto rest = std::ranges::remove_if(given, [&](const GivenField& one) {
      return one.value->is_null && is_member(one) && !one.field->type.isVoid();
    });
    given.erase(rest.begin(), rest.end());
  }
  std::ranges::sort(given, {}, &GivenField::place);
  const auto twice = std::ranges::adjacent_find(given, {}, &GivenField::place);
  if (twice == given.end()) return ok();
  const std::string_view one = twice[0].value->name;
  const std::string_view other = twice[1].value->name;
  return fail(ErrorCode::kInvalidArgument,
              one == other ? fmt::format("{}: expected this field only once", one)
                           : fmt::format("expected only one of {} and {}", one, other));
}

// What the viewers print in place of a secret. An export never has it.
bool is_hidden_secret(const FieldPlan& field, const Element& value) {
  return field.hidden && value.text.starts_with("<hidden, ") && value.text.ends_with(" bytes>");
}

// `data` is zero there. A hostile schema can place the field of a group outside of its struct.
void write_bits(kj::ArrayPtr<kj::byte> data, std::uint64_t offset, unsigned size,
                std::uint64_t bits) {
  KJ_REQUIRE(offset + size <= std::uint64_t{8} * data.size(), "a field is outside of its struct");
  kj::byte* const at = data.begin() + (offset / 8);
  if (size == 1) *at |= static_cast<kj::byte>((bits & 1U) << (offset % 8));
  if (size == 8) std::memcpy(at, &bits, 1);
  if (size == 16) std::memcpy(at, &bits, 2);
  if (size == 32) std::memcpy(at, &bits, 4);
  if (size == 64) std::memcpy(at, &bits, 8);
}

capnp::ElementSize element_size(unsigned bits) {
  // The sizes are numbered: none, a bit, and then 1, 2, 4 and 8 bytes.
  return static_cast<capnp::ElementSize>(bits <= 1 ? bits : std::bit_width(bits) - 2U);
}

// The inverse of message_with(). A canonical message cannot grow when it is copied.
Result<void> fill_any_pointer(capnp::AnyPointer::Builder target, const Element& value) {
  const std::string bytes =
      value.may_be(Shape::kText) ? bytes_from_hex(value.text).value_or("") : "";
  const std::vector<std::byte> aligned(as_bytes(bytes).begin(), as_bytes(bytes).end());
  if (!is_plainly_canonical(aligned))
    return not_a("a pointer without a type as an answer has it, in hexadecimal digits", value);
  const kj::ArrayPtr<const capnp::word> segment(
      reinterpret_cast<const capnp::word*>(aligned.data()), aligned.size() / sizeof(capnp::word));
  capnp::SegmentArrayMessageReader message(kj::arrayPtr(&segment, 1));
  const auto box = message.getRoot<capnp::AnyStruct>();
  if (box.getPointerSection().size() != 1 || box.getDataSection().size() != 0)
    return not_a("a struct with one pointer", value);
  target.set(box.getPointerSection()[0]);
  return ok();
}

void fill_text(capnp::AnyPointer::Builder target, std::string_view text) {
  KJ_REQUIRE(text.size() < UINT32_MAX, "a text has 4 GiB or more");
  std::ranges::copy(text, target.initAs<capnp::Text>(static_cast<unsigned>(text.size())).begin());
}

// Fills one message. Throws kj::Exception.
class MessageFiller {
 public:
  MessageFiller(StructPlans& plans, bool is_request, std::uint64_t bytes_max)
      : plans_(plans), is_request_(is_request), bytes_max_(bytes_max) {}

  Result<void> fill_root(capnp::MessageBuilder& message, capnp::StructSchema type,
                         const Element& value) {
    const StructPlan& plan = plans_.of(type);
    auto root = message.getRoot<capnp::AnyPointer>();
    return fill_struct(root.initAsAnyStruct(plan.data_words, plan.pointers), type, plan, value);
  }

 private:
  Result<void> fill_struct(capnp::AnyStruct::Builder target, capnp::StructSchema type,
                           const StructPlan& plan, const Element& value);
  Result<void> fill_field(capnp::AnyStruct::Builder& target, const FieldPlan& field,
                          const Element& value);
  Result<void> fill_pointer(capnp::AnyPointer::Builder target, capnp::Type type,
                            const Element& value);
  Result<void> fill_list(capnp::AnyPointer::Builder target, capnp::Type type, const Element& value);
  Result<std::uint64_t> bits_for(capnp::Type type, const Element& value);
  Result<void> check_unions(const StructPlan& plan, const Element& value, unsigned& groups_left);
  bool has_room_for(std::uint64_t more_bytes) {
    return (bytes_ += (more_bytes + 7) / 8 * 8) <= bytes_max_;
  }
  std::unexpected<Error> too_large() const {
    return fail(ErrorCode::kTooLarge,
                fmt::format("the message would have more than {} bytes", bytes_max_));
  }

  StructPlans& plans_;
  const bool is_request_;
  const std::uint64_t bytes_max_;
  std::uint64_t bytes_ = 0;
};

// Without a member a union would read as its first one. A group that is left out has its unions all
// the same. `groups_left` bounds the work on a hostile schema.
Result<void> MessageFiller::check_unions(const StructPlan& plan, const Element& value,
                                         unsigned& groups_left) {
  const auto is_given = [&](const FieldPlan& field) { return value.find(field.name) != nullptr; };
  if (!plan.members.empty() && std::ranges::none_of(plan.members, is_given)) {
    std::vector<std::string_view> names;
    for (const FieldPlan& member : plan.members) names.push_back(member.name);
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("expected one of {}", fmt::join(names, ", ")));
  }
  if (!plan.has_groups) return ok();
  for (const FieldPlan& field : plan.fields) {
    if (field.pointer || !field.type.isStruct() || is_given(field)) continue;
    if (groups_left == 0) return fail(ErrorCode::kInvalidArgument, "too many groups are left out");
    const Result<void> checked = check_unions(plans_.of(field.type.asStruct()), {}, --groups_left);
    if (!checked) return fail(checked.error().within(field.name));
  }
  return ok();
}

Result<void> MessageFiller::fill_struct(capnp::AnyStruct::Builder target, capnp::StructSchema type,
                                        const StructPlan& plan, const Element& value) {
  if (!value.may_be(Shape::kObject)) return not_a("an object", value);
  GivenFields given;
  bool is_in_order = true;
  std::size_t next = 0;
  for (const Element& child : value.children()) {
    const FieldPlan* const field = field_named(plan, child.name, next);
    if (field == nullptr) return fail(unknown_field(type, child.name));
    const std::size_t place = field->discriminant
                                  ? plan.fields.size()
                                  : static_cast<std::size_t>(field - plan.fields.data());
    is_in_order = is_in_order && place >= next;
    next = place + 1;
    given.emplace_back(field, &child, place);
  }
  if (!is_in_order) TRY(put_in_order(plan, given));
  if (unsigned groups_left = kOmittedGroupsMax; plan.has_groups || !plan.members.empty())
    TRY(check_unions(plan, value, groups_left));
  for (const GivenField& one : given) {
    const Result<void> filled = fill_field(target, *one.field, *one.value);
    if (!filled) return fail(filled.error().within(one.value->name));
  }
  return ok();
}

Result<void> MessageFiller::fill_field(capnp::AnyStruct::Builder& target, const FieldPlan& field,
                                       const Element& value) {
  if (is_request_ && is_hidden_secret(field, value))
    return fail(ErrorCode::kInvalidArgument,
                "expected a value, found a hidden secret: print it with --secrets");
  if (field.discriminant)
    write_bits(target.getDataSection(), field.discriminant_offset, 16, *field.discriminant);
  if (field.pointer) {
    auto pointers = target.getPointerSection();
    KJ_REQUIRE(*field.pointer < pointers.size(), "a field is outside of its struct");
    return value.is_null ? ok() : fill_pointer(pointers[*field.pointer], field.type, value);
  }
  if (field.type.isStruct()) {
    const capnp::StructSchema group = field.type.asStruct();
    return fill_struct(target, group, plans_.of(group), value);
  }
  ASSIGN_OR_RETURN(const std::uint64_t bits, bits_for(field.type, value));
  write_bits(target.getDataSection(), field.offset, bits_of(field.type.which()),
             bits ^ field.default_bits);
  return ok();
}

Result<std::uint64_t> MessageFiller::bits_for(capnp::Type type, const Element& value) {
  // An export has the record's bytes for it, as the imports of all releases expect.
  if (value.is_negative_zero && is_request_ && (type.isFloat32() || type.isFloat64()))
    return std::uint64_t{1} << (bits_of(type.which()) - 1);
  return scalar_bits(plans_, type, value);
}

Result<void> MessageFiller::fill_pointer(capnp::AnyPointer::Builder target, capnp::Type type,
                                         const Element& value) {
  if (type.isStruct()) {
    const capnp::StructSchema schema = type.asStruct();
    const StructPlan& plan = plans_.of(schema);
    if (!has_room_for(sizeof(capnp::word) * (plan.data_words + plan.pointers))) return too_large();
    return fill_struct(target.initAsAnyStruct(plan.data_words, plan.pointers), schema, plan, value);
  }
  if (type.isList()) return fill_list(target, type.asList().getElementType(), value);
  if (value.shape == Shape::kText && !has_room_for(value.text.size() + 1)) return too_large();
  if (type.isText()) {
    if (!value.may_be(Shape::kText)) return not_a("a text", value);
    if (needs_byte_escapes(value.text))
      fill_text(target, without_byte_escapes(value.text));
    else
      fill_text(target, value.text);
    return ok();
  }
  if (type.isData()) {
    const auto bytes = value.may_be(Shape::kText) ? bytes_from_hex(value.text) : std::nullopt;
    if (!bytes) return not_a("a text with pairs of hexadecimal digits", value);
    target.setAs<capnp::Data>({reinterpret_cast<const kj::byte*>(bytes->data()), bytes->size()});
    return ok();
  }
  if (is_request_ && type.isAnyPointer()) return fill_any_pointer(target, value);
  return fail(ErrorCode::kInvalidArgument, "a pointer without a type cannot be made from text");
}

// `type` is that of the elements.
Result<void> MessageFiller::fill_list(capnp::AnyPointer::Builder target, capnp::Type type,
                                      const Element& value) {
  if (!value.may_be(Shape::kList)) return not_a("a list", value);
  const unsigned size = value.child_count;
  const auto each_item = [&value](const auto& fill) -> Result<void> {
    unsigned index = 0;
    for (const Element& item : value.children()) {
      const Result<void> filled = fill(index++, item);
      if (!filled) return fail(filled.error().within(fmt::format("item {}", index)));
    }
    return ok();
  };
  if (type.isStruct()) {
    const capnp::StructSchema schema = type.asStruct();
    const StructPlan& plan = plans_.of(schema);
    if (!has_room_for(8 + (sizeof(capnp::word) * (plan.data_words + plan.pointers) * size)))
      return too_large();
    auto list = target.initAsListOfAnyStruct(plan.data_words, plan.pointers, size);
    return each_item(
        [&](unsigned i, const Element& item) { return fill_struct(list[i], schema, plan, item); });
  }
  if (is_pointer_type(type)) {
    if (!has_room_for(8 + (sizeof(capnp::word) * size))) return too_large();
    auto list = target.initAsAnyList(capnp::ElementSize::POINTER, size)
                    .as<capnp::List<capnp::AnyPointer>>();
    return each_item([&](unsigned i, const Element& item) {
      return is_request_ && item.is_null ? ok() : fill_pointer(list[i], type, item);
    });
  }
  const unsigned bits = bits_of(type.which());
  if (!has_room_for(8 + (std::uint64_t{bits <= 8 ? 1U : 8U} * size))) return too_large();
  const auto raw = target.initAsAnyList(element_size(bits), size).asReader().getRawBytes();
  // Cap'n Proto shows the bytes of a list only through a reader.
  const kj::ArrayPtr<kj::byte> data(const_cast<kj::byte*>(raw.begin()), raw.size());
  return each_item([&](unsigned i, const Element& item) -> Result<void> {
    ASSIGN_OR_RETURN(const std::uint64_t one, bits_for(type, item));
    write_bits(data, std::uint64_t{i} * bits, bits, one);
    return ok();
  });
}

Result<std::string> build_message(const RecordPrinter& schema, const Element& fields,
                                  RecordLayout layout, MessageFiller filler) try {
  for (std::size_t words = std::size_t{2} * fields.descendants;;) {
    RecordDraft message(Bytes(), words);
    TRY(filler.fill_root(message, schema.type(), fields));
    if (layout == RecordLayout::kCanonical)
      return std::string(as_text(CanonicalCopy(message).bytes()));
    const auto segments = message.getSegmentsForOutput();
    if (segments.size() == 1)
      return std::string(segments[0].asChars().begin(), 8 * segments[0].size());
    // A plain record must grow in one segment, so the second attempt has room for all of it.
    KJ_REQUIRE(message.sizeInWords() > words, "a message has 4 GiB or more");
    words = message.sizeInWords();
  }
} catch (const kj::Exception& error) {
  return fail(is_lack_of_memory(error) ? ErrorCode::kTooLarge : ErrorCode::kInvalidArgument,
              cause_of(error));
} catch (const std::bad_alloc&) {
  return fail(ErrorCode::kTooLarge, "the record does not fit into the memory");
}

}  // namespace

Result<std::string> build_record(const RecordPrinter& schema, const Element& fields,
                                 RecordLayout layout) {
  return build_message(schema, fields, layout, {schema.plans(), false, UINT64_MAX});
}

Result<std::string> build_request(const RecordPrinter& schema, const Element& fields,
                                  std::uint64_t bytes_max) {
  return build_message(schema, fields, RecordLayout::kCanonical, {schema.plans(), true, bytes_max});
}

}  // namespace varve
