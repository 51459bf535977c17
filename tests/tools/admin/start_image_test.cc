// `safe-to-stop` judges the images as they are now, and does not wait for the leader's probe.
#include "tests/library/purged_books.h"
#include "tools/admin/safe_to_stop.h"

namespace varve {
namespace {

class StopWithoutImages : public PurgedBooks {
 protected:
  std::string objection() {
    const auto verdict = world().wait(judge_stop(seams_of_operator(), url(), {"rm2"}, {}));
    return verdict.objection.value_or("");
  }
};

TEST_P(StopWithoutImages, R114_is_refused_until_a_new_image_is_there) {
  start(b(), {});
  ASSERT_EQ(objection(), "");
  start(a(), {});
  ASSERT_TRUE(a().lead());  // its first probe comes after 10 s
  empty_all_images();
  EXPECT_THAT(objection(), ::testing::HasSubstr("a host could not start"));
  world().run_for(std::chrono::seconds(30));
  EXPECT_EQ(objection(), "");
}

INSTANTIATE_TEST_SUITE_P(Kinds, StopWithoutImages, ::testing::Values("quorum", "store", "shared"),
                         name_of_kind);

}  // namespace
}  // namespace varve
