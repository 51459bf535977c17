#include "library/records/map_heap.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <random>
#include <vector>

namespace varve {
namespace {

constexpr std::size_t kOneMib = 1U << 20;

class MapHeapTest : public ::testing::Test {
 protected:
  ~MapHeapTest() override {
    while (!objects_.empty()) give_back(objects_.size() - 1);
  }

  static std::byte filling_of(MutableBytes object) {
    return static_cast<std::byte>(1 + (reinterpret_cast<std::uintptr_t>(object.data()) % 251));
  }
  void take(std::size_t bytes) {
    const MutableBytes object = objects_.emplace_back(heap_.take(bytes, bytes));
    ASSERT_EQ(object.size(), bytes);
    std::ranges::fill(object, filling_of(object));
  }
  void give_back(std::size_t index) {
    const MutableBytes object = std::exchange(objects_[index], objects_.back());
    objects_.pop_back();
    EXPECT_EQ(object.front(), filling_of(object));
    EXPECT_EQ(std::memcmp(object.data(), object.data() + 1, object.size() - 1), 0);
    heap_.give_back(object);
  }
  void keep_each(std::size_t nth) {
    for (std::size_t index = objects_.size(); index-- > 0;)
      if (index % nth != 0) give_back(index);
  }

  MapHeap heap_;
  std::vector<MutableBytes> objects_;
};

// An unmapped page counts as not resident.
std::size_t resident_bytes_of(const std::vector<MutableBytes>& ranges) {
  const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  std::size_t bytes = 0;
  for (const MutableBytes range : ranges) {
    std::byte* page = range.data() - (reinterpret_cast<std::uintptr_t>(range.data()) % page_bytes);
    unsigned char state = 0;
    if (::mincore(page, page_bytes, &state) == 0 && (state & 1U) != 0) bytes += range.size();
  }
  return bytes;
}

TEST_F(MapHeapTest, objects_of_any_size_keep_their_bytes) {
  std::mt19937_64 random(objects_.size());
  for (int step = 0; step < 30'000; ++step) {
    const bool grows = step / 5000 % 2 == 0;
    if (objects_.empty() || random() % 4 < (grows ? 3U : 1U))
      take(MapHeap::kUnitBytes * (1 + (random() % (1U << (step % 200 == 0 ? 17 : random() % 11)))));
    else
      give_back(random() % objects_.size());
  }
}

TEST_F(MapHeapTest, the_gaps_between_survivors_serve_another_size) {
  for (int i = 0; i < 100'000; ++i) take(96);
  const std::size_t held = heap_.held_bytes();
  keep_each(50);
  for (int i = 0; i < 8000; ++i) take(1024);
  EXPECT_LE(heap_.held_bytes(), held + 4096);
}

TEST_F(MapHeapTest, large_gaps_return_to_the_kernel) {
  for (int i = 0; i < 40'000; ++i) take(1024);
  const std::vector<MutableBytes> all = objects_;
  keep_each(200);
  EXPECT_LT(heap_.held_bytes(), 3 * kOneMib);
  EXPECT_LT(resident_bytes_of(all), 20 * kOneMib);  // also with pages of 64 KiB
}

TEST_F(MapHeapTest, a_steady_flow_keeps_its_pages) {
  take(kOneMib);
  const std::vector<MutableBytes> middle{objects_[0].subspan(kOneMib / 2, 16)};
  give_back(0);
  EXPECT_EQ(resident_bytes_of(middle), 16U);
}

TEST_F(MapHeapTest, a_piece_may_return_in_parts) {
  const MutableBytes piece = heap_.take(16, 4096);
  ASSERT_EQ(piece.size(), 4096U);
  for (const std::size_t part : {2U, 0U, 3U, 1U}) heap_.give_back(piece.subspan(part * 1024, 1024));
  EXPECT_EQ(heap_.used_bytes(), 0U);
  EXPECT_EQ(heap_.hole_bytes(), 0U);
}

}  // namespace
}  // namespace varve
