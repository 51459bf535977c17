#include "library/records/schema_change.h"

#include <capnp/any.h>
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <capnp/schema-loader.h>
#include <capnp/schema.capnp.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <kj/exception.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "library/records/pointer_type.h"
#include "library/records/shape_table.h"

namespace varve {
namespace {

using SchemaField = capnp::StructSchema::Field;
using StructPair = std::pair<capnp::StructSchema, capnp::StructSchema>;
using NamesByOrdinal = std::map<std::uint16_t, std::string>;

constexpr std::uint64_t kComparedFieldsMax = 1U << 20;
constexpr unsigned kNestedGroupsMax = 64;
// A generic struct may name itself with ever new arguments.
constexpr std::size_t kComparedBrandsMax = 64;
constexpr std::size_t kDefaultTextMax = 200;

// A field exists only while this member of a union is set.
struct UnionPlace {
  std::uint64_t owner = 0;  // the id of the struct or group that has the union
  std::uint32_t offset = 0;
  std::uint16_t member = 0;
};
// A field that is no group. Its ordinal is its identity.
struct FieldSlot {
  SchemaField field;
  std::string path;
  std::vector<UnionPlace> places;
};
using FieldSlots = std::map<std::uint16_t, FieldSlot>;

std::string short_name(const capnp::Schema& type) {
  return type.getShortDisplayName().cStr();
}

std::string type_text(capnp::Type type) {
  constexpr std::array kNames{"Void",   "Bool",   "Int8",   "Int16",   "Int32",   "Int64", "UInt8",
                              "UInt16", "UInt32", "UInt64", "Float32", "Float64", "Text",  "Data"};
  if (type.isList()) return fmt::format("List({})", type_text(type.asList().getElementType()));
  if (type.isStruct()) return short_name(type.asStruct());
  if (type.isEnum()) return short_name(type.asEnum());
  const auto which = static_cast<std::size_t>(type.which());
  return which < kNames.size() ? kNames.at(which) : "AnyPointer";
}

bool is_byte_string(capnp::Type type) {
  return type.isData() || (type.isList() && type.asList().getElementType().isUInt8());
}

// Equal for equal defaults, and empty for zero and for an empty value.
std::string default_bytes(const SchemaField& field) {
  const auto value = field.getProto().getSlot().getDefaultValue();
  capnp::AnyStruct::Reader raw = value;
  const auto data = raw.getDataSection();
  bool is_empty = data.size() < 2 || std::all_of(
                                         data.begin() + 2, data.end(),  // after its type
                                         [](kj::byte one) { return one == 0; });
  if (value.isText()) {
    is_empty = value.getText().size() == 0;
  } else if (raw.getPointerSection().size() > 0) {
    const capnp::AnyPointer::Reader pointer = raw.getPointerSection()[0];
    if (pointer.isList()) is_empty = pointer.getAs<capnp::AnyList>().size() == 0;
    if (pointer.isStruct()) is_empty = pointer.getAs<capnp::AnyStruct>().canonicalize().size() == 1;
  }
  if (is_empty) return "";
  const kj::Array<capnp::word> words = raw.canonicalize();
  return {words.asChars().begin(), words.asChars().size()};
}

std::string default_text(const SchemaField& field) {
  const auto value = field.getProto().getSlot().getDefaultValue();
  const capnp::Type type = field.getType();
  const capnp::DynamicStruct::Reader any = capnp::toDynamic(value);
  kj::String text;
  if (type.isEnum() && value.isEnum()) {
    text = kj::str(capnp::DynamicEnum(type.asEnum(), value.getEnum()));
  } else if (type.isStruct() && value.isStruct()) {
    text = kj::str(value.getStruct().getAs<capnp::DynamicStruct>(type.asStruct()));
  } else if (type.isList() && value.isList()) {
    text = kj::str(value.getList().getAs<capnp::DynamicList>(type.asList()));
  } else {
    KJ_IF_MAYBE (member, any.which()) text = kj::str(any.get(*member));
  }
  return std::string(text.cStr()).substr(0, kDefaultTextMax);
}

// A union counts when `other` has a second member of it too. Otherwise it is a new union around
// old fields, and old bytes have its first member.
std::set<std::uint64_t> unions_in_both(const FieldSlots& slots, const FieldSlots& other) {
  std::set<std::uint64_t> owners;
  for (const auto& [ordinal, slot] : slots)
    for (const UnionPlace& place : slot.places)
      if (place.member > 0 && other.contains(ordinal)) owners.insert(place.owner);
  return owners;
}

std::string place_text(const FieldSlot& slot, const std::set<std::uint64_t>& unions) {
  std::vector<std::string> parts;
  for (const UnionPlace& place : slot.places)
    if (unions.contains(place.owner))
      parts.push_back(
          fmt::format("member {} of the union at byte {}", place.member, 2 * place.offset));
  return parts.empty() ? "no union" : fmt::format("{}", fmt::join(parts, ", then "));
}

// `limit` has become `oldLimit`, and a new field has its name.
bool has_retired(const std::string& name, std::uint16_t was, std::uint16_t is,
                 const NamesByOrdinal& older, const NamesByOrdinal& newer) {
  if (older.contains(is) || !newer.contains(was)) return false;
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  const std::string last = name.substr(name.rfind('.') + 1);
  return !std::ranges::search(newer.at(was), last, {}, lower, lower).empty();
}

// Whether `wrapped` is a list of structs whose default has the elements of `plain`'s default.
bool wraps_default_of(const SchemaField& wrapped, const SchemaField& plain) {
  if (!wrapped.getType().isList() || !plain.getType().isList()) return false;
  const auto list_of = [](const SchemaField& field) {
    return field.getProto().getSlot().getDefaultValue().getList();
  };
  const capnp::ListSchema type = plain.getType().asList();
  if (type.getElementType().isStruct() || !wrapped.getType().asList().getElementType().isStruct())
    return false;
  // Cap'n Proto reads a list of structs as the list of their first fields.
  return kj::str(list_of(wrapped).getAs<capnp::DynamicList>(type)) ==
         kj::str(list_of(plain).getAs<capnp::DynamicList>(type));
}

class SchemaComparison {
 public:
  std::optional<std::string> run(const std::vector<StructPair>& roots) {
    for (const auto& [stored, own] : roots) add(stored, own);
    for (; !found_ && !waiting_.empty(); waiting_.pop_front())
      compare_structs(waiting_.front().first, waiting_.front().second);
    return found_;
  }

