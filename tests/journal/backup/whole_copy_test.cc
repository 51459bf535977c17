// A copy of a journal has its newest image and all acknowledged transactions, or says what it
// lacks.
#include <fmt/format.h>

#include <chrono>
#include <string>

#include "fsimage/image_names.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/backup_site.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

// The log begins at txid 1, and the backup has two images.
struct UnpurgedSite : StoreSite {
  explicit UnpurgedSite(const std::string& first_kind) : StoreSite(first_kind) {
    options.extra_transactions_kept = 1000;
    start();
    for (TxId* image : {&older, &newest}) {
      add(15);
      checkpoint();
      add(3);
      *image = image_at(options.journal);
      EXPECT_THAT(back_up(), Succeeds());
    }
    stop();
  }

  TxId image_at(const std::string& address) {
    const JournalUrl place = parse_journal_url(address).value();
    const auto found = world.wait(kind_of(place).find_images(seams(), place));
    return found ? parse_image_name(found->names.back()).value_or(TxId()) : TxId();
  }
  // A host with an empty directory fetches the image that it loads.
  void expect_start_from(TxId image, const std::string& address, int last) {
    go_to(address);
    EXPECT_EQ(state(), numbers(1, last));
    EXPECT_TRUE(disk().exists(options.image_directory + "/" + image_name(image)));
  }
  Result<Transferred> move_to(const std::string& address) {
    UnheardWork watcher;
    const TransferOptions transfer{.log = log_options(options)};
    const JournalUrl to = parse_journal_url(address).value();
    return world.wait(move_journal(seams(), url(), to, transfer, watcher));
  }

  TxId older;
  TxId newest;
};

struct NewHome : ::testing::TestWithParam<std::string>, UnpurgedSite {
  NewHome() : UnpurgedSite("archived") {}
  const std::string place = address_of(GetParam());
};
INSTANTIATE_TEST_SUITE_P(A, NewHome, ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(NewHome, gets_the_newest_image_from_a_restore) {
  ASSERT_THAT(restore_from("/backup", {.place = place}), Succeeds());
  expect_start_from(newest, place, 36);
}

TEST_P(NewHome, gets_the_image_that_fits_an_earlier_state) {
  const TxId to{find(20, "/backup").txid};
  ASSERT_THAT(restore_from("/backup", {.place = place, .to = to}), Succeeds());
  expect_start_from(older, place, 20);
}

TEST_P(NewHome, gets_the_newest_image_from_a_move) {
  ASSERT_THAT(move_to(place), Works());
  expect_start_from(newest, place, 36);
}

TEST_P(NewHome, gets_an_image_that_was_made_after_an_interrupted_move) {
  // The move has copied the log when it commits the record with the new address.
  SimStore& source = stores.at("store://archived/rm");
  struct Interruption : WorkWatcher {
    explicit Interruption(SimStore& refusing) : store(refusing) {}
    void step(const std::string& /*text*/) override {}
    void reached(TxId /*txid*/, TxId /*end*/) override {
      store.before = [](const SimStoreCall&) -> Result<void> {
        return fail(ErrorCode::kPermission, "refused by the test");
      };
    }
    SimStore& store;
  } interruption(source);
  const JournalUrl to = parse_journal_url(place).value();
  const TransferOptions transfer{.log = log_options(options)};
  ASSERT_FALSE(world.wait(move_journal(seams(), url(), to, transfer, interruption)));
  source.before = nullptr;
  start();
  add(4);
  checkpoint();
  stop();
  const TxId image = image_at(options.journal);
  ASSERT_THAT(move_to(place), Works());
  expect_start_from(image, place, 40);
}

TEST(FormerNodes, get_the_newest_image_when_the_journal_returns) {
  UnpurgedSite site("quorum");
  const std::string nodes = site.options.journal;
  const std::string away = site.address_of("store");
  ASSERT_THAT(site.move_to(away), Works());
  site.go_to(away);
  site.start();
  site.add(4);
  site.checkpoint();
  site.stop();
  ASSERT_THAT(site.move_to(nodes), Works());
  site.expect_start_from(site.image_at(away), nodes, 40);
}

}  // namespace
}  // namespace varve
