#include "library/json/record_printer.h"

#include <capnp/schema.capnp.h>
#include <capnp/serialize.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/tools/observatory.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::kNightType;
using varve::testing::make_full_night;
using varve::testing::make_night;
using varve::testing::observatory_schema;

class RecordPrinterTest : public ::testing::Test {
 protected:
  // Returns the record's JSON, or the printer's error.
  std::string print(Bytes record, Secrets secrets = Secrets::kHide) const {
    JsonWriter json;
    const auto printed = RecordPrinter(schema_.get(), type_, secrets).print(record, json);
    return printed ? json.whole() : "error: " + printed.error().text();
  }
  nlohmann::json parse(Bytes record, Secrets secrets = Secrets::kHide) const {
    return nlohmann::json::parse(print(record, secrets));
  }

  std::unique_ptr<CompiledSchema> schema_ = *CompiledSchema::load(as_bytes(observatory_schema()));
  capnp::StructSchema type_ = *schema_->struct_type(kNightType);
};

TEST_F(RecordPrinterTest, prints_every_kind_of_field_by_name) {
  const auto night = make_full_night();
  const auto json = parse(night.bytes(), Secrets::kShow);
  EXPECT_EQ(json["date"], "2024-02-29 \"leap\"\n");
  EXPECT_EQ(json["moon"], 0.25);
  EXPECT_EQ(json["clear"], false);
  EXPECT_EQ(json["exposures"][0]["seconds"], 0.1);
  EXPECT_EQ(json["exposures"][0]["filter"], "green");
  EXPECT_EQ(json["exposures"][0]["photons"], "18446744073709551615");
  EXPECT_EQ(json["exposures"][0]["shift"], "-9007199254740993");
  EXPECT_EQ(json["exposures"][0]["next"]["seconds"], 30.0);
  EXPECT_EQ(json["exposures"][1]["filter"], "red");
  EXPECT_EQ(json["dome"], (nlohmann::json{{"azimuth", -90}, {"open", true}}));
  EXPECT_EQ(json["counts"], (nlohmann::json{0, 0, 12}));
  EXPECT_EQ(json["raw"], "007fff");
  EXPECT_EQ(json["password"], "open sesame");
  EXPECT_EQ(json["key"], "deadbeef");
  EXPECT_EQ(json["pin"], 4711);
}

TEST_F(RecordPrinterTest, hides_secrets_of_every_type) {
  const auto night = make_full_night();
  const auto json = parse(night.bytes());
  EXPECT_EQ(json["password"], "<hidden, 11 bytes>");
  EXPECT_EQ(json["key"], "<hidden, 4 bytes>");
  EXPECT_EQ(json["pin"], "<hidden>");
  EXPECT_EQ(json["shelf"], "<hidden, 1 elements>");
  EXPECT_THAT(json["vault"].get<std::string>(), HasSubstr("<hidden, "));
  const std::string text = print(night.bytes());
  for (const char* secret : {"sesame", "deadbeef", "4711", "42424242", "swordfish"})
    EXPECT_THAT(text, Not(HasSubstr(secret)));
}

TEST_F(RecordPrinterTest, leaves_out_pointers_that_are_not_set_and_prints_defaults_of_numbers) {
  const auto night = make_night([](capnp::DynamicStruct::Builder) {});
  EXPECT_EQ(print(night.bytes()),
            R"({"moon":0,"clear":true,"pin":"<hidden>","dome":{"azimuth":0,"open":false}})");
}

TEST_F(RecordPrinterTest, names_the_member_of_a_union_that_is_chosen) {
  const auto closed =
      make_night([](capnp::DynamicStruct::Builder night) { night.set("closed", capnp::VOID); });
  EXPECT_TRUE(parse(closed.bytes()).at("closed").is_null());
  const auto fault =
      make_night([](capnp::DynamicStruct::Builder night) { night.set("fault", "smoke"); });
  EXPECT_EQ(parse(fault.bytes()).at("fault"), "smoke");
  EXPECT_FALSE(parse(fault.bytes()).contains("dome"));
}

TEST_F(RecordPrinterTest, refuses_a_record_of_broken_words) {
  const auto night = make_full_night();
  EXPECT_THAT(print(night.bytes().first(night.bytes().size() - 1)),
              HasSubstr("not a whole number of"));
}

TEST_F(RecordPrinterTest,
       prints_json_or_says_in_one_line_why_not_for_every_flipped_byte_and_length) {
  auto night = make_full_night();
  for (std::size_t i = 0; i < night.bytes().size(); ++i) {
    for (unsigned flip : {0x01u, 0x10u, 0xffu}) {
      night.mutable_bytes()[i] ^= std::byte(flip);
      const std::string text = print(night.bytes());
      if (text.starts_with("error: ")) {
        EXPECT_EQ(text.find('\n'), std::string::npos) << text;
      } else {
        EXPECT_TRUE(nlohmann::json::accept(text)) << text;
      }
      night.mutable_bytes()[i] ^= std::byte(flip);
    }
    const std::string cut = print(night.bytes().first(i));
    EXPECT_TRUE(cut.starts_with("error: ") || nlohmann::json::accept(cut)) << cut;
  }
}

