// Export and import of a schema that Varve does not know: odd records, bad input, and crashes.
#include <gmock/gmock.h>
#include <kj/encoding.h>
#include <nlohmann/json.hpp>

#include <array>
#include <cmath>
#include <random>
#include <sstream>
#include <tuple>

#include "base/result.h"
#include "editlog/format/control.h"
#include "library/json/json_element.h"
#include "library/json/record_builder.h"
#include "tests/support/crash_walker.h"
#include "tests/tools/observatory_world.h"
#include "tests/tools/view_in.h"
#include "tools/image/commands.h"
#include "tools/image/image_importer.h"
#include "tools/log/commands.h"
#include "tools/log/log_importer.h"
#include "tools/log/renumbering.h"
#include "tools/view/import.h"
#include "tools/view/xml_sink.h"

namespace varve {

namespace {

using ::testing::HasSubstr;
using varve::testing::make_night;
using varve::testing::Printed;
using FileContents = std::map<std::string, std::string>;

FileContents contents_of(SimDisk& disk, const std::string& directory) {
  FileContents files;
  for (const std::string& name : disk.list(directory)) {
    if (name != kReserveFile && !name.ends_with(".tmp"))
      files[name] = as_text(disk.read_all(directory + "/" + name));
  }
  return files;
}

TextSource in_pieces(std::string_view text) {
  return [text]() mutable -> Result<std::string> {
    std::string piece(text.substr(0, 1000));
    text.remove_prefix(piece.size());
    return piece;
  };
}

std::string as_xml(const std::string& json) {
  StringSink text;
  XmlSink xml(text);
  xml.write(json);
  xml.finish();
  return text.text();
}

// The XML of one line of JSON, without the document around it.
std::string as_entry(const std::string& json) {
  const std::string xml = as_xml(json + "\n");
  const std::size_t start = xml.find("<entry");
  return xml.substr(start, xml.rfind("\n</varve>") - start);
}

TEST(XmlSink, writes_each_kind_of_value) {
  EXPECT_EQ(
      as_entry(R"({"a":[1,-0,-0.0,1e+300,[],{"b":null},null,""],"c":true,"d":{},"e":"f:"})"),
      "<entry><a><item>1</item><item>0</item><item>-0.0</item><item>1e+300</item><item></item>"
      R"(<item><b null="true"/></item><item null="true"/><item></item></a>)"
      "<c>true</c><d></d><e>f:</e></entry>");
  EXPECT_EQ(as_entry("false"), "<entry>false</entry>");
}

TEST(XmlSink, makes_a_name_of_each_key) {
  EXPECT_EQ(as_entry(R"({"":1,"7a":2,"a.b\"ö":3})"),
            "<entry><_>1</_><_7a>2</_7a><a_b___>3</a_b___></entry>");
}

TEST(XmlSink, escapes_a_character_in_each_position) {
  const std::pair<std::string, std::string> escapes[] = {{"<&>", "&lt;&amp;&gt;"},
                                                         {R"(\"\\)", "\"\\"},
                                                         {R"(\t\n\r)", "\t&#10;&#13;"},
                                                         {R"(\u007f)", "&#127;"},
                                                         {R"(\u2028\ufffd)", "&#8232;\ufffd"},
                                                         {"ö", "ö"}};
  for (const auto& [json, xml] : escapes) {
    for (std::size_t at = 0; at <= 40; ++at) {
      const auto around = [at](const std::string& middle) {
        return std::string(at, 'a').append(middle).append(40 - at, 'z');
      };
      EXPECT_EQ(as_entry('"' + around(json) + '"'), "<entry>" + around(xml) + "</entry>");
    }
  }
}

TEST(XmlSink, writes_digits_for_a_text_that_xml_cannot_hold) {
  EXPECT_EQ(as_entry(R"("a\u0000\b\f")"), R"(<entry hex="true">6100080c</entry>)");
  EXPECT_EQ(as_entry("\"\uffff\""), R"(<entry hex="true">efbfbf</entry>)");
}

TEST(XmlSink, a_piece_may_end_anywhere) {
  const std::string json = "{\"a\":\"b\\n\"}\n[1]\n";
  StringSink text;
  XmlSink xml(text);
  for (const char& c : json) xml.write({&c, 1});
  xml.finish();
  EXPECT_EQ(text.text(), as_xml(json));
}

struct Exported {
  std::string kind;
  std::string json;
  FileContents files;
};

// The log and the image of these nights.
std::vector<Exported> export_nights(const std::function<void(testing::ObservatoryWorld&)>& record) {
  testing::ObservatoryWorld world;
  world.start();
  record(world);
  world.checkpoint();
  world.stop();
  const ViewOptions options{.paths = {"/data"}, .secrets = Secrets::kShow};
  return {{"log", view_in(world.world(), options, log_export).out,
           contents_of(world.disk(), "/data/journal")},
          {"image", view_in(world.world(), options, image_export).out,
           contents_of(world.disk(), "/data/images")}};
}

MakeImporter importer_of(const std::string& kind) {
  return kind == "log" ? log_importer : image_importer;
}

Printed import_into(SimWorld& world, const std::string& kind, std::string_view text) {
  return view_in(world, {}, [&](Viewer& viewer) {
    return import_files(viewer, in_pieces(text),
                        {.kind = kind, .directory = "/new", .epoch_above = Epoch{1}},
                        importer_of(kind));
  });
}

void record_odd_nights(testing::ObservatoryWorld& world) {
  using namespace std::string_literals;
  world.record_nights(12);
  for (const std::string& text : {""s, " \t\r\n "s, "<a>&amp;]]>"s, "\0\x01"s, "\xff"s,
                                  "\xef\xbf\xbf"s, "größe"s, std::string(9000, 'x')})
    world.record_nights(1, make_night([&](auto night) {
                          night.set("fault", capnp::Text::Reader(text.c_str(), text.size()));
                        }));
  for (const float moon : {-0.0f, 1e-42f, 3e38f, INFINITY, std::nanf("7")})
    world.record_nights(1, make_night([&](auto night) { night.set("moon", moon); }));
  world.record_nights(1, make_night([](auto night) { night.clear("fault"); }));
  world.record_nights(1, make_night([](auto night) { night.set("closed", capnp::VOID); }));
  world.record_nights(1, make_night([](auto night) { night.init("counts", 0); }));
  auto night = testing::make_full_night();
  for (std::size_t i = 0; i < 80; i += 3) {
    night.mutable_bytes()[i] ^= std::byte{0x45};
    world.record_nights(1, night);
    night.mutable_bytes()[i] ^= std::byte{0x45};
  }
}

TEST(Exchange, a_foreign_schema_comes_back_byte_for_byte) {
  for (const Exported& exported : export_nights(record_odd_nights)) {
    for (const std::string& text : {exported.json, as_xml(exported.json)}) {
      SimWorld world;
      EXPECT_EQ(import_into(world, exported.kind, text).problems, "");
      EXPECT_TRUE(contents_of(world.disk(), "/new") == exported.files) << text.substr(0, 90);
    }
  }
}

// With sorted keys.
std::string saved_again(const std::string& json, int indent, const std::string& between) {
  std::istringstream lines(json);
  std::string text;
  for (std::string line; std::getline(lines, line);)
    text += (text.empty() ? "" : between) + nlohmann::json::parse(line).dump(indent);
  return text;
}

std::string as_utf16(const std::string& text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : kj::encodeUtf16(kj::arrayPtr(text.data(), text.size())))
    for (const bool high : {big_endian, !big_endian})
      bytes += static_cast<char>(high ? unit >> 8 : unit);
  return bytes;
}

