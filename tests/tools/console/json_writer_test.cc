#include "base/text/json_writer.h"

#include <gmock/gmock.h>

#include <cmath>
#include <limits>
#include <nlohmann/json.hpp>

#include "base/bytes.h"
#include "base/text/plain_text.h"
#include "base/text/utf8.h"

namespace varve {
namespace {

class JsonWriterTest : public ::testing::Test {
 protected:
  nlohmann::json parsed() const { return nlohmann::json::parse(json_.whole()); }

  JsonWriter json_;
};

TEST_F(JsonWriterTest, puts_commas_between_values_only) {
  json_.begin_object();
  json_.key("empty");
  json_.begin_array();
  json_.end_array();
  json_.key("list");
  json_.begin_array();
  json_.unsigned_integer(1);
  json_.begin_object();
  json_.end_object();
  json_.null();
  json_.boolean(true);
  json_.end_array();
  json_.field("last", "x");
  json_.end_object();
  EXPECT_EQ(json_.whole(), "{\"empty\":[],\"list\":[1,{},null,true],\"last\":\"x\"}");
}

TEST(JsonLines, reach_the_sink_only_as_whole_lines) {
  StringSink sink;
  {
    JsonWriter json(sink);
    json.unsigned_integer(1);
    json.end_line();
    json.begin_array();
    sink.write("null\n");
    json.end_array();
    json.end_line();
    json.begin_object();
    json.field("interrupted", 1);
  }
  EXPECT_EQ(sink.text(), "1\nnull\n[]\n");
}

// Each character is one call: k is a key, v a value, c a copy of the empty `other`, w is whole(),
// and n the end of a line.
void call_json_writer(std::string_view calls, TextSink& sink) {
  JsonWriter json(sink);
  const JsonWriter other;
  for (const char call : calls) {
    if (call == '{') json.begin_object();
    if (call == '}') json.end_object();
    if (call == '[') json.begin_array();
    if (call == ']') json.end_array();
    if (call == 'k') json.key("k");
    if (call == 'v') json.null();
    if (call == 'c') json.copy(other);
    if (call == 'w') sink.write(json.whole());
    if (call == 'n') json.end_line();
  }
}

TEST(JsonLines, end_the_process_at_each_call_that_the_grammar_forbids) {
  StringSink sink;
  call_json_writer("{k[v{}[]]k{kv}kv}n", sink);
  EXPECT_EQ(sink.text(), R"({"k":[null,{},[]],"k":{"k":null},"k":null})"
                         "\n");
  for (const char* calls :
       {"k", "[k", "{kk", "{v", "{[",  "{{", "{kvv", "{k}", "{]",   "{k]", "[}",
        "}", "]",  "[]]", "vv", "{}{", "vk", "n",    "[n",  "{kvn", "[w",  "[c"})
    EXPECT_DEATH(call_json_writer(calls, sink), "malformed JSON") << calls;
  EXPECT_DEATH(call_json_writer("{}", sink), "lacks its end_line");
}

TEST_F(JsonWriterTest, a_copied_value_gets_its_commas) {
  JsonWriter other;
  other.text("x");
  json_.begin_object();
  json_.key("copy");
  json_.copy(other);
  json_.field("next", 1);
  json_.end_object();
  EXPECT_EQ(parsed(), nlohmann::json({{"copy", "x"}, {"next", 1}}));
}

TEST_F(JsonWriterTest, gives_back_every_character_of_ascii) {
  std::string all;
  for (char c = 0; c < 127; ++c) all += c;
  all += '\x7f';
  json_.text(all);
  EXPECT_EQ(parsed().get<std::string>(), all);
  for (char c : json_.whole()) EXPECT_GE(c, 0x20);
}

TEST_F(JsonWriterTest, gives_back_characters_of_every_length) {
  const std::string text = "\u0080\u07ff\u0800\ud7ff\ue000\uffff\U00010000\U0010ffff";
  json_.text(text);
  EXPECT_EQ(parsed().get<std::string>(), text);
}

TEST_F(JsonWriterTest, replaces_what_is_not_utf8_byte_by_byte) {
  for (const std::string bad :
       {"\x80", "\xc0\xaf", "\xc1\xbf", "\xe0\x80\x80", "\xed\xa0\x80", "\xf0\x80\x80\x80",
        "\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\xff", "\xc3", "\xe2\x82", "\xf0\x9f\x98"}) {
    JsonWriter json;
    json.text("a" + bad + "z");
    std::string expected = "a";
    for (std::size_t i = 0; i < bad.size(); ++i) expected += "\ufffd";
    EXPECT_EQ(nlohmann::json::parse(json.whole()).get<std::string>(), expected + "z");
  }
}

TEST(PlainText, ends_at_each_special_byte_in_each_position) {
  for (int byte = 0; byte < 256; ++byte) {
    const auto c = static_cast<char>(byte);
    const bool is_special =
        byte < ' ' || byte > '~' || std::string_view("\"\\&<>").find(c) != std::string_view::npos;
    for (std::size_t at = 0; at < 40; ++at) {
      std::string text(40, 'a');
      text[at] = c;
      ASSERT_EQ(plain_length(text), is_special ? at : text.size()) << byte;
    }
  }
}

TEST(PlainText, a_character_is_written_the_same_in_each_position) {
  const auto as_json = [](const std::string& text) {
    JsonWriter json;
    json.text(text);
    return json.whole().substr(1, json.size() - 2);
  };
  const auto around = [](const std::string& middle, std::size_t at) {
    return std::string(at, 'a').append(middle).append(40 - at, 'z');
  };
  for (const std::string odd : {"\"", "\\", "\n", "\x1b", "\x7f", "<", "ö", "\u2028", "\xe2\x82"}) {
    for (std::size_t at = 0; at <= 40; ++at) {
      EXPECT_EQ(as_json(around(odd, at)), around(as_json(odd), at));
      EXPECT_EQ(escaped(around(odd, at)), around(escaped(odd), at));
    }
  }
}

TEST_F(JsonWriterTest, writes_integers_beyond_what_a_double_tells_apart_as_strings) {
  json_.begin_array();
  json_.unsigned_integer(1ull << 53);
  json_.unsigned_integer((1ull << 53) + 1);
  json_.unsigned_integer(std::numeric_limits<std::uint64_t>::max());
  json_.integer(-(1ll << 53));
  json_.integer(-(1ll << 53) - 1);
  json_.integer(std::numeric_limits<std::int64_t>::min());
  json_.end_array();
  EXPECT_EQ(json_.whole(),
            "[9007199254740992,\"9007199254740993\",\"18446744073709551615\",-9007199254740992,\"-"
            "9007199254740993\",\"-9223372036854775808\"]");
}

TEST_F(JsonWriterTest, writes_the_shortest_number_that_reads_back_the_same) {
  json_.begin_array();
  json_.number(0.1);
  json_.number(0.1f);
  json_.number(1e300);
  json_.number(-0.0);
  json_.number(std::numeric_limits<double>::denorm_min());
  json_.number(std::nan(""));
  json_.number(-std::numeric_limits<float>::infinity());
  json_.end_array();
  EXPECT_EQ(json_.whole(), "[0.1,0.1,1e+300,-0,5e-324,\"nan\",\"-inf\"]");
  EXPECT_TRUE(parsed().is_array());
}

TEST_F(JsonWriterTest, writes_bytes_as_digits_whatever_their_number) {
  std::string bytes;
  std::string digits;
  for (int i = 0; i < 3000; ++i) {
    bytes += static_cast<char>(i);
    constexpr char kDigits[] = "0123456789abcdef";
    digits += kDigits[(i >> 4) & 15];
    digits += kDigits[i & 15];
  }
  json_.hex(as_bytes(bytes));
  EXPECT_EQ(parsed().get<std::string>(), digits);
}

}  // namespace
}  // namespace varve
