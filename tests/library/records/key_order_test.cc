#include "varve/detail/key_order.h"

#include <gtest/gtest.h>

#include <cmath>
#include <limits>

#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

constexpr double kNan = std::numeric_limits<double>::quiet_NaN();
constexpr double kInfinity = std::numeric_limits<double>::infinity();

template <typename Key>
void expect_ascending(const std::vector<Key>& keys) {
  for (std::size_t i = 0; i < keys.size(); ++i)
    for (std::size_t k = 0; k < keys.size(); ++k)
      EXPECT_EQ(detail::key_less(keys[i], keys[k]), i < k) << i << " and " << k;
}

struct ShareAndName {
  double share = 0;
  std::string name;
  auto operator<=>(const ShareAndName&) const = default;
};
struct DerivedShare : ShareAndName {
  int more = 0;
  auto operator<=>(const DerivedShare&) const = default;
};
struct TwoShares {
  double shares[2];  // NOLINT(modernize-avoid-c-arrays)
  auto operator<=>(const TwoShares&) const = default;
};

TEST(KeyOrder, is_total_for_each_kind_of_key_with_a_float) {
  expect_ascending<double>({-kInfinity, 0, kInfinity, kNan});
  expect_ascending<std::pair<double, int>>({{1, 2}, {kNan, 1}, {kNan, 2}});
  expect_ascending<std::tuple<int, double, int>>({{1, 5, 9}, {1, kNan, 1}, {2, 0, 0}});
  expect_ascending<std::optional<double>>({std::nullopt, 1, kNan});
  expect_ascending<std::vector<double>>({{}, {1, kNan}, {kNan}, {kNan, 1}});
  expect_ascending<ShareAndName>({{1, "z"}, {kNan, "a"}, {kNan, "b"}});
  expect_ascending<DerivedShare>({{{1, "z"}}, {{kNan, "a"}}});
  expect_ascending<TwoShares>({{{1, 2}}, {{1, kNan}}, {{2, kNan}}});
}

TEST(KeyOrder, ignores_the_sign_of_zero_and_of_nan) {
  for (const double key : {0.0, kNan})
    EXPECT_FALSE(detail::key_less(key, -key) || detail::key_less(-key, key));
}

double root_of_count(warehouse::Item::Reader item) {
  return std::sqrt(static_cast<double>(item.getCount()));
}

// In 0.5.0 a record with a NaN took the place of another one, so an image can have several.
TEST(KeyOrder, an_image_with_several_nan_opens_with_its_distinct_keys) {
  struct ByRoot final : RecordState<warehouse::Change> {
    RecordMap<warehouse::Item, root_of_count> items{*this, "items"};
    using RecordState::apply;
    Reply apply(TxId, warehouse::Change::Reader) override { return {}; }
  };
  Warehouse old;
  for (const int count : {-1, 4, -2, 9})
    old.items.put({}, [&](auto item) { item.setId(old.items.size()), item.setCount(count); });
  ByRoot state;
  ASSERT_TRUE(load(state, save(old)));
  std::vector<std::int64_t> counts;
  for (const auto item : state.items) counts.push_back(item.getCount());
  EXPECT_EQ(counts, (std::vector<std::int64_t>{4, 9, -2}));
  for (const double key : {2.0, 3.0, kNan}) EXPECT_TRUE(state.items.erase(key));
  std::vector<PartChecksum> parts;
  state.add_checksums(parts);
  EXPECT_EQ(parts.at(0).value, 0U);
}

}  // namespace
}  // namespace varve
