// What is remembered of numbered transactions: protocol R43.
#include "library/state/submit/client_table.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "tests/library/records/memory_image.h"

namespace varve {
namespace {

class ClientTableTest : public ::testing::Test {
 protected:
  static SubmissionId call(std::uint64_t client, std::uint64_t number, TxId born = TxId{0}) {
    return {{Uuid{client, 1}, born}, number};
  }
  // As a replica does with each committed transaction. Returns what the submitter hears.
  Result<Committed> take(ClientTable& table, const SubmissionId& id, const std::string& data = "") {
    last_ = last_.next();
    if (auto answer = table.answer(id)) return *answer;
    table.note(id, last_, {last_.value, data}, {});
    return Committed{last_, {last_.value, data}};
  }
  Result<Committed> take(const SubmissionId& id, const std::string& data = "") {
    return take(table_, id, data);
  }
  ErrorCode refusal(const SubmissionId& id) {
    const Result<Committed> answer = take(id);
    EXPECT_FALSE(answer) << answer->txid.value;
    return answer ? ErrorCode::kIo : answer.error().code();
  }
  static void move_through_an_image(ClientTable& from, ClientTable& to) {
    MemorySink sink;
    ClientTable::save(from.freeze(), sink);
    const MemoryImage image = sink.produce(1 << 12);
    MemorySource source(image);
    to.load(source);
    ASSERT_TRUE(source.feed());
    const Result<void> loaded = to.finish_load();
    ASSERT_TRUE(loaded) << loaded.error().text();
  }

  ClientTable table_;
  TxId last_;
};

TEST_F(ClientTableTest, a_transaction_takes_effect_once_and_is_answered_as_often_as_it_comes) {
  const Result<Committed> first = take(call(1, 1), "made job 7");
  for (int i = 0; i < 3; ++i) {
    const Result<Committed> again = take(call(1, 1), "another answer");
    ASSERT_TRUE(again);
    EXPECT_EQ(again->txid, first->txid);
    EXPECT_EQ(again->reply.code, first->reply.code);
    EXPECT_EQ(again->reply.data, "made job 7");
  }
}

TEST_F(ClientTableTest, there_is_no_gap_in_what_takes_effect) {
  EXPECT_EQ(refusal(call(1, 2)), ErrorCode::kOutOfOrder) << "the first one is missing";
  ASSERT_TRUE(take(call(1, 1)));
  EXPECT_EQ(refusal(call(1, 3)), ErrorCode::kOutOfOrder);
  ASSERT_TRUE(take(call(1, 2)));
  ASSERT_TRUE(take(call(1, 3)));
}

TEST_F(ClientTableTest, the_last_64_answers_are_kept_whole) {
  const std::string large(kRepeatedDataBytesMax + 1, 'x');
  for (std::uint64_t number = 1; number <= 100; ++number)
    ASSERT_TRUE(take(call(1, number), number == 99 ? large : "small"));
  EXPECT_EQ(refusal(call(1, 36)), ErrorCode::kExpired);
  EXPECT_EQ(take(call(1, 37))->reply.data, "small");
  EXPECT_EQ(take(call(1, 99))->reply.data, large);
  EXPECT_EQ(take(call(1, 99))->txid, TxId{99});
}

TEST_F(ClientTableTest, a_skipped_transaction_uses_up_its_number) {
  ASSERT_TRUE(take(call(1, 1)));
  last_ = last_.next();
  table_.note_skipped(call(1, 2), last_, "a bug", {});
  EXPECT_EQ(refusal(call(1, 2)), ErrorCode::kRefused);
  EXPECT_TRUE(take(call(1, 3)));
}

// History 12: a client repeats its number 1 after a month.
TEST_F(ClientTableTest, history_12_a_forgotten_client_is_refused_and_never_served_twice) {
  ASSERT_TRUE(take(call(1, 1)));
  ASSERT_TRUE(take(call(2, 1)));
  for (std::uint64_t client = 3; client <= kClientsMax + 1; ++client)
    ASSERT_TRUE(take(call(client, 1, last_)));
  EXPECT_EQ(table_.clients(), kClientsMax);
  EXPECT_EQ(table_.floor(), TxId{1});
  EXPECT_EQ(refusal(call(1, 1)), ErrorCode::kExpired);
  EXPECT_EQ(take(call(2, 1))->txid, TxId{2}) << "it submitted later, and is remembered";
  ASSERT_TRUE(take(call(1'000'000, 1, last_))) << "a new client";
  EXPECT_EQ(refusal(call(2, 1)), ErrorCode::kExpired) << "an answer again does not make it younger";

  ClientTable loaded;
  move_through_an_image(table_, loaded);
  EXPECT_EQ(take(loaded, call(1, 1)).error().code(), ErrorCode::kExpired);
}

TEST_F(ClientTableTest, takes_at_most_64_mib) {
  const std::string data(kRepeatedDataBytesMax, 'x');
  for (std::uint64_t client = 1; client <= 1100; ++client)
    for (std::uint64_t number = 1; number <= kAnswersOfAClientMax; ++number)
      ASSERT_TRUE(take(call(client, number, last_), data));
  EXPECT_LT(table_.clients(), 1000u);
  EXPECT_GT(table_.clients(), 950u);
}

// Two replicas: one applies the whole log, the other begins with an image somewhere.
TEST_F(ClientTableTest, follows_from_the_log_alone) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    ClientTable whole;
    ClientTable from_image;
    last_ = TxId{0};
    const unsigned image_at = random() % 3000;
    for (unsigned i = 0; i < 3000; ++i) {
      const std::uint64_t client = 1 + random() % 20;
      const SubmissionId id = call(client, 1 + random() % 100);
      const std::string data(random() % 4 * 8, 'd');
      const TxId before = last_;
      const Result<Committed> expected = take(whole, id, data);
      if (i == image_at) move_through_an_image(whole, from_image);
      if (i <= image_at) continue;
      last_ = before;
      const Result<Committed> found = take(from_image, id, data);
      ASSERT_EQ(found.has_value(), expected.has_value()) << seed << " " << i;
      if (found) {
        ASSERT_EQ(found->txid, expected->txid);
      } else {
        ASSERT_EQ(found.error().code(), expected.error().code());
      }
    }
  }
}

TEST_F(ClientTableTest, an_image_without_numbered_transactions_has_no_section_of_it) {
  MemorySink sink;
  ClientTable::save(table_.freeze(), sink);
  EXPECT_TRUE(sink.produce(4096).empty());
}

}  // namespace
}  // namespace varve
