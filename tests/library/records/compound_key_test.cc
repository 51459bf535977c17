// Keys of several parts point to the texts of their records, and so do the entries of indexes. Each
// map and index must equal a model, also in old views and when a change moves a text.
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"

namespace varve {
namespace {

using PartedItem = warehouse::Item;

// The price lies behind the labels.
std::pair<std::uint64_t, std::string> id_and_price(PartedItem::Reader item) {
  return {item.getId(), detail::whole_text(item.getPrice())};
}
auto price_id_and_name(PartedItem::Reader item) {
  return std::tuple(item.getPrice(), std::pair(item.getId() % 2, item.getName()));
}
// No word of the record begins with this text.
std::string_view tail_of_price(PartedItem::Reader item) {
  const std::string_view price(item.getPrice().cStr(), item.getPrice().size());
  return price.substr(std::min<std::size_t>(price.size(), 3));
}
std::int64_t few_counts(PartedItem::Reader item) {
  return item.getCount() / 1000;
}
std::optional<capnp::Text::Reader> name_if_labelled(PartedItem::Reader item) {
  return item.hasLabels() ? std::optional(item.getName()) : std::nullopt;
}

template <auto key_of>
struct PartedItems : RecordState<PartedItem> {
  Reply apply(TxId /*txid*/, PartedItem::Reader /*item*/) override { return {}; }
  RecordMap<PartedItem, key_of> items{*this, "items"};
  RecordIndex<decltype(items), &few_counts> by_count{items};
  RecordIndex<decltype(items), &name_if_labelled> by_name{items};
};

std::vector<std::int64_t> counts_in(const auto& records) {
  std::vector<std::int64_t> counts;
  for (const PartedItem::Reader item : records) counts.push_back(item.getCount());
  return counts;
}

auto owned_or_none(const auto& given) {
  return detail::owned(given);
}
template <typename Given>
std::optional<detail::OwnedKey<Given>> owned_or_none(const std::optional<Given>& given) {
  if (!given) return std::nullopt;
  return detail::owned(*given);
}

template <auto key_of, typename Key>
void expect_order(const auto& index, const std::map<Key, std::string>& model) {
  using Own = typename std::decay_t<decltype(index)>::Key;
  std::map<std::pair<Own, Key>, std::int64_t> order;
  for (const auto& [key, bytes] : model) {
    MessageView message(std::as_bytes(std::span(bytes)));
    const PartedItem::Reader item = message.template root<PartedItem>();
    if (const auto own = std::optional<Own>(owned_or_none(std::invoke(key_of, item))))
      order[{*own, key}] = item.getCount();
  }
  std::vector<std::int64_t> counts;
  for (const auto& [entry, count] : order) {
    counts.push_back(count);
    ASSERT_EQ(index.all().after(entry).size(), order.size() - counts.size());
  }
  EXPECT_EQ(counts_in(index), counts);
}

MessageBytes drawn_item(std::mt19937& random, std::int64_t count) {
  const auto text = [&random] {
    constexpr std::array<std::size_t, 8> kSizes{0, 1, 8, 16, 17, 20, 60, 32'767};
    std::string letters(kSizes.at(random() % (random() % 16 == 0 ? 8 : 7)), 'p');
    if (random() % 64 == 0) letters += "beyond the largest size in a node";
    if (!letters.empty()) letters.back() = "\0ab\xff"[random() % 4];
    return letters;
  };
  return make_message<PartedItem>([&](PartedItem::Builder item) {
    item.setId(random() % 20);
    item.setCount(count);
    const std::string name = text();
    const std::string price = text();
    item.setName({name.c_str(), name.size()});
    item.setPrice({price.c_str(), price.size()});
    if (random() % 4 != 0) item.initLabels(random() % 3);
  });
}

template <auto key_of>
void compare_parts_with_model(unsigned seed) {
  std::mt19937 random(seed);
  PartedItems<key_of> state;
  std::map<typename decltype(state.items)::Key, std::string> model;
  for (std::int64_t count = 1; count < 6000;) {
    auto view = count / 1000 % 2 == 0 ? state.freeze() : nullptr;
    const auto frozen = model;
    for (const std::int64_t end = count + 1000; count < end; ++count) {
      const MessageBytes item = drawn_item(random, count);
      const auto key = detail::owned(std::invoke(key_of, item.root<PartedItem>()));
      if (random() % 4 == 0) {
        ASSERT_EQ(state.items.erase(key), model.erase(key) > 0);
      } else {
        state.items.put(item);
        model[key] = item;
      }
      (void)static_cast<StateMachine&>(state).apply(TxId{1}, item.bytes());  // frees old records
    }
    if (view != nullptr) {
      expect_order<&few_counts>(state.by_count.in(*view), frozen);
      expect_order<&name_if_labelled>(state.by_name.in(*view), frozen);
    }
    ASSERT_EQ(state.items.size(), model.size());
    for (const auto& [key, bytes] : model)
      ASSERT_EQ(std::string(MessageBytes(state.items.find(key).value())), bytes);
    expect_order<&few_counts>(state.by_count, model);
    expect_order<&name_if_labelled>(state.by_name, model);
    if (count / 1000 % 3 == 0) {
      ASSERT_TRUE(load(state, save(state)));
    }
  }
  state.items.clear();
  EXPECT_EQ(state.by_count.size(), 0U);
}

TEST(CompoundKeys, a_pair_with_a_copy_of_its_text) {
  compare_parts_with_model<&id_and_price>(1);
}
TEST(CompoundKeys, a_tuple_with_views_of_two_texts) {
  compare_parts_with_model<&price_id_and_name>(2);
}
TEST(CompoundKeys, a_text_that_only_the_map_finds_in_its_record) {
  compare_parts_with_model<&tail_of_price>(3);
}

TEST(CompoundKeys, the_map_and_its_index_keep_no_copy_of_a_long_text) {
  constexpr std::size_t kRecords = 50'000;
  const std::size_t before = detail::mapped_bytes_of_maps();
  PartedItems<&id_and_price> state;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < kRecords; ++i) {
    const MessageBytes item = make_message<PartedItem>([i](PartedItem::Builder made) {
      made.setId(i);
      made.setPrice(std::string(400, 'x'));
    });
    state.items.put(item);
    bytes += item.bytes().size();
  }
  EXPECT_LE(detail::mapped_bytes_of_maps(), before + bytes + (kRecords * 110) + (4U << 20));
  EXPECT_EQ(state.by_count.equal_to(0).size(), kRecords);
}

}  // namespace
}  // namespace varve
