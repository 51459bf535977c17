#include "editlog/format/sealed_text.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

TEST(SealedText, a_text_of_any_length_is_read_up_to_the_limit) {
  constexpr std::size_t kLimit = 3 * kPageBytes;
  SimWorld world(1);
  auto directory = world.wait(world.disk().create_directory("/texts"));
  ASSERT_TRUE(directory);
  for (const std::size_t bytes : {std::size_t{1}, kPageBytes, kPageBytes + 1, kLimit, kLimit + 1}) {
    const std::string text(bytes, 'x');
    ASSERT_TRUE(world.wait(replace_text(**directory, "text", "text.tmp", text)));
    EXPECT_EQ(world.wait(read_text(**directory, "text", kLimit)).value(), text.substr(0, kLimit));
  }
}

}  // namespace
}  // namespace varve
