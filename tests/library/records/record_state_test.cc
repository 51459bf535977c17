#include "varve/record_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <kj/exception.h>

#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>

#include "library/records/check_record.h"
#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

using testing::HasSubstr;
using warehouse::Change;
using warehouse::Item;
using warehouse::Place;
using warehouse::Shelf;

struct WarehouseModel {
  struct Thing {
    std::string name;
    std::int64_t count = 0;
    bool operator==(const Thing&) const = default;
  };
  std::map<std::uint64_t, Thing> items;
  std::map<std::string, std::uint32_t> shelves;
  std::map<PlaceKey, std::int64_t> places;
  bool operator==(const WarehouseModel&) const = default;
};

// `items` and the others: those of the state itself, or of a frozen view of it.
template <typename Items, typename Shelves, typename Places>
WarehouseModel contents(const Items& items, const Shelves& shelves, const Places& places) {
  WarehouseModel model;
  for (const Item::Reader item : items)
    model.items[item.getId()] = {item.getName().cStr(), item.getCount()};
  for (const Shelf::Reader shelf : shelves)
    model.shelves[shelf.getName().cStr()] = shelf.getHeight();
  for (const Place::Reader place : places) model.places[place_key(place)] = place.getAmount();
  EXPECT_EQ(items.size(), model.items.size());
  EXPECT_EQ(shelves.size(), model.shelves.size());
  EXPECT_EQ(places.size(), model.places.size());
  return model;
}
WarehouseModel contents(const Warehouse& state) {
  return contents(state.items, state.shelves, state.places);
}
WarehouseModel contents(const Warehouse& state, const StateView& view) {
  return contents(state.items.in(view), state.shelves.in(view), state.places.in(view));
}

void put_item(Warehouse& state, std::uint64_t id, const std::string& name, std::int64_t count = 0) {
  state.submit([&](Change::Builder change) {
    auto item = change.initPutItem();
    item.setId(id);
    item.setName(name);
    item.setCount(count);
  });
}

// Does the same to a warehouse and to its model.
class Player {
 public:
  explicit Player(unsigned seed) : random_(seed) {}

  void step(Warehouse& state, WarehouseModel& model) {
    const std::uint64_t item = random_() % 3000;
    const std::string shelf = "shelf " + std::to_string(random_() % 50);
    const PlaceKey place{static_cast<std::uint32_t>(random_() % 20), item};
    const auto amount = static_cast<std::int64_t>(random_() % 100);
    switch (random_() % 10) {
      default: {
        const std::string name(random_() % 30, static_cast<char>('a' + item % 26));
        put_item(state, item, name, amount);
        model.items[item] = {name, amount};
        break;
      }
      case 3:
        EXPECT_EQ(state.submit([&](auto change) { change.setRemoveItem(item); }).code,
                  model.items.erase(item));
        break;
      case 4:
        count(state, model, item, amount);
        break;
      case 5:
        renumber(state, model, item, random_() % 3000);
        break;
      case 6:
        state.submit([&](auto change) {
          change.initPutShelf().setName(shelf);
          change.getPutShelf().setHeight(static_cast<std::uint32_t>(amount));
        });
        model.shelves[shelf] = static_cast<std::uint32_t>(amount);
        break;
      case 7:
        EXPECT_EQ(state.submit([&](auto change) { change.setRemoveShelf(shelf); }).code,
                  model.shelves.erase(shelf));
        break;
      case 8:
        state.submit([&](auto change) {
          change.initPutPlace().setShelf(place.shelf);
          change.getPutPlace().setItem(place.item);
          change.getPutPlace().setAmount(amount);
        });
        model.places[place] = amount;
        break;
      case 9:
        if (random_() % 50 != 0) break;
        EXPECT_EQ(state.submit([&](auto change) { change.setClearShelf(place.shelf); }).code,
                  std::erase_if(model.places, [&](const auto& entry) {
                    return entry.first.shelf == place.shelf;
                  }));
        break;
    }
  }
  bool one_in(unsigned n) { return random_() % n == 0; }

