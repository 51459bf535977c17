#include "journal/quorum/reader/known_members.h"

#include <gtest/gtest.h>

#include "tests/support/formats_document.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

const KnownMembers kThree{
    {0x1122334455667788, 0x99aabbccddeeff00}, 3, TxId{42}, {"h1:8485", "h2:8485", "h3:8485"}};

TEST(KnownMembersTest, are_the_text_that_the_document_shows) {
  const std::string text = encode_known_members(kThree);
  EXPECT_EQ(formats::code_block("text members"), text) << "docs/internals/formats.md should show:\n"
                                                       << text;
  const auto decoded = decode_known_members(text, "members");
  ASSERT_TRUE(decoded);
  EXPECT_EQ(*decoded, kThree);
}

TEST(KnownMembersTest, each_flipped_bit_and_each_cut_is_found) {
  const std::string good = encode_known_members(kThree);
  for (std::size_t i = 0; i < good.size(); ++i)
    for (int bit = 0; bit < 8; ++bit) {
      std::string changed = good;
      changed[i] = static_cast<char>(changed[i] ^ (1 << bit));
      EXPECT_FALSE(decode_known_members(changed, "members")) << i;
    }
  for (std::size_t length = 0; length < good.size(); ++length)
    EXPECT_FALSE(decode_known_members(good.substr(0, length), "members"));
}

TEST(KnownMembersTest, are_the_old_or_the_new_ones_after_a_power_loss_at_any_step) {
  KnownMembers next = kThree;
  next.txid = TxId{50};
  for (std::uint64_t step = 1;; ++step) {
    SimWorld world;
    ASSERT_TRUE(world.wait(world.disk().create_directory("/images")));
    ASSERT_TRUE(world.wait(write_known_members(world.disk(), "/images", kThree)));
    world.disk().crash_before(world.disk().operations() + step);
    bool written = false;
    {
      kj::Promise<void> writing =
          write_known_members(world.disk(), "/images", next).then([&](Result<void>&& w) {
            written = w.has_value();
          });
      world.wait(writing.exclusiveJoin(world.disk().when_crashed()));
    }
    if (written) break;
    world.disk().crash(CrashOutcome{
        std::vector<UnitFate>(world.disk().unsynced().size(), UnitFate::lost()), std::nullopt});
    world.disk().crash_before(~std::uint64_t{0});
    const auto found = world.wait(read_known_members(world.disk(), "/images"));
    ASSERT_TRUE(found) << step << ": " << found.error().text();
    EXPECT_TRUE(*found == kThree || *found == next) << step;
  }
}

}  // namespace
}  // namespace varve