TEST(Exchange, the_way_in_which_an_export_was_saved_changes_nothing) {
  const auto record = [](testing::ObservatoryWorld& world) {
    world.record_nights(2);
    world.record_nights(1, make_night([](auto night) {
                          night.set("date", "\U0001f319 \"}\\");
                          night.init("exposures", 1);
                          night.init("counts", 1);
                        }));
  };
  for (const Exported& exported : export_nights(record)) {
    const std::string& json = exported.json;
    for (const std::string& text :
         {saved_again(json, -1, "\n"), saved_again(json, 2, "\r\n"),
          "[" + saved_again(json, 1, ",") + "]", "\ufeff" + json, "\ufeff" + as_xml(json),
          as_utf16("\ufeff" + json, false), as_utf16(json, true),
          as_utf16("\ufeff" + as_xml(json), true), as_utf16(as_xml(json), false)}) {
      SimWorld world;
      EXPECT_EQ(import_into(world, exported.kind, text).problems, "");
      EXPECT_TRUE(contents_of(world.disk(), "/new") == exported.files) << text.substr(0, 90);
    }
  }
}

TEST(TextDecoder, a_piece_may_end_anywhere) {
  const std::string text = "{\U0001f319\u00f6}";
  const std::string bytes = as_utf16("\ufeff" + text, false);
  TextDecoder decoder;
  std::string decoded;
  for (const char& byte : bytes) decoded += decoder.take({&byte, 1}).value();
  EXPECT_EQ(decoded + decoder.take("").value(), text);
  TextDecoder cut;
  EXPECT_EQ(cut.take(bytes.substr(0, 6)).value(), "{");
  EXPECT_FALSE(cut.take(""));
}

