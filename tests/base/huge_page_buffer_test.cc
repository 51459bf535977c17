#include "base/huge_page_buffer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

namespace varve {
namespace {

std::uintptr_t address_of_first(Bytes bytes) {
  return reinterpret_cast<std::uintptr_t>(bytes.data());
}

// Whether the whole huge page around this address is mapped, and asks the kernel for huge pages.
bool asks_for_a_huge_page(std::uintptr_t address) {
  const std::uintptr_t page = round_down(address, kHugePageBytes);
  std::ifstream maps("/proc/self/smaps");
  bool inside = false;
  for (std::string line; std::getline(maps, line);) {
    std::uintptr_t from = 0;
    std::uintptr_t to = 0;
    if (std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR, &from, &to) == 2)
      inside = from <= page && page + kHugePageBytes <= to;
    if (inside && line.starts_with("VmFlags:")) return line.find(" hg") != std::string::npos;
  }
  return false;
}

TEST(HugePageBuffer, has_the_bytes_that_were_asked_for_and_is_fit_for_direct_writes) {
  for (const std::size_t size : {kSectorBytes, kHugePageBytes / 2 - 1, kHugePageBytes / 2,
                                 kHugePageBytes, kHugePageBytes + kPageBytes}) {
    HugePageBuffer buffer(size);
    ASSERT_EQ(buffer.bytes().size(), size);
    EXPECT_EQ(address_of_first(buffer.bytes()) % kPageBytes, 0u) << size;
    std::ranges::fill(buffer.bytes(), std::byte{7});
  }
}

TEST(HugePageBuffer, a_large_one_asks_for_huge_pages_and_gives_them_back) {
  if (!std::filesystem::exists("/sys/kernel/mm/transparent_hugepage"))
    GTEST_SKIP() << "this kernel has no huge pages";
  std::uintptr_t first = 0;
  {
    HugePageBuffer buffer(kHugePageBytes + kPageBytes);
    first = address_of_first(buffer.bytes());
    EXPECT_EQ(first % kHugePageBytes, 0u);
    EXPECT_TRUE(asks_for_a_huge_page(first));
    EXPECT_TRUE(asks_for_a_huge_page(first + kHugePageBytes));
  }
  EXPECT_FALSE(asks_for_a_huge_page(first));
}

}  // namespace
}  // namespace varve
