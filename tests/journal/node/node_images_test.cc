// How the images of a journal spread over its nodes, and what becomes of them there.
#include <algorithm>
#include <cerrno>
#include <limits>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "journal/node/upkeep/image_keeper.h"
#include "tests/journal/sim_cluster.h"
#include "tests/journal/test_image.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class NodeImages : public ::testing::Test {
 protected:
  ~NodeImages() noexcept override {}
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
    ASSERT_TRUE(rm_.open());
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(3);
    pass(seconds(1));  // until the nodes know what is committed
  }

  void pass(std::chrono::nanoseconds time) { cluster_.world().run_for(time); }
  JournalIdentity journal() {
    return {SimCluster::kJournal, rm_.journal().namespace_id(), rm_.journal().lineage()};
  }
  TestImage image(std::size_t bytes = 1000) {
    return TestImage(cluster_.world(), cluster_.client(2), journal(), rm_.writer().committed(),
                     bytes);
  }
  const CopyImages& images(unsigned node) { return cluster_.copy(node).images(); }
  std::string file_of(const LogPosition& position) {
    return "/journal/rm/images/fsimage_" + fmt::format("{:019}", position.txid.value);
  }
  SimDisk& disk(unsigned node) { return cluster_.machine(node).disk(); }
  std::string image_problem(unsigned node) {
    return cluster_.world().wait(cluster_.node(node).status()).journals.at(0).image_problem;
  }

  SimCluster cluster_;
  SimWriter rm_{cluster_};
};

TEST_F(NodeImages, an_image_that_one_node_got_is_soon_on_all) {
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  for (unsigned node = 1; node <= 3; ++node) {
    EXPECT_TRUE(images(node).holds(at)) << node;
    EXPECT_EQ(disk(node).read_all(file_of(at)), disk(1).read_all(file_of(at))) << node;
  }
  const auto held = cluster_.world().wait(ask_for_images(
      cluster_.client(2), SimCluster::address_of(3), journal(), TxId{0}, seconds(5)));
  ASSERT_TRUE(held) << held.error().text();
  ASSERT_EQ(held->size(), 1u);
  EXPECT_EQ(held->front().position, at);
}

TEST_F(NodeImages, two_are_kept) {
  std::vector<TxId> places;
  for (int i = 0; i < 4; ++i) {
    rm_.append_many(2);
    pass(seconds(1));
    places.push_back(rm_.writer().committed().txid);
    ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
    pass(seconds(2));
  }
  for (unsigned node = 1; node <= 3; ++node) {
    ASSERT_EQ(images(node).all().size(), 2u) << node;
    EXPECT_EQ(images(node).all()[0].position.txid, places[3]) << node;
    EXPECT_EQ(images(node).all()[1].position.txid, places[2]) << node;
  }
}

TEST_F(NodeImages, a_deleted_image_keeps_no_other_from_being_removed) {
  for (int i = 0; i < 6; ++i) {
    rm_.append_many(2);
    pass(seconds(1));
    if (i == 2) disk(1).remove_file(file_of(images(1).all().back().position));
    ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  }
  EXPECT_EQ(disk(1).list("/journal/rm/images").size(), 2u);
}

TEST_F(NodeImages, a_node_that_was_away_gets_the_newest_when_it_is_back) {
  cluster_.kill(3);
  rm_.append_many(3);
  pass(seconds(1));
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  cluster_.start(3);
  pass(minutes(2));
  EXPECT_TRUE(images(3).holds(at));
}

