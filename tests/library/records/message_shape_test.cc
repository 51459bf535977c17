#include "library/records/message_shape.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <span>
#include <string>
#include <vector>

#include "tests/library/records/parsed_schema.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

// A schema, the next one, and two messages of the next one.
struct Addition {
  const char* name;
  const char* before;
  const char* after;
  const char* old_value;
  const char* new_value;
  const char* misfit;
};

const Addition kAdditions[] = {
    {"word", "struct Root { a @0 :Int64; }", "struct Root { a @0 :Int64; b @1 :Int64; }", "(a=1)",
     "(b=1)", "Root has an unknown field"},
    {"bit_in_the_padding", "struct Root { a @0 :Bool; }", "struct Root { a @0 :Bool; b @1 :Bool; }",
     "(a=true)", "(b=true)", "Root has an unknown field"},
    {"field_with_a_default", "struct Root { a @0 :Int8; }",
     "struct Root { a @0 :Int8; b @1 :Int8 = 7; }", "(a=1, b=7)", "(b=0)",
     "Root has an unknown field"},
    {"pointer_below_a_list", "struct Root { l @0 :List(List(S)); } struct S { a @0 :Text; }",
     "struct Root { l @0 :List(List(S)); } struct S { a @0 :Text; b @1 :Text; }",
     "(l=[[(a=\"x\")]])", "(l=[[], [(), (b=\"\")]])", "Root.l has an unknown field"},
    {"member", "struct Root { u :union { a @0 :Void; b @1 :Text; } }",
     "struct Root { u :union { a @0 :Void; b @1 :Text; c @2 :Void; } }", "(u=(b=\"x\"))",
     "(u=(c=void))", "Root has the unknown member 2 of a union"},
    {"field_of_a_member_in_the_space_of_another",
     "struct Root { union { a :group { x @0 :Int8; } b :group { y @1 :Int64; } } }",
     "struct Root { union { a :group { x @0 :Int8; z @2 :Int8; } b :group { y @1 :Int64; } } }",
     "(a=(x=1))", "(a=(z=1))", "Root has an unknown field, or"},
    {"union_around_a_field", "struct Root { a @0 :Text; }",
     "struct Root { union { a @0 :Text; b @1 :Text; } }", "(a=\"x\")", "(b=\"x\")",
     "Root has an unknown field"},
    {"enumerant", "struct Root { e @0 :E = y; } enum E { x @0; y @1; }",
     "struct Root { e @0 :E = y; } enum E { x @0; y @1; z @2; }", "(e=x)", "(e=z)",
     "Root.e has the unknown enumerant 2"},
    {"enumerant_in_a_list", "struct Root { e @0 :List(E); } enum E { x @0; }",
     "struct Root { e @0 :List(E); } enum E { x @0; y @1; }", "(e=[x, x])", "(e=[x, x, y])",
     "Root.e has the unknown enumerant 1"},
    {"numbers_become_structs", "struct Root { l @0 :List(Int32); }",
     "struct Root { l @0 :List(S); } struct S { a @0 :Int32; b @1 :Int32; }", "(l=[(a=1)])",
     "(l=[(a=1, b=1)])", "Root.l has an unknown field"},
    {"argument_of_a_generic_struct",
     "struct Root { a @0 :Box(Text); b @1 :Box(S); } struct Box(T) { t @0 :T; } "
     "struct S { a @0 :Int8; }",
     "struct Root { a @0 :Box(Text); b @1 :Box(S); } struct Box(T) { t @0 :T; } "
     "struct S { a @0 :Int8; b @1 :Int8; }",
     "(a=(t=\"x\"), b=(t=(a=1)))", "(b=(t=(b=1)))", "Root.b.t has an unknown field"},
};

class SchemaAddition : public ::testing::TestWithParam<Addition> {};

TEST_P(SchemaAddition, is_found_when_it_is_used_and_only_then) {
  const ParsedSchema before(GetParam().before);
  const ParsedSchema after(GetParam().after);
  const RawMessage old_value = after.message(GetParam().old_value);
  const RawMessage new_value = after.message(GetParam().new_value);
  EXPECT_EQ(before.shape().misfit_of(old_value.bytes()), "");
  EXPECT_EQ(after.shape().fit_of(new_value.bytes()), Fit::kFits);
  EXPECT_GE(before.shape().fit_of(new_value.bytes()), Fit::kResidueInGroup);
  EXPECT_THAT(before.shape().misfit_of(new_value.bytes()),
              ::testing::StartsWith(GetParam().misfit));
  EXPECT_NE(before.shape().digest(), after.shape().digest());
}

INSTANTIATE_TEST_SUITE_P(Each, SchemaAddition, ::testing::ValuesIn(kAdditions),
                         [](const auto& one) { return one.param.name; });

