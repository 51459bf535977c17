#include "library/records/shape_table.h"

#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <cstring>
#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "varve/detail/message_limits.h"

namespace varve {
namespace {

using Encoding = ShapeTable::Encoding;
using Target = ShapeTable::Target;
using SchemaNode = capnp::schema::Node::Reader;
using SchemaType = capnp::schema::Type;

// A step is a field, or a word of a table.
constexpr std::uint64_t kTableStepsMax = 1u << 20;
constexpr std::uint64_t kSchemaWordsReadMax = 32u << 20;
// A generic struct may name itself with ever new arguments. Beyond this number of structs,
// parameters stand for anything.
constexpr std::size_t kBoundStructsMax = 4096;

Encoding encoding_of(SchemaType::Which type) {
  switch (type) {
    case SchemaType::VOID:
      return Encoding::kVoid;
    case SchemaType::BOOL:
      return Encoding::kBit;
    case SchemaType::INT8:
    case SchemaType::UINT8:
      return Encoding::kByte;
    case SchemaType::INT16:
    case SchemaType::UINT16:
    case SchemaType::ENUM:
      return Encoding::kTwo;
    case SchemaType::INT32:
    case SchemaType::UINT32:
    case SchemaType::FLOAT32:
      return Encoding::kFour;
    case SchemaType::INT64:
    case SchemaType::UINT64:
    case SchemaType::FLOAT64:
      return Encoding::kEight;
    default:
      return Encoding::kPointer;
  }
}

// Precondition: from kBit to kEight.
std::uint64_t width_of(Encoding encoding) {
  return encoding == Encoding::kBit ? 1 : std::uint64_t{2} << static_cast<unsigned>(encoding);
}

// The space that some fields take in their struct.
struct FieldSpace {
  std::map<std::uint64_t, std::uint64_t> bits;  // by word
  std::set<std::uint32_t> pointers;

  void add_bits(std::uint64_t offset, std::uint64_t width) {
    bits[offset * width / 64] |= (UINT64_MAX >> (64 - width)) << (offset * width % 64);
  }
  void add(const FieldSpace& other) {
    for (const auto& [word, mask] : other.bits) bits[word] |= mask;
    pointers.insert(other.pointers.begin(), other.pointers.end());
  }
  std::uint64_t size() const { return bits.size() + pointers.size(); }
};

// Cap'n Proto's readers throw where the schema's pointers are malformed.
class TableMaker {
 public:
  explicit TableMaker(capnp::schema::CodeGeneratorRequest::Reader request) {
    for (const SchemaNode node : request.getNodes()) {
      if (!spend(1)) break;
      nodes_.emplace(node.getId(), node);
    }
    table_.groups.emplace_back();
  }

  std::optional<ShapeTable> make(std::uint64_t root) {
    if (struct_of(root, {}).kind != Target::Kind::kStruct) return std::nullopt;
    const std::string_view name = nodes_.at(root).getDisplayName().cStr();
    table_.name = name.substr(name.rfind(':') + 1);
    for (; good_ && !waiting_.empty(); waiting_.pop_front()) fill_struct(waiting_.front());
    if (!good_) return std::nullopt;
    return std::move(table_);
  }

 private:
  // The arguments of generic structs, by the id of the struct that has the parameters.
  using Arguments = std::map<std::uint64_t, std::vector<Target>>;
  struct Waiting {
    std::uint32_t index;
    SchemaNode node;
    Arguments arguments;
  };

  bool spend(std::uint64_t steps) {
    steps_ += steps;
    good_ = good_ && steps_ <= kTableStepsMax;
    return good_;
  }

  std::uint32_t add(ShapeTable::Group group) {
    table_.groups.push_back(std::move(group));
    return static_cast<std::uint32_t>(table_.groups.size() - 1);
  }
  std::uint32_t add(ShapeTable::Struct one) {
    table_.structs.push_back(std::move(one));
    return static_cast<std::uint32_t>(table_.structs.size() - 1);
  }

  // --- Types ---

  // The fields follow later, so structs may name each other.
  Target struct_of(std::uint64_t id, Arguments arguments) {
    const auto node = nodes_.find(id);
    if (node == nodes_.end() || !node->second.isStruct()) return {Target::Kind::kAnyStruct};
    if (table_.structs.size() > kBoundStructsMax) arguments.clear();
    const auto [made, is_new] = structs_.try_emplace({id, arguments});
    if (is_new) {
      made->second = add(ShapeTable::Struct());
      waiting_.push_back({made->second, node->second, std::move(arguments)});
    }
    return {Target::Kind::kStruct, made->second};
  }

