// Ordinary slips with maps: each has its obvious result, or is reported.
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

#include "library/records/map_set.h"
#include "tests/library/records/warehouse.h"
#include "varve/record_index.h"
#include "varve/record_value.h"

namespace varve {
namespace {

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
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
  std::string slips() {
    std::string all;
    for (const detail::MapSet::Slip& slip : detail::MapSet::of(*this).take_slips())
      all += slip.text;
    return all;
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

TEST_F(MapSlips, R123_a_page_that_is_asked_before_each_loop_is_no_slip) {
  fill(250);
  const auto page = items_.all().first(100);
  for (bool has_more = true; has_more;) {
    has_more = page.has_more();
    for (const Item::Reader one : page) items_.erase(one.getId());
  }
  EXPECT_TRUE(items_.empty());
  EXPECT_EQ(slips(), "");
}

TEST_F(MapSlips, R123_a_loop_over_the_copy_of_a_page_counts) {
  fill(150);
  const auto page = items_.all().first(100);
  for (const Item::Reader one : decltype(page)(page)) items_.erase(one.getId());
  EXPECT_FALSE(page.has_more());
  EXPECT_THAT(slips(), HasSubstr("has_more()"));
}

TEST_F(MapSlips, R123_a_record_that_moves_may_erase_its_old_key) {
  fill(2);
  items_.change(1, [&](Item::Builder one) { items_.erase(1), one.setId(9); });
  EXPECT_THAT(ids_of(items_), ElementsAre(0, 9));
  EXPECT_EQ(slips(), "");
}

TEST_F(MapSlips, a_change_that_throws_changes_nothing) {
  fill(3);
  const std::vector<std::uint64_t> before = sums();
  const auto spoil = [](Item::Builder one) { one.setCount(-1), one.setName("new"); };
  EXPECT_THROW(items_.put(item(9, "new", -1)), std::domain_error);
  EXPECT_THROW(items_.put(item(1, "new", -1)), std::domain_error);
  EXPECT_THROW(items_.change(1, spoil), std::domain_error);
  EXPECT_THROW(items_.change(1, [&](Item::Builder one) { spoil(one), one.setId(2); }),
               std::domain_error);
  EXPECT_THROW(items_.change(1, [](auto) { throw std::domain_error("own"); }), std::domain_error);
  EXPECT_EQ(sums(), before);
  EXPECT_THAT(ids_of(by_name_.equal_to("")), ElementsAre(0, 1, 2));
  EXPECT_TRUE(items_.erase(1));
  EXPECT_EQ(slips(), "");
}

TEST_F(MapSlips, R123_has_more_after_a_loop_that_erases_is_reported) {
  fill(150);
  const auto page = items_.all().first(100);
  for (const Item::Reader one : page) items_.change(one.getId(), add_one);
  EXPECT_TRUE(page.has_more());
  for (const Item::Reader one : page) items_.erase(one.getId());
  EXPECT_FALSE(page.first(100).has_more());
  EXPECT_EQ(slips(), "");
  EXPECT_FALSE(page.has_more());
  EXPECT_THAT(slips(), HasSubstr("\"items\", although that loop has left records out: call"));
}

TEST_F(MapSlips, R123_a_lost_inner_change_is_reported_and_keeps_its_result) {
  fill(3);
  const std::vector<std::function<void()>> inner{[&] { items_.change(1, add_one); },
                                                 [&] { items_.put(item(1, "", 99)); },
                                                 [&] { items_.erase(1); }, [&] { items_.clear(); }};
  for (std::int64_t count = 0; const auto& change : inner) {
    items_.change(1, [&](Item::Builder one) { add_one(one), change(); });
    EXPECT_EQ(items_.find(1)->getCount(), ++count);
    EXPECT_THAT(slips(), HasSubstr("\"items\" was changed within"));
  }
  items_.put(*items_.find(1), [&](Item::Builder) { items_.change(1, add_one); });
  EXPECT_THAT(slips(), HasSubstr("\"items\""));
  value_.change([&](Item::Builder) { value_.change(add_one); });
  EXPECT_THAT(slips(), HasSubstr("\"value\""));
}

TEST_F(MapSlips, R123_an_inner_change_that_stays_is_no_slip) {
  fill(3);
  items_.change(1, [&](Item::Builder) { items_.change(2, add_one), items_.change(2, add_one); });
  items_.put(*items_.find(0), [&](Item::Builder moved) { moved.setId(9), items_.erase(0); });
  EXPECT_THAT(ids_of(items_), ElementsAre(1, 2, 9));
  EXPECT_EQ(slips(), "");
}

TEST_F(MapSlips, R123_a_record_that_the_first_reset_drops_is_reported) {
  fill(1);
  detail::MapSet::of(*this).reset();
  EXPECT_THAT(slips(), HasSubstr("\"items\" before it: put them in reset()"));
  fill(1);
  detail::MapSet::of(*this).reset();
  EXPECT_EQ(slips(), "");
}

TEST_F(MapSlips, a_range_runs_backwards_in_pages) {
  EXPECT_THAT(ids_of(items_.all().reversed()), IsEmpty());
  fill(100);
  const auto down = items_.all().after(93).reversed();
  EXPECT_THAT(ids_of(down.first(2)), ElementsAre(99, 98));
  EXPECT_THAT(ids_of(down.after(96).first(5)), ElementsAre(95, 94));
  EXPECT_TRUE(down.after(98).first(3).has_more());
  EXPECT_FALSE(down.after(97).first(3).has_more());
  EXPECT_THAT(ids_of(down.after(50)), IsEmpty());
  EXPECT_THAT(ids_of(down.after(96).reversed()), ElementsAre(94, 95));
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
