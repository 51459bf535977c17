// The memory of a state follows its records: docs/reference/performance.md, "Memory".
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>
#include <string>

#include "library/records/map_set.h"
#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"
#include "varve/record_value.h"

namespace varve {
namespace {

class RecordMemory : public ::testing::Test, public RecordState<warehouse::Change> {
 protected:
  using Item = warehouse::Item;

  using RecordState::apply;
  Reply apply(TxId /*txid*/, warehouse::Change::Reader /*change*/) override {
    script_();
    peak_ = std::max(peak_, held());
    return {};
  }
  void run(std::function<void()> script) {
    script_ = std::move(script);
    apply(TxId{1}, make_message<warehouse::Change>([](auto) {}).bytes());
    const detail::MapUsage now = detail::MapSet::of(*this).usage();
    rule_ = std::max<std::size_t>(rule_, (now.record_bytes + (50 * now.records)) * 11 / 10);
  }
  void put(std::uint64_t id, std::size_t bytes) {
    items_.put({}, [&](Item::Builder item) {
      item.setId(id);
      item.setName(std::string(bytes, 'x'));
    });
  }
  std::size_t held() const { return std::max(detail::mapped_bytes_of_maps(), before_) - before_; }
  void expect_the_rule() const { EXPECT_LE(peak_, (rule_ * 3 / 2) + (2U << 20)) << rule_; }

  RecordMap<Item, &Item::Reader::getId> items_{*this, "items"};
  RecordIndex<decltype(items_), &Item::Reader::getCount> by_count_{items_};
  RecordValue<Item> value_{*this, "value"};
  std::mt19937_64 random_{items_.size()};

