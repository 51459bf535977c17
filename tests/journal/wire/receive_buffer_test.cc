#include "journal/wire/receive_buffer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <random>
#include <set>

#include "tests/base/huge_pages.h"

namespace varve {
namespace {

constexpr std::size_t kLarge = 256u << 10;

class ReceiveBufferTest : public ::testing::Test {
 protected:
  struct Message {
    Bytes bytes;
    std::shared_ptr<const void> keep;
    std::uint64_t offset;  // in the stream
  };

  static std::byte byte_at(std::uint64_t offset) {
    return static_cast<std::byte>(offset / kSectorBytes % 251);
  }
  static bool is_intact(const Message& message) {
    for (std::size_t i = 0; i < message.bytes.size(); i += kSectorBytes)
      if (message.bytes[i] != byte_at(message.offset + i)) return false;
    return true;
  }
  static bool is_in_huge_page(const Message& message) {
    return asks_for_a_huge_page(address_of_first(message.bytes));
  }

  // Up to `ahead` bytes of the next messages arrive with this one.
  Message receive(std::size_t size, std::size_t ahead = 0) {
    while (buffer_.bytes().size() < size) {
      const MutableBytes room = buffer_.room_for(size);
      const std::size_t count = std::min(room.size(), size + ahead - buffer_.bytes().size());
      for (std::size_t i = 0; i < count; i += kSectorBytes) room[i] = byte_at(arrived_ + i);
      arrived_ += count;
      buffer_.add(count);
    }
    const std::uint64_t offset = arrived_ - buffer_.bytes().size();
    return {buffer_.take(size), buffer_.keep(), offset};
  }

  ReceiveBuffer buffer_;
  std::uint64_t arrived_ = 0;
};

TEST_F(ReceiveBufferTest, what_somebody_holds_is_never_overwritten) {
  buffer_.allow_huge_pages();
  std::mt19937 random(1);
  std::deque<Message> held;
  for (int i = 0; i < 2000; ++i) {
    const std::size_t sectors = 1 + random() % (std::size_t{1} << random() % 14);
    held.push_back(receive(sectors * kSectorBytes, random() % 2 * random() % 999 * kSectorBytes));
    const std::size_t kept = random() % 50 == 0 ? 0 : 40;
    for (; held.size() > kept; held.pop_front()) ASSERT_TRUE(is_intact(held.front())) << i;
  }
}

TEST_F(ReceiveBufferTest, huge_pages_need_permission_and_a_large_message) {
  if (!kernel_has_huge_pages()) GTEST_SKIP() << "this kernel has no huge pages";
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(is_in_huge_page(receive(kLarge)));
  buffer_.allow_huge_pages();
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(is_in_huge_page(receive(kPageBytes)));
  receive(kLarge);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(is_in_huge_page(receive(kLarge)));
}

TEST_F(ReceiveBufferTest, one_huge_page_is_enough_when_nobody_holds_a_message) {
  buffer_.allow_huge_pages();
  receive(kLarge);
  std::set<const void*> places;
  for (int i = 0; i < 100; ++i) places.insert(receive(kLarge).bytes.data());
  EXPECT_EQ(places.size(), 1u);
}

TEST_F(ReceiveBufferTest, ordinary_memory_serves_while_four_huge_pages_are_held) {
  if (!kernel_has_huge_pages()) GTEST_SKIP() << "this kernel has no huge pages";
  buffer_.allow_huge_pages();
  receive(kLarge);
  std::deque<Message> held;
  for (int i = 0; i < 6; ++i) held.push_back(receive(kHugePageBytes));
  EXPECT_EQ(std::ranges::count_if(held, is_in_huge_page), 4);
  const void* first = held.front().bytes.data();
  held.clear();
  EXPECT_EQ(receive(kLarge).bytes.data(), first);
}

}  // namespace
}  // namespace varve
