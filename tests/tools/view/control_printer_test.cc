#include "tools/view/control_printer.h"

#include <capnp/message.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "editlog/format/control.h"
#include "tools/view/record_exchange.h"

namespace varve {
namespace {

std::string printed(FrameKind kind, Bytes transaction) {
  JsonWriter json;
  print_control(kind, transaction, json);
  return json.whole();
}

TEST(ControlPrinter, a_skip_names_the_transaction_and_the_reason) {
  EXPECT_EQ(kind_name(FrameKind::kSkip), "skip");
  EXPECT_EQ(printed(FrameKind::kSkip, as_bytes(encode(Skip{TxId{12}, "no \"job\" 7"}))),
            R"({"skipped_txid":12,"reason":"no \"job\" 7"})");
}

TEST(ControlPrinter, a_checkpoint_mark_names_who_makes_the_image) {
  EXPECT_EQ(kind_name(FrameKind::kCheckpointMark), "checkpoint_mark");
  EXPECT_EQ(printed(FrameKind::kCheckpointMark, as_bytes(encode(CheckpointMark{"rm2"}))),
            R"({"maker":"rm2"})");
}

TEST(ControlPrinter, a_program_version_names_the_one_before) {
  EXPECT_EQ(kind_name(FrameKind::kProgramVersion), "program_version");
  EXPECT_EQ(printed(FrameKind::kProgramVersion, as_bytes(encode(ProgramVersion{3, 2}))),
            R"({"version":3,"before":2})");
}

// Gives each field the value 1, and the field at the path `changed` the value 2. Returns all paths.
std::vector<std::string> fill_control_record(capnp::DynamicStruct::Builder record,
                                             const std::string& changed, const std::string& path) {
  std::vector<std::string> paths;
  for (const auto field : record.getSchema().getFields()) {
    const std::string name = path + "." + field.getProto().getName().cStr();
    if (name.ends_with(".minCopies")) continue;  // reserved: a reader refuses each value but 0
    const unsigned value = name == changed ? 2 : 1;
    const capnp::Type type = field.getType();
    std::vector<std::string> inner = {name};
    if (type.isStruct()) {
      inner = fill_control_record(record.init(field).as<capnp::DynamicStruct>(), changed, name);
    } else if (type.isList()) {
      auto list = record.init(field, 1).as<capnp::DynamicList>();
      inner = fill_control_record(list[0].as<capnp::DynamicStruct>(), changed, name);
    } else if (type.isText() || type.isData()) {
      record.set(field, capnp::Text::Reader(value == 1 ? "x" : "xx"));
    } else if (type.isBool()) {
      record.set(field, value == 1);
    } else {
      record.set(field, name.ends_with(".version") ? value + 2 : value);  // above `before`
    }
    paths.insert(paths.end(), inner.begin(), inner.end());
  }
  return paths;
}

TEST(ControlPrinter, shows_each_field_of_each_kind_of_record) {
  for (auto kind = FrameKind::kSegmentStart; kind_name(kind) != "unknown";
       kind = static_cast<FrameKind>(static_cast<int>(kind) + 1)) {
    std::vector<std::string> paths;
    const auto shown = [&](const std::string& changed) {
      capnp::MallocMessageBuilder message;
      auto record = message.initRoot<capnp::DynamicStruct>(control_schema(kind).type());
      paths = fill_control_record(record, changed, std::string(kind_name(kind)));
      const auto words = record.asReader().as<capnp::AnyStruct>().canonicalize();
      return nlohmann::json::parse(
          printed(kind, std::as_bytes(std::span(words.begin(), words.size()))));
    };
    const nlohmann::json usual = shown("");
    ASSERT_TRUE(usual.is_object()) << kind_name(kind);
    for (const std::string& path : std::vector(paths)) EXPECT_NE(shown(path), usual) << path;
  }
}

}  // namespace
}  // namespace varve
