// A transaction that is durable and at which apply() throws.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/library/sim_quorum_rm.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr const char* kPoison = "start job 7";

std::string print_hint(TxId txid) {
  return fmt::format("varve log cat --from {} --to {}", txid.value, txid.value);
}

void start(SimRm& rm) {
  const auto started = rm.start();
  ASSERT_TRUE(started) << started.error().text();
}

Error refused_start(SimRm& rm) {
  const auto started = rm.start();
  EXPECT_FALSE(started);
  return started ? Error(ErrorCode::kIo, "it started") : started.error();
}

// What the text tells the operator to write.
TxId named_by(const Error& error) {
  const std::string option = "skip_transaction = ";
  const std::size_t at = error.text().find(option);
  EXPECT_NE(at, std::string::npos) << error.text();
  return at == std::string::npos ? TxId{}
                                 : TxId{std::stoull(error.text().substr(at + option.size()))};
}

class PoisonTransactionTest : public ::testing::Test {
 protected:
  PoisonTransactionTest() { rm_.poison = kPoison; }
  ~PoisonTransactionTest() noexcept override {}

  // One good transaction, the poison, and one behind it; all durable. The txid of the poison.
  TxId submit_poison(SimRm& rm) {
    rm.submit("a");
    rm.settle();
    rm.submit(kPoison);
    rm.submit("b");
    rm.settle();
    EXPECT_EQ(rm.errors().size(), 2u);
    return rm.errors().front().ticket()->txid;
  }

  SimWorld world_{1};
  SimRm rm_{world_};
};

TEST_F(PoisonTransactionTest, ends_the_reign_with_a_text_that_says_what_to_do) {
  start(rm_);
  const TxId txid = submit_poison(rm_);
  for (const Error& error : rm_.errors()) {
    EXPECT_EQ(error.code(), ErrorCode::kOutcomeUnknown);
    EXPECT_THAT(error.text(), HasSubstr("is durable and was not applied"));
  }
  EXPECT_EQ(rm_.errors()[1].ticket()->txid, txid.next());
  const Status status = rm_.replica().status();
  EXPECT_EQ(status.role, Status::Role::kFailed);
  EXPECT_EQ(status.applied, txid.previous());
  for (const std::string& part :
       {std::string("\"ledger\""), fmt::format("transaction {}", txid.value),
        std::string("no such job"), print_hint(txid),
        fmt::format("skip_transaction = {}", txid.value)})
    EXPECT_THAT(status.failure, HasSubstr(part));

  rm_.submit("later");
  rm_.settle();
  EXPECT_EQ(rm_.errors().back().code(), ErrorCode::kClosed);
  EXPECT_FALSE(rm_.stop());
}

TEST_F(PoisonTransactionTest, leaves_no_state_to_be_saved) {
  rm_.options.checkpoint_interval = std::chrono::seconds(2);
  start(rm_);
  const TxId txid = submit_poison(rm_);
  const auto image = rm_.checkpoint();
  ASSERT_FALSE(image);
  EXPECT_THAT(image.error().text(), HasSubstr(print_hint(txid)));
  world_.run_for(std::chrono::seconds(10));
  EXPECT_THAT(world_.disk().list("/rm/images"), IsEmpty());
  EXPECT_EQ(rm_.replica().status().checkpoint.failed, 1u) << "only the one that was asked for";
}

TEST_F(PoisonTransactionTest, a_checkpoint_that_waits_for_its_frame_is_told) {
  start(rm_);
  kj::Promise<void> checkpoint = nullptr;
  bool told = false;
  rm_.on_reply = [&](const Result<Committed>& result) {  // in the middle of the frame
    if (!result) return;
    checkpoint = rm_.replica()
                     .checkpoint()
                     .then([&](Result<TxId>&& image) { told = !image; })
                     .eagerlyEvaluate(nullptr);
  };
  rm_.submit("a");
  rm_.submit(kPoison);
  rm_.settle();
  world_.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(told);
  EXPECT_FALSE(rm_.stop());
}

TEST_F(PoisonTransactionTest, each_start_fails_at_it_with_the_same_text_and_takes_no_epoch) {
  start(rm_);
  const TxId txid = submit_poison(rm_);
  rm_.kill();
  const Error first = refused_start(rm_);
  EXPECT_EQ(first.code(), ErrorCode::kRefused);
  EXPECT_THAT(first.text(), HasSubstr(print_hint(txid)));
  EXPECT_EQ(refused_start(rm_).text(), first.text());
  rm_.poison = "";  // mended
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", kPoison, "b"));
  EXPECT_EQ(rm_.replica().status().epoch, Epoch{2});
}

TEST_F(PoisonTransactionTest, is_skipped_when_the_option_names_it_and_by_every_later_start) {
  start(rm_);
  rm_.options.skip_transaction = submit_poison(rm_);
  rm_.kill();
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", "b"));
  EXPECT_EQ(rm_.replica().status().recovery.skipped, 1u);
  EXPECT_TRUE(world_.log_contains("IS SKIPPED"));
  rm_.submit("c");
  rm_.settle();
  rm_.kill();
  start(rm_);  // the option was left behind: harmless, and said
  EXPECT_TRUE(world_.log_contains("take the option away"));
  rm_.kill();
  rm_.options.skip_transaction = TxId{};
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", "b", "c"));
  ASSERT_TRUE(rm_.checkpoint());
  rm_.kill();
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(rm_.replica().status().recovery.skipped, 0u) << "the image is above it";
}

