#include "varve/persistent_map.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "base/bytes.h"
#include "library/records/generations.h"

namespace varve {
namespace {

using Key = std::uint32_t;
using Model = std::map<Key, std::uint64_t>;

std::uint64_t value_of(Bytes bytes) {
  return load_as<std::uint64_t>(bytes);
}

void expect_equal(const MapView<Key, Bytes>& map, const Model& model) {
  ASSERT_EQ(map.size(), model.size());
  auto expected = model.begin();
  for (const auto& [key, value] : map) {
    ASSERT_EQ(key, expected->first);
    ASSERT_EQ(value_of(value), expected->second);
    ++expected;
  }
  ASSERT_TRUE(expected == model.end());
}

class PersistentMapTest : public testing::Test {
 protected:
  void put(Key key, std::uint64_t value) {
    map.put(key, bytes_of(value));
    model[key] = value;
  }
  void erase(Key key) { ASSERT_EQ(map.erase(key), model.erase(key) == 1); }

  struct Frozen {
    FrozenMap<Key, Bytes> map;
    Model model;
  };
  Frozen freeze() { return {map.freeze(), model}; }

  PersistentMap<Key, Bytes> map;
  Model model;
};

TEST_F(PersistentMapTest, is_empty_at_first) {
  EXPECT_EQ(map.size(), 0u);
  EXPECT_TRUE(map.empty());
  EXPECT_EQ(map.find(1), std::nullopt);
  EXPECT_TRUE(map.begin() == map.end());
  EXPECT_TRUE(map.lower_bound(0) == map.end());
  EXPECT_FALSE(map.erase(1));
  EXPECT_EQ(map.freeze().size(), 0u);
}

TEST_F(PersistentMapTest, replaces_what_is_there) {
  put(1, 10);
  put(1, 11);
  EXPECT_EQ(value_of(*map.find(1)), 11u);
  EXPECT_EQ(map.size(), 1u);
}

TEST_F(PersistentMapTest, ascending_keys_fill_their_leaves) {
  for (Key key = 0; key < 100000; key++) put(key, key);
  map.check_invariants();
  expect_equal(map, model);
  for (Key key = 0; key < 99990; key++) erase(key);  // from the front, as applications are removed
  map.check_invariants();
  expect_equal(map, model);
}

TEST_F(PersistentMapTest, descending_keys) {
  for (Key key = 20000; key > 0; key--) put(key, key);
  map.check_invariants();
  expect_equal(map, model);
}

TEST_F(PersistentMapTest, finds_every_rank_and_bound) {
  for (Key key = 0; key < 5000; key++) put(key * 2, key);
  for (std::size_t rank = 0; rank < 5000; rank++) ASSERT_EQ(map.at_rank(rank).key(), rank * 2);
  EXPECT_TRUE(map.at_rank(5000) == map.end());
  for (Key key = 0; key < 9998; key++) ASSERT_EQ(map.lower_bound(key).key(), (key + 1) / 2 * 2);
  EXPECT_TRUE(map.lower_bound(9999) == map.end());
}

TEST_F(PersistentMapTest, erases_by_a_key_that_stands_in_the_map) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  const Frozen frozen = freeze();
  while (!map.empty()) map.erase(map.begin().key());
  expect_equal(frozen.map, frozen.model);
}

TEST_F(PersistentMapTest, takes_bytes_that_stand_in_the_map) {
  put(1, 10);
  map.put(2, *map.find(1));
  map.put(1, *map.find(1));
  map.put(2, map.find(2)->first(4));
  EXPECT_EQ(value_of(*map.find(1)), 10u);
  EXPECT_EQ(load_as<std::uint32_t>(*map.find(2)), 10u);
}

TEST_F(PersistentMapTest, a_frozen_map_stays_as_it_was) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  const Frozen frozen = freeze();
  for (Key key = 0; key < 1000; key += 2) erase(key);
  for (Key key = 1; key < 2000; key += 2) put(key, key + 7);
  map.reclaim();
  expect_equal(frozen.map, frozen.model);
  expect_equal(map, model);
}

