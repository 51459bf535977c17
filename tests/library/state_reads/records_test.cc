// The maps, one record and the pages of a map, through a Client.
#include <gmock/gmock.h>

#include "tests/library/ledger_machine.h"
#include "tests/library/state_reads/shop.h"

namespace varve::shop {
namespace {

using ::testing::ElementsAre;
using ::testing::FieldsAre;
using ::testing::HasSubstr;

class LiveRecords : public ShopTest {
 protected:
  std::vector<std::string> keys_of(PageRequest request) {
    std::vector<std::string> keys;
    do {
      const RecordPage page = client_->list_records(request).value();
      EXPECT_LE(page.records.size(), request.limit);
      for (const KeyedRecord& record : page.records) keys.push_back(record.key);
      request.after.reset();
      request.next = page.next;
    } while (!request.next.empty());
    return keys;
  }
  std::optional<std::string> json_of(const std::string& map, const std::string& key) {
    return client_->get_record(map, key, RecordForm::kJson).value().record;
  }
  void log_in() {
    ASSERT_TRUE(commit({[](Step::Builder step) {
      step.initLogin().setUser("ann");
      step.getLogin().setToken("sesame");
    }}));
  }
};

TEST_F(LiveRecords, the_maps_are_listed_with_their_sizes) {
  start();
  const TxId txid = commit({put(1, "a", true), put(2)})->txid;
  const MapList list = client_->list_maps().value();
  EXPECT_GE(list.txid, txid);
  EXPECT_THAT(list.maps,
              ElementsAre(FieldsAre("items", 2), FieldsAre("last", 1), FieldsAre("logins", 0),
                          FieldsAre("objects", 1), FieldsAre("pairs", 1), FieldsAre("tokens", 0)));
}

TEST_F(LiveRecords, a_record_is_found_by_each_kind_of_key) {
  start();
  ASSERT_TRUE(commit({put(7, "a/b", true), put(8, "c", true)}));
  const std::string seven = R"({"id":7,"name":"a/b","rank":-7})";
  const std::string eight = R"({"id":8,"name":"c","rank":-8})";
  EXPECT_EQ(json_of("items", "7"), seven);
  EXPECT_EQ(json_of("items", "9"), std::nullopt);
  EXPECT_EQ(json_of("pairs", "c/-8"), eight);
  EXPECT_EQ(json_of("pairs", R"(["a/b",-7])"), seven);
  EXPECT_EQ(json_of("last", ""), eight);
  const std::string bytes = client_->get_record("items", "7").value().record.value();
  EXPECT_EQ(MessageView(as_bytes(bytes)).root<Item>().getName(), "a/b");
}

TEST_F(LiveRecords, pages_have_each_record_once_whatever_the_keys_are) {
  start();
  ASSERT_TRUE(commit({put(1, "a/b", true), put(2, "a/b", true), put(3, "\xff[", true),
                      put(UINT64_MAX, "", true)}));
  for (const std::uint32_t limit : {1U, 2U, 4U, 5U}) {
    EXPECT_THAT(keys_of({.map = "items", .limit = limit, .form = RecordForm::kJson}),
                ElementsAre("1", "2", "3", R"("18446744073709551615")"));
    EXPECT_THAT(keys_of({.map = "pairs", .limit = limit}),
                ElementsAre("/-615", R"(["a/b",-2])", R"(["a/b",-1])", "\xff[/-3"));
    EXPECT_THAT(keys_of({.map = "objects", .limit = limit, .form = RecordForm::kJson}),
                ElementsAre("null", "null", "null", "null"));
  }
  EXPECT_THAT(keys_of({.map = "items", .after = "2", .limit = 1}),
              ElementsAre("3", "18446744073709551615"));
}

TEST_F(LiveRecords, a_page_goes_on_behind_a_record_that_is_erased) {
  start();
  ASSERT_TRUE(commit({put(1), put(2), put(3)}));
  const std::string next = client_->list_records({.map = "items", .limit = 2})->next;
  ASSERT_TRUE(commit({erase(2), erase(1)}));
  EXPECT_THAT(keys_of({.map = "items", .next = next}), ElementsAre("3"));
}

TEST_F(LiveRecords, a_record_above_the_limit_of_answers_is_read_and_ends_its_page) {
  roles_.answer_bytes_max = 1000;
  start();
  ASSERT_TRUE(commit({put(1, std::string(2U << 20, 'x')), put(2)}));
  EXPECT_EQ(client_->list_records({.map = "items"}).value().records.size(), 1U);
  EXPECT_THAT(keys_of({.map = "items"}), ElementsAre("1", "2"));
}

TEST_F(LiveRecords, C9_secrets_and_secret_keys_stay_hidden_unless_the_caller_asks) {
  start();
  log_in();
  EXPECT_EQ(json_of("logins", "ann"), R"({"user":"ann","token":"<hidden, 6 bytes>"})");
  const auto refused = client_->list_records({.map = "tokens", .form = RecordForm::kJson});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("the key of tokens is secret"));
  EXPECT_THAT(keys_of({.map = "tokens", .form = RecordForm::kJsonWithSecrets}),
              ElementsAre(R"("sesame")"));
}

TEST_F(LiveRecords, C9_the_end_of_a_page_has_no_secret) {
  start();
  const MakeStep secret = [](Step::Builder step) {
    step.initPutEverywhere().setId(2);
    step.getPutEverywhere().setPin("zzzz");
  };
  ASSERT_TRUE(commit({put(1, "a", true), secret}));
  PageRequest request{.map = "objects", .limit = 1, .form = RecordForm::kJson};
  request.next = client_->list_records(request)->next;
  EXPECT_FALSE(request.next.empty() || request.next.contains("7a7a7a7a")) << request.next;
  EXPECT_THAT(keys_of(request), ElementsAre("null"));
}

TEST_F(LiveRecords, a_page_goes_on_past_a_key_that_is_too_long_for_its_end) {
  start();
  ASSERT_TRUE(
      commit({put(1, std::string(50'000, 'a'), true), put(2, "b", true), put(3, "c", true)}));
  const RecordPage page = client_->list_records({.map = "pairs", .limit = 1}).value();
  EXPECT_EQ(page.records.size(), 2U);
  EXPECT_THAT(keys_of({.map = "pairs", .next = page.next}), ElementsAre("c/-3"));
}

TEST_F(LiveRecords, a_question_that_does_not_fit_the_state_is_refused_with_its_cause) {
  start();
  ASSERT_TRUE(commit({put(1, "a", true)}));
  const auto expect_refusal = [](const auto& result, const char* cause) {
    ASSERT_FALSE(result) << cause;
    EXPECT_EQ(result.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_THAT(result.error().text(), HasSubstr(cause));
  };
  expect_refusal(client_->get_record("item", "1"), "it has items, last");
  for (const char* key : {"", "x", "-1", "1 ", "1/2", "18446744073709551616"})
    expect_refusal(client_->get_record("items", key), "does not fit the type");
  for (const char* key : {"a", "a/2147483648", R"(["a"])", R"(["a",1,2])"})
    expect_refusal(client_->get_record("pairs", key), "does not fit the type");
  expect_refusal(client_->list_records({.map = "items", .limit = 0}), "limit");
  expect_refusal(client_->list_records({.map = "items", .limit = kPageRecordsMax + 1}), "limit");
  expect_refusal(client_->list_records({.map = "items", .next = "xyz"}), "next");
  expect_refusal(client_->list_records({.map = "items", .after = "1", .next = "6b31"}), "next");
  expect_refusal(client_->list_records({.map = "objects", .next = "72ffffffffffffffff"}),
                 "position");
}

TEST_F(LiveRecords, a_program_without_maps_says_so) {
  LedgerMachine plain;
  const auto replica = Replica::start(options_, roles_, plain).value();
  ClientOptions options;
  options.replicas = {"localhost:" + std::to_string(replica->port())};
  EXPECT_THAT(Client::open(options).value()->list_maps().error().text(), HasSubstr("no maps"));
}

}  // namespace
}  // namespace varve::shop