 private:
  void count(Warehouse& state, WarehouseModel& model, std::uint64_t item, std::int64_t amount) {
    const Reply reply = state.submit([&](auto change) {
      change.initCount().setItem(item);
      change.getCount().setChange(amount);
    });
    const auto known = model.items.find(item);
    EXPECT_EQ(reply.code, known != model.items.end());
    if (known != model.items.end()) known->second.count += amount;
  }
  void renumber(Warehouse& state, WarehouseModel& model, std::uint64_t item, std::uint64_t id) {
    const auto fill = [&](auto change) {
      change.initRenumber().setItem(item);
      change.getRenumber().setId(id);
    };
    if (item != id && model.items.contains(item) && model.items.contains(id)) {
      EXPECT_THROW(state.submit(fill), std::logic_error);
      return;
    }
    const Reply reply = state.submit(fill);
    auto known = model.items.extract(item);
    EXPECT_EQ(reply.code, !known.empty());
    if (known.empty()) return;
    model.items.erase(id);
    known.key() = id;
    model.items.insert(std::move(known));
  }

  std::mt19937_64 random_;
};

class RandomRecordStateTest : public testing::TestWithParam<unsigned> {};

TEST_P(RandomRecordStateTest, is_as_std_maps_are_frozen_and_saved_and_loaded) {
  SCOPED_TRACE(testing::Message() << "seed " << GetParam());
  Player player(GetParam());
  Warehouse state;
  WarehouseModel model;
  std::vector<std::thread> savers;
  for (int step = 0; step < 10000; step++) {
    player.step(state, model);
    if (player.one_in(1500)) {
      savers.emplace_back([&state, model, view = state.freeze()]() mutable {
        EXPECT_EQ(contents(state, *view), model);
        const MemoryImage image = save(state, std::exchange(view, nullptr));
        Warehouse loaded;
        EXPECT_TRUE(load(loaded, image));
        EXPECT_EQ(contents(loaded), model);
        EXPECT_EQ(save(loaded), image);
      });
    }
  }
  for (std::thread& saver : savers) saver.join();
  EXPECT_EQ(contents(state), model);
  for (const auto& [id, thing] : model.items)
    EXPECT_EQ(state.items.find(id)->getName(), thing.name.c_str());
  state.reset();
  EXPECT_EQ(contents(state), WarehouseModel());
}

INSTANTIATE_TEST_SUITE_P(seeds, RandomRecordStateTest, testing::Range(0u, 8u));

TEST(RecordState, finds_by_text_of_a_record) {
  Warehouse state;
  state.submit([](auto change) { change.initPutShelf().setName("north"); });
  const Shelf::Reader shelf = *state.shelves.begin();
  EXPECT_TRUE(state.shelves.contains(shelf.getName()));
  EXPECT_EQ(state.shelves.find("south"), std::nullopt);
}

TEST(RecordState, refuses_what_is_no_transaction_of_its_schema) {
  const Warehouse state;
  EXPECT_FALSE(state.validate(Bytes()));
  EXPECT_TRUE(
      state.validate(make_message<Change>([](auto change) { change.setRemoveItem(1); }).bytes()));
}

class RecordImageTest : public testing::Test {
 protected:
  RecordImageTest() {
    Warehouse state;
    for (std::uint64_t id = 0; id < 500; id++) put_item(state, id, "a thing");
    state.submit([](auto change) { change.initPutShelf().setName("north 1"); });
    image = save(state);
  }
  std::string load_error() {
    Warehouse state;
    const auto loaded = load(state, image);
    EXPECT_EQ(loaded.error().code(), ErrorCode::kDamaged);
    return loaded.error().text();
  }
  std::vector<MemoryChunk>& chunks() { return image.at(1).chunks; }

  MemoryImage image;
};

TEST_F(RecordImageTest, names_its_sections) {
  ASSERT_EQ(image.size(), 3u);
  EXPECT_EQ(image.at(1).name, "items");
  EXPECT_EQ(image.at(3).name, "places");
}

// As after a program in which the maps stand in another order.
TEST_F(RecordImageTest, is_loaded_by_the_names_of_the_maps) {
  auto items = image.extract(1);
  items.key() = 9;
  image.insert(std::move(items));
  Warehouse state;
  ASSERT_TRUE(load(state, image));
  EXPECT_EQ(state.items.size(), 500u);
}

TEST_F(RecordImageTest, without_a_map_leaves_that_map_empty) {
  Warehouse state;
  state.submit([](auto change) { change.initPutShelf().setName("north"); });
  image.erase(2);
  ASSERT_TRUE(load(state, image));
  EXPECT_EQ(state.shelves.size(), 0u);
  EXPECT_EQ(state.items.size(), 500u);
}

