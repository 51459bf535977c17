// Ordinary slips with maps: each has its obvious result, or throws.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <compare>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"
#include "varve/record_value.h"

namespace varve {
namespace {

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

auto id_with_name(warehouse::Item::Reader item) {
  return std::pair(item.getId(), item.getName());
}
auto name_in_tuple(warehouse::Item::Reader item) {
  return std::tuple(1, id_with_name(item));
}
auto name_twice(warehouse::Item::Reader item) {
  return std::array{item.getName(), item.getName()};
}

std::uint32_t narrow_id(warehouse::Item::Reader item) {
  return static_cast<std::uint32_t>(item.getId());
}

class MapSlips : public ::testing::Test, public RecordState<warehouse::Change> {
 protected:
  using Item = warehouse::Item;

  static std::int64_t not_negative(Item::Reader item) {
    if (item.getCount() < 0) throw std::domain_error("negative");
    return item.getCount();
  }

  using RecordState::apply;
  Reply apply(TxId /*txid*/, warehouse::Change::Reader /*change*/) override { return {}; }
  static MessageBytes item(std::uint64_t id, const std::string& name = "", std::int64_t count = 0) {
    return make_message<Item>([&](Item::Builder made) {
      made.setId(id);
      made.setName({name.c_str(), name.size()});
      made.setCount(count);
    });
  }
  static std::vector<std::uint64_t> ids_of(const auto& range) {
    std::vector<std::uint64_t> ids;
    for (const Item::Reader one : range) ids.push_back(one.getId());
    return ids;
  }
  static void add_one(Item::Builder one) { one.setCount(one.getCount() + 1); }
  void fill(std::uint64_t count) {
    for (std::uint64_t id = 0; id < count; ++id) items_.put(item(id));
  }
  std::vector<std::uint64_t> sums() const {
    std::vector<PartChecksum> parts;
    add_checksums(parts);
    return {parts.front().value, by_name_.size(), by_count_.size()};
  }

  RecordMap<Item, &Item::Reader::getId> items_{*this, "items"};
  RecordIndex<decltype(items_), &Item::Reader::getName> by_name_{items_};
  RecordIndex<decltype(items_), not_negative> by_count_{items_};
  RecordMap<Item, &Item::Reader::getName> names_{*this, "names"};
  RecordMap<Item, id_with_name> pairs_{*this, "pairs"};
  RecordMap<Item, name_in_tuple> nested_{*this, "nested"};
  RecordMap<Item, name_twice> arrays_{*this, "arrays"};
  RecordValue<Item> value_{*this, "value"};
};

TEST_F(MapSlips, each_way_to_name_a_key_keeps_its_zero_byte) {
  const MessageBytes odd = item(7, "report\0x"s, 5);
  for (const MessageBytes& one : {item(7, "report"), item(7, "report\0x"s, 5), item(7, "s")}) {
    names_.put(one), pairs_.put(one), nested_.put(one), arrays_.put(one);
    items_.put(one.root<Item>(), [this](Item::Builder copy) { copy.setId(items_.size()); });
  }
  const capnp::Text::Reader name = odd.root<Item>().getName();
  const int seven = 7;
  EXPECT_EQ(names_.find({name})->getCount(), 5);
  EXPECT_EQ(pairs_.find({seven, name})->getCount(), 5);
  EXPECT_EQ(pairs_.find({7, kj::StringPtr(name)})->getCount(), 5);
  EXPECT_EQ(pairs_.find(id_with_name(odd.root<Item>()))->getCount(), 5);
  EXPECT_EQ(nested_.find({1, {7, name}})->getCount(), 5);
  EXPECT_EQ(arrays_.find({name, name})->getCount(), 5);
  EXPECT_EQ((*pairs_.from({7, name}).begin()).getCount(), 5);
  EXPECT_EQ(names_.all().after(name).size(), 1U);
  EXPECT_EQ(pairs_.all().after({7, name}).size(), 1U);
  EXPECT_THAT(ids_of(by_name_.all().after({name, 1})), ElementsAre(2));
  EXPECT_TRUE(pairs_.change({7, name}, add_one));
  EXPECT_EQ(pairs_.find({7, "report"})->getCount(), 0);
  EXPECT_TRUE(pairs_.erase({7, name}));
  EXPECT_FALSE(pairs_.contains({7, name}));
  EXPECT_TRUE(pairs_.contains({7, "report"}));
}

struct IdAndName {
  std::uint64_t id;
  std::string name;
  auto operator<=>(const IdAndName&) const = default;
};
IdAndName name_in_struct(warehouse::Item::Reader item) {
  return {item.getId(), detail::whole_text(item.getName())};
}
std::optional<std::string> name_if_any(warehouse::Item::Reader item) {
  return detail::whole_text(item.getName());
}
std::vector<std::string> name_in_vector(warehouse::Item::Reader item) {
  return {"", detail::whole_text(item.getName())};
}

TEST_F(MapSlips, a_key_of_each_shape_keeps_its_zero_byte) {
  RecordMap<Item, name_in_struct> structs{*this, "structs"};
  RecordMap<Item, name_if_any> optionals{*this, "optionals"};
  RecordMap<Item, name_in_vector> vectors{*this, "vectors"};
  const RecordIndex<decltype(pairs_), &Item::Reader::getName> by_name{pairs_};
  const MessageBytes odd = item(7, "report\0x"s, 5);
  for (const MessageBytes& one : {item(7, "report"), item(7, "report\0x"s, 5)})
    structs.put(one), optionals.put(one), vectors.put(one), pairs_.put(one), arrays_.put(one);
  const capnp::Text::Reader name = odd.root<Item>().getName();
  EXPECT_EQ(structs.find({7, name})->getCount(), 5);
  EXPECT_EQ(structs.find({.id = 7, .name = "report"})->getCount(), 0);
  EXPECT_EQ(optionals.find(name)->getCount(), 5);
  EXPECT_EQ(vectors.find({"", name})->getCount(), 5);
  EXPECT_EQ(arrays_.find({{name.begin(), name.size()}, name})->getCount(), 5);
  const decltype(pairs_)::Key last(7, "report");
  EXPECT_EQ(by_name.all().after({name, last}).size(), 1U);
  EXPECT_EQ((*by_name.all().after({name, {}}).begin()).getCount(), 5);
}

TEST_F(MapSlips, the_function_of_a_change_may_assign_to_the_variable_of_its_key) {
  fill(3);
  std::uint64_t at = 1;
  items_.change(at, [&](auto) { at = 2; });
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 1, 2));
}

