#include "library/records/schema_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/library/records/parsed_schema.h"

namespace varve {
namespace {

struct Rewrite {
  const char* name;
  const char* before;  // the fields of Root, its closing brace, and other types
  const char* after;
  const char* refusal;  // empty: it is allowed
};

const Rewrite kRewrites[] = {
    {"names", "a @0 :S; } struct S { b @0 :Text; }", "x @0 :T; } struct T { y @0 :Text; }", ""},
    {"order_in_the_source", "a @0 :Int8; b @1 :Int8; }", "b @1 :Int8; a @0 :Int8; }", ""},
    {"name_of_a_retired_field", "limit @0 :Int8; }", "oldLimit @0 :Int8; limit @1 :Int64; }", ""},
    {"group_around_fields", "a @0 :Int8; b @1 :Text; }", "g :group { a @0 :Int8; b @1 :Text; } }",
     ""},
    {"union_around_a_field", "a @0 :Int8; }", "union { a @0 :Int8; b @1 :Text; } }", ""},
    {"member_becomes_group", "union { a @0 :Text; b @1 :Text; } }",
     "union { a @0 :Text; b :group { key @1 :Text; onlyIf @2 :Text; } } }", ""},
    {"list_of_structs", "l @0 :List(Text); }",
     "l @0 :List(S); } struct S { t @0 :Text; n @1 :Int8 = 3; }", ""},
    {"generic", "b @0 :B; } struct B { t @0 :Text; }", "b @0 :B(Text); } struct B(T) { t @0 :T; }",
     ""},
    {"any_pointer", "t @0 :Text; }", "t @0 :AnyPointer; }", ""},
    {"explicit_zero", "a @0 :Int8; t @1 :Text; }", "a @0 :Int8 = 0; t @1 :Text = \"\"; }", ""},
    {"default_of_a_grown_struct", "s @0 :S = (a = 1); } struct S { a @0 :Int8; }",
     "s @0 :S = (a = 1); } struct S { a @0 :Int8; b @1 :Int64 = 5; }", ""},
    {"default", "a @0 :UInt32 = 10; }", "a @0 :UInt32 = 20; }",
     "Root.a has the default 10 in the stored schema, and 20 in this program"},
    {"default_of_a_bool", "a @0 :Bool; }", "a @0 :Bool = true; }", "Root.a has the default false"},
    {"default_of_a_float", "a @0 :Float64; }", "a @0 :Float64 = 0.5; }", "and 0.5 in this program"},
    {"default_of_a_text", "t @0 :Text = \"a\"; }", "t @0 :Text; }", "Root.t has the default \"a\""},
    {"default_of_a_list", "l @0 :List(Int8) = [1]; }", "l @0 :List(Int8) = [2]; }",
     "Root.l has the default [1]"},
    {"default_of_an_enum", "e @0 :E; } enum E { x @0; y @1; }",
     "e @0 :E = y; } enum E { x @0; y @1; }", "Root.e has the default x"},
    {"default_in_an_argument", "b @0 :B(S); } struct B(T) { t @0 :T; } struct S { a @0 :Int8; }",
     "b @0 :B(S); } struct B(T) { t @0 :T; } struct S { a @0 :Int8 = 1; }", "S.a has the default"},
    {"default_of_the_wrapped_element", "l @0 :List(Int8); }",
     "l @0 :List(S); } struct S { a @0 :Int8 = 1; }", "Root.l has the type List(Int8)"},
    {"sign", "a @0 :UInt32; }", "a @0 :Int32; }",
     "Root.a has the type UInt32 in the stored schema, and Int32 in this program"},
    {"width", "g :group { a @0 :UInt32; } }", "g :group { a @0 :UInt64; } }",
     "Root.g.a has the type"},
    {"text_becomes_data", "t @0 :Text; }", "t @0 :Data; }", "Root.t has the type Text"},
    {"element", "l @0 :List(Int64); }", "l @0 :List(Float64); }", "and List(Float64)"},
    {"bools_become_structs", "l @0 :List(Bool); }", "l @0 :List(S); } struct S { a @0 :Bool; }",
     "Root.l has the type"},
    {"exchanged_ordinals", "a @0 :Int8; b @1 :Int8; }", "b @0 :Int8; a @1 :Int8; }",
     "Root.b has the ordinal @1 in the stored schema, and @0 in this program"},
    {"inserted_enumerant", "e @0 :E; } enum E { red @0; blue @1; }",
     "e @0 :E; } enum E { red @0; green @1; blue @2; }", "E.blue has the ordinal @1"},
    {"name_of_any_retired_field", "limit @0 :Int8; }", "unused @0 :Int8; limit @1 :Int64; }",
     "Root.limit has the ordinal"},
    {"chain_of_names", "a @0 :Int8; b @1 :Int8; }", "b @0 :Int8; c @1 :Int8; }",
     "Root.b has the ordinal"},
    {"default_of_a_list_of_structs", "l @0 :List(UInt32) = [1, 2]; }",
     "l @0 :List(S) = [(a = 1), (a = 2)]; } struct S { a @0 :UInt32; t @1 :Text; }", ""},
    {"other_default_of_that_list", "l @0 :List(UInt32) = [1, 2]; }",
     "l @0 :List(S) = [(a = 1), (a = 3)]; } struct S { a @0 :UInt32; }", "Root.l has the default"},
    {"union_around_two_fields", "a @0 :Text; b @1 :Void; }", "union { a @0 :Text; b @1 :Void; } }",
     "Root.a is in no union"},
    {"field_joins_a_member", "a @0 :Text; union { b @1 :Void; c @2 :Void; } }",
     "union { g :group { a @0 :Text; b @1 :Void; } c @2 :Void; } }", "Root.g.a is in no union"},
};

class SchemaRewrite : public ::testing::TestWithParam<Rewrite> {};

TEST_P(SchemaRewrite, is_refused_exactly_when_bytes_get_another_meaning) {
  const ParsedSchema before(std::string("struct Root { ") + GetParam().before);
  const ParsedSchema after(std::string("struct Root { ") + GetParam().after);
  const std::string refusal = GetParam().refusal;
  EXPECT_THAT(after.change_from(before), ::testing::HasSubstr(refusal));
  EXPECT_EQ(after.change_from(before).empty(), refusal.empty()) << after.change_from(before);
  EXPECT_EQ(before.change_from(after).empty(), refusal.empty()) << "a rollback";
}

INSTANTIATE_TEST_SUITE_P(Each, SchemaRewrite, ::testing::ValuesIn(kRewrites),
                         [](const auto& one) { return one.param.name; });

TEST(SchemaChange, a_schema_with_a_changed_byte_does_no_harm) {
  const ParsedSchema schema("struct Root { union { a @0 :Int8 = 3; l @1 :List(Root); } }");
  const SchemaInfo& own = schema.info();
  unsigned differences = 0;
  for (std::size_t at = 0; at < own.compiled.size(); ++at) {
    std::string stored = own.compiled;
    stored[at] = static_cast<char>(stored[at] ^ 1);
    if (change_of_meaning(stored, own.compiled, {{own.transaction_type, own.transaction_type}}))
      ++differences;
  }
  EXPECT_GT(differences, 0U);
}

}  // namespace
}  // namespace varve
