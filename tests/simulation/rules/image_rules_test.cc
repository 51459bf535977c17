// Images on the journal nodes (protocol R40, R41).
#include "tests/journal/test_image.h"
#include "tests/simulation/rules/rule_cluster.h"

namespace varve {
namespace {

using std::chrono::seconds;

class ImageRules : public RuleCluster {
 protected:
  ~ImageRules() noexcept override {}

  static JournalIdentity journal() { return {SimCluster::kJournal, kTestNamespace, kTestLineage}; }
  TestImage image_at(const LogPosition& position, std::size_t bytes = 1000) {
    return TestImage(cluster_.world(), cluster_.client(2), journal(), position, bytes);
  }
  // Three more segments behind what the writer has framed, committed on these nodes; where each of
  // them begins.
  std::vector<LogPosition> segments(HandWriter& one, const std::vector<unsigned>& nodes) {
    std::vector<LogPosition> places;
    for (int i = 0; i < 3; ++i) {
      places.push_back(one.end());
      std::vector<FramePtr> frames = one.begin(configuration_);
      frames.push_back(one.data("in a segment of its own"));
      for (unsigned node : nodes) {
        EXPECT_TRUE(one.stores(node, frames)) << node;
        EXPECT_TRUE(one.proves(node, one.end(), one.end().txid)) << node;
      }
    }
    pass(seconds(1));  // until all but the last are finalized
    return places;
  }
  void purge_all(unsigned node) {
    const auto purged =
        cluster_.world().wait(cluster_.copy(node).purge(Epoch{1}, Uuid{1, 7}, end_of(node)));
    ASSERT_TRUE(purged) << purged.error().text();
  }
  TxId start_of(unsigned node) { return log(node).start().position.txid; }
  const CopyImages& images(unsigned node) { return cluster_.copy(node).images(); }
};

TEST_F(ImageRules, a_purge_stops_at_the_oldest_image_whatever_the_writer_asks) {
  HandWriter one = begun({1});
  const std::vector<LogPosition> places = segments(one, {1});
  purge_all(1);
  EXPECT_EQ(start_of(1), TxId{0}) << "there is no image";
  ASSERT_TRUE(image_at(places[1]).bring_to(SimCluster::address_of(1)));
  ASSERT_TRUE(image_at(places[2]).bring_to(SimCluster::address_of(1)));
  purge_all(1);
  EXPECT_EQ(start_of(1), places[1].txid);
}

TEST_F(ImageRules, a_deleted_image_allows_no_purge) {
  HandWriter one = begun({1});
  const std::vector<LogPosition> places = segments(one, {1});
  ASSERT_TRUE(image_at(places[1]).bring_to(SimCluster::address_of(1)));
  pass(seconds(10));
  cluster_.machine(1).disk().remove_file(
      fmt::format("/journal/rm/images/fsimage_{:019}", places[1].txid.value));
  purge_all(1);
  EXPECT_EQ(start_of(1), TxId{0});
}

TEST_F(ImageRules, a_purge_up_to_the_newest_image_takes_the_older_one_from_a_full_node) {
  HandWriter one = begun({1});
  const std::vector<LogPosition> places = segments(one, {1});
  ASSERT_TRUE(image_at(places[1]).bring_to(SimCluster::address_of(1)));
  ASSERT_TRUE(image_at(places[2]).bring_to(SimCluster::address_of(1)));
  cluster_.machine(1).disk().inject({.op = SimOp::kCreate,
                                     .path_part = "prepared",
                                     .times = SimFault::kForever,
                                     .error = ENOSPC});
  while (!cluster_.copy(1).log()->is_full()) {
    ASSERT_TRUE(one.stores(1, one.begin(configuration_)));
    pass(seconds(1));
  }
  purge_all(1);
  EXPECT_EQ(start_of(1), places[2].txid);
}

// Its last frames were purged everywhere, under an image that another member has.
TEST_F(ImageRules, history_8_a_copy_begins_anew_only_with_an_image) {
  HandWriter one = begun({1, 2});
  const std::vector<LogPosition> places = segments(one, {1});
  const LogStart start{places[1], log(1).start().configuration};
  one.to(2).send(wire::RestartOrder{start});
  EXPECT_EQ(one.to(2).refusal(), ErrorCode::kBusy) << "no member has an image";
  EXPECT_EQ(start_of(2), TxId{0});
  ASSERT_TRUE(image_at(places[2]).bring_to(SimCluster::address_of(1)));
  one.to(2).send(wire::RestartOrder{start});
  EXPECT_TRUE(one.to(2).is_stored(places[1]));
  EXPECT_EQ(start_of(2), places[1].txid);
  EXPECT_EQ(images(2).newest(), places[2].txid);
}

TEST_F(ImageRules, an_older_image_does_when_the_newest_is_damaged) {
  HandWriter one = begun({1, 2});
  const std::vector<LogPosition> places = segments(one, {1});
  ASSERT_TRUE(image_at(places[1]).bring_to(SimCluster::address_of(1)));
  ASSERT_TRUE(image_at(places[2], 50'000).bring_to(SimCluster::address_of(1)));
  cluster_.machine(1).disk().flip_bits(
      fmt::format("/journal/rm/images/fsimage_{:019}", places[2].txid.value), 20'000);
  one.to(2).send(wire::RestartOrder{{places[1], log(1).start().configuration}});
  EXPECT_TRUE(one.to(2).is_stored(places[1]));
  EXPECT_EQ(images(2).newest(), places[1].txid);
}

TEST_F(ImageRules, history_10_the_last_image_stays_when_the_disk_has_no_room_for_the_next) {
  HandWriter one = begun({1});
  const std::vector<LogPosition> places = segments(one, {1});
  ASSERT_TRUE(image_at(places[0]).bring_to(SimCluster::address_of(1)));
  ASSERT_TRUE(image_at(places[1]).bring_to(SimCluster::address_of(1)));
  cluster_.machine(1).disk().set_capacity(1);
  const auto brought = image_at(places[2]).bring_to(SimCluster::address_of(1));
  ASSERT_FALSE(brought);
  EXPECT_EQ(brought.error().code(), ErrorCode::kNoSpace) << brought.error().text();
  ASSERT_EQ(images(1).all().size(), 1u) << "the older one went first";
  EXPECT_EQ(images(1).newest(), places[1].txid);
  cluster_.kill(1);
  cluster_.machine(1).disk().set_capacity(std::nullopt);
  cluster_.start(1);
  EXPECT_EQ(images(1).newest(), places[1].txid);
}

TEST_F(ImageRules, an_image_that_is_damaged_does_not_count) {
  HandWriter one = begun({1});
  const std::vector<LogPosition> places = segments(one, {1});
  TestImage image = image_at(places[1], 50'000);
  image.flip_bit(cluster_.world().machine("rm2").disk(), 20'000);
  const auto brought = image.bring_to(SimCluster::address_of(1));
  ASSERT_FALSE(brought);
  EXPECT_EQ(brought.error().code(), ErrorCode::kDamaged) << brought.error().text();
  EXPECT_TRUE(images(1).all().empty());
  purge_all(1);
  EXPECT_EQ(start_of(1), TxId{0});
}

TEST_F(ImageRules, an_image_of_a_frame_that_is_not_committed_does_not_count) {
  HandWriter one = begun({1});
  const LogPosition common = one.end();
  ASSERT_TRUE(one.stores(1, {one.data("in a dead end")}));
  TestImage dead = image_at(one.end());
  const auto early = dead.bring_to(SimCluster::address_of(1));
  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().code(), ErrorCode::kBusy) << early.error().text();
  HandWriter two = writer(2, common);
  ASSERT_TRUE(two.stores(1, {two.start_epoch()}));
  ASSERT_TRUE(two.proves(1, two.end(), two.end().txid));
  const auto late = dead.bring_to(SimCluster::address_of(1));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code(), ErrorCode::kForeign) << late.error().text();
  EXPECT_TRUE(images(1).all().empty());
}

}  // namespace
}  // namespace varve