  Target list_of(SchemaType::Reader element, const Arguments& arguments) {
    const Encoding encoding = encoding_of(element.which());
    const Target target = target_of(element, arguments);
    if (target.kind == Target::Kind::kStruct && element.isStruct())
      return {Target::Kind::kList, target.index};
    if (element.isStruct()) return {Target::Kind::kAnyList};
    const std::uint32_t enumerants = enumerants_of(element);
    const auto [made, is_new] = lists_.try_emplace({encoding, target, enumerants});
    if (!is_new) return {Target::Kind::kList, made->second};
    ShapeTable::Struct one{.encoding = encoding};
    if (encoding == Encoding::kPointer) {
      one.pointer_count = 1;
      one.group = add(ShapeTable::Group{.pointers = {{0, target, ""}}});
    } else if (encoding != Encoding::kVoid) {
      one.known_bits = {UINT64_MAX >> (64 - width_of(encoding))};
      if (element.isEnum()) one.group = add(ShapeTable::Group{.enums = {{0, 0, enumerants, ""}}});
    }
    made->second = add(std::move(one));
    return {Target::Kind::kList, made->second};
  }

  Target target_of(SchemaType::Reader type, const Arguments& arguments) {
    if (!spend(1)) return {};
    if (type.isText()) return {Target::Kind::kText};
    if (type.isData()) return {Target::Kind::kData};
    if (type.isList()) return list_of(type.getList().getElementType(), arguments);
    if (type.isStruct())
      return struct_of(type.getStruct().getTypeId(), bind(type.getStruct().getBrand(), arguments));
    if (!type.isAnyPointer()) return {};
    const auto any = type.getAnyPointer();
    if (any.isUnconstrained() && any.getUnconstrained().isStruct())
      return {Target::Kind::kAnyStruct};
    if (any.isUnconstrained() && any.getUnconstrained().isList()) return {Target::Kind::kAnyList};
    if (!any.isParameter()) return {};
    const auto scope = arguments.find(any.getParameter().getScopeId());
    const std::size_t index = any.getParameter().getParameterIndex();
    return scope != arguments.end() && index < scope->second.size() ? scope->second[index]
                                                                    : Target();
  }

  Arguments bind(capnp::schema::Brand::Reader brand, const Arguments& outer) {
    Arguments bound;
    for (const auto scope : brand.getScopes()) {
      if (!spend(1)) break;
      const auto inherited = outer.find(scope.getScopeId());
      if (scope.isInherit() && inherited != outer.end() && spend(inherited->second.size()))
        bound.insert(*inherited);
      if (!scope.isBind()) continue;
      for (const auto binding : scope.getBind()) {
        if (!spend(1)) break;
        const Target target = binding.isType() ? target_of(binding.getType(), outer) : Target();
        bound[scope.getScopeId()].push_back(target);
      }
    }
    return bound;
  }

  // Of another type, and of an enum that the schema leaves out: all values.
  std::uint32_t enumerants_of(SchemaType::Reader type) const {
    const auto node = type.isEnum() ? nodes_.find(type.getEnum().getTypeId()) : nodes_.end();
    if (node == nodes_.end() || !node->second.isEnum()) return UINT16_MAX + 1;
    return node->second.getEnum().getEnumerants().size();
  }

  // --- Fields ---

  void fill_struct(const Waiting& waiting) {
    const auto layout = waiting.node.getStruct();
    if (!spend(layout.getDataWordCount())) return;
    ShapeTable::Group group;
    const FieldSpace space = add_fields(waiting.node, waiting.arguments, group, 0);
    ShapeTable::Struct made{.known_bits = std::vector<std::uint64_t>(layout.getDataWordCount()),
                            .pointer_count = layout.getPointerCount(),
                            .group = add(std::move(group))};
    for (const auto& [word, mask] : space.bits) {
      good_ = good_ && word < made.known_bits.size();
      if (good_) made.known_bits[word] = mask;
    }
    good_ = good_ && (space.pointers.empty() || *space.pointers.rbegin() < made.pointer_count);
    table_.structs[waiting.index] = std::move(made);
  }