 private:
  void add(capnp::StructSchema stored, capnp::StructSchema own) {
    std::vector<StructPair>& seen = seen_[{stored.getProto().getId(), own.getProto().getId()}];
    const StructPair pair(stored, own);
    if (seen.size() == kComparedBrandsMax || std::ranges::find(seen, pair) != seen.end()) return;
    seen.push_back(pair);
    waiting_.push_back(pair);
  }

  void note(const std::string& what, const std::string& stored, const std::string& own) {
    if (!found_)
      found_ = fmt::format("{} {} in the stored schema, and {} in this program", what, stored, own);
  }

  void flatten(capnp::StructSchema type, const FieldSlot& around, unsigned depth,
               FieldSlots& slots) {
    for (const SchemaField field : type.getFields()) {
      if (++fields_ > kComparedFieldsMax || depth > kNestedGroupsMax) return;
      const auto proto = field.getProto();
      FieldSlot slot{field, around.path + "." + proto.getName().cStr(), around.places};
      if (proto.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT)
        slot.places.push_back({type.getProto().getId(),
                               type.getProto().getStruct().getDiscriminantOffset(),
                               proto.getDiscriminantValue()});
      if (proto.isGroup())
        flatten(field.getType().asStruct(), slot, depth + 1, slots);
      else if (proto.getOrdinal().isExplicit())
        slots.emplace(proto.getOrdinal().getExplicit(), std::move(slot));
    }
  }
  FieldSlots slots_of(capnp::StructSchema type) {
    FieldSlots slots;
    flatten(type, {}, 0, slots);
    return slots;
  }

  void compare_structs(capnp::StructSchema stored_type, capnp::StructSchema own_type) {
    const FieldSlots stored = slots_of(stored_type);
    const FieldSlots own = slots_of(own_type);
    if (fields_ > kComparedFieldsMax) return;
    const std::set<std::uint64_t> stored_unions = unions_in_both(stored, own);
    const std::set<std::uint64_t> own_unions = unions_in_both(own, stored);
    NamesByOrdinal stored_names;
    NamesByOrdinal own_names;
    for (const auto& [ordinal, slot] : stored) stored_names[ordinal] = slot.path;
    for (const auto& [ordinal, slot] : own) own_names[ordinal] = slot.path;
    compare_names(short_name(own_type), stored_names, own_names);
    for (const auto& [ordinal, slot] : own) {
      if (!stored.contains(ordinal)) continue;
      const std::string name = short_name(own_type) + slot.path;
      const std::string stored_place = place_text(stored.at(ordinal), stored_unions);
      const std::string own_place = place_text(slot, own_unions);
      compare_fields(name, stored.at(ordinal).field, slot.field);
      if (stored_place != own_place) note(name + " is in", stored_place, "in " + own_place);
    }
  }

  void compare_fields(const std::string& name, const SchemaField& stored, const SchemaField& own) {
    if (stored.getType().isVoid() || own.getType().isVoid()) return;  // it has no bytes
    if (!is_same_type(stored.getType(), own.getType()))
      note(name + " has the type", type_text(stored.getType()), type_text(own.getType()));
    if (!found_ && default_bytes(stored) != default_bytes(own) && !wraps_default_of(stored, own) &&
        !wraps_default_of(own, stored))
      note(name + " has the default", default_text(stored), default_text(own));
    const std::uint32_t stored_offset = stored.getProto().getSlot().getOffset();
    const std::uint32_t own_offset = own.getProto().getSlot().getOffset();
    if (stored_offset != own_offset)
      note(name + " has the offset", std::to_string(stored_offset), std::to_string(own_offset));
  }

