// The bytes of a transaction must not change how a node recovers its log: rules R6 and R16 of
// docs/internals/protocol.md.
#include "editlog/format/frame_mask.h"
#include "tests/simulation/rules/rule_cluster.h"
#include "tests/support/forged_frames.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class HostileBodyRules : public RuleCluster {
 protected:
  // All nodes lose their power while they write a frame, and lose some of its sectors. No node has
  // acknowledged the frame.
  void lose_power_within(const std::string& transaction, UnitFate fate) {
    HandWriter first = begun({1, 2, 3});
    before_ = first.end();
    const std::vector<FramePtr> frames{first.data(transaction)};
    for (unsigned node = 1; node <= 3; ++node) {
      cluster_.machine(node).disk().inject(
          {.op = SimOp::kSync, .path_part = "edits_", .error = 0, .delay = seconds(100)});
      first.sends(node, frames);
    }
    pass(milliseconds(10));
    for (unsigned node = 1; node <= 3; ++node) {
      first.leave(node);
      cluster_.machine(node).disk().clear_faults();
      ASSERT_GT(cluster_.lose_power_and(node, [fate](std::size_t) { return fate; }), 0u);
    }
  }
  void expect_that_it_goes_on() {
    for (unsigned node = 1; node <= 3; ++node) {
      EXPECT_TRUE(log(node).tail_certain()) << node;
      EXPECT_EQ(end_of(node), before_.txid) << node;
    }
    auto reign = win();
    ASSERT_TRUE(reign) << reign.error().text();
  }
  std::string hostile_transaction() {
    return forged_frames(transaction_of_sectors(kSectors), kTestNamespace, kTestLineage,
                         cluster_.world().random());
  }

  static FramePtr without_mask(const FramePtr& frame) {
    auto copy = std::make_shared<FrameCopy>(frame);
    toggle_mask(copy->padded_body().first(frame->header().body_bytes), frame->header().mask);
    copy->header().mask = 0;
    copy->reseal();
    return std::make_shared<const Frame>(copy, copy->bytes().data());
  }

  static constexpr std::uint32_t kSectors = 6;
  LogPosition before_;
};

TEST_F(HostileBodyRules, a_quorum_that_lost_the_end_of_a_frame_goes_on) {
  lose_power_within(hostile_transaction(), UnitFate::first_sectors(kSectors - 1));
  expect_that_it_goes_on();
}

TEST_F(HostileBodyRules, a_quorum_that_lost_the_header_of_a_frame_goes_on) {
  lose_power_within(hostile_transaction(), UnitFate::without_first_sectors(1));
  expect_that_it_goes_on();
}

TEST_F(HostileBodyRules, a_frame_in_which_a_sector_looks_like_a_header_is_refused) {
  HandWriter first = begun({1});
  const TxId before = end_of(1);
  const FramePtr frame = first.data(hostile_transaction());
  first.sends(1, {without_mask(frame)});
  EXPECT_TRUE(first.to(1).is_closed());
  EXPECT_EQ(end_of(1), before);
  first.leave(1);
  EXPECT_TRUE(first.stores(1, {frame})) << "as it was sealed";
}

// The first writers masked no frame, and a later writer may have to hand on their tail.
TEST_F(HostileBodyRules, a_frame_of_an_older_epoch_may_lack_its_mask) {
  HandWriter first = begun({1});
  const FramePtr old = without_mask(first.data(hostile_transaction()));
  HandWriter second(cluster_, 2, old->header().position());
  ASSERT_TRUE(second.promised_by(1));
  EXPECT_TRUE(second.stores(1, {old, second.start_epoch()}));
}

}  // namespace
}  // namespace varve
