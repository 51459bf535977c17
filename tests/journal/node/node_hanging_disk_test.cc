// A disk call of one journal that hangs: the other journals of the node do not notice.
#include "tests/journal/node/hanging_disk.h"
#include "tests/journal/node_fixture.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class NodeHangingDisk : public NodeFixture {
 protected:
  ~NodeHangingDisk() noexcept override {}
  void SetUp() override {
    // A loop that is held up hears nobody and says nothing.
    disk_.hang.hold_up_loop = [this](std::chrono::nanoseconds time) {
      world_.network().block("n1", "rm1");
      world_.network().block("rm1", "n1");
      tasks_.add(world_.clock().after(time).then(
          [this] { world_.network().heal("n1", "rm1", SimHeal::kDeliver); }));
    };
    const Seams n1 = world_.machine("n1").seams();
    node_ = take(world_.wait(JournalNode::start(
        {n1.clock, disk_, n1.network, n1.random, n1.workers, n1.log}, options_)));
  }
  void TearDown() override { node_ = nullptr; }

  void hang_on(const std::string& path_part, std::chrono::nanoseconds time) {
    disk_.hang.path_part = path_part;
    disk_.hang.time = time;
    disk_.hang.met = 0;
  }

  HangingDisk disk_{world_.clock(), world_.machine("n1").disk()};
  Tasks tasks_;
};

TEST_F(NodeHangingDisk, a_write_that_hangs_keeps_no_other_journal_waiting) {
  for (const char* name : {"slow", "quick"}) ASSERT_TRUE(format(name));
  ASSERT_TRUE(honest_writer_goes_on("slow"));
  hang_on("/slow/edits_", seconds(20));
  kj::Promise<Result<void>> slow = reign_once("slow").eagerlyEvaluate(nullptr);
  for (int i = 0; i < 1000 && disk_.hang.met == 0; ++i) pass(milliseconds(1));
  ASSERT_GT(disk_.hang.met, 0u);

  const auto before = world_.clock().now();
  EXPECT_TRUE(honest_writer_goes_on("quick"));
  EXPECT_LT(world_.clock().now() - before, seconds(1));
  EXPECT_TRUE(world_.wait(kj::mv(slow)));
}

TEST_F(NodeHangingDisk, an_order_that_hangs_is_not_dropped_with_the_connection_that_gave_it) {
  for (const char* name : {"slow", "quick"}) ASSERT_TRUE(format(name));
  {
    AppendConnection writer(world_, client());
    writer.open(to_append(Epoch{5}, {1, 1}, "slow"));
    hang_on("/slow/slots", seconds(20));
    const LogStart start{{TxId{100}, Epoch{3}, Digest{1, 1}},
                         copy("slow").log()->start().configuration};
    const wire::Order order = wire::RestartOrder{start};
    writer.send(order);
    for (int i = 0; i < 1000 && disk_.hang.met == 0; ++i) pass(milliseconds(1));
    ASSERT_GT(disk_.hang.met, 0u);
  }
  pass(milliseconds(100));
  const auto before = world_.clock().now();
  EXPECT_TRUE(honest_writer_goes_on("quick"));
  EXPECT_LT(world_.clock().now() - before, seconds(1));
}

TEST_F(NodeHangingDisk, a_journal_writes_on_the_loop_only_while_it_is_alone) {
  ASSERT_TRUE(format("first"));
  ASSERT_TRUE(honest_writer_goes_on("first"));
  EXPECT_GT(disk_.hang.on_loop, 0u) << "a hand-over costs as much as a sync";
  ASSERT_TRUE(format("second"));
  disk_.hang.on_loop = 0;
  ASSERT_TRUE(honest_writer_goes_on("first"));
  ASSERT_TRUE(honest_writer_goes_on("second"));
  EXPECT_EQ(disk_.hang.on_loop, 0u);
}

}  // namespace
}  // namespace varve
