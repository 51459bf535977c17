// MessageShape and the comparison of schemas beside Cap'n Proto's dynamic reader, on schemas that
// change at random.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "library/records/canonical_form.h"
#include "library/state/program/shaped_schema.h"
#include "tests/library/records/parsed_schema.h"
#include "tests/support/first_seed.h"

namespace varve {
namespace {

using capnp::DynamicList;
using capnp::DynamicStruct;
using capnp::DynamicValue;
using Dice = std::mt19937_64;

// It grows in the ways that Cap'n Proto allows.
class GrowingSchema {
 public:
  explicit GrowingSchema(Dice& dice) : dice_(dice) {}

  void grow() {
    if (dice_() % 8 == 0) return void(++enumerants_);
    Struct& one = structs_[dice_() % structs_.size()];
    Scope* scope = &one.top;
    while (!scope->scopes.empty() && dice_() % 3 != 0)
      scope = &scope->scopes[dice_() % scope->scopes.size()];
    if (scope->is_union && !scope->fields.empty() && dice_() % 3 == 0) {
      Field member = std::move(scope->fields.back());  // it becomes a group
      scope->fields.pop_back();
      scope = &scope->scopes.emplace_back(Scope{fmt::format("g{}", one.fields)});
      scope->fields.push_back(std::move(member));
    } else if (dice_() % 4 == 0) {
      const bool is_union = !scope->is_union && dice_() % 3 != 0;
      scope = &scope->scopes.emplace_back(Scope{fmt::format("g{}", one.fields), is_union});
      if (is_union) add_field(one, *scope);
    }
    add_field(one, *scope);
  }

  // Gives one field of Root another type or default. False: Root has no field yet.
  bool spoil() {
    std::vector<Field*> fields;
    collect(structs_[0].top, fields);
    if (fields.empty()) return false;
    Field& field = *fields[dice_() % fields.size()];
    if (dice_() % 2 == 0) field.type = random_type();
    field.usual = random_default(field.type);
    return true;
  }

  std::string text() const {
    std::string all = "enum E {";
    for (unsigned i = 0; i < enumerants_; ++i) all += fmt::format(" e{0} @{0};", i);
    all += " }\n";
    for (std::size_t i = 0; i < structs_.size(); ++i)
      all += fmt::format("struct {} {{{} }}\n", kNames[i], text_of(structs_[i].top));
    return all;
  }

 private:
  static constexpr std::array kNames{"Root", "A", "B"};
  struct Field {
    unsigned ordinal = 0;
    std::string type;
    std::string usual;
  };
  struct Scope {
    std::string name;
    bool is_union = false;
    std::vector<Field> fields{};
    std::vector<Scope> scopes{};
  };
  struct Struct {
    Scope top;
    unsigned fields = 0;
  };

  std::string random_type() {
    constexpr std::array kTypes{"Void",  "Bool",    "UInt8", "UInt16", "UInt32", "UInt64",
                                "Int32", "Float64", "E",     "Text",   "Data",   "Root",
                                "A",     "B",       "A",     "B"};
    std::string type = kTypes[dice_() % kTypes.size()];
    while (dice_() % 4 == 0) type = fmt::format("List({})", type);
    return type;
  }
  std::string random_default(const std::string& type) {
    if (dice_() % 2 == 0) return "";
    if (type == "E") return " = e1";
    if (type == "Bool") return " = true";
    if (type == "Text") return fmt::format(" = \"t{}\"", dice_() % 3);
    const bool is_number = type.starts_with("UInt") || type == "Int32" || type == "Float64";
    return is_number ? fmt::format(" = {}", dice_() % 3) : "";
  }
  void add_field(Struct& one, Scope& scope) {
    const std::string type = random_type();
    scope.fields.push_back({one.fields++, type, random_default(type)});
  }
  static void collect(Scope& scope, std::vector<Field*>& fields) {
    for (Field& field : scope.fields) fields.push_back(&field);
    for (Scope& inner : scope.scopes) collect(inner, fields);
  }
  static std::string text_of(const Scope& scope) {
    std::string all;
    for (const Field& field : scope.fields)
      all += fmt::format(" f{0} @{0} :{1}{2};", field.ordinal, field.type, field.usual);
    for (const Scope& inner : scope.scopes)
      all += fmt::format(" {} :{} {{{} }}", inner.name, inner.is_union ? "union" : "group",
                         text_of(inner));
    return all;
  }

