// Each reader of a log knows each kind of record. A new kind fails here until
// RmWorld::end_with_each_kind_of_record() writes one, and all readers show it.
#include <gmock/gmock.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text/json_writer.h"
#include "tests/tools/history/rm_world.h"
#include "tests/tools/view_in.h"
#include "tools/history/browser_rows.h"
#include "tools/history/journal_report.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"
#include "tools/log/log_importer.h"
#include "tools/view/control_printer.h"
#include "tools/view/import.h"
#include "tools/view/xml_sink.h"

namespace varve::testing {
namespace {

class EachKindOfRecord : public ::testing::Test {
 public:
  ~EachKindOfRecord() noexcept override {}  // NOLINT(modernize-use-equals-default): may throw

 protected:
  using Lines = std::vector<nlohmann::json>;
  using Names = std::set<std::string>;

  void SetUp() override {
    ASSERT_TRUE(rm_.start());
    rm_.write(rm::StoreApplication{application_of(1, "anna")});
    upgrade_ = rm_.end_with_each_kind_of_record(
        rm_.write(rm::StoreApplication{application_of(1, "skipped")}));
  }

  // All that the check of a frame's header lets into a log.
  static Names all_kinds() {
    Names names;
    for (std::uint8_t kind = 1; kind < UINT8_MAX; ++kind) {
      FrameHeader header{.kind = kind, .transactions = 1};
      header.flags = header.frame_kind() == FrameKind::kSegmentStart ? kFrameFlagRoll : 0;
      header.body_bytes = transaction_space(0);
      header.epoch = header.first_txid = 1;
      header.self = header.compute_self();
      if (!check_header(header, {})) names.emplace(kind_name(header.frame_kind()));
    }
    return names;
  }
  static Lines parsed(const Printed& printed) {
    EXPECT_EQ(printed.exit_status, 0) << printed.problems;
    Lines lines;
    for (const std::string& line : printed.lines()) lines.push_back(nlohmann::json::parse(line));
    return lines;
  }
  static Names kinds_in(const Lines& lines) {
    Names names;
    for (const nlohmann::json& line : lines) names.insert(line.at("kind").get<std::string>());
    return names;
  }

  SimWorld world_;
  RmWorld rm_{world_};
  TxId upgrade_;
};

TEST_F(EachKindOfRecord, is_printed_with_its_fields_by_cat_and_by_the_browser) {
  const Lines printed = parsed(rm_.view(log_cat, {"/data"}));
  EXPECT_EQ(kinds_in(printed), all_kinds());
  for (const nlohmann::json& line : printed) EXPECT_TRUE(line["transaction"].is_object()) << line;
  EXPECT_EQ(printed.back().at("number"), 1);
  const BrowserQuery query = BrowserQuery::parse("from=1&rows=100").value();
  Lines rows = parsed(rm_.with_history({}, [&](KeptHistory& history) {
    return print_log_rows(history, query, history.viewer().out());
  }));
  for (nlohmann::json& row : rows) row.erase("operations");
  EXPECT_EQ(rows, printed);
}

TEST_F(EachKindOfRecord, is_counted_by_stat) {
  Lines lines = parsed(rm_.view(log_stat_and_counts, {"/data"}));
  std::erase_if(lines, [](const auto& line) { return line.value("table", "") != "kinds"; });
  EXPECT_EQ(kinds_in(lines), all_kinds());
}

TEST_F(EachKindOfRecord, comes_back_from_an_export_as_json_and_as_xml) {
  const Printed exported =
      view_in(world_, {.paths = {"/data"}, .secrets = Secrets::kShow}, log_export);
  for (const nlohmann::json& line : parsed(exported)) EXPECT_FALSE(line.contains("bytes")) << line;
  StringSink as_xml;
  XmlSink xml(as_xml);
  xml.write(exported.out);
  xml.finish();
  for (auto entry : {std::pair{"/json", exported.out}, {"/xml", as_xml.text()}}) {
    const TextSource source = [&]() -> Result<std::string> {
      return std::exchange(entry.second, "");
    };
    const Lines imported = parsed(view_in(world_, {.json = true}, [&](Viewer& viewer) {
      return import_files(viewer, source, {"log", entry.first}, log_importer);
    }));
    EXPECT_EQ(imported.at(0).at("same"), true) << entry.first;
  }
}

TEST_F(EachKindOfRecord, has_its_place_in_the_report) {
  JsonWriter json;
  std::optional<KeptHistory> history;
  const Printed printed = view_in(world_, {.paths = {"/data"}}, [&](Viewer& viewer) {
    return write_report(history.emplace(viewer, HistoryPlace{"/data"}), json);
  });
  EXPECT_EQ(printed.problems, "");
  const nlohmann::json report = nlohmann::json::parse(json.whole());
  Names shown = kinds_in(report.at("events"));
  shown.insert({"data", "segment_start", "epoch_start"});  // these have tables of their own
  shown.insert("checksums");                               // one each second is no event
  for (const nlohmann::json& operation : report.at("operations"))
    if (operation.at("name") == "expiry of workers") shown.insert("expiry");
  EXPECT_EQ(shown, all_kinds());
  for (const nlohmann::json& event : report.at("events")) {
    for (const char* key : {"tone", "sign", "name", "text"}) EXPECT_NE(event.at(key), "") << event;
    if (event.at("kind") != "configuration") continue;
    EXPECT_THAT(
        event.at("text").get<std::string>(),
        ::testing::EndsWith(" The log has feature version 5. The election timeout is 1500 ms."));
  }
}

TEST_F(EachKindOfRecord, is_named_by_explain_when_it_has_changed_a_record) {
  const Lines changes = parsed(rm_.explain({"applications/7/1"}, {.json = true}));
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[1].at("txid"), upgrade_.value);
  EXPECT_EQ(changes[1].at("kind"), "program_version");
  EXPECT_EQ(changes[1].at("transaction"), nlohmann::json({{"version", 2}, {"before", 1}}));
  EXPECT_EQ(changes[1].at("fields"),
            nlohmann::json::array({{{"field", "user"}, {"from", "anna"}, {"to", "migrated"}}}));
  const ViewOptions only_upgrades{.where = *Filter::parse("kind = program_version")};
  EXPECT_EQ(rm_.explain({"applications/7/1"}, only_upgrades, std::to_string(upgrade_.value))
                .lines()
                .at(1),
            "  applications/7/1 is changed by program_version");
}

TEST_F(EachKindOfRecord, is_applied_by_replay) {
  for (const auto& [txid, user] :
       {std::pair{upgrade_.previous(), "anna"}, {upgrade_, "migrated"}}) {
    const std::string directory = std::string("/") + user;
    ASSERT_EQ(rm_.replay(std::to_string(txid.value), directory).problems, "");
    Lines records = parsed(rm_.view(image_cat, {directory}));
    std::erase_if(records, [](const auto& line) { return line.at("section") != "applications"; });
    ASSERT_EQ(records.size(), 1U);
    EXPECT_EQ(records[0].at("record").at("user"), user);
  }
}

}  // namespace
}  // namespace varve::testing