TEST(Exchange, a_mistake_in_the_text_is_named_with_its_line) {
  const auto problem = [](const std::string& text) {
    SimWorld world;
    return import_into(world, "log", text).problems;
  };
  EXPECT_THAT(problem("\n{\"a\":1\n{}\n"), HasSubstr("line 2: the JSON is malformed"));
  EXPECT_THAT(problem("{\n\"a\":x}"), HasSubstr("character 5 of the entry's line 2"));
  EXPECT_THAT(problem("{\"a\":\"\xf6\"}"), HasSubstr("not in UTF-8"));
  EXPECT_THAT(problem(std::string("{\0\0\0}\0\0\0", 8)), HasSubstr("UTF-32"));
  std::string twice = export_nights([](auto& world) { world.record_nights(1); })[0].json;
  EXPECT_THAT(problem(twice.insert(twice.find("\"moon\":"), "\"closed\":null,")),
              HasSubstr("only one of"));
}

TEST(Exchange, an_entry_of_another_shape_is_refused) {
  const auto exported = export_nights([](auto& world) { world.record_nights(1); });
  const std::array<std::string, 4> cases[] = {
      {"log", R"("epoch":)", R"("epoch":1,"epoch":)", "epoch: expected this field only once"},
      {"log", R"("frame":"data")", R"("frame":["data"])", "expected a text, found a list"},
      {"log", R"("wall_us":)", R"("sallt":1,"wall_us":)", "sallt: expected only frame, "},
      {"log", R"({"txid":)", R"({"end":"","txid":)", "txid: expected only end"},
      {"log", R"("clear":false)", R"("clear":"false")", "clear: expected true or false"},
      {"image", R"("schema_name":)", R"("schema_name":7,"schema_name":)", "only once"},
      {"image", R"({"record":)", R"({"records":)", "records: expected only record, "}};
  for (const auto& [kind, from, to, why] : cases) {
    std::string text = exported[kind == "log" ? 0 : 1].json;
    ASSERT_THAT(text, HasSubstr(from));
    SimWorld world;
    EXPECT_THAT(import_into(world, kind, text.replace(text.find(from), from.size(), to)).problems,
                HasSubstr(why));
  }
}

std::string outcome_of_building(capnp::StructSchema type, const std::string& fields,
                                const CompiledSchema* request_of = nullptr) {
  const Document object = parse_json("{" + fields + "}").value();
  const RecordPrinter schema(request_of, type, Secrets::kHide);
  const auto built = request_of == nullptr
                         ? build_record(schema, object.root(), RecordLayout::kCanonical)
                         : build_request(schema, object.root());
  return built ? "built" : built.error().text();
}

