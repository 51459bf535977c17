// Varve's own sections of an image: each tool refuses exactly those that a start refuses.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "editlog/control.capnp.h"
#include "tests/library/any_data/program.h"
#include "tests/library/any_data/site.h"
#include "tools/repair/backup_verify.h"

namespace varve::any_data {
namespace {

// Writes what the real importer refuses.
class UncheckedImporter final : public Importer {
 public:
  explicit UncheckedImporter(kj::Own<Importer> real) : real_(kj::mv(real)) {}
  static kj::Own<Importer> make(NewFiles& files, const ImportOptions& options) {
    return kj::heap<UncheckedImporter>(image_importer(files, options));
  }
  Task<Result<void>> begin(const Element& head) override { return real_->begin(head); }
  Task<Result<void>> take(const Element& entry) override { return real_->take(entry); }
  Task<Result<Digest>> finish() override { return real_->finish(); }

 private:
  kj::Own<Importer> real_;
};

class OwnSections : public ::testing::Test {
 protected:
  using Json = nlohmann::json;
  struct Section {
    std::string name;
    std::vector<Json> records;  // each gets a chunk
    std::uint32_t flags = kSectionRequired;
    std::uint64_t type = 0;
  };

  static Json timer(const std::string& key) {
    return {{"record", {{"key", key}, {"leaseMs", 60'000}}}};
  }
  static Json hex(const std::string& digits) { return {{"bytes", digits}}; }
  static Json zeros(std::size_t count) { return hex(std::string(2 * count, '0')); }
  static Json empty_struct() { return hex("fcffffff00000000"); }
  static Section timers(std::vector<Json> records,
                        std::uint32_t flags = kSectionRequired | kSectionCanonical) {
    return {"names_timers", std::move(records), flags, capnp::typeId<schema::Timer>()};
  }

  // The restored journal has no log before its image, so a start must load that.
  void SetUp() override {
    const auto leader = site_.leader(state_);
    must(site_.commit(*leader, make_message<Operation>([](auto made) { made.initRecord(); })));
    const TxId txid = site_.checkpoint(*leader).value();
    for (const char* folder : {"/first", "/first/journal", "/other"})
      site_.disk().add_directory(folder);
    site_.import_into("/first/images", "image", site_.exported("image", Site::address()));
    must(site_.restore("/first", txid));
  }

  void expect_loaded(const std::vector<Section>& sections) {
    for (const testing::Printed& tool : run_tools(sections))
      EXPECT_EQ(tool.exit_status, 0) << tool.problems;
    site_.open_restored(state_);
  }
  void expect_refused(const std::vector<Section>& sections, const std::string& why) {
    for (const testing::Printed& tool : run_tools(sections)) {
      EXPECT_EQ(tool.exit_status, 1) << tool.out;
      EXPECT_THAT(tool.problems, ::testing::HasSubstr(why));
    }
    EXPECT_THAT(site_.disk().list("/imported"), ::testing::IsEmpty());
    EXPECT_THAT([&] { site_.open_restored(state_); },
                ::testing::ThrowsMessage<std::runtime_error>(::testing::HasSubstr(why)));
  }

 private:
  struct TwoVersions final : Program {
    Versions versions() const override { return {.newest = 2}; }
    RecordMap<Record, &Record::Reader::getId> egg_timers{*this, "egg_timers"};
  };

  std::string export_with(const std::vector<Section>& sections) {
    const auto lines = testing::Printed{.out = site_.exported("image", "/rm/images")}.lines();
    Json head = Json::parse(lines.front());
    Json& list = head["sections"] = Json::array();
    std::string chunks;
    for (const auto& [name, records, flags, type] : sections) {
      const std::size_t id = name == "varve_answers" ? kSectionIdMax : list.size() + 1;
      list.push_back({{"id", id}, {"name", name}, {"flags", flags}, {"record_type", type}});
      for (const Json& record : records)
        chunks += Json{{"chunk", id}}.dump() + "\n" + record.dump() + "\n";
    }
    return head.dump() + "\n" + chunks + lines.back() + "\n";
  }

  static Task<Result<void>> verify(JournalConsole& console) {
    co_await image_verify(console);
    co_return ok();
  }

  std::vector<testing::Printed> run_tools(const std::vector<Section>& sections) {
    const std::string text = export_with(sections);
    site_.remove_files("/rm/images");
    must(site_.try_import({"image", "/rm/images"}, text, UncheckedImporter::make));
    const RestoreOptions restore{.backup = "/rm", .place = "/other/journal"};
    return {site_.try_import({"image", "/imported"}, text, image_importer),
            site_.run(verify, "/rm/images"),
            site_.run([](JournalConsole& console) { return verify_backup(console, "/rm", ""); }),
            site_.run([&](JournalConsole& console) { return restore_journal(console, restore); })};
  }

  TwoVersions state_;
  Site site_;
};

TEST_F(OwnSections, timers_in_any_order_load) {
  expect_loaded({timers({timer("b"), timer({"a\0b", 3}), timer("a"), timer("")})});
}
TEST_F(OwnSections, a_timer_that_is_there_twice_is_refused) {
  expect_refused({timers({timer("a"), timer("b"), timer("a")})}, "the key \"a\" twice");
}
TEST_F(OwnSections, a_timer_whose_key_is_no_text_is_refused) {
  expect_refused({timers({hex("0000000000000100fcffffff00000000")})}, "has no key");
}
TEST_F(OwnSections, timers_must_be_canonical_whatever_their_flags_say) {
  expect_refused({timers({zeros(16)}, kSectionRequired)}, "not in canonical form");
}
TEST_F(OwnSections, a_set_of_timers_that_is_there_twice_is_refused) {
  expect_refused({timers({timer("a")}), timers({}, 0)}, "two sections names_timers");
}
TEST_F(OwnSections, a_map_that_is_only_named_like_timers_loads) {
  const std::vector<Json> ids{hex("00000000010000000100000000000000"), empty_struct()};
  expect_loaded({{.name = "egg_timers", .records = ids, .type = capnp::typeId<Record>()}});
}

TEST_F(OwnSections, a_short_answer_is_refused) {
  expect_refused({{"varve_answers", {zeros(8)}}}, "is too short");
}
TEST_F(OwnSections, an_answer_that_is_there_twice_is_refused) {
  expect_refused({{"varve_answers", {zeros(48), zeros(48)}}}, "twice");
}
TEST_F(OwnSections, a_large_reply_without_a_txid_is_refused) {
  expect_refused({{"varve_large_replies", {zeros(4)}}}, "is no txid");
}

TEST_F(OwnSections, a_malformed_record_about_the_program_is_refused) {
  expect_refused({{"varve_program_2", {zeros(3)}}}, "not whole words");
}
TEST_F(OwnSections, two_versions_of_the_program_are_refused) {
  expect_refused({{"varve_program_2", {empty_struct()}}, {"varve_program_1", {empty_struct()}}},
                 "not exactly one record about the program");
}

TEST_F(OwnSections, required_records_that_no_loader_takes_are_refused) {
  expect_refused({{"varve_no_residue", {zeros(8)}}}, "is required");
}
TEST_F(OwnSections, flags_and_records_that_a_start_ignores_load) {
  expect_loaded({{"varve_program_2", {empty_struct()}},
                 {"varve_answers", {zeros(48)}, kSectionCanonical},
                 {"varve_large_replies", {zeros(8)}},
                 {"varve_checksum_0_0", {zeros(3)}, kSectionCanonical},
                 {"varve_no_residue", {}}});
}

}  // namespace
}  // namespace varve::any_data
