// What a key or a reader points to is there for as long as they are.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

using warehouse::Item;

auto two_texts(Item::Reader item) {
  return std::pair(item.getName(), item.getPrice());
}
auto nested_texts(Item::Reader item) {
  return std::tuple(1, std::pair(std::string_view(item.getName().cStr()), item.getPrice()));
}

struct KeyWithText {
  int number;
  capnp::Text::Reader text;
};
struct KeyWithInnerView {
  std::string text;
  struct {
    int number;
    std::pair<int, std::string_view> view;
  } inner;
};
struct KeyThatOwns {
  std::string text;
  std::array<char, 40> bytes;
  std::optional<PlaceKey> place;
  int numbers[2];
};
static_assert(!detail::owns_its_bytes<KeyWithText>());
static_assert(!detail::owns_its_bytes<KeyWithInnerView>());
static_assert(!detail::owns_its_bytes<const char*>());
static_assert(!detail::owns_its_bytes<std::pair<int, Bytes>>());
static_assert(!detail::owns_its_bytes<capnp::Data::Reader>());
static_assert(!detail::owns_its_bytes<std::optional<capnp::Text::Reader>>());
static_assert(!detail::owns_its_bytes<std::vector<std::string_view>>());
// The view in such a key may point to a constant.
static_assert(detail::owns_its_bytes<std::variant<int, std::string_view>>());
static_assert(!detail::owns_its_bytes<capnp::List<capnp::Text>::Reader>());
static_assert(!detail::owns_its_bytes<Item::Reader>());
static_assert(detail::owns_its_bytes<std::variant<int, std::set<std::string>>>());
static_assert(detail::owns_its_bytes<KeyThatOwns>());

// Runs a function as its apply().
class Scripted : public RecordState<warehouse::Change> {
 public:
  RecordMap<Item, &Item::Reader::getId> items{*this, "items"};
  RecordMap<Item, two_texts> by_texts{*this, "by_texts"};
  RecordMap<Item, nested_texts> nested{*this, "nested"};

  using RecordState::apply;
  Reply apply(TxId, warehouse::Change::Reader) override { return script_(), Reply(); }
  void run(std::function<void()> script) {
    script_ = std::move(script);
    apply(TxId{1}, make_message<warehouse::Change>([](auto) {}).bytes());
  }
  void fill(std::uint64_t count) {
    for (std::uint64_t id = 0; id < count; ++id)
      run([&] { items.put({}, [&](Item::Builder item) { item.setId(id), item.setCount(1); }); });
  }
  std::vector<std::uint64_t> checksums() const {
    std::vector<PartChecksum> parts;
    add_checksums(parts);
    std::vector<std::uint64_t> values;
    values.reserve(parts.size());
    for (const PartChecksum& part : parts) values.push_back(part.value);
    return values;
  }

 private:
  std::function<void()> script_;
};

TEST(RecordLifetime, a_key_of_two_texts_owns_them) {
  Scripted state;
  for (int i = 0; i < 200; ++i) {
    const auto fill = [&](Item::Builder item) {
      item.setName("box" + std::to_string(i % 10));
      item.setPrice("text" + std::to_string(i));
    };
    state.run([&] { state.by_texts.put({}, fill), state.nested.put({}, fill); });
  }
  EXPECT_EQ(state.by_texts.size(), 200u);
  EXPECT_EQ(state.nested.size(), 200u);
  EXPECT_TRUE(state.by_texts.contains({"box3", "text13"}));
  Scripted loaded;
  ASSERT_TRUE(load(loaded, save(state)));
  EXPECT_TRUE(loaded.by_texts.contains({"box3", "text13"}));
}

// Otherwise a replica with a frozen view reads another value than one without.
TEST(RecordLifetime, a_reader_shows_its_record_until_apply_returns) {
  Scripted state;
  state.fill(3);
  state.run([&] {
    const std::vector found{*state.items.find(0), *state.items.find(1), *state.items.find(2)};
    state.items.change(0, [](Item::Builder item) { item.setCount(2); });
    state.items.erase(1);
    state.items.clear();
    for (std::uint64_t id = 10; id < 20; ++id)
      state.items.put({}, [&](Item::Builder item) { item.setId(id), item.setCount(3); });
    for (std::uint64_t id = 0; id < found.size(); ++id) {
      EXPECT_EQ(found[id].getId(), id);
      EXPECT_EQ(found[id].getCount(), 1);
    }
  });
}

TEST(RecordLifetime, a_loop_may_change_its_map) {
  Scripted state;
  state.fill(3000);
  std::uint64_t next = 0;
  state.run([&] {
    for (const Item::Reader item : state.items) {
      ASSERT_EQ(item.getId(), next++);
      if (item.getId() % 100 != 0) state.items.erase(item.getId());
      state.items.change(item.getId(), [](Item::Builder kept) { kept.setName("kept"); });
    }
  });
  EXPECT_EQ(next, 3000u);
  EXPECT_EQ(state.items.size(), 30u);
}

TEST(RecordChecksums, follow_from_the_records_alone) {
  Scripted changed;
  changed.fill(500);
  const std::vector<std::uint64_t> before = changed.checksums();
  changed.run([&] { changed.items.erase(499); });
  changed.run([&] { changed.items.change(7, [](Item::Builder item) { item.setId(499); }); });
  EXPECT_NE(changed.checksums(), before);
  changed.run([&] { changed.items.erase(8), changed.items.erase(8); });
  Scripted loaded;
  loaded.fill(2);
  ASSERT_TRUE(load(loaded, save(changed)));
  EXPECT_EQ(loaded.checksums(), changed.checksums());
  changed.fill(500);
  EXPECT_EQ(changed.checksums(), before);
}

}  // namespace
}  // namespace varve