// Otherwise two replicas would differ, and one and the same after its program was mended.
TEST_F(PoisonTransactionTest, is_skipped_also_by_who_could_apply_it) {
  start(rm_);
  rm_.options.skip_transaction = submit_poison(rm_);
  rm_.kill();
  start(rm_);
  rm_.kill();
  rm_.poison = "";
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", "b"));
}

TEST_F(PoisonTransactionTest, another_one_than_that_which_fails_is_not_skipped) {
  start(rm_);
  const TxId txid = submit_poison(rm_);
  rm_.kill();
  for (const TxId other : {txid.previous(), txid.next(), TxId{txid.value + 1000}}) {
    rm_.options.skip_transaction = other;
    const Error error = refused_start(rm_);
    EXPECT_THAT(error.text(), HasSubstr("nothing was skipped"));
    EXPECT_THAT(error.text(), HasSubstr(print_hint(txid)));
  }
  rm_.poison = "";
  rm_.options.skip_transaction = txid;
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", kPoison, "b")) << "nothing fails any more";
}

TEST_F(PoisonTransactionTest, one_that_is_still_to_come_cannot_be_skipped) {
  rm_.options.skip_transaction = TxId{100};
  EXPECT_EQ(refused_start(rm_).code(), ErrorCode::kInvalidArgument);
}

TEST_F(PoisonTransactionTest, each_of_two_is_skipped_by_its_own_name) {
  start(rm_);
  const TxId first = submit_poison(rm_);
  rm_.kill();
  rm_.poison = "";
  start(rm_);
  rm_.submit(kPoison);  // durable, and applied by this program
  rm_.settle();
  rm_.kill();
  rm_.poison = kPoison;
  rm_.options.skip_transaction = first;
  const Error second = refused_start(rm_);
  EXPECT_THAT(second.text(), ::testing::Not(HasSubstr(print_hint(first))));
  rm_.options.skip_transaction = named_by(second);
  EXPECT_GT(rm_.options.skip_transaction, first);
  start(rm_);
  EXPECT_THAT(rm_.state(), ElementsAre("a", "b"));
}

// Its images stay on its own disk: another one meets the transaction in the log.
class OwnImagesRm final : public SimQuorumRm {
 public:
  using SimQuorumRm::SimQuorumRm;

 protected:
  kj::Own<HostImages> share_images(kj::Own<HostImages> images, const Journal&) override {
    return images;
  }
};

class PoisonOnQuorumTest : public ::testing::Test {
 protected:
  ~PoisonOnQuorumTest() noexcept override {}
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
    other_.poison = kPoison;
  }

  SimCluster cluster_;
  OwnImagesRm mended_{cluster_, 1};  // applies everything
  OwnImagesRm other_{cluster_, 2};
};

// Its image holds what no state may hold any more.
TEST_F(PoisonOnQuorumTest, an_image_from_before_the_skip_is_passed_over) {
  start(mended_);
  mended_.submit("a");
  mended_.settle();
  ASSERT_TRUE(mended_.checkpoint());
  mended_.submit(kPoison);
  mended_.submit("b");
  mended_.settle();
  ASSERT_TRUE(mended_.checkpoint());
  mended_.submit("c");
  mended_.settle();
  mended_.kill();

  other_.options.skip_transaction = named_by(refused_start(other_));
  start(other_);
  EXPECT_THAT(other_.state(), ElementsAre("a", "b", "c"));
  other_.kill();

  start(mended_);
  EXPECT_THAT(mended_.state(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(mended_.replica().status().recovery.images_passed_over, 1u);
  ASSERT_TRUE(mended_.checkpoint());
  mended_.kill();
  start(mended_);
  EXPECT_THAT(mended_.state(), ElementsAre("a", "b", "c"));
  EXPECT_EQ(mended_.replica().status().recovery.images_passed_over, 0u);
}

// Whatever was durable of the skip when the process died: in the end both replicas have the same
// state.
TEST_F(PoisonOnQuorumTest, the_skip_survives_kills_at_every_moment) {
  start(mended_);
  mended_.submit("a");
  mended_.submit(kPoison);
  mended_.submit("b");
  mended_.settle();
  mended_.kill();
  other_.options.skip_transaction = named_by(refused_start(other_));
  cluster_.world().network().set_delay(
      {std::chrono::microseconds(100), std::chrono::microseconds(100)});
  int interrupted = 0;
  for (int step = 0; !other_.running(); ++step) {
    ASSERT_LT(step, 1000);
    {
      auto starting = other_.start_task().eagerlyEvaluate(nullptr);
      cluster_.world().run_for(std::chrono::microseconds(50 * step));
    }
    if (!other_.running()) {
      ++interrupted;
      other_.kill();
    }
  }
  EXPECT_GT(interrupted, 10);
  EXPECT_THAT(other_.state(), ElementsAre("a", "b"));
  other_.kill();
  start(mended_);
  EXPECT_THAT(mended_.state(), ElementsAre("a", "b"));
}

}  // namespace
}  // namespace varve
