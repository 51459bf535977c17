// The log is purged, and then each copy of each image rots.
#include "fsimage/image_names.h"
#include "journal/kinds/replica_survey.h"
#include "tests/library/books_replicas.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class LostImages : public BooksReplicas {
 protected:
  void SetUp() override {
    BooksReplicas::SetUp();
    a().options.extra_transactions_kept = 0;
    a().options.segment_transactions_max = 3;
    start(a(), {});
    lead(a());
    for (int round = 0; round < 4; ++round) {
      for (int i = 0; i < 5; ++i) commit(a(), books::deposit(1));
      ASSERT_TRUE(a().checkpoint());
      rest();
    }
    ASSERT_GT(a().core().status().first_in_log, TxId{1});
  }

  static bool is_image(const std::string& name, Bytes bytes) {
    return name.find("image") != std::string::npos && bytes.size() > 4200;
  }
  void rot_below(SimDisk& disk, const std::string& folder) {
    for (const std::string& name : disk.list(folder)) {
      const std::string path = fmt::format("{}/{}", folder, name);
      if (world().wait(disk.open_directory(path)))
        rot_below(disk, path);
      else if (is_image(name, disk.read_all(path)))
        disk.flip_bits(path, 4200);
    }
  }
  // Only a reader tells a node.
  void rot_all_images() {
    rot_below(world().disk(), "/rm");
    for (auto& [name, bytes] : stores_.at("store://a/rm").objects)
      if (is_image(name, bytes)) bytes[4200] ^= std::byte{1};
    if (GetParam() != "quorum") return;
    for (unsigned node = 1; node <= 3; ++node) rot_below(cluster_.machine(node).disk(), "/journal");
    ASSERT_FALSE(try_start(b(), {}));
  }
  std::optional<std::string> why_no_host_starts() {
    stores_.attach(world().machine("rm4"));
    const Seams own = world().machine("rm4").seams();
    const auto survey = survey_replicas(
        {own.clock, world().disk(), own.network, own.random, own.workers, own.log, own.stores},
        url());
    rest();
    return survey->findings().why_no_host_starts();
  }
};

TEST_P(LostImages, R114_the_leader_makes_a_new_one) {
  rot_all_images();
  world().run_for(30s);
  EXPECT_FALSE(a().core().status().background.at(0).image_is_lost);
  a().kill();
  BooksReplica& next = GetParam() == "file" ? a() : b();
  start(next, {});
  lead(next);
  expect_balances(20);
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

INSTANTIATE_TEST_SUITE_P(Kinds, LostImages, ::testing::Values("quorum", "store", "shared", "file"),
                         name_of_kind);

}  // namespace
}  // namespace varve
