// The log is purged, and then each copy of each image is lost.
#include "fsimage/image_names.h"
#include "journal/kinds/replica_survey.h"
#include "tests/library/purged_books.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class LostImages : public PurgedBooks {
 protected:
  // A reader tells a node at once.
  void rot_all_images() {
    spoil_all_images([](std::vector<std::byte>& image) { image[4200] ^= std::byte{1}; });
    ASSERT_FALSE(GetParam() == "quorum" && try_start(b(), {}));
  }
  void expect_a_new_image() {
    world().run_for(30s);
    EXPECT_FALSE(a().core().status().background.at(0).image_is_lost);
    a().kill();
    BooksReplica& next = GetParam() == "file" ? a() : b();
    ASSERT_NO_FATAL_FAILURE(start(next, {}));
    lead(next);
    expect_balances(20);
  }
  std::optional<std::string> why_no_host_starts() {
    const auto survey = survey_replicas(seams_of_operator(), url());
    rest();
    return survey->findings().why_no_host_starts();
  }
};

TEST_P(LostImages, R114_the_leader_makes_a_new_one) {
  rot_all_images();
  expect_a_new_image();
}

TEST_P(LostImages, R114_rot_is_noticed_without_a_reader) {
  spoil_all_images([](std::vector<std::byte>& image) { image[4200] ^= std::byte{1}; });
  expect_a_new_image();
}

TEST_P(LostImages, R114_emptied_ones_are_noticed_without_a_reader) {
  empty_all_images();
  expect_a_new_image();
}

TEST_P(LostImages, R114_the_loss_is_told_while_no_checkpoint_succeeds) {
  const bool has_survey = GetParam() != "file";
  EXPECT_FALSE(has_survey && why_no_host_starts());
  const std::string in_the_way = "/rm/rm1/" + image_tmp_name(a().core().status().applied);
  world().disk().add_directory(in_the_way);
  world().disk().add_directory(in_the_way + "/more");
  rot_all_images();
  world().run_for(30s);
  EXPECT_TRUE(a().core().status().background.at(0).image_is_lost);
  EXPECT_TRUE(!has_survey || why_no_host_starts());
  commit(a(), books::deposit(1));
  world().run_for(2min);
  EXPECT_FALSE(has_survey && why_no_host_starts());
}

TEST_P(LostImages, R140_a_stop_before_the_next_probe_leaves_an_image) {
  empty_all_images();
  EXPECT_EQ(text_of_error(world().wait(a().core().close())), "");
  ASSERT_NO_FATAL_FAILURE(start(a(), {}));
  lead(a());
  expect_balances(20);
}

INSTANTIATE_TEST_SUITE_P(Kinds, LostImages, ::testing::Values("quorum", "store", "shared", "file"),
                         name_of_kind);

class DeletedImages : public LostImages {};

TEST_P(DeletedImages, R114_are_replaced) {
  wipe_directory(world().disk(), "/rm/rm1");
  for (unsigned node = 1; node <= 3 && GetParam() == "quorum"; ++node)
    wipe_directory(cluster_.machine(node).disk(), "/journal/rm/images");
  expect_a_new_image();
}

using ImagesOfAStandby = LostImages;

TEST_P(ImagesOfAStandby, R140_are_replaced_at_its_stop) {
  ASSERT_NO_FATAL_FAILURE(start(b(), {}));
  a().kill();
  empty_all_images();
  EXPECT_EQ(text_of_error(world().wait(b().core().close())), "");
  ASSERT_NO_FATAL_FAILURE(start(b(), {}));
  lead(b());
  expect_balances(20);
}

INSTANTIATE_TEST_SUITE_P(Kinds, ImagesOfAStandby, ::testing::Values("quorum", "shared", "store"),
                         name_of_kind);
INSTANTIATE_TEST_SUITE_P(Kinds, DeletedImages, ::testing::Values("quorum", "file"), name_of_kind);

class DeletedOnlyCopy : public LostImages {
 protected:
  void delete_images() {
    for (const std::string& name : world().disk().list("/rm/rm1"))
      if (parse_image_name(name)) world().disk().remove_file("/rm/rm1/" + name);
  }
};

TEST_P(DeletedOnlyCopy, R114_is_replaced_before_a_stop) {
  delete_images();
  EXPECT_EQ(text_of_error(world().wait(a().core().close())), "");
  ASSERT_NO_FATAL_FAILURE(start(a(), {}));
  lead(a());
  expect_balances(20);
}

TEST_P(DeletedOnlyCopy, R114_that_cannot_be_replaced_leaves_a_saved_state) {
  delete_images();
  world().disk().inject({.op = SimOp::kRename, .path_part = "/rm/rm1/fsimage", .times = 9});
  EXPECT_FALSE(world().wait(a().core().close()));
  EXPECT_EQ(world().disk().list("/rm/rm1/unlogged").size(), 1U);
}

INSTANTIATE_TEST_SUITE_P(Kinds, DeletedOnlyCopy, ::testing::Values("file"), name_of_kind);

class DeletedSegment : public LostImages {
 protected:
  std::string finish_a_segment() {
    for (int i = 0; i < 10; ++i) commit(a(), books::deposit(1));
    rest();
    return "/journal/rm/" + file_name(cluster_.copy(1).log()->segments().rbegin()[2].name);
  }
};

TEST_P(DeletedSegment, R114_comes_back_from_another_node) {
  const std::string path = finish_a_segment();
  cluster_.machine(1).disk().remove_file(path);
  world().run_for(30s);
  EXPECT_TRUE(cluster_.machine(1).disk().exists(path));
}

TEST_P(DeletedSegment, R114_that_no_node_has_is_told_until_a_checkpoint) {
  const std::string path = finish_a_segment();
  for (unsigned node = 1; node <= 3; ++node) cluster_.machine(node).disk().remove_file(path);
  EXPECT_TRUE(why_no_host_starts());
  ASSERT_TRUE(world().wait(a().core().checkpoint_on_order()));
  EXPECT_FALSE(why_no_host_starts());
  a().kill();
  cluster_.stop_all();
  cluster_.start_all();
  ASSERT_NO_FATAL_FAILURE(start(b(), {}));
  lead(b());
  expect_balances(30);
}

INSTANTIATE_TEST_SUITE_P(Kinds, DeletedSegment, ::testing::Values("quorum"), name_of_kind);

class ImageBesideJournal : public PurgedBooks {};

// A move leaves the image there.
TEST_P(ImageBesideJournal, serves_a_program_with_another_image_directory) {
  const std::string name = image_name(a().core().status().checkpoint.last_txid);
  a().kill();
  world().disk().add_directory("/rm/images");
  world().disk().write_all("/rm/images/" + name, world().disk().read_all("/rm/rm1/" + name));
  ASSERT_NO_FATAL_FAILURE(start(b(), {}));
  lead(b());
  world().run_for(30s);
  commit(b(), books::deposit(1));
  expect_balances(21);
}

INSTANTIATE_TEST_SUITE_P(Kinds, ImageBesideJournal, ::testing::Values("file"), name_of_kind);

}  // namespace
}  // namespace varve