  // Names are not stored. But a name with another ordinal reads the bytes of another field.
  void compare_names(const std::string& type, const NamesByOrdinal& stored,
                     const NamesByOrdinal& own) {
    std::map<std::string, std::uint16_t> ordinals;
    for (const auto& [ordinal, name] : stored) ordinals.emplace(name, ordinal);
    for (const auto& [ordinal, name] : own) {
      const auto was = ordinals.find(name);
      if (was == ordinals.end() || was->second == ordinal) continue;
      if (!has_retired(name, was->second, ordinal, stored, own) &&
          !has_retired(name, ordinal, was->second, own, stored))
        note(type + name + " has the ordinal", fmt::format("@{}", was->second),
             fmt::format("@{}", ordinal));
    }
  }

  void compare_enums(capnp::EnumSchema stored, capnp::EnumSchema own) {
    if (!enums_.emplace(stored.getProto().getId(), own.getProto().getId()).second) return;
    const auto names_of = [](capnp::EnumSchema type) {
      NamesByOrdinal names;
      for (const auto one : type.getEnumerants())
        names[one.getOrdinal()] = std::string(".") + one.getProto().getName().cStr();
      return names;
    };
    compare_names(short_name(own), names_of(stored), names_of(own));
  }

  // The fields of structs are compared later.
  bool is_same_type(capnp::Type stored, capnp::Type own) {
    if (stored.isAnyPointer() || own.isAnyPointer())
      return is_pointer_type(stored) && is_pointer_type(own);
    if (is_byte_string(stored) && is_byte_string(own)) return true;
    if (stored.which() != own.which()) return false;
    if (own.isStruct()) add(stored.asStruct(), own.asStruct());
    if (own.isEnum()) compare_enums(stored.asEnum(), own.asEnum());
    if (!own.isList()) return true;
    std::optional<capnp::Type> stored_element = stored.asList().getElementType();
    std::optional<capnp::Type> own_element = own.asList().getElementType();
    if (stored_element->isStruct() != own_element->isStruct()) {
      const capnp::Type plain = own_element->isStruct() ? *stored_element : *own_element;
      if (plain.isVoid() || plain.isBool()) return plain.isVoid();
      auto& wrapped = own_element->isStruct() ? own_element : stored_element;
      wrapped = first_field_of(wrapped->asStruct());
    }
    return stored_element && own_element && is_same_type(*stored_element, *own_element);
  }

  // The field that holds the element when a list has become one of structs.
  std::optional<capnp::Type> first_field_of(capnp::StructSchema type) {
    const FieldSlots slots = slots_of(type);
    if (!slots.contains(0) || !default_bytes(slots.at(0).field).empty()) return std::nullopt;
    return slots.at(0).field.getType();
  }

  std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<StructPair>> seen_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> enums_;
  std::deque<StructPair> waiting_;
  std::uint64_t fields_ = 0;
  std::optional<std::string> found_;
};

// Throws at a malformed name. SchemaLoader 0.9 overflows the stack when its error needs one.
void read_names(capnp::schema::Node::Reader node) {
  node.getDisplayName();
  if (node.isStruct())
    for (const auto field : node.getStruct().getFields()) field.getName();
  if (node.isInterface())
    for (const auto method : node.getInterface().getMethods()) method.getName();
}

std::map<std::uint64_t, capnp::StructSchema> load_structs(std::string_view compiled,
                                                          capnp::SchemaLoader& loader) {
  std::map<std::uint64_t, capnp::StructSchema> structs;
  read_compiled(compiled, [&](capnp::schema::CodeGeneratorRequest::Reader request) {
    capnp::MallocMessageBuilder copy;  // the loader must reach no read limit either
    copy.setRoot(request);
    for (const auto node :
         copy.getRoot<capnp::schema::CodeGeneratorRequest>().asReader().getNodes()) {
      read_names(node);
      const capnp::Schema loaded = loader.load(node);
      if (node.isStruct()) structs.emplace(node.getId(), loaded.asStruct());
    }
  });
  return structs;
}

}  // namespace

std::optional<std::string> change_of_meaning(std::string_view stored, std::string_view own,
                                             const std::vector<TypeInBoth>& types) {
  capnp::SchemaLoader stored_loader;
  capnp::SchemaLoader own_loader;
  const auto stored_structs = load_structs(stored, stored_loader);
  const auto own_structs = load_structs(own, own_loader);
  std::vector<StructPair> roots;
  for (const TypeInBoth& type : types)
    if (stored_structs.contains(type.stored) && own_structs.contains(type.own))
      roots.emplace_back(stored_structs.at(type.stored), own_structs.at(type.own));
  try {
    return SchemaComparison().run(roots);
  } catch (const kj::Exception&) {
    return std::nullopt;
  }
}

}  // namespace varve
