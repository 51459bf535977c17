// Text keys, wherever their bytes lie: each map must equal a std::map.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "library/records/key_slots.h"
#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

using KeyedItem = warehouse::Item;

std::string_view tail_or_constant(KeyedItem::Reader item) {
  const std::string_view name(item.getName().cStr(), item.getName().size());
  return name.size() < 3 ? "short" : name.substr(1);
}
std::string computed_key(KeyedItem::Reader item) {
  return "a key that no record has within it: " + detail::whole_text(item.getName());
}

template <auto key_of>
struct KeyedItems : RecordState<KeyedItem> {
  Reply apply(TxId /*txid*/, KeyedItem::Reader /*item*/) override { return {}; }
  RecordMap<KeyedItem, key_of> items{*this, "items"};
};

using CountsByKey = std::map<std::string, unsigned>;

void expect_counts(const auto& records, const CountsByKey& model) {
  ASSERT_EQ(records.size(), model.size());
  std::size_t later = model.size();
  for (const auto& [key, count] : model) {
    ASSERT_EQ(records.find(key).value_or(KeyedItem::Reader()).getCount(), count);
    ASSERT_EQ((*records.starting_with(key).begin()).getCount(), count);
    ASSERT_EQ(records.all().after(key).size(), --later);
  }
}

template <auto key_of>
void compare_with_model(unsigned seed) {
  std::mt19937 random(seed);
  KeyedItems<key_of> state;
  CountsByKey model;
  for (unsigned count = 1; count < 8000;) {
    const auto view = state.freeze();
    const CountsByKey frozen = model;
    for (const unsigned end = count + 1000; count < end; ++count) {
      std::string name(random() % 7, 0);
      for (char& letter : name) letter = "\0a\xff"[random() % 3];
      const auto item = make_message<KeyedItem>([&](KeyedItem::Builder made) {
        made.setName({name.c_str(), name.size()});
        made.setCount(count);
      });
      const std::string key = detail::owned(std::invoke(key_of, item.template root<KeyedItem>()));
      if (random() % 8000 < count) {
        ASSERT_EQ(state.items.erase(key), model.erase(key) > 0);
      } else {
        state.items.put(item);
        model[key] = count;
      }
      (void)static_cast<StateMachine&>(state).apply(TxId{count},
                                                    item.bytes());  // frees old records
    }
    expect_counts(state.items.in(*view), frozen);
    expect_counts(state.items, model);
    ASSERT_TRUE(load(state, save(state)));
  }
}

TEST(TextKeys, are_a_field_of_their_record) {
  compare_with_model<&KeyedItem::Reader::getName>(1);
}
TEST(TextKeys, are_a_part_of_a_field_or_a_constant) {
  compare_with_model<tail_or_constant>(2);
}
TEST(TextKeys, are_computed) {
  compare_with_model<computed_key>(3);
}

TEST(TextKeys, in_their_record_have_no_copy) {
  const std::string name = "a name of the record";
  const auto item = make_message<KeyedItem>([&](KeyedItem::Builder made) { made.setName(name); });
  detail::KeyParts key = detail::parts_of_key(name);
  detail::point_into(key, item.bytes(), item.bytes());
  EXPECT_TRUE(key.parts[0].is_in_record);
  EXPECT_EQ(key.parts[0].address, item.root<KeyedItem>().getName().cStr());
}

TEST(TextKeys, have_a_compressed_section) {
  struct Sink : ImageSink {
    void add_section(SectionInfo info, std::vector<RecordProducer> /*parts*/) override {
      compresses.push_back(info.compress);
    }
    std::vector<bool> compresses;
  } sink;
  KeyedItems<&KeyedItem::Reader::getName> items;
  StateMachine& state = items;
  state.save(state.freeze(), sink);
  EXPECT_EQ(sink.compresses, std::vector{true});
}

}  // namespace
}  // namespace varve
