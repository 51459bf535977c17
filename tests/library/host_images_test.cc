// A replica that shares the directory of a node: the host keeps each image once (R120).
#include "journal/open/host_images.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fsimage/image_names.h"
#include "journal/open/own_node.h"
#include "tests/library/sim_quorum_rm.h"
#include "tests/support/first_seed.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

class RmBesideNode : public SimQuorumRm {
 public:
  RmBesideNode(SimCluster& cluster, unsigned node)
      : SimQuorumRm(cluster), host_(cluster.machine(node)) {
    image_directory = "/journal/.images";
    options.segment_bytes_max = 64U << 10;
    options.extra_transactions_kept = 0;
  }

  SimDisk& disk() { return host_.disk(); }
  std::vector<std::string> own_files() { return disk().list(image_directory); }
  std::vector<std::string> nodes_files() { return disk().list("/journal/rm/images"); }

  bool shares = true;  // false: the replica keeps each image in its own directory
  HostImages* images = nullptr;

 private:
  Seams seams() override { return host_.seams(); }
  kj::Own<HostImages> share_images(kj::Own<HostImages> own, const Journal& journal) override {
    if (shares)
      share_with_own_node(seams(), *own, journal,
                          {image_directory, SimCluster::kJournal, options.images_kept});
    images = own.get();
    return SimQuorumRm::share_images(kj::mv(own), journal);
  }

  SimMachine& host_;
};

struct HostsWithImages {
  explicit HostsWithImages(std::uint64_t seed = 1) : cluster(seed) {
    cluster.start_all();
    cluster.format();
  }

  static std::string at_node(TxId txid) { return "/journal/rm/images/" + image_name(txid); }
  void pass(int seconds) { cluster.world().run_for(std::chrono::seconds(seconds)); }
  static void restart(RmBesideNode& which) {
    which.kill();
    const auto started = which.start();
    ASSERT_TRUE(started) << started.error().text();
  }
  TxId checkpoints(int count, std::size_t transactions = 300) {
    if (!rm.running()) restart(rm);
    TxId last;
    for (int i = 0; i < count; ++i) {
      rm.submit_many(transactions, 500);
      rm.settle();
      last = rm.checkpoint().value();
      pass(3);
    }
    return last;
  }
  void count_image_writes(RmBesideNode& at, const std::string& folder) {
    at.disk().observe([this, folder](std::uint64_t, const SimOperation& operation) {
      if (operation.op == SimOp::kWrite && operation.path.starts_with(folder + "/fsimage_"))
        ++writes;
    });
  }
  bool is_sound(TxId txid) {
    ImageDirectory folder(cluster.machine(2).seams(), "/journal/rm/images", Uuid());
    return cluster.world().wait(folder.verify(txid, {})).has_value();
  }

  SimCluster cluster;
  RmBesideNode rm{cluster, 2};
  RmBesideNode other{cluster, 3};
  unsigned writes = 0;
};

class HostImagesTest : public HostsWithImages, public testing::Test {
 protected:
  ~HostImagesTest() noexcept override {}  // NOLINT(modernize-use-equals-default)
};

TEST_F(HostImagesTest, the_node_takes_over_the_file_and_the_log_is_purged) {
  count_image_writes(rm, "/journal/rm/images");
  checkpoints(4);
  EXPECT_EQ(writes, 0U);
  EXPECT_THAT(rm.own_files(), testing::IsEmpty());
  EXPECT_EQ(rm.nodes_files().size(), 2U);
  EXPECT_EQ(other.nodes_files(), rm.nodes_files());
  EXPECT_GT(cluster.copy(1).log()->start().position.txid, TxId{0});
}

TEST_F(HostImagesTest, a_start_reads_the_image_in_place) {
  checkpoints(4);
  const std::vector<std::string> state = rm.state();
  rm.kill();
  count_image_writes(other, other.image_directory);
  restart(other);
  EXPECT_EQ(other.state(), state);
  EXPECT_EQ(writes, 0U);
  EXPECT_THAT(other.own_files(), testing::IsEmpty());
}

