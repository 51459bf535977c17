#include "editlog/format/frame_mask.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/editlog/frame_source.h"
#include "tests/support/forged_frames.h"
#include "tests/support/sim/sim_random.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::ElementsAreArray;

std::uint32_t first_word(Bytes frame, std::size_t sector) {
  return load_as<std::uint32_t>(frame.subspan(sector * kSectorBytes));
}

// A transaction that begins its frame, and sees to it that the sectors behind the first begin with
// these words.
std::string with_words(const std::vector<std::uint32_t>& words) {
  std::string transaction(transaction_of_sectors(words.size() + 1), '.');
  for (std::size_t i = 0; i < words.size(); ++i)
    std::memcpy(transaction.data() + transaction_of_sectors(i + 1), &words[i], sizeof(words[i]));
  return transaction;
}

bool is_good(FrameCopy& copy) {
  copy.reseal();
  return !check_header(copy.header(), kTestNamespace) &&
         padded_body_is_well_formed(copy.header(), copy.padded_body());
}

TEST(FrameMask, nearly_every_frame_has_none) {
  FrameSource source;
  EXPECT_EQ(source.data({5, 100'000})->header().mask, 0u);
  // The magic number anywhere but at the beginning of a sector.
  std::string transaction = with_words({0, 0});
  for (std::size_t at = 0; at + 8 < transaction.size(); ++at) {
    const std::string held = transaction.substr(at, 4);
    std::memcpy(transaction.data() + at, &kFrameMagic, 4);
    EXPECT_EQ(source.texts({transaction})->header().mask != 0,
              (at + kFirstTransaction) % kSectorBytes == 0)
        << at;
    transaction.replace(at, 4, held);
  }
}

TEST(FrameMask, no_sector_of_a_body_begins_like_a_header) {
  const std::string transaction = with_words({7, kFrameMagic, 0, kFrameMagic});
  const FramePtr frame = FrameSource().texts({transaction});
  EXPECT_EQ(frame->header().mask, 1u);
  ASSERT_EQ(frame->bytes().size(), 5 * kSectorBytes);
  EXPECT_EQ(first_word(frame->bytes(), 0), kFrameMagic);
  EXPECT_EQ(first_word(frame->bytes(), 1), 7u ^ 1u);
  EXPECT_EQ(first_word(frame->bytes(), 2), kFrameMagic ^ 1u);
  EXPECT_EQ(first_word(frame->bytes(), 3), 1u);
  EXPECT_THAT(transactions_of(*frame), ElementsAre(transaction));
  EXPECT_TRUE(body_is_well_formed(frame->header(), frame->body()));
}

// Whoever chooses each sector against the mask has no sector left for the next one.
TEST(FrameMask, is_the_smallest_word_that_no_sector_rules_out) {
  std::vector<std::uint32_t> words;
  for (std::uint32_t ruled_out = 0; ruled_out < 300; ++ruled_out) {
    words.insert(words.begin(), kFrameMagic ^ ruled_out);
    const FramePtr frame = FrameSource().texts({with_words(words)});
    EXPECT_EQ(frame->header().mask, ruled_out + 1);
    EXPECT_EQ(check_header(frame->header(), kTestNamespace), std::nullopt);
    EXPECT_TRUE(body_is_well_formed(frame->header(), frame->body()));
    EXPECT_THAT(transactions_of(*frame), ElementsAre(with_words(words)));
  }
  words[17] = 0;
  EXPECT_EQ(FrameSource().texts({with_words(words)})->header().mask, 300u - 18u);
}

// Lengths and padding may stand at the beginning of a sector too. Each byte of them counts, masked
// or not.
TEST(FrameMask, covers_whatever_begins_a_sector) {
  SimRandom random(1);
  for (int round = 0; round < 30; ++round) {
    std::vector<std::string> transactions{with_words({kFrameMagic, kFrameMagic ^ 1})};
    while (transactions.size() < 150) transactions.emplace_back(random.below(20), 'a');
    const FramePtr masked = FrameSource().texts(transactions);
    EXPECT_EQ(masked->header().mask, 2u);
    EXPECT_THAT(transactions_of(*masked), ElementsAreArray(transactions));
    transactions.front() = with_words({0, 0});
    const FramePtr plain = FrameSource().texts(transactions);
    EXPECT_EQ(plain->header().mask, 0u);
    for (std::size_t at = 3 * kSectorBytes; at < plain->bytes().size(); ++at) {
      FrameCopy one(masked);
      FrameCopy other(plain);
      one.bytes()[at] ^= std::byte{0x40};
      other.bytes()[at] ^= std::byte{0x40};
      EXPECT_EQ(is_good(one), is_good(other)) << at;
    }
  }
}

// A frame has its own mask, or none: the first writers masked no frame.
TEST(FrameMask, any_other_mask_is_refused) {
  const FramePtr frame = FrameSource().texts({with_words({kFrameMagic, kFrameMagic ^ 1, 5, 6, 7})});
  ASSERT_EQ(frame->header().mask, 2u);
  for (std::uint32_t mask = 0; mask < 100; ++mask) {
    FrameCopy copy(frame);
    const MutableBytes body = copy.padded_body().first(copy.header().body_bytes);
    toggle_mask(body, frame->header().mask);
    toggle_mask(body, mask);
    copy.header().mask = mask;
    EXPECT_EQ(is_good(copy), mask == 2 || mask == 0) << mask;
  }
}

TEST(FrameMask, an_honest_frame_with_a_mask_is_refused) {
  FrameCopy copy(FrameSource().data({3000}));
  EXPECT_TRUE(is_good(copy));
  toggle_mask(copy.padded_body().first(copy.header().body_bytes), 1);
  copy.header().mask = 1;
  EXPECT_FALSE(is_good(copy));
}

}  // namespace
}  // namespace varve
