// A large record takes shorter ways than a small one, which must lead to the same state.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "library/records/check_record.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

using warehouse::Item;

struct LargeItems : RecordState<warehouse::Change> {
  using RecordState::apply;
  Reply apply(TxId /*txid*/, warehouse::Change::Reader change) override {
    work(change.getPutItem());
    return {};
  }

  RecordMap<Item, &Item::Reader::getId> items{*this, "items"};
  std::function<void(Item::Reader)> work;
};

void fill_large_item(Item::Builder item, std::uint64_t id) {
  item.setId(id);
  for (auto label : item.initLabels(1000)) label.setText("a label");
  item.getLabels()[0].setColour(warehouse::Colour::BLUE);
}

void change_large_item(Item::Builder item, std::uint64_t choice) {
  if (choice % 4 == 0) item.setCount(static_cast<std::int64_t>(choice % 3));
  if (choice % 4 == 1) item.setName(std::to_string(choice));
  if (choice % 4 >= 2) item.getLabels()[choice % 3].setColour(warehouse::Colour(choice % 2));
}

TEST(LargeRecords, have_canonical_bytes_and_the_checksum_of_these) {
  LargeItems state;
  std::map<std::uint64_t, std::string> model;
  std::mt19937 random(1);
  const auto step = [&](Item::Reader submitted) {
    const std::uint64_t id = submitted.getId();
    const std::uint64_t choice = random();
    const auto edit = [choice](Item::Builder item) { change_large_item(item, choice); };
    if (choice % 37 == 0) {
      state.items.clear(), model.clear();
    } else if (choice % 11 == 0) {
      state.items.erase(id), model.erase(id);
    } else if (choice % 5 == 0 || !model.contains(id)) {
      choice % 2 == 0 ? state.items.put(submitted) : state.items.put(MessageBytes(submitted));
      model[id] = MessageBytes(submitted);
    } else {
      state.items.change(id, edit);
      capnp::MallocMessageBuilder expected;
      MessageView old(as_bytes(model[id]));
      expected.setRoot(old.root<Item>());
      edit(expected.getRoot<Item>());
      model[id] = MessageBytes(expected.getRoot<Item>().asReader());
    }
  };
  state.work = [&](Item::Reader submitted) {
    const auto before = model;
    for (auto left = 1 + (random() % 4); left > 0; --left) step(submitted);
    if (random() % 4 != 0) return;
    model = before;
    throw Rollback({});
  };
  for (int turn = 0; turn < 600; ++turn) {
    const auto transaction = make_message<warehouse::Change>(
        [&](auto change) { fill_large_item(change.initPutItem(), 1 + (random() % 3)); });
    state.apply(TxId{1}, transaction.bytes());
    std::uint64_t expected = 0;
    for (const auto& [id, bytes] : model) expected += record_checksum(as_bytes(bytes));
    std::uint64_t stored = 0;
    for (const char* key : {"items/1", "items/2", "items/3"}) {
      const RecordLookup lookup = state.find_record(key).value();
      const std::optional<Bytes> record = lookup.read();
      ASSERT_EQ(lookup.checksum(), record ? record_checksum(*record) : 0) << turn;
      stored += lookup.checksum();
    }
    std::vector<PartChecksum> parts;
    state.add_checksums(parts);
    ASSERT_EQ(stored, expected) << turn;
    ASSERT_EQ(parts.at(0).value, expected) << turn;
  }
}

}  // namespace
}  // namespace varve
