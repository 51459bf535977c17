#include "varve/detail/map_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <span>
#include <thread>
#include <vector>

#include "varve/persistent_map.h"

namespace varve {
namespace {

using FilledObjects = std::vector<std::span<unsigned char>>;

void allocate_each_size(FilledObjects& objects) {
  for (std::size_t bytes = 1; bytes < 5000; ++bytes) {
    auto* object = static_cast<unsigned char*>(detail::allocate_for_map(bytes));
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(object) % 16, 0U) << bytes;
    std::ranges::fill(objects.emplace_back(object, bytes), static_cast<unsigned char>(bytes));
  }
}

void free_all_but(FilledObjects& objects, std::size_t left) {
  std::ranges::shuffle(objects, std::mt19937_64(left));
  for (; objects.size() > left; objects.pop_back()) {
    const auto object = objects.back();
    EXPECT_EQ(std::ranges::count(object, static_cast<unsigned char>(object.size())),
              std::ssize(object));
    detail::free_for_map(object.data(), object.size());
  }
}

TEST(MapMemory, objects_of_all_sizes_pass_between_threads_and_return_to_the_kernel) {
  const std::size_t before = detail::mapped_bytes_of_maps();
  std::array<FilledObjects, 2> lists;
  for (const std::size_t left : {4000U, 100U, 0U}) {
    std::vector<std::jthread> threads;
    threads.reserve(lists.size());
    for (FilledObjects& objects : lists)
      threads.emplace_back([&objects, left] {
        allocate_each_size(objects);
        free_all_but(objects, left);
      });
  }
  EXPECT_LE(detail::mapped_bytes_of_maps(), before + (2U << 20));
}

TEST(MapMemory, a_map_may_outlive_the_cache_of_its_thread) {
  const std::size_t before = detail::mapped_bytes_of_maps();
  std::jthread([] {
    thread_local PersistentMap<int, std::array<char, 1000>> map;
    for (int key = 0; key < 20'000; ++key) map.put(key, {});
  }).join();
  EXPECT_LE(detail::mapped_bytes_of_maps(), before + (2U << 20));
}

TEST(MapMemory, a_value_keeps_a_large_alignment) {
  struct alignas(128) Line {};
  PersistentMap<int, Line> map;
  for (int key = 0; key < 10; ++key) {
    map.put(key, {});
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(&*map.find(key)) % 128, 0U);
  }
}

}  // namespace
}  // namespace varve
