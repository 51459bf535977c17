// Resource managers whose images are on the journal nodes too.
#include <gtest/gtest.h>

#include "journal/wire/image_client.h"
#include "library/state/state_recovery.h"
#include "tests/library/sim_quorum_rm.h"

namespace varve {
namespace {

using std::chrono::seconds;

// The first node. It is asked once in the moment between two of its images.
class HolderBetweenImages final : public ImageHolders {
 public:
  HolderBetweenImages(Seams seams, const Journal& journal)
      : seams_(seams), journal_{SimCluster::kJournal, journal.namespace_id(), journal.lineage()} {}

  Task<Result<std::vector<Offer>>> offers(bool /*needed*/) override {
    std::vector<Offer> offers;
    if (!std::exchange(was_asked_, true)) co_return offers;
    CO_ASSIGN_OR_RETURN(const std::vector<wire::HeldImage> held,
                        co_await ask_for_images(seams_, node_, journal_, TxId{0}, seconds(5)));
    offers.push_back({held.front().position, node_, held.front().bytes});
    co_return offers;
  }
  Task<Result<void>> send(ImageDirectory&, ImagePoint, std::uint64_t) override { co_return ok(); }
  Task<Result<void>> fetch(Offer offer, ImageDirectory& into) override {
    CO_ASSIGN_OR_RETURN(
        kj::Own<ImageDownload> download,
        co_await ImageDownload::open(seams_, node_, journal_, offer.position.txid, seconds(5)));
    CO_TRY(co_await into.receive(offer.position, download->pieces(), {}));
    co_return ok();
  }
  Task<Result<bool>> probe(TxId, std::uint64_t) override { co_return false; }
  Task<void> make_room(std::uint64_t) override { co_return; }

 private:
  Seams seams_;
  const JournalIdentity journal_;
  const std::string node_ = SimCluster::address_of(1);
  bool was_asked_ = false;
};

class MemberImagesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
    for (SimQuorumRm* rm : {&rm_, &other_}) {
      rm->options.segment_bytes_max = 64u << 10;
      rm->options.extra_transactions_kept = 0;
    }
  }
  void pass(std::chrono::nanoseconds time) { cluster_.world().run_for(time); }
  void start(SimQuorumRm& rm) {
    const auto started = rm.start();
    ASSERT_TRUE(started) << started.error().text();
  }
  // Until the log does not go back to its first transaction any more.
  void live_for_long(SimQuorumRm& rm) {
    for (int i = 0; i < 4; ++i) {
      rm.submit_many(300, 500);
      rm.settle();
      ASSERT_TRUE(rm.checkpoint());
      pass(seconds(3));  // until every node has the image
    }
    for (unsigned node = 1; node <= 3; ++node)
      ASSERT_GT(cluster_.copy(node).log()->start().position.txid, TxId{0}) << node;
  }
  std::vector<std::string> images_of(unsigned rm) {
    return cluster_.world().machine("rm" + std::to_string(rm)).disk().list("/rm/images");
  }
  // An empty machine opens the journal, and loads an image of the holders that `make` gives.
  template <typename Make>
  std::string outcome_of_loading_from(const Make& make) {
    SimWorld& world = cluster_.world();
    const Seams seams = cluster_.client(2);
    auto journal = world.wait(QuorumJournal::open(seams, cluster_.url(), {})).value();
    auto directory = world.wait(seams.disk.create_directory("/rm/images")).value();
    auto own = world.wait(ImageDirectory::open(seams, kj::mv(directory), journal->namespace_id()));
    kj::Own<ImageHolders> holders = make(seams, *own.value(), *journal);
    HostImages images(seams, kj::mv(*own), *journal);
    images.set_holders(kj::mv(holders));
    LedgerMachine ledger;
    LiveState state(ledger);
    const auto loaded = world.wait(load_newest_image(seams, images, *journal, state));
    return loaded ? "loaded" : std::string(to_string(loaded.error().code()));
  }
  // The same with the images of the nodes, after `meanwhile`.
  std::string outcome_of_loading(const std::function<void()>& meanwhile) {
    return outcome_of_loading_from([&](Seams seams, ImageDirectory&, Journal& journal) {
      meanwhile();
      return members_as_holders(seams, journal, SimCluster::kJournal);
    });
  }

  SimCluster cluster_;
  SimQuorumRm rm_{cluster_};
  SimQuorumRm other_{cluster_, 2};
};

TEST_F(MemberImagesTest, an_empty_machine_takes_over_with_an_image_of_a_node) {
  start(rm_);
  live_for_long(rm_);
  const std::vector<std::string> left = rm_.state();
  rm_.kill();
  start(other_);
  EXPECT_EQ(other_.state(), left);
  EXPECT_EQ(images_of(2).size(), 1u);
}

TEST_F(MemberImagesTest, silent_nodes_do_not_mean_that_the_image_is_lost) {
  start(rm_);
  live_for_long(rm_);
  EXPECT_EQ(outcome_of_loading([this] { cluster_.stop_all(); }), "io");
}