TEST_F(PersistentMapTest, a_frozen_map_outlives_the_map) {
  std::optional<FrozenMap<Key, Bytes>> frozen;
  {
    PersistentMap<Key, Bytes> short_lived;
    for (std::uint64_t key = 0; key < 1000; key++) {
      short_lived.put(static_cast<Key>(key), bytes_of(key));
      model[static_cast<Key>(key)] = key;
    }
    frozen = short_lived.freeze();
    short_lived.clear();
    EXPECT_TRUE(short_lived.empty());
    expect_equal(*frozen, model);
  }
  expect_equal(*frozen, model);
}

TEST_F(PersistentMapTest, copies_each_node_at_most_once_for_a_freeze) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  const Frozen frozen = freeze();
  for (int i = 0; i < 5; i++) put(500, 1);
  const std::uint64_t once = map.copied_bytes();
  EXPECT_GT(once, 0u);
  put(500, 2);
  EXPECT_EQ(map.copied_bytes(), once);
}

TEST_F(PersistentMapTest, copies_nothing_when_no_frozen_map_is_left) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  { const Frozen frozen = freeze(); }
  for (Key key = 0; key < 1000; key++) put(key, key + 1);
  EXPECT_EQ(map.copied_bytes(), 0u);
  EXPECT_EQ(map.held_bytes(), 0u);
}

TEST_F(PersistentMapTest, the_last_copy_of_a_frozen_map_releases_it) {
  put(1, 10);
  std::optional<Frozen> first = freeze();
  std::optional<Frozen> second = first;
  first.reset();
  put(1, 11);
  map.reclaim();
  expect_equal(second->map, second->model);
  second.reset();
  map.reclaim();
  EXPECT_EQ(map.held_bytes(), 0u);
}

TEST_F(PersistentMapTest, frees_in_small_steps_what_no_frozen_map_sees) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  {
    const Frozen frozen = freeze();
    for (Key key = 0; key < 1000; key++) put(key, key + 1);
    map.reclaim();
    EXPECT_GT(map.held_bytes(), 1000u * 8);
  }
  const std::uint64_t held = map.held_bytes();
  put(1, 1);
  EXPECT_LT(map.held_bytes(), held);
  EXPECT_GT(map.held_bytes(), 0u);
  for (Key key = 0; key < 1000; key++) put(key, key);
  EXPECT_EQ(map.held_bytes(), 0u);
}

TEST_F(PersistentMapTest, an_older_frozen_map_keeps_what_a_newer_one_does_not_see) {
  put(1, 10);
  std::optional<Frozen> older = freeze();
  put(1, 11);
  std::optional<Frozen> newer = freeze();
  put(1, 12);
  newer.reset();
  map.reclaim();
  put(1, 13);
  expect_equal(older->map, older->model);
  older.reset();
  map.reclaim();
  EXPECT_EQ(map.held_bytes(), 0u);
  expect_equal(map, model);
}

// A checkpoint keeps one view for long, and readers take a new one every moment.
TEST_F(PersistentMapTest, a_long_view_keeps_only_what_it_sees) {
  for (Key key = 0; key < 1000; key++) put(key, key);
  const Frozen checkpoint = freeze();
  const auto held_after_a_round = [this] {
    for (Key key = 0; key < 1000; key++) {
      const auto reader = map.freeze();
      put(key, key + 1);
    }
    map.reclaim();
    return map.held_bytes();
  };
  const std::uint64_t once = held_after_a_round();
  EXPECT_EQ(held_after_a_round(), once);
  expect_equal(checkpoint.map, checkpoint.model);
}

// A replica that freezes its state each millisecond gets there in 50 days.
TEST(Generations, count_beyond_32_bits) {
  using Cell = detail::Cell<Bytes>;
  detail::Generations generations(UINT32_MAX - 2);
  for (int i = 0; i < 5; i++) {
    const Cell* cell = Cell::make({}, generations.current());
    const detail::Node node(generations.current(), true);
    EXPECT_FALSE(generations.seen(cell->born()) || generations.seen(node.born));
    std::shared_ptr<const void> view = generations.freeze();
    generations.retire(cell, 1, cell->born(), Cell::destroy);
    EXPECT_EQ(generations.held_bytes(), 1u);
    view = nullptr;
    generations.reclaim(1);
    EXPECT_EQ(generations.held_bytes(), 0u);
  }
  EXPECT_GT(generations.current(), UINT32_MAX);
}

