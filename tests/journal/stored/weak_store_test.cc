// Stores that are unfit, silent or in doubt: rules S27 to S29.
#include <algorithm>

#include "journal/quorum/election/arbiter.h"
#include "tests/journal/stored/stored_fixture.h"
#include "tests/support/nfs_mounts.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class WeakStore : public StoredFixture {
 protected:
  std::string why_refused() {
    const auto log = open_log(world_.seams());
    EXPECT_EQ(code_of(log), ErrorCode::kRefused);
    return log ? "" : log.error().text();
  }
  std::ptrdiff_t warnings_of(const std::string& text) {
    return std::ranges::count_if(world_.log_lines(), [&text](const std::string& line) {
      return line.find(text) != std::string::npos;
    });
  }
  std::chrono::nanoseconds time_to_commit(Process& process, const std::string& text) {
    const std::chrono::nanoseconds began = world_.clock().now();
    must(wait(append(process, text)));
    return world_.clock().now() - began;
  }
  // It is not made yet.
  StoreAddress directory_on(const MountEntry& mount) {
    must(wait(world_.disk().create_directory("/nfs")));
    world_.disk().set_mount(mount);
    return directory_address("/nfs/rm");
  }
  kj::Own<AsyncStore> client() { return must(wait(open_store(world_.seams(), place_.store))); }
};

TEST_F(WeakStore, with_two_pools_gets_no_new_journal) {
  store_.faults.two_pools = true;
  EXPECT_THAT(why_refused(), HasSubstr("two writers could both commit"));
  EXPECT_THAT(store_.objects, IsEmpty());
}

TEST_F(WeakStore, that_announces_a_loss_becomes_no_archive) {
  use_archive();
  archive_.faults.announced = {"objects expire"};
  EXPECT_EQ(why_refused(), "store://archive/rm is not safe: objects expire");
  EXPECT_THAT(store_.objects, IsEmpty());
}

TEST_F(WeakStore, gives_its_journal_no_new_term_but_can_be_read_and_left) {
  Process& first = lead();
  commit(first, {"a"});
  first.writer = nullptr;
  first.journal = nullptr;
  store_.faults.two_pools = true;
  Process& second = open();
  EXPECT_EQ(code_of(wait(stand(second))), ErrorCode::kRefused);
  world_.run_for(8 * kStoreLease);
  EXPECT_THAT(*second.journal->store_problems(), ElementsAre(HasSubstr("only one pool")));
  EXPECT_EQ(warnings_of("only one pool"), 1);
  EXPECT_THAT(history(), ElementsAre("a"));
  EXPECT_TRUE(wait(second.journal->become_writer({.is_command = true})));
}

TEST_F(WeakStore, that_announces_a_loss_under_a_writer_takes_no_transaction_until_it_is_mended) {
  use_archive();
  Process& writer = lead();
  for (SimStore* store : {&store_, &archive_}) {
    store->faults.announced = {"objects expire"};
    EXPECT_EQ(code_of(wait(append(writer, "refused"))), ErrorCode::kIo);
    writer.writer = nullptr;
    EXPECT_EQ(code_of(wait(stand(writer))), ErrorCode::kRefused);
    store->faults.announced.clear();
    commit(lead(writer), {"a"});
  }
  EXPECT_THAT(history(), ElementsAre("a", "a"));
}

TEST_F(WeakStore, is_reported_when_it_becomes_unfit_under_a_running_journal) {
  use_archive();
  Process& writer = lead();
  world_.run_for(4 * kStoreLease);
  EXPECT_THAT(*writer.journal->store_problems(), IsEmpty());
  archive_.faults.announced = {"objects expire"};
  rest();
  EXPECT_EQ(warnings_of("store://archive/rm is not safe: objects expire"), 1);
  archive_.faults.announced.clear();
  EXPECT_THAT(*writer.journal->store_problems(), IsEmpty());

  writer.writer = nullptr;
  world_.run_for(std::chrono::minutes(10));
  store_.faults.two_pools = true;
  world_.run_for(std::chrono::minutes(3));
  EXPECT_THAT(*writer.journal->store_problems(), ElementsAre(HasSubstr("only one pool")));
}