TEST(MessageShape, a_list_of_numbers_fits_the_structs_that_it_has_become) {
  const ParsedSchema before("struct Root { n @0 :List(Int16); t @1 :List(Text); }");
  const ParsedSchema after(
      "struct Root { n @0 :List(N); t @1 :List(T); } struct N { a @0 :Int16; b @1 :Text; } "
      "struct T { a @0 :Text; b @1 :Int64; }");
  EXPECT_EQ(after.shape().misfit_of(before.message("(n=[1, -1, 3], t=[\"x\"])").bytes()), "");
}

TEST(MessageShape, a_pointer_of_another_type_is_found) {
  const std::vector<std::pair<std::string, std::string>> types{
      {"Text", "\"x\""}, {"S", "(a=1)"}, {"List(Int64)", "[1]"}, {"List(Bool)", "[true]"}};
  for (const auto& [written, value] : types)
    for (const auto& [read, unused] : types) {
      const auto schema = [](const std::string& type) {
        return "struct Root { p @0 :" + type + "; } struct S { a @0 :Int8; }";
      };
      const RawMessage message = ParsedSchema(schema(written)).message("(p=" + value + ")");
      EXPECT_EQ(ParsedSchema(schema(read)).shape().misfit_of(message.bytes()),
                written == read ? "" : "Root.p has another type");
    }
  const RawMessage data = ParsedSchema("struct Root { p @0 :Data; }").message("(p=\"x\")");
  EXPECT_EQ(ParsedSchema("struct Root { p @0 :Text; }").shape().fit_of(data.bytes()),
            Fit::kUnknownValue);
}

TEST(MessageShape, names_are_no_part_of_the_digest) {
  EXPECT_EQ(ParsedSchema("struct Root { a @0 :S; } struct S { b @0 :Text; }").shape().digest(),
            ParsedSchema("struct Root { x @0 :T; } struct T { y @0 :Text; }").shape().digest());
}

TEST(MessageShape, depth_and_work_have_bounds) {
  const ParsedSchema tree("struct Root { left @0 :Root; right @1 :Root; }");
  const auto fit_of_chain = [&](std::size_t depth, bool both) {
    constexpr std::uint64_t kTwoPointers = std::uint64_t{2} << 48;
    std::vector<std::uint64_t> words{kTwoPointers};
    for (std::size_t i = 0; i < depth; ++i) {
      words.push_back(kTwoPointers | 1 << 2);
      words.push_back(both ? kTwoPointers : 0);
    }
    words.resize(words.size() + 2);
    return tree.shape().fit_of(std::as_bytes(std::span(words)));
  };
  EXPECT_EQ(fit_of_chain(kShapeDepthMax, false), Fit::kFits);
  EXPECT_EQ(fit_of_chain(kShapeDepthMax + 1, false), Fit::kMalformed);
  EXPECT_EQ(fit_of_chain(200, true), Fit::kMalformed) << "2^200 ways lead to the last struct";
}

TEST(MessageShape, a_schema_that_is_cut_or_lacks_the_root_gives_none) {
  const SchemaInfo schema = schema_of<warehouse::Change>();
  ASSERT_NE(MessageShape::of(schema.compiled, schema.transaction_type), nullptr);
  EXPECT_EQ(MessageShape::of(schema.compiled, schema.transaction_type + 1), nullptr);
  for (std::size_t size = 0; size < schema.compiled.size(); size += 7)
    EXPECT_EQ(MessageShape::of(schema.compiled.substr(0, size), schema.transaction_type), nullptr);
}

TEST(CheckMessage, refuses_the_message_of_another_program_and_names_the_place) {
  const ParsedSchema other("struct Root { union { put @0 :Text; get @1 :Int64; } }");
  const Result<void> checked =
      check_message<warehouse::Change>(other.message("(put=\"k\")").bytes());
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().text(), ::testing::HasSubstr("Change.putItem has another type"));
}

TEST(MessageBytes, clears_what_a_builder_leaves_of_an_earlier_member) {
  const MessageBytes message = make_message<warehouse::Change>([](auto change) {
    change.setRemoveItem(UINT64_MAX);
    change.setRemoveShelf("x");
  });
  EXPECT_TRUE(check_message<warehouse::Change>(message));
  const std::string fresh =
      make_message<warehouse::Change>([](auto change) { change.setRemoveShelf("x"); });
  EXPECT_EQ(static_cast<std::string>(message), fresh);
}

TEST(CheckMessage, takes_unknown_fields_only_of_a_program_that_keeps_them) {
  const ParsedSchema newer("struct Root { name @0 :Text; height @1 :UInt32; depth @2 :UInt64; }");
  const RawMessage message = newer.message("(name=\"x\", depth=1)");
  EXPECT_FALSE(check_message<warehouse::Shelf>(message.bytes()));
  EXPECT_TRUE(check_message<warehouse::Shelf>(message.bytes(), UnknownFields::kKept));
  const ParsedSchema colours("struct Root { text @0 :Text; colour @1 :UInt16; }");
  EXPECT_FALSE(
      check_message<warehouse::Label>(colours.message("(colour=2)").bytes(), UnknownFields::kKept));
}

}  // namespace
}  // namespace varve