TEST_F(MapSlips, R151_a_page_may_be_asked_before_each_loop) {
  fill(250);
  const auto page = items_.all().first(100);
  for (bool has_more = true; has_more;) {
    has_more = page.has_more();
    for (const Item::Reader one : page) items_.erase(one.getId());
  }
  EXPECT_TRUE(items_.empty());
}

TEST_F(MapSlips, R151_a_page_keeps_its_answers_after_a_loop) {
  fill(3);
  const auto page = items_.all().first(2);
  EXPECT_TRUE(page.has_more());
  for (const Item::Reader one : page) items_.erase(one.getId());
  EXPECT_EQ(page.size(), 2U);
  items_.erase(2);
  EXPECT_TRUE(page.has_more());
  EXPECT_FALSE(page.empty());
  items_.put(item(9));
  EXPECT_FALSE(page.has_more()) << "or a loop that waits for this answer would never end";
}

TEST_F(MapSlips, R151_taking_the_first_record_is_no_loop) {
  fill(5);
  const auto page = items_.all().first(2);
  while (!page.empty()) items_.erase((*page.begin()).getId());
  EXPECT_TRUE(items_.empty());
}

TEST_F(MapSlips, R151_a_page_that_is_asked_before_each_loop_tells_of_the_next_loop) {
  fill(5);
  const auto page = items_.all().first(2);
  std::vector<std::size_t> sizes;
  while (!page.empty()) {
    sizes.push_back(page.size());
    for (const Item::Reader one : page) items_.erase(one.getId());
  }
  EXPECT_THAT(sizes, ElementsAre(2, 2, 1));
}

TEST_F(MapSlips, R151_a_loop_that_only_reads_leaves_a_page_as_it_is) {
  fill(5);
  const auto page = items_.all().first(3);
  while (page.has_more()) items_.erase(ids_of(page).back());
  EXPECT_EQ(items_.size(), 3U);
  EXPECT_EQ(ids_of(page).size(), 3U);
  items_.clear();
  EXPECT_EQ(page.size(), 0U);
}

TEST_F(MapSlips, R151_a_range_from_a_key_has_no_record_that_was_erased_since) {
  fill(4);
  const auto rest = items_.from(1);
  items_.erase(1);
  items_.change(2, add_one);
  EXPECT_THAT(ids_of(rest), ElementsAre(2, 3));
  EXPECT_EQ((*rest.begin()).getCount(), 1);
}