TEST_F(HostImagesTest, a_corrupt_image_comes_anew_from_another_host) {
  const TxId older = checkpoints(3);
  const TxId newest = checkpoints(1);
  for (const std::vector<TxId>& corrupt : {std::vector{newest}, std::vector{older, newest}}) {
    for (const TxId txid : corrupt) rm.disk().flip_bits(at_node(txid), 10'000);
    restart(rm);
    EXPECT_EQ(rm.check_and_adopt(), "");
    pass(10);
    EXPECT_EQ(rm.disk().read_all(at_node(newest)), other.disk().read_all(at_node(newest)));
    EXPECT_THAT(rm.own_files(), testing::IsEmpty());
  }
}

// The replica fetches the image while its node is down, and then stops.
class EmptyHostTest : public HostImagesTest {
 protected:
  void SetUp() override {
    checkpoints(3);
    newest = checkpoints(1);
    rm.kill();
    cluster.kill(2);
    wipe_directory(rm.disk(), "/journal/rm/images");
    restart(rm);
    rm.kill();
    ASSERT_THAT(rm.own_files(), testing::ElementsAre(image_name(newest)));
  }

  TxId newest;
};

TEST_F(EmptyHostTest, the_node_takes_the_image_that_its_replica_has_fetched) {
  for (const unsigned node : {1U, 3U})
    cluster.machine(node).disk().flip_bits(at_node(newest), 10'000);
  cluster.start(2);
  pass(10);
  EXPECT_TRUE(is_sound(newest));
}

TEST_F(EmptyHostTest, the_node_fetches_the_image_if_that_of_its_replica_is_corrupt) {
  rm.disk().flip_bits("/journal/.images/" + image_name(newest), 10'000);
  cluster.start(2);
  pass(10);
  EXPECT_TRUE(is_sound(newest));
}

TEST_F(HostImagesTest, a_purge_of_the_node_does_not_break_a_load) {
  const TxId older = checkpoints(1, 6000);
  checkpoints(1);
  rm.disk().set_latency({.read = std::chrono::milliseconds(10)});
  auto loading = rm.images->load(older, [](ImageSource& source) {
    for (const auto& section : source.sections())
      source.consume(section.info.id, [](std::uint32_t, const RecordView&) { return ok(); });
    return ok();
  });
  cluster.world().run_for(std::chrono::milliseconds(100));
  ASSERT_TRUE(cluster.world().wait(cluster.copy(2).images().keep_only_newest(TxId{0})));
  ASSERT_FALSE(rm.disk().exists(at_node(older)));
  const auto loaded = cluster.world().wait(kj::mv(loading));
  EXPECT_TRUE(loaded) << loaded.error().text();
}

TEST_F(HostImagesTest, an_upgrade_drops_the_second_copies_and_a_rollback_fetches_one) {
  rm.shares = false;
  checkpoints(4);
  ASSERT_EQ(rm.own_files().size(), 2U);
  for (const bool shares : {true, false, true}) {
    rm.shares = shares;
    restart(rm);
    EXPECT_EQ(rm.check_and_adopt(), "");
    pass(5);
    EXPECT_EQ(rm.own_files().size(), shares ? 0U : 1U);
    EXPECT_EQ(rm.nodes_files(), other.nodes_files());
  }
}

TEST_F(HostImagesTest, a_replica_that_keeps_more_than_a_node_keeps_its_own) {
  rm.options.images_kept = 3;
  checkpoints(4);
  EXPECT_EQ(rm.own_files().size(), 3U);
}

TEST_F(HostImagesTest, an_image_waits_for_a_node_that_is_down) {
  cluster.kill(2);
  const TxId txid = checkpoints(1);
  EXPECT_EQ(rm.own_files(), std::vector{image_name(txid)});
  EXPECT_EQ(other.nodes_files(), rm.own_files());
  cluster.start(2);
  pass(60);
  EXPECT_THAT(rm.own_files(), testing::IsEmpty());
  EXPECT_TRUE(is_sound(txid));
}

TEST_F(HostImagesTest, an_image_of_another_state_replaces_none) {
  const TxId txid = checkpoints(1);
  const ImagePoint point = cluster.world().wait(rm.images->peek(txid)).value();
  ASSERT_TRUE(cluster.world().wait(rm.images->save(point, [](ImageSink&) {}, {})));
  ASSERT_TRUE(cluster.world().wait(rm.images->deliver()));
  EXPECT_EQ(rm.disk().read_all(at_node(txid)), other.disk().read_all(at_node(txid)));
  EXPECT_EQ(rm.own_files(), std::vector{image_name(txid)});
}

TEST_F(HostImagesTest, a_replica_sets_only_its_own_images_aside) {
  checkpoints(2);
  EXPECT_TRUE(cluster.world().wait(rm.images->set_aside_above(TxId{0})));
  EXPECT_EQ(rm.nodes_files(), other.nodes_files());
}

TEST_F(HostImagesTest, R97_the_older_image_of_the_node_makes_room_for_a_new_one) {
  checkpoints(1, 3000);
  const TxId newest = checkpoints(1, 1);
  constexpr std::uint64_t kLarge = std::uint64_t{1} << 40;
  rm.disk().set_capacity(kLarge);
  rm.disk().set_capacity(kLarge - rm.disk().free_bytes() +
                         (rm.disk().size_of(at_node(newest)) / 2));
  for (int round = 0; round < 3; ++round) {
    rm.submit_many(1);
    rm.settle();
    const Result<TxId> made = rm.checkpoint();
    ASSERT_TRUE(made) << made.error().text();
    pass(3);
    EXPECT_TRUE(is_sound(*made));
  }
}

TEST(HostImagesCrash, the_power_fails_before_each_disk_operation_of_a_checkpoint) {
  for (std::uint64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    HostsWithImages hosts(step);
    hosts.checkpoints(2, 5);
    hosts.rm.submit_many(5);
    hosts.rm.settle();
    hosts.rm.disk().crash_before(hosts.rm.disk().operations() + step);
    {
      const kj::Promise<Result<TxId>> making = hosts.rm.replica().checkpoint();
      hosts.pass(1);
    }
    if (!hosts.rm.disk().crashed()) {
      EXPECT_GT(step, 50U);
      return;
    }
    hosts.rm.kill();
    hosts.cluster.lose_power(2);
    hosts.cluster.power_on(2);
    ASSERT_NO_FATAL_FAILURE(hosts.restart(hosts.rm));
    ASSERT_EQ(hosts.rm.check_and_adopt(), "");
    hosts.pass(5);
    ASSERT_THAT(hosts.rm.own_files(), testing::IsEmpty());
    ASSERT_GE(hosts.rm.nodes_files().size(), 2U);
    for (const std::string& name : hosts.rm.nodes_files())
      ASSERT_TRUE(hosts.is_sound(parse_image_name(name).value_or(TxId{0}))) << name;
  }
}

// Each step strikes one host at some moment of a checkpoint, of its handover, or of its purge.
class HostAmidFaults : public HostsWithImages {
 public:
  using HostsWithImages::HostsWithImages;

  void step() {
    rm.submit_many(1 + below(200), 500);
    rm.settle();
    rm.disk().set_latency({.read = up_to(2), .write = up_to(2), .sync = up_to(10)});
    if (below(3) == 0)
      rm.disk().inject({.path_part = "fsimage_", .skip = below(80), .times = 1 + below(3)});
    {
      const kj::Promise<Result<TxId>> making = rm.replica().checkpoint();
      cluster.world().run_for(up_to(below(2) == 0 ? 300 : 3000));
    }
    if (below(3) == 0) corrupt_an_image();
    const std::uint64_t fault = below(4);
    if (fault == 0) cluster.kill(2);
    if (fault == 1) rm.kill();
    if (fault == 2) {
      rm.kill();
      cluster.lose_power(2);
      cluster.power_on(2);
    }
    rm.disk().clear_faults();
    if (!rm.running() || below(2) == 0) {
      rm.shares = below(4) != 0;
      ASSERT_NO_FATAL_FAILURE(restart(rm));
      ASSERT_EQ(rm.check_and_adopt(), "");
    }
    if (!cluster.runs(2)) cluster.start(2);
  }

 private:
  std::uint64_t below(std::uint64_t end) { return cluster.world().random().below(end); }
  std::chrono::nanoseconds up_to(std::uint64_t ms) {
    return std::chrono::microseconds(below(1000 * ms));
  }
  // Only if another host has that image, because the log below it may be purged.
  void corrupt_an_image() {
    const std::vector<std::string> names = other.nodes_files();
    if (names.empty()) return;
    const std::string& name = names[below(names.size())];
    const std::string path =
        (below(2) == 0 ? rm.image_directory : "/journal/rm/images") + "/" + name;
    if (parse_image_name(name) && rm.disk().exists(path))
      rm.disk().flip_bits(path, below(rm.disk().size_of(path)));
  }
};

TEST(HostImagesFaults, each_start_has_the_state_and_one_copy_remains) {
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 12; ++seed) {
    SCOPED_TRACE(seed);
    HostAmidFaults hosts(seed);
    hosts.checkpoints(1);
    for (int step = 0; step < 12; ++step) ASSERT_NO_FATAL_FAILURE(hosts.step()) << step;
    hosts.rm.shares = true;
    ASSERT_NO_FATAL_FAILURE(hosts.restart(hosts.rm));
    hosts.pass(60);
    hosts.checkpoints(2);
    for (const std::string& name : hosts.rm.own_files())
      ASSERT_THAT(name, testing::HasSubstr("damaged"));
    for (const std::string& name : hosts.other.nodes_files())
      ASSERT_EQ(hosts.rm.disk().read_all("/journal/rm/images/" + name),
                hosts.other.disk().read_all("/journal/rm/images/" + name));
  }
}

}  // namespace
}  // namespace varve