TEST_F(MemberImagesTest, newer_images_do_not_mean_that_the_image_is_lost) {
  start(rm_);
  live_for_long(rm_);
  EXPECT_EQ(outcome_of_loading([this] { live_for_long(rm_); }), "loaded");
}

TEST_F(MemberImagesTest, an_own_image_above_a_stale_end_does_not_mean_that_the_log_is_lost) {
  start(rm_);
  const auto with_newer_image = [this](Seams seams, ImageDirectory& own, Journal& journal) {
    rm_.submit_many(10);
    rm_.settle();
    EXPECT_TRUE(rm_.checkpoint());
    pass(seconds(3));
    HolderBetweenImages node(seams, journal);
    EXPECT_TRUE(
        cluster_.world().wait(node.fetch({cluster_.copy(1).images().all().at(0).position}, own)));
    return members_as_holders(seams, journal, SimCluster::kJournal);
  };
  EXPECT_EQ(outcome_of_loading_from(with_newer_image), "loaded");
}

TEST_F(MemberImagesTest, an_image_that_comes_during_the_search_is_loaded) {
  start(rm_);
  live_for_long(rm_);
  const auto between_images = [](Seams seams, ImageDirectory&, Journal& journal) {
    return kj::heap<HolderBetweenImages>(seams, journal);
  };
  EXPECT_EQ(outcome_of_loading_from(between_images), "loaded");
}

TEST_F(MemberImagesTest, a_machine_that_was_away_for_long_takes_over_too) {
  start(other_);
  other_.submit_many(10);
  other_.settle();
  ASSERT_TRUE(other_.checkpoint());
  other_.kill();
  start(rm_);
  live_for_long(rm_);
  const std::vector<std::string> left = rm_.state();
  rm_.kill();
  start(other_);
  EXPECT_EQ(other_.state(), left);
  EXPECT_EQ(images_of(2).size(), 1u) << "the log does not go on from the old one any more";
}

TEST_F(MemberImagesTest, an_image_of_another_configuration_gives_way_to_a_newer_one) {
  start(rm_);
  for (int i = 0; i < 2; ++i) {
    rm_.submit_many(10);
    rm_.settle();
    ASSERT_TRUE(rm_.checkpoint());
    pass(seconds(3));
  }
  const auto before_a_move = [this](Seams seams, ImageDirectory& own, Journal& journal) {
    const ImagePoint older{journal.namespace_id(), journal.lineage(),
                           cluster_.copy(1).images().all().at(1).position, "the old home"};
    EXPECT_TRUE(cluster_.world().wait(own.save(older, [](ImageSink&) {}, {})));
    return members_as_holders(seams, journal, SimCluster::kJournal);
  };
  EXPECT_EQ(outcome_of_loading_from(before_a_move), "loaded");
  EXPECT_EQ(images_of(2), images_of(1));
}

TEST_F(MemberImagesTest, an_image_that_is_lost_between_its_fetch_and_its_load_is_fetched_again) {
  start(rm_);
  live_for_long(rm_);
  SimDisk& disk = cluster_.world().machine("rm2").disk();
  const std::string path = "/rm/images/" + images_of(1).back();
  bool is_lost = false;
  disk.observe([&](std::uint64_t, const SimOperation&) {
    if (disk.exists(path) && !std::exchange(is_lost, true)) disk.truncate_to(path, 0);
  });
  EXPECT_EQ(outcome_of_loading([] {}), "loaded");
  EXPECT_TRUE(is_lost);
  disk.observe({});
}

TEST_F(MemberImagesTest, rotten_images_are_replaced_by_those_of_the_nodes) {
  start(rm_);
  live_for_long(rm_);
  const std::vector<std::string> left = rm_.state();
  rm_.kill();
  for (const std::string& name : images_of(1))
    cluster_.world().machine("rm1").disk().flip_bits("/rm/images/" + name, 10'000);
  start(rm_);
  EXPECT_EQ(rm_.state(), left);
}

// As after an upgrade from a version that kept images on the resource managers only.
TEST_F(MemberImagesTest, what_a_last_life_has_not_sent_is_sent_by_the_next) {
  start(rm_);
  rm_.submit_many(100);
  rm_.settle();
  for (unsigned node = 1; node <= 3; ++node)
    cluster_.machine(node).disk().set_capacity(1);  // no room for images
  ASSERT_TRUE(rm_.checkpoint());
  pass(seconds(1));
  rm_.kill();
  for (unsigned node = 1; node <= 3; ++node) {
    EXPECT_TRUE(cluster_.copy(node).images().all().empty()) << node;
    cluster_.machine(node).disk().set_capacity(std::nullopt);
  }
  start(rm_);
  pass(seconds(5));
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_EQ(cluster_.copy(node).images().all().size(), 1u) << node;
}

}  // namespace
}  // namespace varve