 private:
  const std::size_t before_ = detail::mapped_bytes_of_maps();
  std::size_t peak_ = 0;
  std::size_t rule_ = 0;
  std::function<void()> script_;
};

TEST_F(RecordMemory, jobs_grow_and_some_finish) {
  std::vector<bool> is_done(4000);
  for (std::size_t round = 1; round <= 40; ++round)
    run([&] {
      for (std::uint64_t id = 0; id < is_done.size(); ++id) {
        if (!is_done[id]) put(id, 48 * round);
        if (random_() % 50 == 0) is_done[id] = true;
      }
    });
  expect_the_rule();
}

TEST_F(RecordMemory, few_records_of_each_size_survive) {
  for (std::uint64_t round = 0; round < 8; ++round) {
    run([&] {
      for (std::uint64_t i = 0; i < 5000; ++i) put((round * 5000) + i, 1000 - (70 * round));
    });
    run([&] {
      for (std::uint64_t i = 0; i < 5000; ++i)
        if (random_() % 100 != 0) items_.erase((round * 5000) + i);
    });
  }
  expect_the_rule();
}

TEST_F(RecordMemory, records_of_any_size_return_their_memory) {
  for (int round = 0; round < 3; ++round)
    run([&] {
      for (std::uint64_t id = 0; id < 90; ++id) put(id, 30U << (random_() % 18));
    });
  expect_the_rule();
  run([&] {
    for (std::uint64_t id = 0; id < 90; ++id) items_.erase(id);
  });
  EXPECT_LE(held(), 3U << 20);
}

TEST_F(RecordMemory, a_transaction_keeps_no_copy_that_no_reader_sees) {
  run([&] { put(1, 80'000), value_.set(*items_.find(1)); });
  run([&] {
    const Item::Reader first = *items_.find(1);
    const Item::Reader first_value = value_.get();
    for (int count = 1; count <= 300; ++count) {
      const auto raise = [count](Item::Builder item) { item.setCount(count); };
      EXPECT_TRUE(items_.contains(1) && items_.change(1, raise));
      value_.change(raise);
      put(2, 80'000 + (8 * count));
    }
    EXPECT_EQ(first.getCount() + first_value.getCount(), 0);
  });
  expect_the_rule();
}

TEST_F(RecordMemory, a_transaction_that_clears_often_keeps_one_tree) {
  run([&] {
    for (int turn = 0; turn < 300; ++turn) items_.clear(), put(1, 80'000);
  });
  expect_the_rule();
}

TEST_F(RecordMemory, each_way_to_a_reader_keeps_its_copy) {
  const std::vector<std::function<Item::Reader()>> ways{
      [&] { return *items_.find(1); }, [&] { return *items_.begin(); },
      [&] { return *items_.from(1).begin(); }, [&] { return *items_.all().begin(); },
      [&] { return *by_count_.begin(); }};
  run([&] {
    put(1, 100);
    std::vector<Item::Reader> readers;
    for (const auto& way : ways) {
      readers.push_back(way());
      items_.change(1, [](Item::Builder item) { item.setCount(item.getCount() + 1); });
    }
    for (int count = 0; count < std::ssize(readers); ++count)
      EXPECT_EQ(readers[count].getCount(), count);
  });
}

// The first changes keep the old copies, and the later changes rewrite the entries of the index.
TEST_F(RecordMemory, the_old_copies_that_long_keys_point_into_have_a_bound) {
  RecordMap<Item, &Item::Reader::getName> names(*this, "names");
  const RecordIndex<decltype(names), &Item::Reader::getPrice> by_price(names);
  constexpr int kRecords = 40'000;
  const auto name = [](int number) { return std::string(300, 'n') + std::to_string(number); };
  const auto each = [&](const auto& step) {
    for (int number = 0; number < kRecords; ++number) run([&] { step(name(number)); });
  };
  each([&](const std::string& key) {
    names.put({}, [&](Item::Builder item) { item.setName(key), item.setPrice("a long price"); });
  });
  const std::size_t before = held();
  each([&](const std::string& key) {
    names.change(key, [](Item::Builder item) { item.initLabels(0); });
  });
  EXPECT_LT(held(), (before * 11 / 10) + (3U << 20));
  EXPECT_EQ(std::ranges::count_if(by_price.equal_to("a long price"), &Item::Reader::hasLabels),
            kRecords);
  each([&](const std::string& key) { names.erase(key); });
  EXPECT_EQ(by_price.size(), 0U);
  EXPECT_LE(held(), 3U << 20);
}

TEST_F(RecordMemory, a_reader_of_a_kept_copy_outlives_its_erased_key) {
  RecordMap<Item, &Item::Reader::getName> names(*this, "names");
  const RecordIndex<decltype(names), &Item::Reader::getCount> by_count(names);
  const std::string key(40, 'n');
  run([&] {
    names.put({}, [&](Item::Builder item) { item.setName(key); });
    const Item::Reader first = *names.find(key);
    names.change(key, [](Item::Builder item) { item.setCount(1); });
    names.erase(key);
    for (int i = 0; i < 2000; ++i)
      names.put({}, [&](Item::Builder item) { item.setName(std::to_string(i) + key.substr(4)); });
    EXPECT_EQ(first.getName(), key.c_str());
  });
}

TEST_F(RecordMemory, the_sizes_of_a_map_follow_each_change_and_a_load) {
  const auto sizes = [this] {
    const detail::MapUsage usage = detail::MapSet::of(*this).usage();
    return std::pair(usage.records, usage.record_bytes);
  };
  run([&] { put(1, 100), put(2, 100), put(2, 1000), put(3, 5), items_.erase(3); });
  const std::pair<std::uint64_t, std::uint64_t> both(
      2,
      MessageBytes(*items_.find(1)).bytes().size() + MessageBytes(*items_.find(2)).bytes().size());
  EXPECT_EQ(sizes(), both);
  const auto image = varve::save(*this);
  run([&] { items_.clear(); });
  EXPECT_EQ(sizes().second, 0U);
  ASSERT_TRUE(varve::load(*this, image));
  EXPECT_EQ(sizes(), both);
}

}  // namespace
}  // namespace varve
