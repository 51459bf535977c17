#include "journal/node/upkeep/scrub_record.h"

#include <gtest/gtest.h>

#include "tests/support/formats_document.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

const ScrubRecord kUnderWay{std::chrono::minutes(70), TxId{42}};

TEST(ScrubRecordTest, is_the_text_that_the_document_shows) {
  const std::string text = encode_scrub_record(kUnderWay);
  EXPECT_EQ(formats::code_block("text scrub"), text) << "docs/internals/formats.md should show:\n"
                                                     << text;
  const auto decoded = decode_scrub_record(text, "scrub");
  ASSERT_TRUE(decoded);
  EXPECT_EQ(*decoded, kUnderWay);
}

TEST(ScrubRecordTest, each_flipped_bit_and_each_cut_is_found) {
  const std::string good = encode_scrub_record(kUnderWay);
  for (std::size_t i = 0; i < good.size(); ++i)
    for (int bit = 0; bit < 8; ++bit) {
      std::string changed = good;
      changed[i] = static_cast<char>(changed[i] ^ (1 << bit));
      EXPECT_FALSE(decode_scrub_record(changed, "scrub")) << i;
    }
  for (std::size_t length = 0; length < good.size(); ++length)
    EXPECT_FALSE(decode_scrub_record(good.substr(0, length), "scrub"));
}

TEST(ScrubRecordTest, is_read_as_it_was_written_last) {
  SimWorld world;
  ASSERT_TRUE(world.wait(world.disk().create_directory("/copy")));
  EXPECT_EQ(world.wait(read_scrub_record(world.disk(), "/copy")).error().code(),
            ErrorCode::kNotFound);
  for (const ScrubRecord& record : {kUnderWay, ScrubRecord()}) {
    ASSERT_TRUE(world.wait(write_scrub_record(world.disk(), "/copy", record)));
    const auto found = world.wait(read_scrub_record(world.disk(), "/copy"));
    ASSERT_TRUE(found);
    EXPECT_EQ(*found, record);
  }
}

}  // namespace
}  // namespace varve
