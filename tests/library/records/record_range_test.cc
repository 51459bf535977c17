// Ranges with the algorithms of C++20, and the ways in which a range narrows.
#include "varve/record_range.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <vector>

#include "library/records/map_set.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"

namespace varve {
namespace {

class RecordRanges : public ::testing::Test, public RecordState<warehouse::Change> {
 protected:
  using Item = warehouse::Item;
  using Ids = std::vector<std::uint64_t>;
  enum class Size : std::uint8_t {};

  RecordRanges() {
    for (std::uint64_t id = 1; id <= 6; ++id) put(id, static_cast<std::int64_t>(id % 3) - 1);
  }
  using RecordState::apply;
  Reply apply(TxId /*txid*/, warehouse::Change::Reader /*change*/) override { return {}; }
  void put(std::uint64_t id, std::int64_t count) {
    items_.put({}, [&](Item::Builder item) {
      item.setId(id);
      item.setCount(count);
      item.setName(std::to_string(id));
    });
  }
  static Ids ids_of(auto&& range) {
    Ids ids;
    std::ranges::transform(range, std::back_inserter(ids), &Item::Reader::getId);
    return ids;
  }
  static std::uint32_t as_small(Item::Reader item) {
    return static_cast<std::uint32_t>(item.getCount());
  }
  static std::pair<Size, std::int8_t> with_size(Item::Reader item) {
    return {static_cast<Size>(item.getId()), static_cast<std::int8_t>(item.getCount())};
  }

  RecordMap<Item, &Item::Reader::getId> items_{*this, "items"};
  RecordIndex<decltype(items_), as_small> by_small_{items_};
  RecordIndex<decltype(items_), with_size> by_size_{items_};

