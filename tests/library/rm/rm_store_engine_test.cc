// RmStore over the engine that it usually has.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <mutex>
#include <stdexcept>

#include "samples.h"
#include "tests/support/temp_directory.h"
#include "varve/rm_store.h"

namespace varve {
namespace {

using namespace rm;
using testing::HasSubstr;
using testing::Key;
using testing::UnorderedElementsAre;

// Hands everything on, and throws where the state machine of a program with a mistake would.
class FaultyState final : public StateMachine {
 public:
  FaultyState(StateMachine& good, const TxId& poison) : good_(good), poison_(poison) {}

  SchemaInfo schema() const override { return good_.schema(); }
  Result<void> validate(Bytes transaction) const override { return good_.validate(transaction); }
  Reply apply(TxId txid, Bytes transaction) override {
    if (txid == poison_) throw std::runtime_error("a mistake");
    return good_.apply(txid, transaction);
  }
  std::shared_ptr<const StateView> freeze() override { return good_.freeze(); }
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override {
    good_.save(std::move(view), sink);
  }
  Result<void> load(ImageSource& source) override { return good_.load(source); }
  Result<void> finish_load() override { return good_.finish_load(); }
  void reset() override { good_.reset(); }

 private:
  StateMachine& good_;
  const TxId& poison_;
};

class RmStoreEngineTest : public testing::Test {
 protected:
  RmStoreEngineTest() {
    options_.journal = "file://" + directory_.path("journal");
    options_.create_if_missing = true;
    options_.segment_bytes_max = options_.disk_reserve_bytes = 1u << 20;
    rm_options_.operation_bytes_max = 4096;
  }
  Result<void> open() {
    store_.reset();
    auto opened =
        RmStore::open(options_, rm_options_, [this](Options options, StateMachine& state) {
          faulty_ = std::make_unique<FaultyState>(state, poison_);
          return Engine::open(std::move(options), *faulty_);
        });
    if (!opened) return fail(opened.error());
    store_ = std::move(*opened);
    return {};
  }

  TempDirectory directory_;
  Options options_;
  RmOptions rm_options_;
  TxId poison_;
  std::unique_ptr<FaultyState> faulty_;
  std::unique_ptr<RmStore> store_;
};

// The submitter holds a lock that its completion takes.
TEST_F(RmStoreEngineTest, what_it_refuses_itself_completes_on_the_loop_too) {
  ASSERT_TRUE(open());
  std::mutex mutex;
  std::promise<ErrorCode> told;
  Application large = sample_application(1);
  large.diagnostics = std::string(5000, 'x');
  {
    const std::lock_guard lock(mutex);
    store_->store_application(large, [&](const Result<Committed>& done) {
      const std::lock_guard mine(mutex);
      char name[32] = {};
      pthread_getname_np(pthread_self(), name, sizeof name);
      EXPECT_STREQ(name, "varve-loop");
      told.set_value(done.error().code());
    });
  }
  EXPECT_EQ(told.get_future().get(), ErrorCode::kTooLarge);
  EXPECT_TRUE(store_->store_application(sample_application(2)).get());
}

TEST_F(RmStoreEngineTest, a_future_waited_for_in_a_completion_ends_the_process_with_a_word) {
  const auto wait_there = [&] {
    if (!open()) return;
    store_->store_application(sample_application(1), [&](const Result<Committed>&) {
      (void)store_->remove_application(application_id(1)).get();
    });
    (void)store_->close();
  };
  EXPECT_DEATH(wait_there(), "future of RmStore::submit\\(\\) .* varve-loop");
}

TEST_F(RmStoreEngineTest, R81_an_operation_of_a_later_schema_is_refused) {
  ASSERT_TRUE(open());
  // A transaction with a list of one operation, whose union has the member 999.
  const std::array<std::uint64_t, 5> words{0x0001000000000000, 0x0000001700000001,
                                           0x0001000100000004, 999, 0};
  const Result<Committed> done = store_->engine().submit(std::as_bytes(std::span(words))).get();
  ASSERT_FALSE(done);
  EXPECT_THAT(done.error().text(), HasSubstr("unknown"));
  EXPECT_TRUE(store_->store_application(sample_application(1)).get());
}

// The state that it left half done is made anew, by this start and by one that could apply the
// transaction.
TEST_F(RmStoreEngineTest, goes_on_without_a_transaction_that_is_skipped) {
  ASSERT_TRUE(open());
  ASSERT_TRUE(store_->store_application(sample_application(1)).get());
  poison_ = store_->store_application(sample_application(2)).get().value().txid;
  ASSERT_TRUE(store_->store_application(sample_application(3)).get());
  const Result<void> stuck = open();
  ASSERT_FALSE(stuck);
  EXPECT_THAT(stuck.error().text(), HasSubstr("\"resource-manager\" threw"));

  options_.skip_transaction = poison_;
  for (int start = 0; start < 2; ++start) {
    const Result<void> opened = open();
    ASSERT_TRUE(opened) << opened.error().text();
    EXPECT_THAT(store_->load_state().value().applications,
                UnorderedElementsAre(Key(application_id(1)), Key(application_id(3))));
    const auto recovery = store_->engine().status().recovery;
    EXPECT_EQ(recovery.skipped, recovery.image_txid.value == 0 ? 1u : 0u);  // a skip makes an image
    options_.skip_transaction = poison_ = TxId{};
  }
}

}  // namespace
}  // namespace varve