  // Of a struct or a group.
  FieldSpace add_fields(SchemaNode node, const Arguments& arguments, ShapeTable::Group& group,
                        unsigned depth) {
    const auto layout = node.getStruct();
    FieldSpace space;
    if (!spend(layout.getDiscriminantCount())) return space;
    ShapeTable::Union one{.offset = layout.getDiscriminantOffset()};
    one.members.resize(layout.getDiscriminantCount());
    std::vector<FieldSpace> spaces(one.members.size());
    for (const auto field : layout.getFields()) {
      if (!spend(1)) return space;
      const std::uint16_t number = field.getDiscriminantValue();
      if (number >= one.members.size()) {
        space.add(add_field(field, arguments, group, depth));
        continue;
      }
      ShapeTable::Group own;
      spaces[number] = add_field(field, arguments, own, depth);
      one.members[number] = {.group = add(std::move(own)), .is_group = field.isGroup()};
    }
    if (one.members.empty()) return space;
    space.add_bits(one.offset, 16);
    space.add(note_other_members(one, spaces));
    group.unions.push_back(std::move(one));
    return space;
  }

  FieldSpace add_field(capnp::schema::Field::Reader field, const Arguments& arguments,
                       ShapeTable::Group& group, unsigned depth) {
    FieldSpace space;
    if (field.isGroup()) {
      const auto node = nodes_.find(field.getGroup().getTypeId());
      good_ = good_ && node != nodes_.end() && node->second.isStruct() &&
              depth < detail::kGroupLevelsMax;
      if (good_) space = add_fields(node->second, arguments, group, depth + 1);
      spend(space.size());
      return space;
    }
    good_ = good_ && field.isSlot() && spend(field.getName().size() / 8);
    if (!good_) return space;
    const auto slot = field.getSlot();
    const Encoding encoding = encoding_of(slot.getType().which());
    if (encoding == Encoding::kPointer) {
      space.pointers.insert(slot.getOffset());
      group.pointers.push_back(
          {slot.getOffset(), target_of(slot.getType(), arguments), field.getName().cStr()});
    } else if (encoding != Encoding::kVoid) {
      space.add_bits(slot.getOffset(), width_of(encoding));
    }
    if (slot.getType().isEnum()) {
      const auto usual = slot.getDefaultValue();
      group.enums.push_back({slot.getOffset(), usual.isEnum() ? usual.getEnum() : std::uint16_t{0},
                             enumerants_of(slot.getType()), field.getName().cStr()});
    }
    return space;
  }

  // Returns the space of all members.
  FieldSpace note_other_members(ShapeTable::Union& one, std::vector<FieldSpace>& spaces) {
    FieldSpace all;
    for (const FieldSpace& space : spaces) all.add(space);
    one.pointers.assign(all.pointers.begin(), all.pointers.end());
    for (std::size_t i = 0; i < spaces.size() && spend(all.size()); ++i) {
      for (const auto& [word, mask] : all.bits)
        if (const std::uint64_t other = mask & ~spaces[i].bits[word]; other != 0)
          one.members[i].other_bits.push_back({static_cast<std::uint32_t>(word), other});
      for (const std::uint32_t pointer : all.pointers)
        if (!spaces[i].pointers.contains(pointer)) one.members[i].other_pointers.push_back(pointer);
    }
    return all;
  }

  std::map<std::uint64_t, SchemaNode> nodes_;
  std::map<std::pair<std::uint64_t, Arguments>, std::uint32_t> structs_;
  std::map<std::tuple<Encoding, Target, std::uint32_t>, std::uint32_t> lists_;
  std::deque<Waiting> waiting_;
  ShapeTable table_;
  std::uint64_t steps_ = 0;
  bool good_ = true;
};

}  // namespace

void read_compiled(std::string_view compiled,
                   const std::function<void(capnp::schema::CodeGeneratorRequest::Reader)>& use) {
  constexpr std::uint32_t kSegmentsMax = 512;
  std::uint32_t segments = 0;
  if (compiled.empty() || compiled.size() % sizeof(capnp::word) != 0) return;
  std::memcpy(&segments, compiled.data(), sizeof(segments));
  if (segments >= kSegmentsMax) return;
  auto words = kj::heapArray<capnp::word>(compiled.size() / sizeof(capnp::word));
  std::memcpy(words.asBytes().begin(), compiled.data(), compiled.size());
  try {
    capnp::FlatArrayMessageReader message(
        words, {.traversalLimitInWords = kSchemaWordsReadMax, .nestingLimit = 64});
    use(message.getRoot<capnp::schema::CodeGeneratorRequest>());
  } catch (const kj::Exception&) {
    return;
  }
}

std::optional<ShapeTable> make_shape_table(std::string_view compiled, std::uint64_t root) {
  std::optional<ShapeTable> table;
  read_compiled(compiled, [&](auto request) { table = TableMaker(request).make(root); });
  return table;
}

}  // namespace varve