  // A second pass over a live map would meet other records than the first.
  static_assert(!std::ranges::forward_range<decltype(items_)> &&
                !std::ranges::forward_range<const decltype(by_small_)> &&
                !std::ranges::forward_range<decltype(items_.from(1))> &&
                !std::ranges::sized_range<const decltype(items_)> &&
                !std::ranges::sized_range<decltype(by_small_.from(1).first(1))> &&
                std::ranges::forward_range<decltype(items_)::All> &&
                !std::ranges::forward_range<decltype(items_)::Ranged> &&
                std::ranges::borrowed_range<decltype(items_)::Ranged>);
  // A program may recurse in a loop over a range, so the range must stay small.
  static_assert(sizeof(decltype(items_)::Ranged) + sizeof(decltype(items_)::Ranged::Iterator) <=
                800);
};

TEST_F(RecordRanges, algorithms_and_views_take_a_map_an_index_and_a_range) {
  const auto is_even = [](Item::Reader item) { return item.getId() % 2 == 0; };
  const auto view = freeze();
  EXPECT_EQ(std::ranges::count_if(items_, is_even), 3);
  EXPECT_EQ(std::ranges::count_if(by_small_.in(*view).equal_to(0), is_even), 1);
  EXPECT_EQ((*std::ranges::find_if(items_.all().reversed(), is_even)).getId(), 6U);
  EXPECT_EQ((*std::ranges::max_element(items_.in(*view), {}, &Item::Reader::getCount)).getId(), 2U);
  EXPECT_EQ(std::ranges::distance(items_.from(3)), 4);
  EXPECT_EQ(ids_of(items_.all().after(2) | std::views::filter(is_even)), Ids({4, 6}));
  EXPECT_EQ(ids_of(items_ | std::views::drop(1) | std::views::take(2)), Ids({2, 3}));
  EXPECT_EQ(std::ranges::max(items_, {}, &Item::Reader::getCount).getId(), 2U);
  const auto names = std::views::transform(&Item::Reader::getName) | std::views::take(2);
  EXPECT_EQ((items_ | names | std::ranges::to<std::vector>()).size(), 2U);
  EXPECT_EQ((by_small_.from(1) | names | std::ranges::to<std::vector>()).size(), 2U);
}

TEST_F(RecordRanges, a_loop_may_erase_through_each_view) {
  Ids seen;
  for (const Item::Reader item : items_ | std::views::take(6)) {
    seen.push_back(item.getId());
    items_.erase(item.getId() + 1);
  }
  EXPECT_EQ(seen, Ids({1, 3, 5}));
  auto odd = items_ | std::views::filter([](Item::Reader item) { return item.getId() % 2 == 1; });
  EXPECT_EQ(ids_of(odd), seen);
  items_.erase(1);
  EXPECT_EQ(ids_of(odd), Ids({3, 5}));
  for (std::uint64_t id = 1; id <= 7; ++id) put(id, 0);
  for (const auto chunk : by_small_ | std::views::chunk(2))
    for (const Item::Reader item : chunk) items_.erase(item.getId());
  EXPECT_TRUE(items_.empty());
}

TEST_F(RecordRanges, an_index_begins_at_a_key) {
  EXPECT_EQ(ids_of(by_small_.from(1)), Ids({2, 5, 3, 6}));
  EXPECT_EQ(ids_of(by_small_.from(2).first(1)), Ids({3}));
  EXPECT_EQ(ids_of(by_small_.in(*freeze()).from(1).reversed()), Ids({6, 3, 5, 2}));
  EXPECT_EQ(ids_of(by_small_.from(0).after({1, 2})), Ids({5, 3, 6}));
  EXPECT_EQ(ids_of(by_size_.from(5)), Ids({5, 6}));
  EXPECT_EQ(ids_of(by_size_.from({Size{4}, 1})), Ids({5, 6}));
  EXPECT_TRUE(by_size_.from(7).empty());
  Ids seen;
  for (const Item::Reader item : by_small_.from(1)) {
    seen.push_back(item.getId());
    put(5, 0);  // leaves the range
    put(3, 9);
  }
  EXPECT_EQ(seen, Ids({2, 3, 6}));
}

TEST_F(RecordRanges, a_long_range_of_an_index_has_each_record_in_both_directions) {
  Ids expected;
  for (std::uint64_t id = 10; id < 5000; ++id) {
    put(id, id % 7 == 0 ? 5 : 6);
    if (id % 7 == 0) expected.push_back(id);
  }
  EXPECT_EQ(ids_of(by_small_.equal_to(5)), expected);
  EXPECT_EQ(ids_of(by_small_.equal_to(5).first(18)), Ids(expected.begin(), expected.begin() + 18));
  EXPECT_EQ(ids_of(by_small_.equal_to(5).reversed()), Ids(expected.rbegin(), expected.rend()));
  // The loop has found the next records already, and must see their changes all the same.
  for (const Item::Reader item : by_small_.equal_to(5)) {
    EXPECT_EQ(item.getPrice().size(), item.getId() > 140 ? 3U : 0U) << item.getId();
    if (item.getId() >= 140)
      items_.change(item.getId() + 7, [](Item::Builder next) { next.setPrice("new"); });
  }
}

TEST_F(RecordRanges, an_iterator_at_the_end_has_no_record) {
  EXPECT_THROW(*items_.from(7).begin(), std::logic_error);
  EXPECT_THROW(*items_.equal_to(7).begin(), std::logic_error);
}

TEST_F(RecordRanges, one_call_copies_a_range_into_a_list) {
  const auto made = make_message<warehouse::Listing>([&](warehouse::Listing::Builder listing) {
    copy_to_list(items_.all().reversed().first(2), listing,
                 &warehouse::Listing::Builder::initItems);
    copy_to_list(items_ | std::views::filter([](Item::Reader item) { return item.getId() < 3; }) |
                     std::views::transform(&Item::Reader::getName),
                 listing, &warehouse::Listing::Builder::initNames);
  });
  const auto listing = made.root<warehouse::Listing>();
  ASSERT_EQ(listing.getItems().size(), 2U);
  EXPECT_EQ(listing.getItems()[1].getId(), 5U);
  ASSERT_EQ(listing.getNames().size(), 2U);
  EXPECT_STREQ(listing.getNames()[1].cStr(), "2");
}

TEST_F(RecordRanges, a_second_first_or_after_only_narrows) {
  EXPECT_EQ(ids_of(items_.all().first(2).first(5)), Ids({1, 2}));
  EXPECT_EQ(ids_of(items_.all().first(5).first(2)), Ids({1, 2}));
  EXPECT_TRUE(items_.all().first(2).first(6).has_more());
  EXPECT_EQ(ids_of(items_.all().after(4).after(1)), Ids({5, 6}));
  EXPECT_EQ(ids_of(items_.all().after(1).after(4)), Ids({5, 6}));
  EXPECT_EQ(ids_of(items_.all().reversed().after(3).after(6)), Ids({2, 1}));
}

TEST_F(RecordRanges, a_number_that_the_key_cannot_hold_matches_nothing) {
  EXPECT_EQ(ids_of(by_small_.equal_to(1ULL)), Ids({2, 5}));
  EXPECT_EQ(ids_of(by_small_.equal_to(1.0)), Ids({2, 5}));
  EXPECT_EQ(ids_of(by_small_.equal_to(UINT32_MAX)), Ids({3, 6}));
  EXPECT_EQ(ids_of(by_size_.equal_to(3, -1)), Ids({3}));
  EXPECT_TRUE(by_small_.equal_to((1ULL << 32U) + 1).empty());
  EXPECT_TRUE(by_small_.equal_to(-1).empty());
  for (const double odd : {1.5, 1e30, -1.0, std::nan("")})
    EXPECT_TRUE(by_small_.equal_to(odd).empty()) << odd;
  EXPECT_TRUE(by_size_.equal_to(259).empty());
  EXPECT_FALSE(by_size_.equal_to(3, 255).reversed().first(0).has_more());
}

TEST_F(RecordRanges, R151_a_page_that_turns_after_its_key_throws) {
  const auto view = freeze();
  auto all = items_.in(*view).all();
  EXPECT_EQ(ids_of(all.reversed().after(4).first(2)), Ids({3, 2}));
  EXPECT_EQ(ids_of(all.reversed().until(1).after(4).first(5)), Ids({3, 2}));
  EXPECT_EQ(ids_of(all.reversed().until(2).first(2)), Ids({6, 5}));
  all = all.after(2);  // the compiler does not see the order of the calls
  EXPECT_THROW(ids_of(all.reversed().first(2)), std::logic_error);
}

}  // namespace
}  // namespace varve