void expect_same_value(const Element& own, const nlohmann::json& other, const std::string& text) {
  if (other.is_string()) {
    EXPECT_EQ(own.text, other.get<std::string>()) << text;
  }
  if (other.is_number()) {
    EXPECT_EQ(nlohmann::json::parse(own.text), other) << text;
  }
  EXPECT_EQ(own.is_null, other.is_null()) << text;
  if (!other.is_array()) return;
  ASSERT_EQ(own.child_count, other.size()) << text;
  std::size_t index = 0;
  for (const Element& item : own.children()) expect_same_value(item, other[index++], text);
}

TEST(JsonParser, takes_what_another_parser_takes) {
  const std::vector<std::string> pieces{"[",
                                        "]",
                                        "{",
                                        "}",
                                        ",",
                                        ":",
                                        "\"",
                                        "\"a\"",
                                        " ",
                                        "\n",
                                        "\t",
                                        "0",
                                        "1",
                                        "-",
                                        ".",
                                        "e",
                                        "+",
                                        "null",
                                        "true",
                                        "fals",
                                        "\\",
                                        "\\n",
                                        "\\u0000",
                                        "\\ud83d",
                                        "\\ude00",
                                        "\\u00e9",
                                        "é",
                                        "\xc3",
                                        "\xed\xa0\x80",
                                        "\x7f",
                                        "\x1f",
                                        "/",
                                        "NaN",
                                        "sixteen letters.",
                                        "18446744073709551616"};
  std::mt19937 random(1);
  unsigned taken = 0;
  for (int turn = 0; turn < 100'000; ++turn) {
    std::string text;
    for (auto left = 1 + (random() % 4); left > 0; --left) text += pieces[random() % pieces.size()];
    if (turn % 3 == 0) text = "\"" + text + "\"";
    if (turn % 2 == 0) text = "[[1]," + text + "]";
    if (turn % 7 == 0) text = "\xef\xbb\xbf" + text;
    const auto other = nlohmann::json::parse(text, nullptr, false);
    const Result<Document> own = parse_json(text);
    // The parsers differ in how large an exponent may be, but the builder refuses each such number.
    if (text.find("e18446") != text.npos || text.find("e+18446") != text.npos) continue;
    ASSERT_EQ(own.has_value(), !other.is_discarded()) << text;
    if (own) expect_same_value(own->root(), other, text), ++taken;
  }
  EXPECT_GT(taken, 10'000U);
}

TEST(JsonParser, names_the_place_of_a_mistake) {
  const auto mistake = [](std::string_view text) { return parse_json(text, 3).error().text(); };
  EXPECT_EQ(mistake(R"({"a":x})"), "the JSON is malformed at character 6");
  EXPECT_EQ(mistake("{\"a\\n\":1,\n }"),
            "the JSON is malformed at character 2 of the entry's line 2");
  EXPECT_EQ(mistake("[\"caf\xe9\"]"), "the JSON is malformed at character 6; it is not in UTF-8");
  EXPECT_EQ(mistake(std::string_view("{}\0{}", 5)), "the JSON is malformed at character 3");
  EXPECT_EQ(mistake("[[[[]]]]"), "the JSON is nested too deeply: more than 3 levels");
}

TEST(RecordBuilder, guesses_no_member_of_a_named_union_that_is_left_out) {
  // Cap'n Proto's own schema has one.
  const auto field = capnp::Schema::from<capnp::schema::Field>();
  EXPECT_EQ(outcome_of_building(field, R"("group":{})"),
            "ordinal: expected one of implicit, explicit");
  EXPECT_EQ(outcome_of_building(field, R"("group":{},"ordinal":{"explicit":1})"), "built");
}

TEST(RecordBuilder, takes_only_the_shapes_that_the_printer_writes) {
  const auto schema = CompiledSchema::load(as_bytes(testing::observatory_schema())).value();
  const auto night = [&](const std::string& fields, bool is_request = true) {
    return outcome_of_building(schema->struct_type(testing::kNightType).value(), fields,
                               is_request ? schema.get() : nullptr);
  };
  EXPECT_EQ(night(R"("closed":null,"moon":"-inf","counts":[1,"18446744073709551615"],"raw":"00",)"
                  R"("exposures":[{},{"filter":"blue","shift":"-5"},{"filter":9}])"),
            "built");
  EXPECT_EQ(night(""), "expected one of dome, closed, fault");
  EXPECT_EQ(night(R"("fault":"a","fault":"b")"), "fault: expected this field only once");
  EXPECT_THAT(night(R"("closed":null,"password":"<hidden, 11 bytes>")"), HasSubstr("--secrets"));
  EXPECT_EQ(night(R"("fault":"<hidden, 11 bytes>")"), "built");
  EXPECT_EQ(night(R"("closed":null,"shelf":[null])"), "built");
  EXPECT_THAT(night(R"("closed":null,"shelf":[null])", false), HasSubstr(", found "));
  for (const bool is_request : {true, false}) {
    EXPECT_EQ(night(R"("fault":null)", is_request), "built");
    for (const char* member :
         {R"("dome":"")", R"("dome":[])", R"("dome":null)", R"("closed":"")", R"("closed":{})",
          R"("closed":false)", R"("fault":1)", R"("fault":true)", R"("fault":{})", R"("fault":[])"})
      EXPECT_THAT(night(member, is_request), HasSubstr(", found ")) << member;
    for (const std::string field :
         {R"("moon":"1")", R"("moon":null)", R"("pin":"1")", R"("pin":1.5)", R"("clear":"true")",
          R"("raw":12)", R"("counts":{})", R"("counts":{"item":1})", R"("counts":"")",
          R"("exposures":[null])", R"("exposures":[{"filter":"1"}])",
          R"("exposures":[{"filter":"red\u0000x"}])"})
      EXPECT_THAT(night(R"("closed":null,)" + field, is_request), HasSubstr(", found ")) << field;
  }
}

// The line of each entry and its text, and then the error. The source fails at the byte 1.
std::string entries_of(std::string text, EntryForm form, std::size_t piece_bytes) {
  const auto source = [&]() -> Result<std::string> {
    if (text.starts_with('\1')) return fail(ErrorCode::kIo, "broken");
    std::string piece = text.substr(0, std::min(piece_bytes, text.find('\1')));
    text.erase(0, piece.size());
    return piece;
  };
  EntryReader reader(source, {.bytes_max = 400}, form);
  std::string read;
  auto entry = reader.next();
  for (; entry && *entry; entry = reader.next())
    read += std::to_string((*entry)->line) + std::string((*entry)->document.root().text) + "|";
  return entry ? read + "end" : read + entry.error().text();
}

TEST(EntryReader, gives_the_whole_entries_before_a_mistake_and_no_part_of_another) {
  using namespace std::string_literals;
  const std::tuple<EntryForm, std::string, const char*> cases[] = {
      {EntryForm::kJson, "\ufeff{}\r\n\n{\n}{} [{},\n{}]", "1|3|4|4|5|end"},
      {EntryForm::kJson, "{ }\n{}\1", "1|line 2: broken"},
      {EntryForm::kJson, "{}\n{},\"a\":1}\n", "1|line 2: the line continues after "},
      {EntryForm::kJson, "[{},\n{},\n", "1|2|line 2: the input ends before the ] of its list"},
      {EntryForm::kJson, "<a/>", "line 1: expected an entry of JSON"},
      {EntryForm::kLines, "\ufeffa\r\n\n b\nc", "1a|2|3 b|4c|end"},
      {EntryForm::kLines, as_utf16("\ufeffa\r\nb", false), "1a|2b|end"},
      {EntryForm::kLines, "a\nb\1", "1a|line 2: broken"},
      {EntryForm::kLines, "a\0b\0"s, "line 1: found a zero byte"},
      {EntryForm::kLines, "a\nb\rc\r", "1a|line 2: there is a CR inside"},
      {EntryForm::kLines, "a\n" + std::string(401, 'b'), "1a|line 2: the entry has more than"}};
  for (const auto& [form, text, expected] : cases) {
    for (const std::size_t piece_bytes : {1U, 2U, 1000U})
      EXPECT_THAT(entries_of(text, form, piece_bytes), ::testing::StartsWith(expected)) << text;
  }
}

TEST(Exchange, an_entry_without_an_end_is_refused_at_its_limit) {
  const std::array<std::string, 3> cases[] = {
      {"", "x", "begins with {"},        {"{\"a\":\"", "x", "400000 bytes"},
      {"{\"a\":[", "0,", "5000 values"}, {"<a><b>", "x", "400000 bytes"},
      {"<a><b>", "<c/>", "5000 values"}, {"<a><!--", "x", "400000 bytes"}};
  for (const auto& [head, filling, why] : cases) {
    std::string piece;
    while (piece.size() < 4000) piece += filling;
    std::size_t pieces = 0;
    EntryReader reader(
        [&, head = head]() -> Result<std::string> { return pieces++ == 0 ? head + piece : piece; },
        {.bytes_max = 400'000});
    EXPECT_THAT(reader.next().error().text(), HasSubstr(why));
    EXPECT_LT(pieces, 110u);
  }
}

TEST(Exchange, an_edited_field_counts_and_not_the_bytes_beside_it) {
  const auto out_of_order = make_night([](auto night) {
    night.set("password", "sesame");
    night.set("date", "monday");
  });
  std::string text =
      export_nights([&](auto& world) { world.record_nights(1, out_of_order); })[0].json;
  ASSERT_THAT(text, HasSubstr(R"(},"bytes":")"));
  SimWorld world;
  EXPECT_THAT(import_into(world, "log", text.replace(text.find("monday"), 3, "tues")).out,
              HasSubstr("differs"));
  EXPECT_THAT(view_in(world, {.paths = {"/new"}, .secrets = Secrets::kShow}, log_export).out,
              HasSubstr("tuesday"));
}

TEST(Exchange, an_edit_keeps_the_bytes_of_other_texts_that_are_not_utf8) {
  const auto night_of = [](const char* date) {
    return make_night([date](auto night) {
      night.set("date", date);
      night.set("fault", "caf\xe9");
    });
  };
  for (const Exported& exported :
       export_nights([&](auto& world) { world.record_nights(1, night_of("monday")); })) {
    std::string text = exported.json;
    ASSERT_THAT(text, HasSubstr("caf\uFFFD\uFDDE\uFDD9"));
    text.replace(text.find("monday"), 3, "tues");
    for (const std::string& edited : {text, as_xml(text)}) {
      SimWorld world;
      EXPECT_EQ(import_into(world, exported.kind, edited).exit_status, kExitFine);
      const std::string again = view_in(world, {.paths = {"/new"}, .secrets = Secrets::kShow},
                                        exported.kind == "log" ? log_export : image_export)
                                    .out;
      EXPECT_THAT(again, HasSubstr("tuesday"));
      EXPECT_THAT(again, HasSubstr("caf\uFFFD\uFDDE\uFDD9"));
    }
  }
}

void expect_sound_files_or_none(const std::string& kind, std::string_view text, bool may_pass) {
  SimWorld world;
  const Printed imported = import_into(world, kind, text);
  if (imported.exit_status != kExitFine) {
    EXPECT_THAT(world.disk().list("/new"), ::testing::IsEmpty()) << imported.problems;
    return;
  }
  EXPECT_TRUE(may_pass) << text.size();
  const ViewOptions options{.paths = {"/new"}, .secrets = Secrets::kShow};
  EXPECT_THAT(view_in(world, options, kind == "log" ? log_export : image_export).out,
              HasSubstr(R"({"end":)"));
}

TEST(Exchange, flipped_or_cut_input_gives_sound_files_or_none) {
  for (const Exported& exported : export_nights([](auto& world) { world.record_nights(1); })) {
    std::string text = exported.kind == "log" ? exported.json : as_xml(exported.json);
    for (std::size_t i = 0; i + 1 < text.size(); i += kExhaustiveStride) {
      // Schema and slot are long, and their parsers have tests of their own.
      i = std::max(i + 8, text.find_first_not_of("0123456789abcdef", i)) - 8;
      expect_sound_files_or_none(exported.kind, std::string_view(text).substr(0, i), false);
      text[i] ^= 1;
      expect_sound_files_or_none(exported.kind, text, true);
      text[i] ^= 1;
    }
  }
}

TEST(Exchange, refuses_entities_and_endless_nesting) {
  SimWorld world;
  std::string deep;
  for (int i = 0; i < 1000; ++i) deep += "<a>";
  EXPECT_THAT(import_into(world, "log", deep).problems, HasSubstr("too deeply"));
  EXPECT_THAT(import_into(world, "log", std::string(1000, '[')).problems, HasSubstr("too deeply"));
  EXPECT_THAT(import_into(world, "log", "<!DOCTYPE a [<!ENTITY b 'c'>]><a/>").problems,
              HasSubstr("document type"));
}

TEST(Renumbering, a_skip_follows_its_transaction) {
  Renumbering txids(TxId{10});
  txids.note(TxId{11}, TxId{11});
  txids.note(TxId{14}, TxId{12});
  txids.note(TxId{14}, TxId{13});  // a copied line
  txids.note(TxId{15}, TxId{14});
  for (const auto& [before, after] : {std::pair{5u, 5u}, {11, 11}, {14, 12}, {15, 14}}) {
    std::string skip = encode(Skip{TxId{before}, "why"});
    EXPECT_TRUE(txids.apply(FrameKind::kSkip, skip));
    EXPECT_EQ(skip, encode(Skip{TxId{after}, "why"}));
  }
  std::string gone = encode(Skip{TxId{12}, "why"});
  EXPECT_FALSE(txids.apply(FrameKind::kSkip, gone));
}

TEST(Renumbering, a_configuration_follows_each_txid_that_it_names) {
  Renumbering txids(TxId{10});
  txids.note(TxId{14}, TxId{11});
  std::string record = encode(Configuration{.txid = {14}, .paused_at = {14}, .alone_since = {14}});
  EXPECT_TRUE(txids.apply(FrameKind::kConfiguration, record));
  EXPECT_EQ(record, encode(Configuration{.txid = {11}, .paused_at = {11}, .alone_since = {11}}));
}

class ImportScenario final : public CrashScenario {
 public:
  explicit ImportScenario(const Exported& exported) : exported_(exported) {}

  kj::Promise<Result<void>> setup(SimWorld& world) override {
    world.disk().add_directory("/new");
    return ok();
  }
  kj::Promise<Result<void>> run(SimWorld& world) override { return run_import(world); }
  kj::Promise<Result<void>> check(SimWorld& world) override {
    FileContents files = contents_of(world.disk(), "/new");
    // A journal opens as soon as it has slots, and restores VERSION from them.
    if (!done_ && files.contains("slots")) files.insert(*exported_.files.find("VERSION"));
    const bool must_be_whole = done_ || files.contains("VERSION");
    if (must_be_whole ? files == exported_.files : std::ranges::includes(exported_.files, files))
      return ok();
    return Result<void>(fail(ErrorCode::kDamaged, "a file is missing, or not whole"));
  }

 private:
  Task<Result<void>> run_import(SimWorld& world) {
    StandardOutput nowhere(-1);
    const ViewOptions none;
    const ImportOptions options{
        .kind = exported_.kind, .directory = "/new", .epoch_above = Epoch{1}};
    Viewer viewer(world.seams(), none, nowhere, nowhere);
    CO_TRY(co_await import_files(viewer, in_pieces(exported_.json), options,
                                 importer_of(exported_.kind)));
    done_ = true;
    co_return ok();
  }

  const Exported& exported_;
  bool done_ = false;
};

TEST(Exchange, a_crash_leaves_no_part_that_passes_for_the_whole) {
  for (const Exported& exported : export_nights([](auto& world) { world.record_nights(5); })) {
    const CrashWalkReport report =
        walk_crashes([&] { return std::make_unique<ImportScenario>(exported); });
    EXPECT_TRUE(report.passed()) << report.text();
  }
}

}  // namespace

}  // namespace varve