  Dice& dice_;
  std::array<Struct, kNames.size()> structs_;
  unsigned enumerants_ = 2;
};

// `at` is a field of a struct, or an index of a list.
template <typename Builder, typename At>
void fill_at(Builder into, At at, capnp::Type type, Dice& dice, unsigned depth);

void fill_struct(DynamicStruct::Builder into, Dice& dice, unsigned depth) {
  const auto members = into.getSchema().getUnionFields();
  if (members.size() > 0) {
    const auto member = members[dice() % members.size()];
    into.clear(member);
    fill_at(into, member, member.getType(), dice, depth);
  }
  for (const auto field : into.getSchema().getNonUnionFields())
    if (dice() % 2 == 0) fill_at(into, field, field.getType(), dice, depth);
}

template <typename Builder, typename At>
void fill_at(Builder into, At at, capnp::Type type, Dice& dice, unsigned depth) {
  if (type.isVoid() || ((type.isStruct() || type.isList()) && depth > 4)) return;
  if (type.isBool()) return into.set(at, dice() % 2 == 0);
  if (type.isText()) return into.set(at, dice() % 2 == 0 ? "" : "some text");
  if (type.isData()) return void(into.init(at, dice() % 10));
  if (type.isEnum()) {
    const auto all = type.asEnum().getEnumerants();
    return into.set(at, capnp::DynamicEnum(all[dice() % all.size()]));
  }
  if (type.isList()) {
    auto list = into.init(at, dice() % 3).template as<DynamicList>();
    for (unsigned i = 0; i < list.size(); ++i)
      fill_at(list, i, type.asList().getElementType(), dice, depth + 1);
  } else if (!type.isStruct()) {
    into.set(at, dice() % 256);
  } else if constexpr (std::is_integral_v<At>) {
    fill_struct(into[at].template as<DynamicStruct>(), dice, depth + 1);
  } else {
    fill_struct(into.init(at).template as<DynamicStruct>(), dice, depth + 1);
  }
}

// Copies what the dynamic reader sees. False: it sees a member or an enumerant that it does not
// know.
bool copy_struct(DynamicStruct::Reader from, DynamicStruct::Builder into);

template <typename Builder, typename At>
bool copy_to(Builder into, At at, const DynamicValue::Reader& value) {
  if (value.getType() == DynamicValue::STRUCT) {
    if constexpr (std::is_integral_v<At>) {
      return copy_struct(value.as<DynamicStruct>(), into[at].template as<DynamicStruct>());
    } else {
      return copy_struct(value.as<DynamicStruct>(), into.init(at).template as<DynamicStruct>());
    }
  }
  if (value.getType() != DynamicValue::LIST) {
    into.set(at, value);
    return value.getType() != DynamicValue::ENUM ||
           value.as<capnp::DynamicEnum>().getEnumerant() != nullptr;
  }
  const DynamicList::Reader from = value.as<DynamicList>();
  const capnp::Type element = from.getSchema().getElementType();
  const bool has_pointers = element.isText() || element.isData() || element.isList();
  auto list = into.init(at, from.size()).template as<DynamicList>();
  bool knows_all = true;
  for (unsigned i = 0; i < from.size(); ++i)
    if (!has_pointers ||
        !from.as<capnp::AnyList>().as<capnp::List<capnp::AnyPointer>>()[i].isNull())
      knows_all &= copy_to(list, i, from[i]);
  return knows_all;
}

bool copy_struct(DynamicStruct::Reader from, DynamicStruct::Builder into) {
  bool knows_all = from.getSchema().getUnionFields().size() == 0;
  KJ_IF_MAYBE (member, from.which()) {
    into.clear(*member);
    knows_all = !from.has(*member) || copy_to(into, *member, from.get(*member));
  }
  for (const auto field : from.getSchema().getNonUnionFields())
    if (from.has(field)) knows_all &= copy_to(into, field, from.get(field));
  return knows_all;
}

enum class Seen : std::uint8_t { kAll, kLess, kThrows };

Seen seen_by_the_reader(const ParsedSchema& schema, Bytes message) {
  try {
    MessageView view(message, 100'000);
    capnp::MallocMessageBuilder copy;
    const bool knows_all =
        copy_struct(view.root<capnp::AnyStruct>().as<DynamicStruct>(schema.root()),
                    copy.initRoot<DynamicStruct>(schema.root()));
    return knows_all && std::ranges::equal(ParsedSchema::bytes_of(copy).bytes(), message)
               ? Seen::kAll
               : Seen::kLess;
  } catch (const kj::Exception&) {
    return Seen::kThrows;
  }
}

RawMessage random_message(const ParsedSchema& schema, Dice& dice) {
  capnp::MallocMessageBuilder message;
  fill_struct(message.initRoot<DynamicStruct>(schema.root()), dice, 0);
  return ParsedSchema::bytes_of(message);
}

// Cap'n Proto's compiler refuses a few groups within unions, whose layout it once got wrong.
bool compiles(const GrowingSchema& schema) {
  try {
    return !ParsedSchema(schema.text()).info().compiled.empty();
  } catch (const kj::Exception&) {
    return false;
  }
}

TEST(RandomSchemas, a_message_fits_exactly_when_the_dynamic_reader_sees_all_of_it) {
  std::array<unsigned, 2> fits_older{};
  unsigned foreign_throws = 0;
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 150; ++seed) {
    Dice dice(seed);
    GrowingSchema growing(dice);
    GrowingSchema other(dice);
    for (std::uint64_t i = 5 + dice() % 25; i > 0; --i) growing.grow(), other.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema before(growing.text());
    for (std::uint64_t i = 1 + dice() % 6; i > 0; --i) growing.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema after(growing.text());
    if (!compiles(other)) continue;
    const ParsedSchema foreign(other.text());
    SCOPED_TRACE(fmt::format("seed {}\n{}", seed, growing.text()));
    for (int i = 0; i < 30; ++i) {
      ASSERT_EQ(after.shape().misfit_of(random_message(before, dice).bytes()), "");
      const RawMessage message = random_message(after, dice);
      ASSERT_EQ(after.shape().misfit_of(message.bytes()), "");
      const bool fits = before.shape().fit_of(message.bytes()) == Fit::kFits;
      ASSERT_EQ(fits, seen_by_the_reader(before, message.bytes()) == Seen::kAll)
          << before.shape().misfit_of(message.bytes());
      ++fits_older[fits];
      if (seen_by_the_reader(foreign, message.bytes()) != Seen::kThrows) continue;
      ++foreign_throws;
      ASSERT_EQ(foreign.shape().fit_of(message.bytes()), Fit::kUnknownValue) << other.text();
    }
  }
  EXPECT_GT(fits_older[0], 500u);
  EXPECT_GT(fits_older[1], 500u);
  EXPECT_GT(foreign_throws, 200u);
}

// What a program reads, by the ordinals that lead to it. Groups have none.
using Values = std::map<std::string, std::string>;

void add_values(const DynamicValue::Reader& value, const std::string& place, Values& values);

void add_field_values(DynamicStruct::Reader from, capnp::StructSchema::Field field,
                      const std::string& place, Values& values) {
  if (field.getProto().isGroup()) return add_values(from.get(field), place, values);
  const std::string own = fmt::format("{}.{}", place, field.getProto().getName().cStr());
  if (field.getType().isStruct() && !from.has(field))
    values[own] = "null";
  else
    add_values(from.get(field), own, values);
}

void add_values(const DynamicValue::Reader& value, const std::string& place, Values& values) {
  if (value.getType() == DynamicValue::STRUCT) {
    const auto from = value.as<DynamicStruct>();
    KJ_IF_MAYBE (member, from.which()) add_field_values(from, *member, place, values);
    for (const auto field : from.getSchema().getNonUnionFields())
      add_field_values(from, field, place, values);
  } else if (value.getType() == DynamicValue::LIST) {
    const auto list = value.as<DynamicList>();
    values[place] = fmt::format("{} elements", list.size());
    for (unsigned i = 0; i < list.size(); ++i)
      add_values(list[i], fmt::format("{}[{}]", place, i), values);
  } else {
    values[place] = kj::str(value).cStr();
  }
}

DynamicStruct::Reader root_of(const ParsedSchema& schema, MessageView& view) {
  return view.root<capnp::AnyStruct>().as<DynamicStruct>(schema.root());
}

Values values_of(const ParsedSchema& schema, Bytes message) {
  MessageView view(message);
  Values values;
  add_values(root_of(schema, view), "", values);
  return values;
}

// Each union of the root has had other members before.
RawMessage message_of_a_reused_builder(const ParsedSchema& schema, Dice& dice) {
  capnp::MallocMessageBuilder message;
  const auto root = message.initRoot<DynamicStruct>(schema.root());
  const auto fill_again = [&](DynamicStruct::Builder scope, const auto& inner) -> void {
    for (int again = 0; again < 2; ++again) fill_struct(scope, dice, 0);
    for (const auto field : scope.getSchema().getNonUnionFields())
      if (field.getProto().isGroup()) inner(scope.get(field).as<DynamicStruct>(), inner);
  };
  fill_again(root, fill_again);
  return ParsedSchema::bytes_of(message);
}

// The same values from a builder that has never had others.
RawMessage fresh_copy(const ParsedSchema& schema, Bytes message) {
  MessageView view(message);
  capnp::MallocMessageBuilder copy;
  copy_struct(root_of(schema, view), copy.initRoot<DynamicStruct>(schema.root()));
  return ParsedSchema::bytes_of(copy);
}

Bytes either(const kj::Array<capnp::word>& cleared, const RawMessage& message) {
  return cleared.size() > 0 ? bytes_of_words(cleared) : message.bytes();
}

TEST(RandomSchemas, equal_values_have_equal_bytes_and_the_next_schema_reads_no_residue) {
  unsigned with_residue = 0;
  unsigned misread = 0;
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 150; ++seed) {
    Dice dice(seed);
    GrowingSchema growing(dice);
    for (std::uint64_t i = 10 + dice() % 40; i > 0; --i) growing.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema before(growing.text());
    for (std::uint64_t i = 1 + dice() % 20; i > 0; --i) growing.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema after(growing.text());
    SCOPED_TRACE(fmt::format("seed {}\n{}", seed, growing.text()));
    ASSERT_EQ(after.change_from(before), "");
    ASSERT_EQ(before.change_from(after), "");
    const ShapeGap gap{after.shared_shape(), before.shared_shape()};
    for (int i = 0; i < 15; ++i) {
      const RawMessage message = message_of_a_reused_builder(before, dice);
      const RawMessage fresh = fresh_copy(before, message.bytes());
      const auto cleared = before.shape().without_residue(message.bytes());
      ASSERT_TRUE(std::ranges::equal(either(cleared, message), fresh.bytes()));
      const auto given = gap.without_misread_residue(message.bytes());
      const Values read = values_of(after, either(given, message));
      ASSERT_EQ(read, values_of(after, fresh.bytes()));
      for (const auto& [place, value] : values_of(before, message.bytes()))
        ASSERT_EQ(read.at(place), value) << place;
      with_residue += cleared.size() > 0 ? 1 : 0;
      misread += given.size() > 0 ? 1 : 0;
    }
  }
  EXPECT_GT(with_residue, 200U);
  EXPECT_GT(misread, 10U);
}

TEST(RandomSchemas, a_change_is_refused_or_leaves_each_value_as_it_was) {
  std::array<unsigned, 2> refused{};
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 200; ++seed) {
    Dice dice(seed);
    GrowingSchema growing(dice);
    for (std::uint64_t i = 10 + dice() % 20; i > 0; --i) growing.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema before(growing.text());
    SCOPED_TRACE(fmt::format("seed {}\n{}", seed, growing.text()));
    if (!growing.spoil()) continue;
    if (!compiles(growing)) continue;
    const ParsedSchema after(growing.text());
    const bool is_refused = !after.change_from(before).empty();
    ++refused[is_refused ? 1 : 0];
    const ShapeGap gap{after.shared_shape(), before.shared_shape()};
    for (int i = 0; !is_refused && i < 15; ++i) {
      const RawMessage message = random_message(before, dice);
      if (gap.hides_part_of(message.bytes())) continue;  // the program stops as outdated
      const Values read = values_of(after, message.bytes());
      // Void has no value, and a struct may have become one with fewer fields.
      for (const auto& [place, value] : values_of(before, message.bytes())) {
        const auto found = read.find(place);
        if (found == read.end() || value == "void" || found->second == "void") continue;
        ASSERT_EQ(found->second, value) << place << " in\n" << growing.text();
      }
    }
  }
  EXPECT_GT(refused[0], 20U);
  EXPECT_GT(refused[1], 50U);
}

