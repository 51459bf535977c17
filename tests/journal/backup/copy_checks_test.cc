// All commands that copy a journal make the same checks of its history, its images and its end.
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/store_site.h"

namespace varve {
namespace {

// The journal has had 25 transactions, and was put back to a copy with the first 5.
struct JournalThatWentBack : ::testing::TestWithParam<std::string>, StoreSite {
  JournalThatWentBack() {
    options.extra_transactions_kept = 1000;
    live(5);
    earlier = files(url().path);
    start();
    add(20);
    checkpoint();
    stop();
    lost_images = files(options.image_directory);
  }

  void live(int transactions) {
    start();
    add(transactions);
    stop();
  }
  void go_back() {
    remove_files(url().path);
    remove_files(options.image_directory);
    put(earlier);
    written = 100;
  }
  void put(const Files& all) {
    for (const auto& [path, bytes] : all) disk().write_all(path, bytes);
  }
  Printed copy() {
    if (GetParam() != "fetch") return back_up({.directory = place()});
    const TransferOptions transfer{.log = log_options(options)};
    return run([&](JournalConsole& console) -> Task<Result<void>> {
      CO_TRY(co_await fetch_journal(seams(), url(), place(), transfer, console));
      co_return ok();
    });
  }
  static std::string place() { return GetParam() == "store" ? kVault : "/" + GetParam(); }
  static Numbers after_going_back(int count) {
    Numbers all = numbers(1, 5);
    for (const int number : numbers(101, 100 + count)) all.push_back(number);
    return all;
  }

  Files earlier;
  Files lost_images;
};
INSTANTIATE_TEST_SUITE_P(A, JournalThatWentBack, ::testing::Values("directory", "store", "fetch"),
                         [](const auto& command) { return command.param; });

TEST_P(JournalThatWentBack, is_refused_by_the_copy_of_its_lost_history) {
  ASSERT_THAT(copy(), Succeeds());
  go_back();
  EXPECT_THAT(copy(), FailsWith("if the journal has gone back"));
  live(3);
  EXPECT_THAT(copy(), FailsWith("different histories"));
  live(40);
  EXPECT_THAT(copy(), FailsWith("different histories"));
  EXPECT_EQ(restored(place()), numbers(1, 25));
}

TEST_P(JournalThatWentBack, is_copied_without_a_lost_image_above_its_end) {
  go_back();
  live(3);
  put(lost_images);
  ASSERT_THAT(copy(), Succeeds());
  EXPECT_EQ(restored(place()), after_going_back(3));
}

TEST_P(JournalThatWentBack, is_copied_without_a_lost_image_within_its_log) {
  go_back();
  live(40);
  put(lost_images);
  const Printed copied = copy();
  if (GetParam() != "fetch") {  // which takes no images
    EXPECT_THAT(copied, FailsWith("different histories"));
  }
  EXPECT_EQ(restored(place()), after_going_back(40));
}

// Gives its log from the start, whatever the reader has.
struct TrustingSource final : JournalSource {
  explicit TrustingSource(JournalSource& source) : real(source) {}
  Uuid namespace_id() const override { return real.namespace_id(); }
  std::uint64_t lineage() const override { return real.lineage(); }
  const LogStart& start() const override { return real.start(); }
  LogPosition end() const override { return real.end(); }
  TxId highest_txid() const override { return real.highest_txid(); }
  Epoch highest_epoch() const override { return real.highest_epoch(); }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition /*after*/) override {
    return real.read_after(start().position);
  }
  std::optional<Error> lost() const override { return std::nullopt; }
  LocalLog* log() override { return nullptr; }

  JournalSource& real;
};

TEST(CopyOfALog, compares_the_digests_itself) {
  StoreSite site;
  site.start();
  site.add(3);
  UnheardWork watcher;
  auto real = site.world.wait(kind_of(site.url()).describe(site.seams(), site.url(), watcher));
  TrustingSource source(*real.value());
  CopiedLog copy{.address = "the copy", .end = source.start().position};
  std::size_t taken = 0;
  copy.append = [&](std::vector<FramePtr> frames) -> Task<Result<void>> {
    taken += frames.size();
    co_return ok();
  };
  ++copy.end.digest.low;
  EXPECT_FALSE(site.world.wait(copy_frames(source, copy, source.end().txid, watcher)));
  EXPECT_EQ(taken, 0U);
  --copy.end.digest.low;
  EXPECT_TRUE(site.world.wait(copy_frames(source, copy, source.end().txid, watcher)));
  EXPECT_GT(taken, 0U);
}

struct MoveOfAJournalThatWentBack : JournalThatWentBack {};
INSTANTIATE_TEST_SUITE_P(A, MoveOfAJournalThatWentBack, ::testing::Values("3", "40"));

TEST_P(MoveOfAJournalThatWentBack, leaves_the_lost_image_behind) {
  const int more = std::stoi(GetParam());
  go_back();
  live(more);
  put(lost_images);
  const std::string to = address_of("store");
  const TransferOptions transfer{.log = log_options(options)};
  const Printed moved = run([&](JournalConsole& console) -> Task<Result<void>> {
    CO_TRY(co_await move_journal(seams(), url(), parse_journal_url(to).value(), transfer, console));
    co_return ok();
  });
  ASSERT_THAT(moved, Succeeds());
  EXPECT_THAT(stores.at(to).names("images/"), ::testing::IsEmpty());
  EXPECT_EQ(state_at(to), after_going_back(more));
}

TEST(MoveToASmallStore, makes_room_by_the_archive) {
  StoreSite site;
  site.start();
  site.write(1, 300);
  site.stop();
  const std::string to = site.address_of("archived");
  site.stores.at("store://archived/rm").traits.budget_bytes = 100U << 10;
  const TransferOptions transfer{.log = log_options(site.options)};
  const auto moved = site.run([&](JournalConsole& console) -> Task<Result<void>> {
    CO_TRY(co_await move_journal(site.seams(), site.url(), parse_journal_url(to).value(), transfer,
                                 console));
    co_return ok();
  });
  ASSERT_THAT(moved, Succeeds());
  EXPECT_EQ(site.state_at(to), numbers(1, 300));
}

}  // namespace
}  // namespace varve
