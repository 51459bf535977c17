#include "base/huge_page_buffer.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/base/huge_pages.h"

namespace varve {
namespace {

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
  if (!kernel_has_huge_pages()) GTEST_SKIP() << "this kernel has no huge pages";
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