TEST_F(MapSlips, what_find_has_not_found_throws) {
  fill(2);
  EXPECT_THROW((void)items_.find(2)->getCount(), std::logic_error);
  EXPECT_THROW((void)*items_.in(*freeze()).find(2), std::logic_error);
  PersistentMap<int, int> numbers;
  PersistentMap<int, Bytes> bytes;
  EXPECT_THROW((void)*numbers.find(1), std::logic_error);
  EXPECT_THROW((void)bytes.find(1)->size(), std::logic_error);
  EXPECT_THROW((void)*++numbers.begin(), std::logic_error);
}

TEST_F(MapSlips, the_result_of_find_works_as_an_optional) {
  fill(2);
  const std::optional<Item::Reader> plain = items_.find(1);
  auto found = items_.empty() ? std::nullopt : items_.find(2);
  EXPECT_TRUE(found == std::nullopt);
  found = plain;
  EXPECT_EQ((items_.empty() ? plain : found).value().getId(), 1U);
  EXPECT_EQ(found.transform(&Item::Reader::getId), 1U);
  EXPECT_THROW((void)*items_.find(2).transform(&Item::Reader::getId), std::logic_error);
  const auto before = [this](Item::Reader one) { return items_.find(one.getId() - 1); };
  EXPECT_EQ(found.and_then(before)->getId(), 0U);
  EXPECT_EQ(items_.find(2).or_else([&] { return items_.find(1); })->getId(), 1U);
  const Item::Reader& kept = *items_.find(1);
  EXPECT_EQ(kept.getId(), 1U);
}

TEST_F(MapSlips, R151_a_loop_over_the_copy_of_a_page_counts) {
  fill(150);
  const auto page = items_.all().first(100);
  for (const Item::Reader one : decltype(page)(page)) items_.erase(one.getId());
  EXPECT_TRUE(page.has_more());
}

TEST_F(MapSlips, R151_a_record_that_moves_may_erase_its_old_key) {
  fill(2);
  items_.change(1, [&](Item::Builder one) { items_.erase(1), one.setId(9); });
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 9));
}

TEST_F(MapSlips, a_change_that_throws_changes_nothing) {
  fill(3);
  const std::vector<std::uint64_t> before = sums();
  const auto spoil = [](Item::Builder one) { one.setCount(-1), one.setName("new"); };
  EXPECT_THROW(items_.put(item(9, "new", -1)), std::domain_error);
  EXPECT_THROW(items_.put(item(1, "new", -1)), std::domain_error);
  EXPECT_THROW(items_.change(1, spoil), std::domain_error);
  EXPECT_THROW(items_.change(1, [&](Item::Builder one) { spoil(one), one.setId(7); }),
               std::domain_error);
  EXPECT_THROW(items_.change(1, [](auto) { throw std::domain_error("own"); }), std::domain_error);
  EXPECT_EQ(sums(), before);
  EXPECT_THAT(ids_of(by_name_.equal_to("")), ElementsAre(0, 1, 2));
  EXPECT_TRUE(items_.erase(1));
}

TEST_F(MapSlips, R151_has_more_after_a_loop_gives_the_answer_from_before_the_loop) {
  fill(250);
  for (bool has_more = true; has_more;) {
    const auto page = items_.all().first(100);
    for (const Item::Reader one : page) items_.erase(one.getId());
    has_more = page.has_more();
  }
  EXPECT_TRUE(items_.empty());
}

TEST_F(MapSlips, R151_a_loop_visits_each_key_of_its_beginning_once) {
  fill(4);
  std::vector<std::int64_t> counts;
  for (const Item::Reader one : by_count_) {
    counts.push_back(one.getCount());
    ASSERT_LE(counts.size(), 4U);
    items_.change(one.getId(), add_one);  // its entry moves ahead of the loop
    items_.change(3, add_one);
    items_.put(item(one.getId() + 100));
    items_.erase(1);
  }
  EXPECT_THAT(counts, ElementsAre(0, 0, 2));
  std::size_t visits = 0;
  for (const Item::Reader one : items_) items_.put(item(one.getId() + 1000)), ++visits;
  EXPECT_EQ(visits, 6U);
}

TEST_F(MapSlips, R151_a_number_that_the_key_cannot_hold_matches_nothing) {
  RecordMap<Item, narrow_id> narrow{*this, "narrow"};
  narrow.put(item(1));
  const std::uint64_t wide = (1ULL << 32) + 1;
  EXPECT_FALSE(narrow.contains(wide));
  EXPECT_FALSE(narrow.find(wide));
  EXPECT_FALSE(narrow.change(wide, add_one));
  EXPECT_FALSE(narrow.erase(wide));
  EXPECT_TRUE(narrow.equal_to(wide).empty());
  EXPECT_EQ(narrow.find(std::uint64_t{1})->getCount(), 0);
}

