#include "library/records/map_set.h"

#include <gtest/gtest.h>

#include <future>

#include "tests/library/records/memory_image.h"
#include "tests/library/records/warehouse.h"

namespace varve {
namespace {

// Loads an image with the items 1 and 2, as an engine does.
void load_two_items(Warehouse& state) {
  Warehouse saved;
  for (const unsigned id : {1U, 2U}) saved.items.put({}, [id](auto item) { item.setId(id); });
  const MemoryImage image = save(saved);
  MemorySource source(image);
  ASSERT_TRUE(state.load(source));
  ASSERT_TRUE(source.feed());
  ASSERT_TRUE(detail::MapSet::of(state).finish_load());
}

TEST(RecordOverrides, run_once_and_see_the_new_state) {
  struct Counting final : Warehouse {
    std::size_t known = 0;
    int resets = 0;
    void reset() override {
      known = items.size();
      ++resets;
      Warehouse::reset();
    }
    Result<void> finish_load() override {
      known = std::async(std::launch::async, [this] { return items.size(); }).get();
      return Warehouse::finish_load();
    }
  } state;
  for (int round = 0; round < 3; ++round) {
    load_two_items(state);
    EXPECT_EQ(state.known, 2U);
    detail::MapSet::of(state).reset();
    EXPECT_EQ(state.known, 0U);
    EXPECT_EQ(state.resets, 2 * (round + 1)) << "one for the load, and one here";
  }
}

TEST(RecordOverrides, a_record_of_reset_is_not_in_the_checksum_of_a_loaded_state) {
  struct Seeded final : Warehouse {
    void reset() override {
      Warehouse::reset();
      items.put({}, [](auto item) { item.setName("root"); });
    }
  } seeded;
  Warehouse plain;
  const auto loaded_checksum = [](Warehouse& state) {
    load_two_items(state);
    std::vector<PartChecksum> parts;
    state.add_checksums(parts);
    return parts.at(0).value;
  };
  EXPECT_EQ(loaded_checksum(seeded), loaded_checksum(plain));
  EXPECT_TRUE(detail::MapSet::of(seeded).has_new_checksum("items"));
  EXPECT_FALSE(detail::MapSet::of(plain).has_new_checksum("items"));
}

}  // namespace
}  // namespace varve
