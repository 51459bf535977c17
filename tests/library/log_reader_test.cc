// Committed transactions for programs outside of the resource manager.
#include "varve/log_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "tests/library/embedded_quorum.h"
#include "tests/library/ledger_machine.h"
#include "varve/engine.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

// On each kind of journal.
class LogReaderTest : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    const bool on_nodes = GetParam() == "quorum";
    if (on_nodes) quorum_.start(directory_);
    journal_ = on_nodes ? quorum_.url() : GetParam() + "://" + directory_.path("journal");
  }
  // A writer that commits so many, and ends.
  void write(unsigned count, Options options = {}) {
    LedgerMachine state;
    options.journal = journal_;
    options.create_if_missing = true;
    options.image_directory = directory_.path("images");
    auto engine = Engine::open(options, state);
    ASSERT_TRUE(engine) << engine.error().text();
    for (unsigned i = 0; i < count; ++i) {
      written_.push_back("transaction " + std::to_string(written_.size()));
      const auto done = (*engine)->submit(as_bytes(written_.back())).get();
      ASSERT_TRUE(done) << done.error().text();
    }
    ASSERT_TRUE((*engine)->close());
  }
  std::unique_ptr<LogReader> open(const std::string& token = "", TxId from = {}) {
    LogReaderOptions options;
    options.journal = journal_;
    options.token = token;
    options.from = from;
    auto reader = LogReader::open(options);
    EXPECT_TRUE(reader) << reader.error().text();
    return reader ? std::move(*reader) : nullptr;
  }
  // Reads so many.
  void read(LogReader& reader, std::size_t count) {
    for (std::size_t got = 0; got < count;) {
      const auto entries = reader.next(seconds(10));
      ASSERT_TRUE(entries) << entries.error().text();
      ASSERT_FALSE(entries->empty()) << got << " of " << count;
      for (const LogEntry& entry : *entries) {
        EXPECT_LT(last_, entry.txid);
        EXPECT_GT(entry.wall_us, 0u);
        last_ = entry.txid;
        read_.emplace_back(as_text(entry.transaction));
      }
      got += entries->size();
    }
  }

  TempDirectory directory_;
  EmbeddedQuorum quorum_;
  std::string journal_;
  std::vector<std::string> written_;
  std::vector<std::string> read_;
  TxId last_;
};

TEST_P(LogReaderTest, gives_each_transaction_once_across_writers_and_readers) {
  write(50);
  std::string token;
  {
    const auto reader = open();
    ASSERT_NE(reader, nullptr);
    EXPECT_EQ(reader->token(), "");
    read(*reader, 50);
    const auto none = reader->next(milliseconds(20));
    ASSERT_TRUE(none) << none.error().text();
    EXPECT_TRUE(none->empty());
    write(50);
    read(*reader, 50);
    token = reader->token();
  }
  write(50);
  const auto again = open(token);
  ASSERT_NE(again, nullptr);
  EXPECT_EQ(again->token(), token);
  read(*again, 50);
  EXPECT_EQ(read_, written_);
}

TEST_P(LogReaderTest, leaves_out_what_is_not_wanted) {
  write(20);
  const auto all = open();
  ASSERT_NE(all, nullptr);
  read(*all, 20);
  const TxId last = std::exchange(last_, TxId{});
  read_.clear();
  const auto reader = open("", last);
  ASSERT_NE(reader, nullptr);
  read(*reader, 1);
  EXPECT_EQ(read_, std::vector<std::string>{written_.back()});
}

TEST_P(LogReaderTest, reads_no_segment_before_that_of_its_first_txid) {
  Options small;
  small.segment_transactions_max = 4;
  write(15, small);
  read(*open(), 15);
  const TxId last = std::exchange(last_, TxId{});
  int damaged = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_.path())) {
    if (!entry.path().filename().string().starts_with("edits_0000000000000000001")) continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    std::string head(std::min<std::uintmax_t>(entry.file_size(), 1 << 20), 0);
    file.read(head.data(), std::ssize(head));
    const std::size_t at = head.find(written_.front());
    if (at == std::string::npos) continue;
    file.seekp(static_cast<std::streamoff>(at)).put('?');
    ++damaged;
  }
  ASSERT_GT(damaged, 0);
  const auto reader = open("", last);
  ASSERT_NE(reader, nullptr);
  read(*reader, 1);
  EXPECT_EQ(read_.back(), written_.back());
}