TEST_F(WeakStore, decides_no_ballot_but_its_earlier_verdict_counts) {
  store_.faults.two_pools = true;
  const JournalIdentity journal{.name = "rm", .namespace_id = world_.random().uuid()};
  Arbiter fresh(world_.seams(), journal, place_.store);
  fresh.follow(Configuration());
  rest();
  EXPECT_EQ(fresh.view().state, wire::ArbiterState::kAway);
  EXPECT_THAT(fresh.view().problem, HasSubstr("only one pool"));

  const Ballot ballot{
      journal.namespace_id, Uuid{1, 1}, {Member{Uuid{2, 0}, "a:1"}, Member{Uuid{3, 0}, "b:1"}}};
  must(wait(create_ballot(*client(), ballot)));
  Configuration pair;
  pair.members = {ballot.voters[0], ballot.voters[1]};
  pair.ballot = ballot.id;
  const Uuid first = ballot.voters[0].disk;
  const auto winner = [&] {
    Arbiter old(world_.seams(), journal, place_.store);
    old.follow(pair);
    old.ask_for(pair, first);
    rest();
    EXPECT_THAT(old.store_problems(), ElementsAre(HasSubstr("only one pool")));
    return old.verdict().winner;
  };
  EXPECT_EQ(winner(), Uuid());
  must(wait(decide_ballot(*client(), ballot, first)));
  EXPECT_EQ(winner(), first);
}

TEST_F(WeakStore, on_an_unfit_mount_becomes_no_new_archive_and_stops_the_journal_of_an_old_one) {
  place_.archive = directory_on(default_nfs_mount());
  EXPECT_THAT(why_refused(), ::testing::ContainsRegex("actimeo=0.*lookupcache=none"));
  EXPECT_THAT(store_.objects, IsEmpty());

  world_.disk().set_mount(fit_nfs_mount());
  const kj::Own<StoredLog> fit = must(open_log(world_.seams()));
  rest();
  EXPECT_THAT(fit->store_problems(), IsEmpty());

  world_.disk().set_mount(default_nfs_mount());
  kj::Own<StoredLog> unfit = must(open_log(world_.seams()));
  rest();
  EXPECT_THAT(unfit->store_problems(),
              ElementsAre(HasSubstr("actimeo=0"), HasSubstr("lookupcache=none")));
  EXPECT_EQ(code_of(wait(unfit->require_safe_stores())), ErrorCode::kRefused);
}

TEST_F(WeakStore, on_an_unfit_mount_becomes_no_new_arbiter) {
  const JournalIdentity journal{.name = "rm", .namespace_id = world_.random().uuid()};
  Arbiter fresh(world_.seams(), journal, directory_on(default_nfs_mount()));
  fresh.follow(Configuration());
  rest();
  EXPECT_EQ(fresh.view().state, wire::ArbiterState::kAway);
  EXPECT_THAT(fresh.view().problem, HasSubstr("actimeo=0"));
}

TEST_F(WeakStore, with_a_silent_server_or_dead_connections_commits_well_within_the_lease) {
  Process& writer = lead();
  store_.faults.silent_server = store_.server_of(writer.machine.clock());
  EXPECT_LT(time_to_commit(writer, "a"), kStoreLease / 2);
  store_.faults.silent_server.reset();
  store_.kill_connections();
  EXPECT_LT(time_to_commit(writer, "b"), kStoreLease / 2);
  rest();
  EXPECT_THAT(history(), ElementsAre("a", "b"));
}

TEST_F(WeakStore, is_left_once_when_many_calls_are_slow_at_one_time) {
  kj::Own<AsyncStore> one = client();
  kj::Own<AsyncStore> other = client();
  store_.faults.silent_server = 0;
  auto first = one->list("tail", "");
  auto second = one->list("tail", "");
  auto third = other->list("tail", "");
  for (auto* listing : {&first, &second, &third}) EXPECT_TRUE(wait(kj::mv(*listing)));
  EXPECT_EQ(store_.connect(world_.clock())->reconnects(), 1U);
}

TEST_F(WeakStore, that_is_slow_for_all_is_soon_asked_only_once_for_each_call) {
  kj::Own<AsyncStore> store = client();
  store_.latency = kStoreLease;
  int requests = 0;
  store_.before = [&requests](const Call&) {
    ++requests;
    return ok();
  };
  must(wait(store->list("tail", "")));
  rest();
  EXPECT_GT(std::exchange(requests, 0), 1);
  for (int i = 0; i < 5; ++i) must(wait(store->list("tail", "")));
  EXPECT_EQ(requests, 5);
}

TEST_F(WeakStore, with_slow_reads_and_a_silent_server_is_asked_again_after_two_leases) {
  kj::Own<AsyncStore> store = client();
  constexpr auto kRead = 5 * kStoreLease;
  bool is_silent = false;
  store_.before = [&](const Call&) {
    const auto time = std::exchange(is_silent, false) ? 10 * kRead : kRead;
    return world_.clock().after(time).then([] { return ok(); });
  };
  must(wait(store->list("tail", "")));
  is_silent = true;
  const std::chrono::nanoseconds began = world_.clock().now();
  must(wait(store->list("tail", "")));
  EXPECT_LT(world_.clock().now() - began, kRead + 3 * kStoreLease);
}