TEST_F(MapSlips, R151_a_move_onto_another_record_throws) {
  fill(3);
  EXPECT_THROW(items_.change(1, [](Item::Builder one) { one.setId(2); }), std::logic_error);
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 1, 2));
}

TEST_F(MapSlips, R151_a_change_within_its_own_change_throws) {
  const std::vector<std::function<void()>> inner{[&] { items_.change(1, add_one); },
                                                 [&] { items_.put(item(1, "", 99)); },
                                                 [&] { items_.erase(1); }, [&] { items_.clear(); }};
  for (const auto& change : inner) {
    fill(3);
    EXPECT_THROW(items_.change(1, [&](Item::Builder one) { add_one(one), change(); }),
                 std::logic_error);
  }
  fill(3);
  EXPECT_THROW(items_.put(*items_.find(1), [&](Item::Builder) { items_.change(1, add_one); }),
               std::logic_error);
  EXPECT_THROW(value_.change([&](Item::Builder) { value_.change(add_one); }), std::logic_error);
}

TEST_F(MapSlips, R151_a_move_within_its_own_move_throws) {
  fill(3);
  const auto move = [&] { items_.change(1, [](Item::Builder one) { one.setId(50); }); };
  const auto move_within_another = [&] { items_.change(2, [&](Item::Builder) { move(); }); };
  EXPECT_THROW(items_.change(1, [&](Item::Builder one) { move(), one.setId(9); }),
               std::logic_error);
  EXPECT_THROW(items_.change(1, [&](Item::Builder one) { move_within_another(), one.setId(9); }),
               std::logic_error);
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 1, 2));
  move_within_another();
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 2, 50));
}

TEST_F(MapSlips, R151_an_inner_change_of_another_record_stays) {
  fill(3);
  items_.change(1, [&](Item::Builder) { items_.change(2, add_one), items_.change(2, add_one); });
  items_.put(*items_.find(0), [&](Item::Builder moved) { moved.setId(9), items_.erase(0); });
  EXPECT_THAT(ids_of(items_), ElementsAre(1, 2, 9));
}

TEST_F(MapSlips, a_range_runs_backwards_in_pages) {
  EXPECT_THAT(ids_of(items_.all().reversed()), IsEmpty());
  fill(100);
  const auto down = items_.all().reversed().until(93);
  EXPECT_THAT(ids_of(down.first(2)), ElementsAre(99, 98));
  EXPECT_THAT(ids_of(down.after(96).first(5)), ElementsAre(95, 94));
  EXPECT_TRUE(down.after(98).first(3).has_more());
  EXPECT_FALSE(down.after(97).first(3).has_more());
  EXPECT_THAT(ids_of(down.after(50)), IsEmpty());
  EXPECT_THAT(ids_of(down.until(96).reversed()), ElementsAre(97, 98, 99));
  EXPECT_THAT(ids_of(by_count_.equal_to(0).reversed().after({0, 2})), ElementsAre(1, 0));
  EXPECT_THROW((void)items_.all().first(3).reversed(), std::logic_error);
  std::uint64_t next = 100;
  for (const Item::Reader one : items_.all().reversed()) {
    EXPECT_EQ(one.getId(), --next);
    if (next % 3 != 0) items_.erase(next);
  }
  EXPECT_EQ(next, 0U);
}

struct ExplicitId {
  explicit ExplicitId(long given = 0) : number(given) {}
  auto operator<=>(const ExplicitId&) const = default;
  long number;
};
struct RankWithId {
  double share = 0;
  int priority = 0;
  ExplicitId job{0};
  auto operator<=>(const RankWithId&) const = default;
};
struct RankWithUnion {
  double share = 0;
  union {
    int priority;
    unsigned bits;
  };
  std::partial_ordering operator<=>(const RankWithUnion& other) const {
    return std::pair(share, priority) <=> std::pair(other.share, other.priority);
  }
};

TEST(KeyStruct, with_an_explicit_constructor_or_a_union_is_a_key) {
  const double nan = std::numeric_limits<double>::quiet_NaN();
  PersistentMap<RankWithId, int> with_id;
  for (const long job : {1, 2, 1}) with_id.put({nan, 2, ExplicitId(job)}, 0);
  EXPECT_EQ(with_id.size(), 2U);
  PersistentMap<RankWithUnion, int> with_union;
  for (const int priority : {1, 2, 1}) with_union.put({1, {priority}}, 0);
  EXPECT_EQ(with_union.size(), 2U);
}

}  // namespace
}  // namespace varve
