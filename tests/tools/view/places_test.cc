// The viewers on every kind of place, and behind damage.
#include <gmock/gmock.h>

#include <cstdlib>

#include "tests/journal/sim_cluster.h"
#include "tests/tools/observatory_world.h"
#include "tools/image/commands.h"
#include "tools/log/commands.h"

namespace varve {

namespace {

using ::testing::HasSubstr;
using varve::testing::ObservatoryWorld;
using varve::testing::Printed;

const std::string kQuorum = "quorum://n1:8485,n2:8485,n3:8485/rm";
const std::string kOwnCopy = "/journal/rm";

class QuorumPlaceTest : public ::testing::Test {
 protected:
  QuorumPlaceTest() {
    ::unsetenv("TMPDIR");
    cluster_.machine(3).disk().add_directory("/tmp");
    cluster_.start_all();
    cluster_.format();
    CHECK(writer_.open().has_value() && writer_.reign().has_value());
    writer_.append_many(26, 8000);
    writer_.bring_images();
  }

  // Runs on the machine of the third node.
  Printed view(Task<void> (*what)(Viewer&), const ViewOptions& options = {.paths = {kQuorum}}) {
    return testing::run_command(what, cluster_.machine(3).seams(), options,
                                [this](Task<void> task) { cluster_.world().wait(kj::mv(task)); });
  }
  std::string end() { return std::to_string(writer_.writer().committed().txid.value); }

  SimCluster cluster_;
  SimWriter writer_{cluster_};
};

TEST_F(QuorumPlaceTest, cat_prints_what_the_files_of_a_node_hold) {
  const Printed all = view(log_cat);
  EXPECT_EQ(all.problems, "");
  EXPECT_GT(all.lines().size(), 26u);
  EXPECT_TRUE(all.out == view(log_cat, {.paths = {kOwnCopy}}).out);
  const Printed part = view(log_cat, {.paths = {kQuorum}, .from = TxId{20}, .to = TxId{21}});
  EXPECT_EQ(part.lines(), (std::vector{all.lines()[0], all.lines()[20], all.lines()[21]}));
  EXPECT_EQ(view(log_diff, {.paths = {kQuorum, kOwnCopy}}).out,
            "the same up to txid " + end() + "\n");
}

TEST_F(QuorumPlaceTest, cat_of_the_end_fetches_only_the_last_segment) {
  const auto served = [this] {
    std::uint64_t all = 0;
    for (unsigned node = 1; node <= 3; ++node)
      all += cluster_.world()
                 .wait(cluster_.node(node).status())
                 .journals.at(0)
                 .counts.transactions_served;
    return all;
  };
  SimWriter next(cluster_, 2);
  QuorumOptions options;
  options.writer.roll.transactions_max = 5;
  ASSERT_TRUE(next.open(options) && next.reign());
  next.append_many(26);
  cluster_.world().run_for(std::chrono::seconds(1));
  const std::uint64_t before = served();
  const TxId last = next.writer().committed().txid;
  EXPECT_EQ(view(log_cat, {.paths = {kQuorum}, .from = last}).lines().size(), 2u);
  EXPECT_LT(served() - before, 13u);
}

TEST_F(QuorumPlaceTest, one_node_is_enough) {
  const std::string all = view(log_cat).out;
  cluster_.kill(1);
  cluster_.kill(2);
  EXPECT_TRUE(view(log_cat).out == all);
  EXPECT_TRUE(cluster_.world().log_contains("only 1 of 3 nodes"));
  EXPECT_THAT(view(log_stat).out, HasSubstr("committed up to txid " + end()));
  EXPECT_THAT(view(log_verify).problems, HasSubstr("not verified: n2:8485"));
  cluster_.kill(3);
  EXPECT_THAT(view(log_cat).problems, HasSubstr("no node of " + kQuorum));
}

class RottenNodeTest : public QuorumPlaceTest {
 protected:
  RottenNodeTest() {
    cluster_.kill(1);  // afterwards it has no frames in memory
    cluster_.start(1);
    cluster_.world().run_for(std::chrono::seconds(3));
    cluster_.rot(1, "cccccccc");
  }
};

TEST_F(RottenNodeTest, cat_goes_on_with_another_node) {
  EXPECT_TRUE(view(log_cat).out == view(log_cat, {.paths = {kOwnCopy}}).out);
}

TEST_F(RottenNodeTest, verify_names_the_node) {
  const Printed verified = view(log_verify);
  EXPECT_THAT(verified.problems, HasSubstr("n1:8485: "));
  EXPECT_THAT(verified.out, HasSubstr("1 corrupt part"));
}

TEST_F(QuorumPlaceTest, images_come_from_the_nodes_and_leave_no_file) {
  EXPECT_THAT(view(image_stat).out, HasSubstr(kQuorum + "/fsimage_"));
  cluster_.kill(1);
  EXPECT_THAT(view(image_verify).out, HasSubstr(": good"));
  EXPECT_THAT(cluster_.machine(3).disk().list("/tmp"), ::testing::IsEmpty());
}

TEST(Places, an_address_means_the_journal_and_the_images_beside_it) {
  ObservatoryWorld world;
  world.start();
  world.record_nights(3);
  world.checkpoint();
  world.stop();
  for (auto* view : {log_cat, log_stat, log_verify, image_stat, image_verify}) {
    const Printed viewed = world.view(view, {.paths = {"file:///data/journal"}});
    EXPECT_EQ(viewed.problems, "");
    EXPECT_EQ(viewed.out, world.view(view).out);
    EXPECT_THAT(world.view(view, {.paths = {"ftp://data"}}).problems, HasSubstr("ftp://data"));
  }
}

TEST(Places, recover_loses_only_the_damaged_frame) {
  ObservatoryWorld world;
  world.start();
  world.record_nights(10);
  world.stop();
  const auto all = world.view_json(log_cat).lines();
  std::size_t tried = 0;
  for (const std::string& path : world.files_named("edits_")) {
    const std::string bytes(as_text(world.disk().read_all(path)));
    for (auto at = bytes.find("sesame"); at != bytes.npos; at = bytes.find("sesame", at + 1)) {
      world.disk().flip_bits(path, at);
      const Printed rest = world.view(log_cat, {.paths = {"/data"}, .json = true, .recover = true});
      world.disk().flip_bits(path, at);
      EXPECT_THAT(rest.problems, HasSubstr(path));
      EXPECT_EQ(rest.lines().size(), all.size() - 1);
      ++tried;
    }
  }
  EXPECT_EQ(tried, 10u);
}

}  // namespace

}  // namespace varve
