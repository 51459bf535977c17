// A ChangeReader at one replica. change_rules_test.cc has the rules for several replicas.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <random>

#include "library/state_reads/state_answer.h"
#include "tests/library/state_reads/shop.h"

namespace varve::shop {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class Changes : public ShopTest {
 protected:
  using Names = std::map<std::uint64_t, std::string>;

  void follow(const std::string& cursor = "", std::vector<std::string> maps = {"items"}) {
    reader_ = ChangeReader::open(access(), {std::move(maps), cursor}).value();
  }
  // Applies one batch to the mirror.
  const ChangeBatch& step() {
    batch_ = reader_->next(60s).value();
    if (batch_.starts_over) mirror_.clear(), ++copies_;
    for (const TransactionChanges& transaction : batch_.transactions)
      for (const Change& change : transaction.changes) {
        MessageView message(as_bytes(change.record));
        const Item::Reader item = message.root<Item>();
        told_.push_back(fmt::format("{}{}={:.9}", change.is_erased ? "-" : "", change.key,
                                    item.getName().cStr()));
        mirror_[item.getId()] = item.getName();
        if (change.is_erased) mirror_.erase(item.getId());
      }
    return batch_;
  }
  // Returns the changes up to that transaction.
  std::vector<std::string> read_up_to(TxId txid) {
    while (!batch_.is_exact || batch_.txid < txid) step();
    return std::exchange(told_, {});
  }
  std::vector<std::string> changes_of(const std::vector<MakeStep>& steps) {
    return read_up_to(commit(steps).value().txid);
  }
  Names live() {
    Names names;
    const View view = replica_->view(Latest{60s}).value();
    for (const Item::Reader item : state_.items.in(*view.state()))
      names[item.getId()] = item.getName();
    return names;
  }
  void start_and_follow() {
    start();
    follow();
    step();
  }

