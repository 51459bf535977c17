// What the HTTP interface makes of single values.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include <clocale>
#include <filesystem>

#include "library/http/api_codec.h"
#include "library/json/any_bytes.h"
#include "tests_any_data/any_data.capnp.h"
#include "varve/capnp.h"

namespace varve::any_data {

using Json = nlohmann::json;

namespace {

template <typename Type>
ApiCodec codec_of() {
  SchemaInfo schema = schema_of<Type>();
  schema.answer_type = schema.transaction_type;
  return ApiCodec::of({schema, schema, schema}).value();
}

// The answer with the record that has these fields, or the status of the refusal.
Json echo_of(const std::string& fields, const std::string& state = R"("idle":null)") {
  const ApiCodec codec = codec_of<Record>();
  const auto request = codec.decode({.body = "{" + fields + R"(,"state":{)" + state + "}}"});
  if (!request) return api_error(request.error()).status;
  return Json::parse(codec.encode(ApiRoute::kQuery, Answer{TxId{1}, {0, request->bytes}}).body)
      .at("answer");
}

TEST(ApiJson, answers_and_the_document_have_the_declared_defaults) {
  const ApiCodec codec = codec_of<Preset>();
  const Answer empty{TxId{1}, {0, MessageBytes(Preset::Reader())}};
  const Json answer = Json::parse(codec.encode(ApiRoute::kQuery, empty).body).at("answer");
  const Json described =
      Json::parse(codec.open_api()).at("/components/schemas/Preset"_json_pointer);
  const Json expected = R"({"queue":"batch","part":{"colour":"green","name":"p"},"codes":[1,2],
                            "priority":5})"_json;
  for (const auto& field : expected.items()) {
    EXPECT_EQ(answer.at(field.key()), field.value());
    EXPECT_EQ(described.at("properties").at(field.key()).at("default"), field.value());
  }
  EXPECT_EQ(answer.at("place"), R"({"host":"here"})"_json);
  EXPECT_EQ(answer.at("next").at("queue"), "next");
  EXPECT_FALSE(answer.at("next").contains("next"));
  EXPECT_EQ(described.at("required"), R"(["place"])"_json);
  EXPECT_TRUE(codec.decode({.body = answer.dump()}));
}

TEST(ApiJson, null_stands_for_each_pointer) {
  EXPECT_EQ(echo_of(R"("name":null,"queue":null,"data":null,"parts":null,"chain":null)"),
            echo_of(R"("id":0)"));
  EXPECT_EQ(echo_of(R"("table":[null,[]])").at("table"), "[[],[]]"_json);
  EXPECT_EQ(echo_of(R"("id":0)", R"("host":null)").at("state"), R"({"host":null})"_json);
  EXPECT_EQ(echo_of(R"("id":0)", R"("host":null,"running":{})").at("state"),
            R"({"running":{"since":0}})"_json);
  EXPECT_EQ(echo_of(R"("id":0)", R"("host":null,"idle":null)"), 400);
  EXPECT_EQ(echo_of(R"("id":null)"), 400);
}

TEST(ApiJson, an_integer_may_have_each_form_of_a_number) {
  for (const std::string forty : {"40.0", "4e1", "4.0E+1", "400e-1", "0.04e3"})
    EXPECT_EQ(echo_of(R"("id":)" + forty).at("id"), 40) << forty;
  EXPECT_EQ(echo_of(R"("id":-9007199254740993.0)").at("id"), "-9007199254740993");
  EXPECT_EQ(echo_of(R"("numbers":{"u8":-0.0,"u16":-0})"), echo_of(R"("id":0)"));
  for (const std::string bad :
       {"4.5", "4e-1", "1e19", "1e300", "1e-99999999999", "4.00000000000000000001", R"("4.0")"})
    EXPECT_EQ(echo_of(R"("id":)" + bad), 400) << bad;
}

TEST(ApiJson, zero_keeps_its_sign) {
  for (const std::string zero : {"-0", "-0.0"})
    EXPECT_TRUE(std::signbit(echo_of(R"("share":)" + zero).at("share").get<double>()));
}

// NOLINTBEGIN(concurrency-mt-unsafe,cert-env33-c): the test has one thread
TEST(ApiJson, the_locale_changes_nothing) {
  const std::string folder = ::testing::TempDir() + "varve-locale-" + std::to_string(::getpid());
  std::filesystem::create_directory(folder);
  EXPECT_EQ(std::system(("localedef -i de_DE -f ISO-8859-1 '" + folder + "/de_DE'").c_str()), 0);
  ::setenv("LOCPATH", folder.c_str(), 1);
  EXPECT_NE(std::setlocale(LC_NUMERIC, "de_DE"), nullptr);
  const Json answer = echo_of(R"("share":1.5,"id":4.0)");
  std::ignore = std::setlocale(LC_NUMERIC, "C");
  std::filesystem::remove_all(folder);
  EXPECT_EQ(answer.at("share"), 1.5);
  EXPECT_EQ(answer.at("id"), 4);
}
// NOLINTEND(concurrency-mt-unsafe,cert-env33-c)

TEST(ApiJson, any_bytes_of_a_text_come_back) {
  std::string text = "\xff a \xc3 \uFFFD \uFDD0 \xe2\x82";
  for (int round = 0; round < 3; ++round) {  // then the text has escapes of its own
    const std::string escaped = with_byte_escapes(text);
    EXPECT_EQ(without_byte_escapes(escaped), text);
    EXPECT_EQ(echo_of(R"("name":)" + Json(escaped).dump()).at("name"), escaped);
    text = escaped;
  }
}

TEST(ApiJson, a_small_body_cannot_become_a_huge_message) {
  std::string list = R"("children":[{})";
  while (list.size() < 1'000'000) list += ",{}";
  EXPECT_EQ(echo_of(list + "]"), 413);
}

TEST(ApiJson, only_proof_says_that_a_request_had_no_effect) {
  const ApiCodec codec = codec_of<Record>();
  const auto may_have = [&](ApiRoute route, ErrorCode code, bool is_numbered) {
    return Json::parse(codec.encode(route, fail(code, ""), is_numbered).body)
        .at("may_have_taken_effect");
  };
  for (const ErrorCode code : {ErrorCode::kBusy, ErrorCode::kNotActive, ErrorCode::kNoSpace})
    for (const bool is_numbered : {false, true})
      EXPECT_EQ(may_have(ApiRoute::kSubmit, code, is_numbered), is_numbered);
  EXPECT_EQ(may_have(ApiRoute::kSubmit, ErrorCode::kRefused, true), false);
  EXPECT_EQ(may_have(ApiRoute::kCall, ErrorCode::kRefused, false), true);
}

}  // namespace
}  // namespace varve::any_data
