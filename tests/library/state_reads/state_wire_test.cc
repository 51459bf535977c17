// The cursor and the messages of library/wire/state_wire.h, with bytes that are cut or changed.
#include "library/wire/state_wire.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "library/state_reads/change_cursor.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

const ChangeCursor kCursorInCopy{TxId{4}, 5, ChangeCursor::choice_of({"workers", "jobs"}), true,
                                 ChangeCursor::Copy{"jobs", "k17"}};

TEST(ChangeCursorTest, the_golden_cursor_is_read_and_is_written_again) {
  std::string golden;
  std::ifstream(source_path("tests/golden/cursor1/in-copy")) >> golden;
  EXPECT_EQ(kCursorInCopy.text(), golden);
  EXPECT_EQ(ChangeCursor::of_text(golden).value().text(), golden);
}

TEST(ChangeCursorTest, each_cut_and_each_changed_digit_is_refused) {
  const std::string text = kCursorInCopy.text();
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = changed[at] == '0' ? '1' : '0';
    EXPECT_FALSE(ChangeCursor::of_text(changed)) << at;
    EXPECT_FALSE(ChangeCursor::of_text(text.substr(0, at))) << at;
  }
}

TEST(ChangeCursorTest, the_order_of_the_chosen_maps_does_not_count) {
  EXPECT_EQ(ChangeCursor::choice_of({"a", "b", "a"}), ChangeCursor::choice_of({"b", "a"}));
  EXPECT_NE(ChangeCursor::choice_of({"ab"}), ChangeCursor::choice_of({"a", "b"}));
}

TEST(StateWire, a_cut_question_is_refused_and_a_changed_one_is_another_question) {
  const std::string bytes = state_wire::encode(
      {.kind = state_wire::Question::Kind::kPage, .maps = {"jobs"}, .key = "17", .limit = 5});
  EXPECT_EQ(state_wire::encode(state_wire::decode_question(bytes).value()), bytes);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_FALSE(state_wire::decode_question(bytes.substr(0, at))) << at;
    std::string changed = bytes;
    changed[at] = static_cast<char>(~changed[at]);
    const auto read = state_wire::decode_question(changed);
    EXPECT_TRUE(!read || (read->maps.size() == 1 && read->limit <= kPageRecordsMax)) << at;
  }
}

TEST(StateWire, a_cut_or_changed_answer_never_gives_more_changes) {
  FieldWriter out;
  state_wire::write_head(out, {.cursor = "c"});
  state_wire::write_transaction(out, TxId{7}, false, 8, "ann");
  state_wire::write_change(out, "jobs", {"17", "record"}, true);
  const std::string bytes = out.take();
  const auto changes_in = [](const std::string& answer) {
    std::size_t count = 0;
    for (const auto& one : state_wire::decode_changes(answer).value_or(ChangeBatch()).transactions)
      count += one.changes.size();
    return count;
  };
  EXPECT_EQ(changes_in(bytes), 1U);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_EQ(changes_in(bytes.substr(0, at)), 0U) << at;
    std::string changed = bytes;
    changed[at] = static_cast<char>(~changed[at]);
    EXPECT_LE(changes_in(changed), 1U) << at;
  }
}

}  // namespace
}  // namespace varve
