// RmStore in two replicas, which share a directory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "samples.h"
#include "tests/support/temp_directory.h"
#include "varve/rm_store.h"

namespace varve {
namespace {

using namespace rm;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

class RmStoreReplicaTest : public testing::Test {
 protected:
  std::unique_ptr<RmStore> start(const std::string& name) {
    Options options;
    options.journal = "shared://" + directory_.path("journal");
    options.create_if_missing = true;
    options.image_directory = directory_.path("images-" + name);
    options.segment_bytes_max = options.disk_reserve_bytes = 1u << 20;
    ReplicaOptions roles;
    roles.name = name;
    roles.active = [this](Reign) {
      ++reigns_;
      reigns_.notify_all();
    };
    auto store = RmStore::start(std::move(options), std::move(roles), rm_options_);
    EXPECT_TRUE(store) << store.error().text();
    return store ? std::move(*store) : nullptr;
  }
  // Returns when ReplicaOptions::active has been called.
  void lead(RmStore& store) {
    const int before = reigns_;
    const auto led = store.replica().lead();
    ASSERT_TRUE(led) << led.error().text();
    reigns_.wait(before);
  }
  // What the store holds when it has applied everything up to this transaction.
  static Snapshot state_at(RmStore& store, TxId txid) {
    const auto view = store.replica().view(AtLeast{txid, std::chrono::seconds(10)});
    EXPECT_TRUE(view) << view.error().text();
    return store.load_state().value();
  }

  TempDirectory directory_;
  RmOptions rm_options_;
  std::atomic<int> reigns_{0};
};

TEST_F(RmStoreReplicaTest, a_standby_has_the_state_in_memory_and_leads_with_it) {
  const auto first = start("rm1");
  const auto second = start("rm2");
  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->store_application(sample_application(1)).get().error().code(),
            ErrorCode::kNotActive);
  lead(*first);
  const auto stored = first->store_application(sample_application(1)).get();
  ASSERT_TRUE(stored) << stored.error().text();
  EXPECT_THAT(state_at(*second, stored->txid).applications, ElementsAre(Key(application_id(1))));

  lead(*second);
  const auto removed = second->remove_application(application_id(1)).get();
  ASSERT_TRUE(removed) << removed.error().text();
  EXPECT_FALSE(first->store_application(sample_application(2)).get()) << "it is fenced";
  EXPECT_THAT(state_at(*first, removed->txid).applications, IsEmpty());

  // An end of a reign is not an end of the store.
  lead(*first);
  EXPECT_TRUE(first->store_application(sample_application(2)).get());
  ASSERT_TRUE(first->close());
  EXPECT_EQ(reigns_, 3);
}

TEST_F(RmStoreReplicaTest, the_next_one_removes_what_completed_while_another_led) {
  rm_options_.completed_applications_max = 2;
  const auto first = start("rm1");
  const auto second = start("rm2");
  ASSERT_TRUE(first && second);
  lead(*first);
  for (std::uint32_t id = 1; id <= 2; ++id)
    ASSERT_TRUE(first->store_application(completed(sample_application(id), id)).get());
  ASSERT_TRUE(first->replica().step_down());

  lead(*second);
  ASSERT_TRUE(second->store_application(completed(sample_application(3), 3)).get());
  ASSERT_TRUE(second->close());  // which waits for the removal
  EXPECT_EQ(second->counts().completed_applications, 2u);
  EXPECT_THAT(second->load_state().value().applications,
              ElementsAre(Key(application_id(2)), Key(application_id(3))));
}

}  // namespace
}  // namespace varve
