// The manual's steps from the state that a replica has saved to a journal that runs.
#include "fsimage/image_names.h"
#include "tests/journal/backup/store_site.h"
#include "tests/library/sim_replica.h"

namespace varve {
namespace {

class SavedState : public ::testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(Kinds, SavedState,
                         ::testing::Values("file", "shared", "quorum", "store", "archived"),
                         [](const auto& kind) { return kind.param; });

TEST_P(SavedState, becomes_a_journal_that_takes_writes) {
  StoreSite site("store");
  SimReplica replica(site.world, site.url(), "", "/rm/lost");
  replica.options.image_directory = "/rm/lost";
  ASSERT_TRUE(replica.start());
  ASSERT_TRUE(replica.lead());
  for (int number = 1; number <= 9; ++number) replica.submit(std::to_string(1000 + number));
  replica.settle();
  SimStore& store = site.stores.at(site.options.journal);
  store.objects.clear();
  site.world.run_for(std::chrono::seconds(10));
  replica.kill();
  store.objects.clear();

  const std::vector<std::string> saved = site.disk().list("/rm/lost/unlogged");
  ASSERT_EQ(saved.size(), 1U);
  site.disk().add_directory("/rescue/journal");
  site.disk().add_directory("/rescue/images");
  site.disk().write_all("/rescue/images/" + saved.front(),
                        site.disk().read_all("/rm/lost/unlogged/" + saved.front()));
  const std::string address = site.address_of(GetParam());
  ASSERT_THAT(
      site.restore_from("/rescue", {.place = address, .to = parse_image_name(saved.front())}),
      Succeeds());

  site.go_to(address);
  site.start();
  site.write(10, 12);
  site.stop();
  EXPECT_EQ(site.state(), numbers(1, 12));
}

// A claim and a fence would take the names of what the operator could put back.
TEST(StoreThatWentBack, gets_no_claim_of_a_standby_that_was_opening_it) {
  StoreSite site("store");
  SimReplica replica(site.world, site.url(), "", "/rm/lost");
  replica.options.image_directory = "/rm/lost";
  ASSERT_TRUE(replica.start());
  ASSERT_TRUE(replica.lead());
  SimStore& store = site.stores.at(site.options.journal);
  const auto older = store.objects;
  replica.submit("1001");
  replica.settle();
  ASSERT_TRUE(replica.step_down());
  store.faults.away = true;
  site.world.run_for(std::chrono::minutes(2));

  Signal answers;
  store.before = [&](const SimStoreCall&) { return answers.wait().then([] { return ok(); }); };
  site.world.run_for(std::chrono::seconds(1));
  store.objects = older;
  store.faults.away = false;
  store.before = nullptr;
  const StoreNames claims = store.names("epochs/");
  auto leading = replica.core().lead();
  answers.raise();
  EXPECT_FALSE(site.world.wait(kj::mv(leading)));
  EXPECT_EQ(store.names("epochs/"), claims);
}

}  // namespace
}  // namespace varve