// Every step is drawn from the seed: puts, erasures of single keys and of ranges, freezes. Each
// frozen map is read and released by a thread of its own while the map goes on.
class RandomPersistentMapTest : public PersistentMapTest,
                                public testing::WithParamInterface<unsigned> {
 protected:
  void read_elsewhere(Frozen frozen) {
    if (readers_.size() == kReadersMax) join();
    readers_.emplace_back([frozen = std::make_unique<Frozen>(std::move(frozen))]() mutable {
      for (int round = 0; round < 3; round++) expect_equal(frozen->map, frozen->model);
      frozen.reset();
    });
  }
  void join() {
    for (std::thread& reader : readers_) reader.join();
    readers_.clear();
  }

 private:
  static constexpr std::size_t kReadersMax = 4;
  std::vector<std::thread> readers_;
};

TEST_P(RandomPersistentMapTest, is_as_a_std_map_is_and_so_is_every_frozen_map) {
  SCOPED_TRACE(testing::Message() << "seed " << GetParam());
  std::mt19937_64 random(GetParam());
  const Key keys = GetParam() % 2 == 0 ? 300 : 20000;
  std::vector<Frozen> held;
  for (int step = 0; step < 20000; step++) {
    const auto key = static_cast<Key>(random() % keys);
    const unsigned what = random() % 1000;
    const bool growing = step / 4000 % 2 == 0;
    if (what < (growing ? 700u : 250u)) {
      put(key, random());
    } else if (what < 990) {
      erase(key);
    } else if (what < 994) {
      for (Key k = key; k < key + keys / 10; k++) erase(k);
    } else if (what < 996) {
      held.push_back(freeze());
    } else if (what < 998) {
      read_elsewhere(freeze());
    } else if (!held.empty()) {
      std::swap(held[random() % held.size()], held.back());
      read_elsewhere(std::move(held.back()));
      held.pop_back();
    }
    if (step % 500 == 0) map.check_invariants();
  }
  map.check_invariants();
  expect_equal(map, model);
  for (const Frozen& frozen : held) expect_equal(frozen.map, frozen.model);
  for (Key k = 0; k < keys; k++) ASSERT_EQ(map.contains(k), model.contains(k));
  held.clear();
  join();
  map.reclaim();
  EXPECT_EQ(map.held_bytes(), 0u);
}

INSTANTIATE_TEST_SUITE_P(seeds, RandomPersistentMapTest, testing::Range(0u, 24u));

PersistentMap<Key, Bytes>::Run run_of(Key first, Key end) {
  PersistentMap<Key, Bytes>::Run run;
  for (std::uint64_t key = first; key < end; key++)
    EXPECT_TRUE(run.append(static_cast<Key>(key), bytes_of(key)));
  return run;
}

TEST_F(PersistentMapTest, adopts_sorted_runs_of_any_length) {
  for (const Key length : {0u, 1u, 31u, 32u, 33u, 1000u, 1025u, 40000u}) {
    PersistentMap<Key, Bytes> adopted;
    adopted.put(7, {});
    std::vector<PersistentMap<Key, Bytes>::Run> runs;
    for (Key first = 0; first < length; first += 777)
      runs.push_back(run_of(first, std::min(first + 777, length)));
    runs.emplace_back();  // an empty chunk
    ASSERT_TRUE(adopted.adopt(std::move(runs)));
    adopted.check_invariants();
    ASSERT_EQ(adopted.size(), length);
    for (Key key = 0; key < length; key += 7) ASSERT_EQ(value_of(*adopted.find(key)), key);
    for (Key key = 0; key < length; key += 2) ASSERT_TRUE(adopted.erase(key));
    for (Key key = length; key < 2 * length; key++) adopted.put(key, bytes_of(std::uint64_t{key}));
    adopted.check_invariants();
  }
}

