// Images whose digests hold, and whose records the loader would refuse.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "fsimage/image_names.h"
#include "tests/library/any_data/program.h"
#include "tests/library/any_data/site.h"
#include "tools/repair/backup_verify.h"

namespace varve::any_data {
namespace {

using ::testing::HasSubstr;

MessageBytes put_id(std::int64_t id) {
  return make_message<Operation>([id](auto made) { made.initRecord().setId(id); });
}

Task<Result<void>> verify_images(JournalConsole& console) {
  co_await image_verify(console);
  co_return ok();
}

// It is no function of the record alone.
std::int64_t falling_key(Record::Reader /*record*/) {
  static std::int64_t last = 0;
  return --last;
}

TEST(ReadBack, R115_a_record_that_would_not_load_fails_the_checkpoint) {
  struct Careless final : Program {
    RecordMap<Record, falling_key> odd{*this, "odd"};
    Reply apply(TxId, Operation::Reader operation) override {
      odd.put(operation.getRecord());
      return {};
    }
  } state;
  Site site;
  const auto leader = site.leader(state);
  for (const int id : {1, 2}) must(site.commit(*leader, put_id(id)));
  const Result<TxId> image = site.checkpoint(*leader);
  ASSERT_FALSE(image);
  EXPECT_THAT(image.error().text(), HasSubstr("section odd would not load"));
  EXPECT_EQ(leader->replica().status().background.at(0).state, BackgroundWork::State::kFailing);
  for (const std::string& name : leader->machine().disk().list("/rm/images"))
    EXPECT_FALSE(parse_image_name(name)) << name;
}

class EditedImage : public ::testing::Test {
 protected:
  // /edited becomes a backup without a log. Its image has the ids 1 and 2 before the edit of 1.
  void edit(const nlohmann::json& patch) {
    const auto leader = site_.leader(state_);
    for (const int id : {1, 2}) must(site_.commit(*leader, put_id(id)));
    txid_ = site_.checkpoint(*leader).value();
    std::string text;
    for (const std::string& line :
         testing::Printed{.out = site_.exported("image", Site::address())}.lines()) {
      nlohmann::json entry = nlohmann::json::parse(line);
      if (entry.contains("record") && entry["record"]["id"] == 1) entry.merge_patch(patch);
      text += entry.dump() + "\n";
    }
    site_.disk().add_directory("/edited");
    site_.disk().add_directory("/edited/journal");
    site_.import_into("/edited/images", "image", text);
  }

  Program state_;
  Site site_;
  TxId txid_;
};

TEST_F(EditedImage, whose_keys_are_out_of_order_loads) {
  edit({{"record", {{"id", 4}}}});
  must(site_.restore("/edited", txid_));
  site_.open_restored(state_);
  EXPECT_EQ(state_.ids.size(), 2U);
  EXPECT_TRUE(state_.ids.contains(2) && state_.ids.contains(4));
}

TEST_F(EditedImage, with_a_key_twice_is_beyond_the_tools_and_the_loader_names_the_key) {
  edit({{"record", {{"id", 2}}}});
  EXPECT_THAT(site_.run(verify_images, "/edited/images").out, HasSubstr("distinct keys"));
  EXPECT_THAT(site_.restore("/edited", txid_).problems, HasSubstr("distinct keys"));
  EXPECT_THAT([&] { site_.open_restored(state_); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("the key \"2\" twice")));
}

TEST_F(EditedImage, with_a_record_that_is_not_canonical_is_refused_by_each_tool) {
  edit({{"layout", "plain"}});
  const auto verify = [](JournalConsole& console) { return verify_backup(console, "/edited", ""); };
  for (const testing::Printed& printed : {site_.run(verify_images, "/edited/images"),
                                          site_.run(verify), site_.restore("/edited", txid_)}) {
    EXPECT_EQ(printed.exit_status, 1);
    EXPECT_THAT(printed.problems, HasSubstr("is not in canonical form"));
  }
}

}  // namespace
}  // namespace varve::any_data