  const MakeStep clear_ = [](Step::Builder step) { step.setClear(); };
  const MakeStep rollback_ = [](Step::Builder step) { step.setRollback(); };
  const MakeStep fail_ = [](Step::Builder step) { step.setFail(); };
  std::unique_ptr<ChangeReader> reader_;
  ChangeBatch batch_;
  Names mirror_;
  int copies_ = 0;
  std::vector<std::string> told_;
};

TEST_F(Changes, C1_a_key_appears_once_with_its_last_record) {
  start_and_follow();
  EXPECT_THAT(changes_of({put(2, "a"), put(1, "b"), put(2, "c"), put(3, "d"), erase(3)}),
              ElementsAre("1=b", "2=c"));
  EXPECT_THAT(changes_of({put(1, "e"), erase(1), erase(9)}), ElementsAre("-1=b"));
  EXPECT_LT(std::chrono::system_clock::now() - batch_.transactions.back().time, 10min);
}

TEST_F(Changes, C1_a_cleared_map_gives_an_erase_for_each_key) {
  start_and_follow();
  changes_of({put(1, "a"), put(2, "b"), put(3, "c"), put(4, "d")});
  EXPECT_THAT(changes_of({put(1, "e"), put(5, "f"), erase(4), clear_, put(2, "g"), put(6, "h"),
                          clear_, put(2, "i"), put(7, "j")}),
              UnorderedElementsAre("-1=a", "2=i", "-3=c", "-4=d", "7=j"));
}

TEST_F(Changes, C2_an_undone_transaction_gives_nothing) {
  start_and_follow();
  changes_of({put(1, "a")});
  ASSERT_TRUE(commit({put(2, "b"), clear_, rollback_}));
  ASSERT_FALSE(commit({erase(1), put(3, "c"), fail_}));
  EXPECT_THAT(changes_of({put(4, "d")}), ElementsAre("4=d"));
  EXPECT_EQ(copies_, 1);
}

TEST_F(Changes, C2_an_answer_ends_at_its_view) {
  start();
  const View view = replica_->view(Latest{60s}).value();
  const MessageBytes item = make_message<Item>([](Item::Builder) {});
  ChangeNotes notes;
  notes.set_bytes_max(1000);
  notes.add({.map = 0, .is_erased = false, .stored = {{}, item.bytes()}});
  const auto ring = std::make_shared<ChangeRing>();
  ring->set_bytes_max(1U << 20);
  for (const TxId txid : {view.txid(), TxId{view.txid().value + 1}})
    ring->add(notes, txid, 0, "", 0);
  const ReadableMaps maps{.records = &state_, .encoded = nullptr, .places = {{"items", 0}}};
  const StateRead read{.question = {.kind = state_wire::Question::Kind::kChanges},
                       .maps = maps,
                       .schema = nullptr,
                       .ring = ring,
                       .cursor = ChangeCursor()};
  const ChangeBatch batch = state_wire::decode_changes(answer_from(view, read)->data).value();
  ASSERT_EQ(batch.transactions.size(), 1U);
  EXPECT_EQ(batch.transactions[0].txid, view.txid());
}

TEST_F(Changes, only_the_chosen_maps_are_followed_and_another_choice_starts_over) {
  start();
  follow("", {"last"});
  step();
  EXPECT_THAT(changes_of({put(1, "a")}), IsEmpty());
  EXPECT_THAT(changes_of({put(2, "b", true)}), ElementsAre("0=b"));
  follow(batch_.cursor, {"items", "last"});
  EXPECT_TRUE(step().starts_over);
  EXPECT_THAT(told_, ElementsAre("1=a", "2=b", "0=b"));
}

TEST_F(Changes, C5_a_copy_beside_random_changes_is_exact_at_its_end_and_can_be_resumed) {
  start();
  const std::string padding(20'000, '.');
  for (std::uint64_t id = 0; id < 400; id += 2) ASSERT_TRUE(commit({put(id, padding)}));
  std::mt19937 random(1);  // NOLINT(*-msc51-cpp,*-msc32-c,*-random-generator-seed): it must repeat
  TxId last;
  int batches = 0;
  for (; !batch_.is_exact; ++batches) {
    follow(batch_.cursor);
    for (const TransactionChanges& one : step().transactions) EXPECT_LE(one.txid, batch_.txid);
    // One of the rounds has more changes than an answer takes.
    for (int i = 0; i < (batches == 2 ? 80 : 5); ++i)
      last =
          commit({put(random() % 400, std::to_string(random()) + padding), erase(random() % 400)})
              ->txid;
  }
  read_up_to(last);
  EXPECT_GT(batches, 5);
  EXPECT_EQ(copies_, 1);
  EXPECT_TRUE(mirror_ == live());
}

TEST_F(Changes, C4_a_reader_behind_the_ring_starts_over) {
  roles_.changes_bytes_max = 4096;
  start_and_follow();
  reader_ = nullptr;
  TxId last;
  for (std::uint64_t id = 0; id < 100; ++id) last = commit({put(id, "a"), erase(id - 3)})->txid;
  follow(batch_.cursor);
  read_up_to(last);
  EXPECT_EQ(copies_, 2);
  EXPECT_EQ(mirror_, live());
}

TEST_F(Changes, C4_a_transaction_above_the_ring_makes_the_reader_start_over) {
  roles_.changes_bytes_max = 4096;
  start_and_follow();
  changes_of({put(1, "a")});
  changes_of({erase(1), put(2, std::string(5000, 'b')), put(3, "c")});
  EXPECT_EQ(copies_, 2);
  changes_of({clear_});
  EXPECT_EQ(copies_, 3);
  EXPECT_THAT(mirror_, IsEmpty());
}

TEST_F(Changes, C4_a_restart_from_an_image_leaves_no_gap) {
  start_and_follow();
  reader_ = nullptr;
  ASSERT_TRUE(commit({put(1, "a")}));
  ASSERT_TRUE(replica_->checkpoint());
  start();
  follow(batch_.cursor);
  changes_of({put(2, "b")});
  EXPECT_EQ(copies_, 2);
  EXPECT_EQ(mirror_, live());
}

TEST_F(Changes, C4_the_cursor_of_another_journal_starts_over) {
  start_and_follow();
  changes_of({put(1, "a")});
  options_.journal += "2";
  options_.image_directory = directory_.path("other-images");
  start();
  for (std::uint64_t id = 2; id < 9; ++id) ASSERT_TRUE(commit({put(id, "b")}));
  follow(batch_.cursor);
  EXPECT_TRUE(step().starts_over);
  EXPECT_EQ(mirror_, live());
}

TEST_F(Changes, C4_a_cursor_of_another_past_at_the_same_txid_starts_over) {
  start();
  stop();
  std::filesystem::copy(directory_.path(""), copy_.path(""),
                        std::filesystem::copy_options::recursive);
  start_and_follow();
  changes_of({put(1, "lost")});
  stop();
  options_.journal = "file://" + copy_.path("journal");
  start();
  for (std::uint64_t id = 2; id < 9; ++id) ASSERT_TRUE(commit({put(id, "b")}));
  follow(batch_.cursor);
  EXPECT_TRUE(step().starts_over);
  EXPECT_EQ(mirror_, live());
}

TEST_F(Changes, a_resumed_reader_without_news_tells_where_it_is) {
  start_and_follow();
  changes_of({put(1, "a")});
  follow(batch_.cursor);
  const ChangeBatch none = reader_->next(0s).value();
  EXPECT_TRUE(none.is_exact && none.txid >= batch_.txid);
}

TEST_F(Changes, a_transaction_above_the_size_of_an_answer_is_not_split) {
  roles_.answer_bytes_max = 1000;
  start_and_follow();
  const std::string large(1U << 20, 'x');
  EXPECT_EQ(changes_of({put(1, large), put(2, large), put(3, large)}).size(), 3U);
  EXPECT_EQ(batch_.transactions.at(0).changes.size(), 3U);
}

TEST_F(Changes, a_reader_without_news_keeps_its_cursor) {
  start_and_follow();
  const ChangeBatch idle = reader_->next(0ms).value();
  EXPECT_FALSE(idle.starts_over);
  EXPECT_TRUE(idle.is_exact);
  EXPECT_THAT(idle.transactions, IsEmpty());
  follow(idle.cursor + "\r\n");
  EXPECT_THAT(changes_of({put(1, "a")}), ElementsAre("1=a"));
  EXPECT_EQ(copies_, 1);
}

TEST_F(Changes, a_broken_cursor_and_a_replica_without_a_ring_are_errors) {
  start_and_follow();
  follow(batch_.cursor.substr(2));
  EXPECT_EQ(reader_->next(60s).error().code(), ErrorCode::kInvalidArgument);
  roles_.changes_bytes_max = 0;
  start();
  follow();
  EXPECT_THAT(reader_->next(60s).error().text(), HasSubstr("changes_bytes_max"));
}

}  // namespace
}  // namespace varve::shop