TEST_F(PersistentMapTest, refuses_runs_out_of_order) {
  auto run = run_of(0, 10);
  EXPECT_FALSE(run.append(9, {}));
  EXPECT_FALSE(run.append(3, {}));
  std::vector<PersistentMap<Key, Bytes>::Run> overlapping;
  overlapping.push_back(run_of(0, 10));
  overlapping.push_back(run_of(9, 20));
  put(1, 1);
  EXPECT_FALSE(map.adopt(std::move(overlapping)));
  expect_equal(map, model);
}

// Stands for a text: it has a destructor.
struct CountedKey {
  CountedKey(Key its_number = 0) : number(its_number) { ++alive; }
  CountedKey(const CountedKey& other) : number(other.number) { ++alive, ++copies; }
  CountedKey& operator=(const CountedKey&) = delete;
  ~CountedKey() { --alive; }
  bool operator<(const CountedKey& other) const { return number < other.number; }

  static inline int alive = 0;
  static inline int copies = 0;
  Key number;
};

TEST(PersistentMap, copies_no_key_with_a_node) {
  PersistentMap<CountedKey, int> map;
  for (Key key = 0; key < 2000; key++) map.put(key, 0);
  CountedKey::copies = 0;
  for (Key key = 0; key < 2000; key++) {
    const auto frozen = map.freeze();
    map.put(key, 1);
  }
  EXPECT_GT(map.copied_bytes(), 0u);
  EXPECT_EQ(CountedKey::copies, 0);
}

// The sizes let nodes of each level split, merge and become empty.
TEST(PersistentMap, frees_each_key_once_and_not_while_a_frozen_map_sees_it) {
  constexpr Key kKeys = 6000;
  std::mt19937_64 random(7);
  for (const Key stride : {1u, kKeys - 1, 1237u}) {
    {
      PersistentMap<CountedKey, int> map;
      std::vector<PersistentMap<CountedKey, int>::Run> runs(1);
      for (Key key = 0; key < kKeys / 4; key++) runs.front().append(key, 0);
      ASSERT_TRUE(map.adopt(std::move(runs)));
      for (Key i = 0; i < kKeys; i++) map.put(i * 1237 % kKeys, 0);
      const auto all = map.freeze();
      auto recent = map.freeze();
      for (Key i = 0; i < kKeys - 100; i++) {
        ASSERT_TRUE(map.erase(i * stride % kKeys));
        if (random() % 100 == 0) recent = map.freeze();
        if (random() % 500 == 0) map.check_invariants();
      }
      map.reclaim();
      Key next = 0;
      for (const auto& [key, value] : all) ASSERT_EQ(key.number, next++);
      EXPECT_EQ(next, kKeys);
    }
    EXPECT_EQ(CountedKey::alive, 0) << stride;
  }
}

// Keys and values that own memory, the values without a copy constructor.
TEST(PersistentMap, takes_keys_and_values_of_any_type) {
  PersistentMap<std::string, std::unique_ptr<int>> map;
  std::map<std::string, int> model;
  std::vector<FrozenMap<std::string, std::unique_ptr<int>>> frozen;
  std::mt19937_64 random(5);
  for (int i = 0; i < 5000; i++) {
    const std::string key(random() % 40, static_cast<char>('a' + random() % 26));
    if (random() % 3 == 0) {
      EXPECT_EQ(map.erase(key), model.erase(key) == 1);
    } else {
      map.put(key, std::make_unique<int>(i));
      model[key] = i;
    }
    if (i % 500 == 0) frozen.push_back(map.freeze());
  }
  map.check_invariants();
  EXPECT_EQ(map.size(), model.size());
  for (const auto& [key, value] : model) EXPECT_EQ(**map.find(key), value);
  for (const auto& [key, value] : map) EXPECT_EQ(model.at(key), *value);
}

}  // namespace
}  // namespace varve