TEST_F(NodeImages, an_upload_that_is_cut_leaves_nothing_and_holds_up_no_append) {
  TestImage large = image(3u << 20);
  SimLink slow;
  slow.delay = {milliseconds(20), milliseconds(20)};
  cluster_.world().network().set_link("rm2", "n1", slow);
  kj::Promise<void> cutting = cluster_.world().clock().after(milliseconds(100)).then([this] {
    cluster_.world().machine("rm2").kill_connections();
  });
  cutting = cutting.eagerlyEvaluate(nullptr);
  const auto brought = large.bring_to(SimCluster::address_of(1));
  ASSERT_FALSE(brought);
  ASSERT_TRUE(rm_.append_and_wait("meanwhile"));
  pass(minutes(1));
  EXPECT_TRUE(images(1).all().empty());
  EXPECT_EQ(disk(1).list("/journal/rm/images"), std::vector<std::string>());
}

TEST_F(NodeImages, a_rotten_image_does_not_count_until_another_members_has_come) {
  cluster_.stop_all();
  cluster_.adapt_nodes = [](NodeOptions& options) { options.repair.scrub_interval = minutes(1); };
  cluster_.start_all();
  pass(seconds(5));
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image(100'000).bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  ASSERT_TRUE(images(2).holds(at));
  disk(2).flip_bits(file_of(at), 50'000);
  pass(minutes(3));
  EXPECT_EQ(cluster_.copy(2).counts().images_damaged, 1u);
  EXPECT_TRUE(images(2).holds(at));
  EXPECT_EQ(disk(2).read_all(file_of(at)), disk(1).read_all(file_of(at)));
}

TEST_F(NodeImages, an_image_that_cannot_be_stored_is_fetched_less_and_less_often) {
  unsigned fetches = 0;
  disk(2).observe([&](std::uint64_t, const SimOperation& operation) {
    if (operation.op == SimOp::kCreate && operation.path.ends_with(".tmp")) ++fetches;
  });
  const LogPosition at = rm_.writer().committed();
  cluster_.world().network().cut("n1", "n2");
  cluster_.world().network().cut("n1", "n3");
  ASSERT_TRUE(image(100'000).bring_to(SimCluster::address_of(1)));
  for (const unsigned node : {2U, 3U})
    disk(node).inject({.op = SimOp::kWrite,
                       .path_part = "fsimage",
                       .times = SimFault::kForever,
                       .error = ENOSPC});
  cluster_.world().network().heal_all();
  pass(minutes(5));
  EXPECT_GE(fetches, 3u);
  EXPECT_LE(fetches, 9u);
  EXPECT_FALSE(images(2).holds(at));
  disk(2).clear_faults();
  pass(minutes(12));
  EXPECT_TRUE(images(2).holds(at));
  disk(2).observe({});
}

TEST_F(NodeImages, R41_a_member_that_cannot_list_its_images_is_no_problem_of_the_others) {
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  cluster_.kill(3);
  cluster_.adapt_nodes = [](NodeOptions& options) { options.directory = "/empty"; };
  cluster_.start(3);
  pass(minutes(2));
  EXPECT_EQ(image_problem(1), "") << "n3 has an empty disk";
  cluster_.machine(3).suspend();
  pass(minutes(2));
  EXPECT_EQ(image_problem(1), "") << "n3 is silent";
  EXPECT_FALSE(cluster_.world().log_contains("does not have the newest image yet"));
  cluster_.machine(3).resume();
}

TEST_F(NodeImages, a_failed_fetch_is_no_problem_when_another_member_gives_the_image) {
  cluster_.kill(3);
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  cluster_.start(3);
  disk(3).inject({.op = SimOp::kWrite, .path_part = "fsimage", .times = 1, .error = EIO});
  pass(minutes(2));
  EXPECT_TRUE(images(3).holds(at));
  EXPECT_FALSE(cluster_.world().log_contains("does not have the newest image yet"));
}

TEST_F(NodeImages, only_the_node_that_lacks_the_image_reports_that) {
  disk(2).inject(
      {.op = SimOp::kWrite, .path_part = "fsimage", .times = SimFault::kForever, .error = ENOSPC});
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(minutes(2));
  EXPECT_EQ(image_problem(1), "");
  EXPECT_NE(image_problem(2), "");
  EXPECT_EQ(image_problem(3), "");
}

TEST_F(NodeImages, a_node_that_no_member_answers_reports_the_newer_image_that_they_name) {
  cluster_.kill(3);
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  // n1 and n2 can still connect to n3.
  for (const unsigned node : {1U, 2U})
    cluster_.world().network().block(SimCluster::address_of(node));
  cluster_.start(3);
  pass(minutes(2));
  EXPECT_NE(image_problem(3), "");
  EXPECT_EQ(image_problem(1), "");
  cluster_.world().network().heal_all();
  pass(seconds(20));
  EXPECT_EQ(image_problem(3), "");
}

TEST_F(NodeImages, an_image_that_the_scrub_cannot_open_now_still_counts) {
  cluster_.stop_all();
  cluster_.adapt_nodes = [](NodeOptions& options) { options.repair.scrub_interval = minutes(1); };
  cluster_.start_all();
  pass(seconds(5));
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  disk(2).inject(
      {.op = SimOp::kOpen, .path_part = "fsimage_", .times = SimFault::kForever, .error = EMFILE});
  pass(minutes(3));
  EXPECT_EQ(cluster_.copy(2).counts().images_damaged, 0u);
  EXPECT_TRUE(images(2).holds(at));
  EXPECT_TRUE(disk(2).exists(file_of(at)));
}

TEST_F(NodeImages, an_image_that_the_disk_does_not_read_now_keeps_its_name) {
  cluster_.stop_all();
  cluster_.adapt_nodes = [](NodeOptions& options) { options.repair.scrub_interval = minutes(1); };
  cluster_.start_all();
  pass(seconds(5));
  const LogPosition at = rm_.writer().committed();
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  pass(seconds(2));
  cluster_.world().network().cut("n2", "n1");
  cluster_.world().network().cut("n2", "n3");
  disk(2).inject({.op = SimOp::kRead, .path_part = "fsimage_", .times = SimFault::kForever});
  pass(minutes(3));
  EXPECT_FALSE(images(2).holds(at));
  EXPECT_TRUE(disk(2).exists(file_of(at))) << "nothing else may cover the log";
}

TEST_F(NodeImages, a_reader_can_ask_for_only_the_ends_of_a_large_image) {
  TxId txid = rm_.writer().committed().txid;
  const auto download = [&](bool only_ends) {
    auto opened = cluster_.world().wait(ImageDownload::open(
        cluster_.client(2), SimCluster::address_of(1), journal(), txid, seconds(5), only_ends));
    const ImagePieces pieces = opened.value().get()->pieces();
    std::string all;
    for (std::size_t before = 1; before != all.size();) {
      before = all.size();
      all += as_text(cluster_.world().wait(pieces()).value().bytes);
    }
    return all;
  };
  ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  EXPECT_TRUE(download(true) == download(false));
  rm_.append_many(2);
  pass(seconds(1));
  txid = rm_.writer().committed().txid;
  TestImage large(cluster_.world(), cluster_.client(2), journal(), rm_.writer().committed(),
                  3U << 20, TestImage::Filling::kRandom);
  ASSERT_TRUE(large.bring_to(SimCluster::address_of(1)));
  std::string whole = download(false);
  EXPECT_TRUE(download(true) == whole.erase(kImageEndBytes, whole.size() - (2 * kImageEndBytes)));
}

TEST_F(NodeImages, a_slow_reader_holds_up_no_newer_image) {
  const TxId first = rm_.writer().committed().txid;
  TestImage large = image(5u << 20);
  ASSERT_TRUE(large.bring_to(SimCluster::address_of(1)));
  auto download = cluster_.world().wait(ImageDownload::open(
      cluster_.client(2), SimCluster::address_of(1), journal(), first, seconds(5)));
  ASSERT_TRUE(download) << download.error().text();
  const ImagePieces pieces = (*download)->pieces();
  std::uint64_t bytes = 0;
  const auto read = [&] {
    const auto piece = cluster_.world().wait(pieces());
    EXPECT_TRUE(piece) << piece.error().text();
    bytes += piece ? piece->bytes.size() : 0;
    return piece && !piece->bytes.empty();
  };
  for (int i = 0; i < 3; ++i) {
    rm_.append_many(2);
    pass(seconds(1));
    EXPECT_TRUE(read());
    ASSERT_TRUE(image().bring_to(SimCluster::address_of(1)));
  }
  EXPECT_EQ(images(1).all().size(), 2u);
  EXPECT_FALSE(disk(1).exists(file_of(LogPosition{first, {}, {}})));
  while (read()) {
  }
  EXPECT_EQ(bytes, large.bytes());
}

TEST_F(NodeImages, R97_the_older_image_makes_room_under_a_quota_that_the_free_bytes_do_not_show) {
  const auto bring_next = [this] {
    rm_.append_many(2);
    pass(seconds(1));
    return image().bring_to(SimCluster::address_of(1)).has_value();
  };
  ASSERT_TRUE(bring_next());
  ASSERT_TRUE(bring_next());
  const TxId newest = images(1).newest();
  for (int attempt = 0; attempt < 2; ++attempt) {
    disk(1).inject({.op = SimOp::kWrite, .path_part = "fsimage", .error = EDQUOT});
    EXPECT_FALSE(bring_next());
    ASSERT_EQ(images(1).all().size(), 1u);
    EXPECT_EQ(images(1).newest(), newest);
  }
  EXPECT_TRUE(bring_next());
}

TEST_F(NodeImages, a_size_that_no_disk_has_is_refused) {
  disk(1).set_capacity(64u << 20);
  CopyCounts counts;
  CopyImages images(cluster_.machine(1).seams(), "/journal", journal().namespace_id, 1u << 20,
                    counts);
  ASSERT_TRUE(cluster_.world().wait(images.open()));
  const wire::HeldImage image{rm_.writer().committed(), std::numeric_limits<std::uint64_t>::max()};
  const ImagePieces pieces = []() -> kj::Promise<Result<ImagePiece>> {
    return Result<ImagePiece>(fail(ErrorCode::kClosed, "nothing comes"));
  };
  const auto taken =
      cluster_.world().wait(images.take_in(image, pieces, {}, [] { return TxId{0}; }));
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code(), ErrorCode::kNoSpace) << taken.error().text();
}

TEST_F(NodeImages, an_image_is_given_up_when_the_disk_fills_up_while_it_comes) {
  constexpr std::size_t kPiece = 1u << 20;
  CopyCounts counts;
  CopyImages images(cluster_.machine(1).seams(), "/journal", journal().namespace_id, kPiece,
                    counts);
  ASSERT_TRUE(cluster_.world().wait(images.open()));
  const wire::HeldImage image{rm_.writer().committed(), 2 * kRoomStepBytes};
  const auto buffer = std::make_shared<AlignedBuffer>(kPiece);
  std::ranges::fill(buffer->span(0, kPiece), std::byte{1});
  std::uint64_t bytes = 0;
  const ImagePieces pieces = [&]() -> kj::Promise<Result<ImagePiece>> {
    if (bytes == image.bytes) return Result<ImagePiece>(ImagePiece());
    bytes += kPiece;
    // There is room for what has come, and not for the rest.
    if (bytes == kRoomStepBytes) disk(1).set_capacity(image.bytes);
    return Result<ImagePiece>(ImagePiece{std::as_const(*buffer).span(0, kPiece), buffer});
  };
  const auto taken =
      cluster_.world().wait(images.take_in(image, pieces, {}, [] { return TxId{0}; }));
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code(), ErrorCode::kNoSpace) << taken.error().text();
  EXPECT_EQ(bytes, kRoomStepBytes);
  EXPECT_EQ(disk(1).list("/journal/images"), std::vector<std::string>());
}

}  // namespace
}  // namespace varve