TEST(RandomSchemas, the_quick_test_of_the_canonical_form_agrees_with_the_library) {
  const auto is_canonical = [](Bytes message) {
    try {
      MessageView view(message, 1U << 21);
      view.root<capnp::AnyStruct>();
      return view.is_canonical();
    } catch (const kj::Exception&) {
      return false;
    }
  };
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 40; ++seed) {
    Dice dice(seed);
    GrowingSchema growing(dice);
    for (int i = 0; i < 30; ++i) growing.grow();
    if (!compiles(growing)) continue;
    const ParsedSchema schema(growing.text());
    for (int i = 0; i < 10; ++i) {
      RawMessage message = random_message(schema, dice);
      ASSERT_TRUE(is_plainly_canonical(message.bytes())) << "seed " << seed;
      auto bytes = message.words.asBytes();
      for (std::size_t at = 0; at < std::min<std::size_t>(bytes.size(), 400); ++at) {
        ASSERT_FALSE(is_plainly_canonical(message.bytes().first(at))) << "seed " << seed;
        const auto bit = static_cast<kj::byte>(1U << dice() % 8);
        bytes[at] ^= bit;
        ASSERT_TRUE(!is_plainly_canonical(message.bytes()) || is_canonical(message.bytes()))
            << "seed " << seed << ", byte " << at;
        bytes[at] ^= bit;
      }
    }
  }
}

}  // namespace
}  // namespace varve