TEST_P(LogReaderTest, fails_when_its_first_txid_is_purged) {
  LedgerMachine state;
  Options options;
  options.journal = journal_;
  options.create_if_missing = true;
  options.image_directory = directory_.path("images");
  options.segment_transactions_max = 2;
  options.extra_transactions_kept = 0;
  const auto engine = Engine::open(options, state).value();
  std::vector<TxId> txids;
  for (int i = 0; i < 8; ++i) {
    txids.push_back(engine->submit(as_bytes("one")).get().value().txid);
    ASSERT_TRUE(engine->checkpoint());
  }
  ASSERT_TRUE(engine->close());
  const auto late = open("", txids.front());
  ASSERT_NE(late, nullptr);
  for (int call = 0; call < 2; ++call) {
    const auto entries = late->next(seconds(10));
    ASSERT_FALSE(entries);
    EXPECT_EQ(entries.error().code(), ErrorCode::kNotFound);
    EXPECT_THAT(entries.error().text(), HasSubstr("are purged"));
  }
  read(*open("", txids.back()), 1);
  EXPECT_TRUE(open()->next(seconds(10))) << "without `from`, any start will do";
}

TEST_P(LogReaderTest, R170_gives_a_repeat_once_and_no_transaction_that_is_skipped_later) {
  LedgerMachine state;
  state.poison = "poison";
  Options options;
  options.journal = journal_;
  options.create_if_missing = true;
  options.image_directory = directory_.path("images");
  auto engine = Engine::open(options, state).value();
  const SubmissionId id{{Uuid{1, 2}, TxId{}}, 1};
  for (int copy = 0; copy < 2; ++copy) ASSERT_TRUE(engine->submit(id, as_bytes("once")).get());
  ASSERT_FALSE(engine->submit(as_bytes("poison")).get());
  engine.reset();
  const auto early = open();
  ASSERT_NE(early, nullptr);
  for (const LogEntry& entry : early->next(milliseconds(300)).value())
    read_.emplace_back(as_text(entry.transaction));

  engine = Engine::open(options, state).value();
  ASSERT_TRUE(engine->submit(as_bytes("after")).get());
  ASSERT_TRUE(engine->close());
  read(*early, 2 - read_.size());
  EXPECT_THAT(read_, ::testing::ElementsAre("once", "after"));
  EXPECT_THAT(early->skipped(), ::testing::IsEmpty());
}

TEST_P(LogReaderTest, R170_a_reader_that_resumes_within_a_term_waits_for_the_leader_too) {
  LedgerMachine state;
  state.poison = "poison";
  Options options;
  options.journal = journal_;
  options.create_if_missing = true;
  options.image_directory = directory_.path("images");
  auto engine = Engine::open(options, state).value();
  ASSERT_TRUE(engine->submit(as_bytes("first")).get());
  const auto early = open();
  ASSERT_NE(early, nullptr);
  read(*early, 1);
  const auto resumed = open(early->token());
  ASSERT_NE(resumed, nullptr);
  ASSERT_FALSE(engine->submit(as_bytes("poison")).get());
  engine.reset();
  EXPECT_TRUE(resumed->next(milliseconds(500)).value().empty());
}

TEST_P(LogReaderTest, R89_tells_of_the_skip_of_an_operator) {
  write(2);
  const auto early = open();
  ASSERT_NE(early, nullptr);
  read(*early, 2);
  LedgerMachine state;
  state.poison = written_.back();
  Options options;
  options.journal = journal_;
  options.image_directory = directory_.path("other images");
  options.skip_transaction = last_;
  ASSERT_TRUE(Engine::open(options, state).value()->close());
  ASSERT_TRUE(early->next(seconds(10)));
  EXPECT_EQ(early->skipped(), std::vector{options.skip_transaction});

  const auto late = open();
  ASSERT_NE(late, nullptr);
  EXPECT_EQ(late->next(seconds(10)).value().size(), 1U);
  EXPECT_TRUE(late->next(milliseconds(300)).value().empty());
  EXPECT_THAT(late->skipped(), ::testing::IsEmpty());
}

TEST_P(LogReaderTest, notices_that_a_token_is_of_another_history) {
  write(20);
  const auto reader = open();
  ASSERT_NE(reader, nullptr);
  read(*reader, 20);
  std::string token = reader->token();
  token.back() = token.back() == '0' ? '1' : '0';  // of the digest
  const auto other = open(token);
  ASSERT_NE(other, nullptr);
  write(1);
  const auto entries = other->next(seconds(20));
  ASSERT_FALSE(entries);
  EXPECT_EQ(entries.error().code(), ErrorCode::kDamaged) << entries.error().text();
}

INSTANTIATE_TEST_SUITE_P(Journals, LogReaderTest, ::testing::Values("quorum", "shared", "file"),
                         [](const auto& test) { return test.param; });

TEST(LogReaderOptionsTest, are_checked) {
  LogReaderOptions options;
  options.journal = "ftp:///tmp/x";
  EXPECT_THAT(LogReader::open(options).error().text(), HasSubstr("unknown kind"));
  options.journal = "shared:///tmp/x";
  for (const char* token : {"x", "1-2-3-4", "00000000000000010000000000000001-1-1-",
                            "00000000000000010000000000000001-1-1-"
                            "00000000000000010000000000000001-1"}) {
    options.token = token;
    EXPECT_THAT(LogReader::open(options).error().text(), HasSubstr("LogReaderOptions::token"));
  }
}

}  // namespace
}  // namespace varve