TEST_F(RecordPrinterTest, prints_as_deep_as_a_state_machine_reads) {
  const auto night = make_night([](capnp::DynamicStruct::Builder builder) {
    auto exposure =
        builder.init("exposures", 1).as<capnp::DynamicList>()[0].as<capnp::DynamicStruct>();
    for (int level = 3; level < 64; ++level)
      exposure = exposure.init("next").as<capnp::DynamicStruct>();
    exposure.set("seconds", 47.5);
  });
  EXPECT_THAT(print(night.bytes()), HasSubstr("47.5"));
}

TEST_F(RecordPrinterTest, prints_a_record_that_is_deeper_than_any_transaction) {
  const auto night = make_night([](capnp::DynamicStruct::Builder builder) {
    auto exposure = builder.init("vault").as<capnp::DynamicStruct>();
    for (int i = 0; i < 9000; ++i) exposure = exposure.init("next").as<capnp::DynamicStruct>();
    exposure.set("seconds", 47.5);
  });
  const nlohmann::json all = parse(night.bytes(), Secrets::kShow);
  const nlohmann::json* exposure = &all.at("vault");
  for (int i = 0; i < 9000; ++i) exposure = &exposure->at("next");
  EXPECT_EQ(exposure->at("seconds"), 47.5);
  EXPECT_TRUE(parse(night.bytes()).at("vault").is_string());
}

// A night with a list of exposures, which has this tag and these words.
std::vector<std::uint64_t> night_of_words(std::uint64_t tag, std::vector<std::uint64_t> words) {
  words.insert(words.begin(), {2ULL << 48, 0, 1 | 7ULL << 32 | words.size() << 35, tag});
  return words;
}

TEST_F(RecordPrinterTest, prints_a_long_list_of_structs_that_have_their_defaults) {
  const auto night = night_of_words(20'000 << 2, {});
  const nlohmann::json exposures = parse(std::as_bytes(std::span(night))).at("exposures");
  ASSERT_EQ(exposures.size(), 20'000U);
  EXPECT_EQ(exposures.back().at("filter"), "red");
}

TEST_F(RecordPrinterTest, refuses_a_list_whose_text_would_fill_the_memory) {
  for (const std::uint64_t count : {30'000'000U, 500'000'000U}) {
    const auto night = night_of_words(count << 2, {});
    EXPECT_TRUE(print(std::as_bytes(std::span(night))).starts_with("error: "));
  }
}

TEST_F(RecordPrinterTest, ends_at_a_record_that_contains_itself) {
  const auto night = night_of_words(1 << 2 | 1ULL << 48, {0xfffffffc | 1ULL << 48});
  EXPECT_THAT(print(std::as_bytes(std::span(night))), HasSubstr("cycles"));
}

// In this schema a group contains groups of its own type. Their names begin with `name`.
void expect_end_of_circles(const std::string& name, const std::string& cause) {
  capnp::MallocMessageBuilder message;
  auto nodes = message.initRoot<capnp::schema::CodeGeneratorRequest>().initNodes(2);
  for (unsigned n = 0; n < 2; ++n) {
    auto node = nodes[n];
    node.setId(0x9000000000000001 + n);
    node.setDisplayName(n == 0 ? "x:Outer" : "x:Outer.inner");
    node.setDisplayNamePrefixLength(2);
    node.setScopeId(n == 0 ? 0 : 0x9000000000000001);
    auto type = node.initStruct();
    type.setIsGroup(n == 1);
    auto fields = type.initFields(4);
    for (unsigned f = 0; f < 4; ++f) {
      fields[f].setName(kj::str(name.c_str(), f));
      fields[f].setCodeOrder(f);
      fields[f].setDiscriminantValue(capnp::schema::Field::NO_DISCRIMINANT);
      fields[f].initGroup().setTypeId(0x9000000000000002);
    }
  }
  const auto flat = capnp::messageToFlatArray(message);
  const auto schema = CompiledSchema::load(std::as_bytes(std::span(flat.begin(), flat.size())));
  ASSERT_TRUE(schema.has_value()) << schema.error().text();
  const auto type = (*schema)->struct_type(0x9000000000000001);
  ASSERT_TRUE(type.has_value());
  JsonWriter json;
  alignas(8) const std::byte record[16] = {};
  const auto printed = RecordPrinter(schema->get(), *type, Secrets::kHide).print(record, json);
  ASSERT_FALSE(printed.has_value());
  EXPECT_EQ(printed.error().text().find('\n'), std::string::npos);
  EXPECT_THAT(printed.error().text(), HasSubstr(cause));
  EXPECT_EQ(json.size(), 0U);
}

TEST(RecordPrinter, ends_at_a_schema_that_goes_round_in_circles) {
  expect_end_of_circles("g", "nested too deeply");
}

TEST(RecordPrinter, ends_before_the_names_of_a_schema_fill_the_memory) {
  expect_end_of_circles(std::string(std::size_t{1} << 19, 'g'), "more text");
}

}  // namespace
}  // namespace varve