TEST_F(RecordImageTest, with_two_sections_of_one_name_is_refused) {
  image.at(2).name = "items";
  EXPECT_THAT(load_error(), HasSubstr("it has two sections items"));
}

TEST_F(RecordImageTest, with_records_and_chunks_out_of_order_is_sorted) {
  const MemoryImage sorted = image;
  std::swap(chunks()[1].records[0], chunks()[1].records[1]);
  std::swap(chunks()[1], chunks()[2]);
  Warehouse state;
  ASSERT_TRUE(load(state, image));
  EXPECT_EQ(save(state), sorted);
}

TEST_F(RecordImageTest, with_a_key_twice_is_refused) {
  chunks().back().records.back() = chunks()[0].records[3];
  EXPECT_EQ(load_error(),
            "loading the image of txid 7: section items has the key \"3\" twice, in its records 3 "
            "and 499; load an older image");
}

TEST_F(RecordImageTest, can_be_loaded_after_a_damaged_one) {
  const MemoryImage good = image;
  chunks()[1].records[0] = {0xffffffffffffffff};
  Warehouse state;
  EXPECT_FALSE(load(state, image));
  ASSERT_TRUE(load(state, good));
  EXPECT_EQ(save(state), good);
}

// A changed record ends the load, or a reader may find a field that is none. Nothing worse happens.
TEST_F(RecordImageTest, with_any_bit_flipped_does_no_harm) {
  chunks().resize(1);
  chunks()[0].records.resize(1);
  int refused = 0;
  for (const std::uint32_t section : {1, 2}) {
    std::vector<std::uint64_t>& record = image.at(section).chunks[0].records[0];
    for (std::size_t bit = 0; bit < record.size() * 64; bit++) {
      record[bit / 64] ^= std::uint64_t{1} << bit % 64;
      Warehouse state;
      if (load(state, image)) {
        try {
          contents(state);
        } catch (const kj::Exception&) {
        }
      } else {
        refused++;
      }
      record[bit / 64] ^= std::uint64_t{1} << bit % 64;
    }
  }
  EXPECT_GT(refused, 0);
}

TEST_F(RecordImageTest, with_a_record_that_has_no_key_is_refused) {
  auto& text = image.at(2).chunks[0].records[0].back();
  text |= std::uint64_t{1} << 56;  // the byte behind "north 1"
  EXPECT_THAT(load_error(), HasSubstr("record 0 in chunk 0 of section shelves has no key: "));
}

TEST(RecordMapKeys, a_zero_byte_does_not_end_a_text) {
  const std::string longer("anna\0x", 6);
  const capnp::Text::Reader text(longer.c_str(), longer.size());
  Warehouse state;
  state.submit([](Change::Builder change) { change.initPutShelf().setName("anna"); });
  EXPECT_FALSE(state.shelves.contains(text));
  EXPECT_FALSE(state.shelves.find(text));
  EXPECT_TRUE(state.shelves.from(text).first == std::default_sentinel);
  EXPECT_FALSE(state.shelves.change(text, [](Shelf::Builder shelf) { shelf.setHeight(1); }));
  state.submit([&](Change::Builder change) { change.initPutShelf().setName(text); });
  EXPECT_EQ(state.shelves.size(), 2u);
  EXPECT_TRUE(state.shelves.contains(longer));
  state.submit([&](Change::Builder change) { change.setRemoveShelf(text); });
  EXPECT_EQ(state.shelves.size(), 1u);
  EXPECT_TRUE(state.shelves.contains("anna"));
}

TEST(RecordState, loads_a_list_whose_elements_all_have_their_defaults) {
  for (const unsigned count : {100U, 2'000'000U}) {
    Warehouse state;
    state.submit([&](Change::Builder change) { change.initPutItem().initLabels(count); });
    Warehouse again;
    const Result<void> loaded = load(again, save(state));
    ASSERT_TRUE(loaded) << loaded.error().text();
    EXPECT_EQ(again.items.find(0).value().getLabels().size(), count);
  }
}

TEST(RecordState, checks_a_record_of_any_depth) {
  constexpr std::uint64_t kOnePointer = std::uint64_t{1} << 48;
  std::vector<std::uint64_t> chain(1'000'000, kOnePointer);
  EXPECT_FALSE(check_record(std::as_bytes(std::span(chain))));
  chain.push_back(0xfffffffc);  // an empty struct
  EXPECT_TRUE(check_record(std::as_bytes(std::span(chain))));
}

}  // namespace
}  // namespace varve