TEST_F(WeakStore, counts_a_request_that_was_overtaken_as_a_break) {
  kj::Own<AsyncStore> store = client();
  kj::Own<AsyncStore> plain = store_.connect(world_.clock());
  store_.faults.silent_server = 0;
  must(wait(store->list("tail", "")));
  EXPECT_EQ(store->reconnects(), plain->reconnects() + 1);
}

TEST_F(WeakStore, that_refuses_the_first_request_may_still_take_the_second) {
  int requests = 0;
  store_.before = [&](const Call&) -> kj::Promise<Result<void>> {
    const bool is_first = requests++ == 0;
    return world_.clock().after(kStoreLease).then([is_first]() -> Result<void> {
      return is_first ? fail(ErrorCode::kNoSpace, "full") : ok();
    });
  };
  kj::Own<AsyncStore> store = client();
  EXPECT_EQ(code_of(wait(store->create("tail/1", as_bytes("x")))), ErrorCode::kIo);
  rest();
  EXPECT_THAT(store_.names("tail/"), ElementsAre("tail/1"));
}

TEST_F(WeakStore, gets_more_fencing_checks_only_while_it_is_slow) {
  Process& writer = lead();
  int checks = 0;
  store_.before = [&checks](const Call& call) {
    checks += call.name == claim_object(Epoch{2}) ? 1 : 0;
    return ok();
  };
  world_.run_for(kStoreLease);
  EXPECT_NEAR(std::exchange(checks, 0), 8, 1);
  store_.latency = kStoreLease / 80;
  world_.run_for(kStoreLease);
  EXPECT_NEAR(checks, 16, 2);
  EXPECT_TRUE(writer.writer->hold()->holds(writer.machine.clock().since_boot()));
}

TEST_F(WeakStore, that_is_far_away_gives_a_backlog_several_objects_at_a_time) {
  constexpr std::size_t kCommits = 3500;  // more than stay in memory
  options_.segment_objects = 2 * kCommits;
  Process& writer = lead();
  for (std::size_t i = 0; i < kCommits; ++i) must(wait(append(writer, "a")));
  const auto uncached = std::ranges::count_if(
      writer.log().tail(), [](const auto& object) { return object.second.frames.empty(); });
  ASSERT_GT(uncached, 100);
  Texts texts;
  const std::chrono::nanoseconds began = world_.clock().now();
  must(wait(read_into(texts, read_stored(writer.log(), TxId(), writer.log().end().txid))));
  EXPECT_EQ(texts.size(), kCommits);
  EXPECT_LT(world_.clock().now() - began, uncached * store_.latency / 2);
}

TEST_F(WeakStore, that_lists_an_object_and_cannot_read_it_gets_no_verdict_of_corruption) {
  Process& writer = lead();
  commit(writer, {"a", "b", "c"});
  rest();
  for (const char* text : {"d", "e", "f"}) must(wait(append(writer, text)));
  rest();
  processes_.clear();
  const StoreNames tail = store_.names("tail/");
  const StoreNames segments = store_.names("segments/");
  for (const std::string& unread : {tail.at(tail.size() - 2), segments.front(), segments.back()}) {
    store_.before = [&unread](const Call& call) -> Result<void> {
      if (call.verb != Call::kGet || call.name != unread) return ok();
      return fail(ErrorCode::kNotFound, unread);
    };
    const Result<Texts> read = try_history();
    ASSERT_FALSE(read) << unread;
    EXPECT_EQ(read.error().code(), ErrorCode::kIo) << read.error().text();
    EXPECT_THAT(read.error().text(), HasSubstr("check the health"));
    EXPECT_THAT(read.error().text(), Not(HasSubstr("restore")));
  }
}

TEST_F(WeakStore, that_cannot_read_a_listed_object_for_ten_minutes_gets_the_advice_to_restore) {
  Process& standby = open();
  Process& writer = lead();
  for (const char* text : {"a", "b"}) must(wait(append(writer, text)));
  writer.writer = nullptr;
  const StoreNames tail = store_.names("tail/");
  store_.before = [unread = tail.at(tail.size() - 2)](const Call& call) -> Result<void> {
    return call.verb == Call::kGet && call.name == unread ? fail(ErrorCode::kNotFound, "") : ok();
  };
  const auto advice = [&] {
    const Result<void> read = wait(standby.log().catch_up());
    EXPECT_EQ(code_of(read), ErrorCode::kIo);
    return read ? "" : read.error().text();
  };
  for (int minute = 0; minute < 10; ++minute, world_.run_for(std::chrono::minutes(1)))
    EXPECT_THAT(advice(), Not(HasSubstr("restore"))) << minute;
  EXPECT_THAT(advice(), HasSubstr("restore the journal from a backup"));
  world_.run_for(std::chrono::minutes(6));  // nobody knows how the store was meanwhile
  EXPECT_THAT(advice(), Not(HasSubstr("restore")));
}

}  // namespace
}  // namespace varve
