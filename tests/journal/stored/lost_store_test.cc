// A store is emptied, put back to an older copy, or loses objects (rules S21 to S24).
#include <array>
#include <map>
#include <set>

#include "tests/journal/stored/stored_fixture.h"

namespace varve {
namespace {

class LostStore : public StoredFixture {
 protected:
  using Objects = std::map<std::string, StoreBytes>;
  static constexpr std::chrono::milliseconds kSlowAudit = 3 * kStoreLease;

  static bool holds(Process& process) {
    return process.writer->hold()->holds(process.machine.clock().since_boot());
  }
  template <typename T>
  static ::testing::AssertionResult tells_of_loss(const Result<T>& result,
                                                  const std::string& part) {
    const std::string text = result ? "all is well" : result.error().text();
    if (!result && is_journal_lost(result.error()) && text.find(part) != std::string::npos)
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << text;
  }
  Result<void> within_a_lease(kj::Promise<Error> trouble) {
    auto failed = trouble.then([](Error&& why) -> Result<void> { return fail(std::move(why)); });
    return wait(failed.exclusiveJoin(world_.clock().after(kStoreLease).then([] { return ok(); })));
  }
  // It has passed some audits when this returns.
  kj::Promise<Error> audit_on(Process& process) {
    kj::Promise<Error> lost = process.journal->audit().until_lost(process.writer.get() != nullptr);
    rest();
    return lost;
  }
  std::string append_one(Process& process, const std::string& text) {
    return tail_object(must(wait(append(process, text)))->header().first());
  }
  // Returns the objects from before two commits.
  Objects commit_behind_a_copy(Process& writer) {
    append_one(writer, "a");
    rest();
    Objects copy = store_.objects;
    append_one(writer, "b");
    append_one(writer, "c");
    return copy;
  }
  // An audit reads VERSION at once, and has the answer only after kSlowAudit.
  void slow_audits_down() {
    store_.after = [this](const Call& call) -> kj::Promise<Result<void>> {
      if (call.name != kVersionObject) return ok();
      return world_.clock().after(kSlowAudit).then([] { return ok(); });
    };
    rest();
  }
  // Four segments, an image behind the second one, and a tail.
  Process& lead_with_a_history() {
    Process& writer = lead();
    must(put_image(writer, commit(writer, {"a"})));
    commit(writer, {"b", "c"});
    append_one(writer, "d");
    append_one(writer, std::string(3000, 'e'));
    append_one(writer, "f");
    rest();
    return writer;
  }
};

// --- The look ---

TEST_F(LostStore, an_idle_writer_of_an_emptied_store_stops_and_says_why) {
  Process& writer = lead();
  rest();
  store_.objects.clear();
  world_.run_for(kStoreLease / 4);
  EXPECT_FALSE(holds(writer));
  EXPECT_TRUE(tells_of_loss(within_a_lease(writer.writer->when_over()), "epochs/"));
  EXPECT_FALSE(wait(append(writer, "a")));
  EXPECT_TRUE(store_.objects.empty());
}

TEST_F(LostStore, the_claim_of_a_new_journal_is_not_the_own_one) {
  Process& old = lead();
  rest();
  Gate& looks = hold_requests(old, Call::kGet, "epochs/");
  reach(looks);
  store_.objects.clear();
  ASSERT_EQ(lead().writer->epoch(), old.writer->epoch());
  looks.open();
  EXPECT_TRUE(tells_of_loss(within_a_lease(old.writer->when_over()), "of another writer"));
}

TEST_F(LostStore, a_look_fails_when_the_store_is_emptied_between_its_reads) {
  Process& old = lead();
  old.writer = nullptr;
  store_.after = [this](const Call& call) {
    if (call.verb == Call::kGet) store_.objects.clear();
    return ok();
  };
  EXPECT_TRUE(tells_of_loss(wait(old.log().look(Epoch{1})), "epochs/"));
}

TEST_F(LostStore, a_look_with_ordered_reads_trusts_a_cheap_one_only_on_the_same_connection) {
  store_.traits.has_ordered_reads = true;
  Process& old = lead();
  old.writer = nullptr;
  std::vector<StoreRead> reads;
  bool breaks = false;
  store_.after = [&](const Call& call) {
    if (call.name == claim_object(Epoch{1})) reads.push_back(call.read);
    if (std::exchange(breaks, false)) ++store_.reconnects;
    return ok();
  };
  EXPECT_TRUE(wait(old.log().look(Epoch{1})));
  EXPECT_THAT(std::exchange(reads, {}), ::testing::ElementsAre(StoreRead::kAny));
  breaks = true;
  EXPECT_TRUE(wait(old.log().look(Epoch{1})));
  EXPECT_THAT(reads, ::testing::ElementsAre(StoreRead::kAny, StoreRead::kFresh));
  store_.objects.clear();
  EXPECT_TRUE(tells_of_loss(wait(old.log().look(Epoch{1})), "epochs/"));
}

TEST_F(LostStore, one_wrong_answer_ends_no_reign) {
  Process& writer = lead();
  auto lost = audit_on(writer);
  std::set<std::string> lied_about;
  store_.before = [&](const Call& call) -> Result<void> {
    if (call.verb != Call::kGet || !lied_about.insert(call.name).second) return ok();
    return fail(ErrorCode::kNotFound, "as a server without its quorum says");
  };
  EXPECT_TRUE(within_a_lease(kj::mv(lost)));
  EXPECT_TRUE(lied_about.contains("VERSION"));
  EXPECT_TRUE(wait(append(writer, "a")));
}

TEST_F(LostStore, a_removed_claim_does_not_end_the_elections) {
  lead().writer = nullptr;
  store_.objects.erase(claim_object(Epoch{1}));
  Process& next = open();
  EXPECT_FALSE(wait(next.journal->become_writer({.force = false, .silent = Epoch{0}})));
  EXPECT_EQ(must(wait(next.log().objects().list(kEpochsFolder))).size(), 1U);
  EXPECT_TRUE(wait(next.journal->become_writer({.force = false, .silent = Epoch{1}})));
}

// --- The audit ---

// Without the object, either the writer stops or a new process can make the newest state.
TEST_F(LostStore, the_audit_finds_the_loss_of_each_object_that_a_start_needs) {
  use_archive();
  Process& writer = lead_with_a_history();
  const TxId image = must(wait(writer.log().images().list())).front().position.txid;
  must(wait(writer.journal->purge(image)));
  const TxId end = writer.writer->committed().txid;
  writer.writer = nullptr;
  const auto starts = [&]() -> Result<void> {
    ASSIGN_OR_RETURN(auto log, wait(StoredLog::open(world_.seams(), place_)));
    ASSIGN_OR_RETURN(const auto images, wait(log->images().counted(1)));
    if (images.empty() || log->end().txid != end) return fail(ErrorCode::kNotFound, "");
    Texts texts;
    return wait(read_into(texts, read_stored(*log, image, end)));
  };
  std::array<int, 2> outcomes{};
  for (SimStore* store : {&store_, &archive_}) {
    for (const std::string& name : store->names("")) {
      Process& standby = open();
      auto removed = store->objects.extract(name);
      const bool is_needed = !starts();
      const Result<void> whole = wait(standby.journal->audit().audit_all());
      EXPECT_EQ(static_cast<bool>(tells_of_loss(whole, "")), is_needed) << name;
      ++outcomes.at(is_needed ? 1 : 0);
      store->objects.insert(std::move(removed));
    }
  }
  EXPECT_GT(outcomes[0], 2);
  EXPECT_GT(outcomes[1], 10);
}

TEST_F(LostStore, a_writer_finds_a_hole_behind_it_within_a_lease) {
  Process& writer = lead();
  const std::string name = append_one(writer, "a");
  auto lost = audit_on(writer);
  store_.objects.erase(name);
  append_one(writer, "b");
  EXPECT_TRUE(tells_of_loss(within_a_lease(kj::mv(lost)), name));
  EXPECT_FALSE(wait(append(writer, "c")));
  world_.run_for(kStoreLease / 8);
  EXPECT_FALSE(holds(writer));
}

// To the audit of the log this looks like a purge. Only the audit of the images finds the loss.
TEST_F(LostStore, the_loss_of_the_oldest_segment_is_found_within_a_lease_whenever_it_comes) {
  Process& writer = lead_with_a_history();
  must(wait(writer.journal->purge(must(wait(writer.log().images().list())).front().position.txid)));
  writer.writer = nullptr;
  for (int sixteenths = 0; sixteenths < 8; ++sixteenths) {
    auto lost = open().journal->audit().until_lost(true);
    world_.run_for(kStoreLease + kStoreLease * sixteenths / 16);
    auto removed = store_.objects.extract(store_.names("segments/edits_").front());
    EXPECT_TRUE(tells_of_loss(within_a_lease(kj::mv(lost)), "")) << sixteenths;
    store_.objects.insert(std::move(removed));
  }
}

TEST_F(LostStore, a_writer_finds_within_a_lease_that_its_archive_was_emptied) {
  use_archive();
  auto lost = audit_on(lead_with_a_history());
  archive_.objects.clear();
  EXPECT_TRUE(tells_of_loss(within_a_lease(kj::mv(lost)), "store://archive/rm/parts/"));
}

TEST_F(LostStore, a_lost_image_is_no_loss_while_the_log_leads_to_the_state) {
  auto lost = audit_on(lead_with_a_history());
  store_.objects.erase(store_.names("parts/images").front());
  EXPECT_TRUE(within_a_lease(kj::mv(lost)));
}

TEST_F(LostStore, an_archive_that_is_away_is_no_loss_and_delays_no_commit) {
  use_archive();
  Process& writer = lead_with_a_history();
  auto lost = audit_on(writer);
  archive_.faults.away = true;
  for (int i = 0; i < 20; ++i, world_.run_for(kStoreLease / 2)) {
    const auto began = world_.clock().now();
    append_one(writer, "g");
    ASSERT_LE(world_.clock().now() - began, 2 * store_.latency);
  }
  EXPECT_TRUE(within_a_lease(kj::mv(lost)));
}

TEST_F(LostStore, what_the_writer_trims_and_purges_is_no_loss_for_a_standby) {
  Process& writer = lead_with_a_history();
  Process& standby = open();
  commit(writer, {"g", "h", "i"});
  checkpoint(writer);
  must(wait(writer.log().images().retain(1)));
  rest();
  EXPECT_TRUE(wait(standby.journal->audit().audit_all()));
}

// --- Before an acknowledgement ---

TEST_F(LostStore, an_ordinary_commit_is_one_request) {
  Process& writer = lead();
  const auto lost = audit_on(writer);
  for (int i = 0; i < 50; ++i, world_.run_for(kStoreLease / 10)) {
    const auto began = world_.clock().now();
    append_one(writer, "a");
    ASSERT_LE(world_.clock().now() - began, 2 * store_.latency);
  }
}

TEST_F(LostStore, a_commit_that_was_sent_again_waits_for_an_audit) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  bool has_failed = false;
  store_.before = [&](const Call& call) -> Result<void> {
    if (call.verb != Call::kCreate || std::exchange(has_failed, true)) return ok();
    store_.objects = older;
    return fail(ErrorCode::kIo, "the power has failed");
  };
  const auto appended = wait(append(writer, "d"));
  EXPECT_EQ(code_of(appended), ErrorCode::kOutcomeUnknown);
  EXPECT_TRUE(tells_of_loss(appended, "tail/"));
}

TEST_F(LostStore, a_commit_after_a_silent_reconnect_waits_for_an_audit) {
  Process& writer = lead();
  const Objects older = store_.objects = commit_behind_a_copy(writer);
  ++store_.reconnects;
  EXPECT_TRUE(tells_of_loss(wait(append(writer, "d")), "tail/"));
  EXPECT_TRUE(store_.objects == older);
}

TEST_F(LostStore, a_commit_after_a_lease_without_an_audit_waits_for_one) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  writer.machine.suspend();
  store_.objects = older;
  rest();
  writer.machine.resume();
  EXPECT_TRUE(tells_of_loss(wait(append(writer, "d")), "tail/"));
}

TEST_F(LostStore, commits_in_a_row_wait_for_one_slow_audit_each) {
  Process& writer = lead();
  slow_audits_down();
  append_one(writer, "a");
  for (const char* text : {"b", "c"}) {
    const auto began = world_.clock().now();
    append_one(writer, text);
    EXPECT_GE(world_.clock().now() - began, kSlowAudit);
    EXPECT_LT(world_.clock().now() - began, kSlowAudit + kStoreLease);
  }
}

TEST_F(LostStore, a_commit_waits_for_one_slow_audit_also_after_a_break_and_a_pause) {
  Process& writer = lead();
  slow_audits_down();
  append_one(writer, "a");
  ++store_.reconnects;
  world_.run_for(kStoreLease);
  const auto began = world_.clock().now();
  append_one(writer, "b");
  EXPECT_GE(world_.clock().now() - began, kSlowAudit);
  EXPECT_LT(world_.clock().now() - began, kSlowAudit + kStoreLease);
}

TEST_F(LostStore, a_slow_store_that_goes_back_with_a_break_acknowledges_nothing) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  slow_audits_down();
  append_one(writer, "d");
  store_.objects = older;
  ++store_.reconnects;
  EXPECT_TRUE(tells_of_loss(wait(append(writer, "e")), "tail/"));
}

TEST_F(LostStore, a_store_that_is_quick_again_gets_no_commit_before_its_audit) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  slow_audits_down();
  append_one(writer, "d");
  store_.after = nullptr;
  append_one(writer, "e");
  store_.objects = older;
  ++store_.reconnects;
  EXPECT_TRUE(tells_of_loss(wait(append(writer, "f")), "tail/"));
  EXPECT_EQ(store_.names("tail/").back(), older.rbegin()->first);
}

TEST_F(LostStore, a_slow_audit_before_a_commit_does_not_acknowledge_it) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  slow_audits_down();
  append_one(writer, "d");
  store_.objects = older;
  EXPECT_TRUE(tells_of_loss(wait(append(writer, "e")), "tail/"));
}

TEST_F(LostStore, a_commit_behind_another_history_with_the_same_names_is_not_acknowledged) {
  Process& old = lead();
  const Objects older = commit_behind_a_copy(old);
  const TxId end = old.writer->committed().txid;
  hold_requests(old, Call::kGet, "epochs/");
  Gate& request = hold_requests(old, Call::kCreate, "tail/");
  auto appended = append(old, "d");
  reach(request);
  store_.objects = older;
  ++store_.reconnects;
  ASSERT_EQ(lead().writer->committed().txid, end);
  request.open();
  EXPECT_TRUE(tells_of_loss(wait(appended), "another history"));
}

TEST_F(LostStore, a_commit_inside_the_segments_of_another_history_is_not_acknowledged) {
  Process& old = lead();
  const Objects older = commit_behind_a_copy(old);
  hold_requests(old, Call::kGet, "epochs/");
  store_.objects = older;
  ++store_.reconnects;
  commit(lead(), {"x", "y", "z"});
  rest();
  EXPECT_EQ(code_of(wait(append(old, "d"))), ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(history(), (Texts{"a", "x", "y", "z"}));
}

// --- Standbys ---

TEST_F(LostStore, a_standby_that_is_ahead_of_the_store_claims_nothing) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  writer.writer = nullptr;
  Process& standby = open();
  store_.objects = older;
  EXPECT_TRUE(tells_of_loss(wait(stand(standby)), "is missing"));
  EXPECT_TRUE(store_.objects == older);
  EXPECT_TRUE(tells_of_loss(wait(open().journal->read_after(standby.log().end())), "ends at txid"));
}

TEST_F(LostStore, a_standby_puts_no_fence_behind_another_history_with_the_same_names) {
  Process& writer = lead();
  const Objects older = commit_behind_a_copy(writer);
  writer.writer = nullptr;
  Process& standby = open();
  store_.objects = older;
  Process& other = lead();
  ASSERT_EQ(other.writer->committed().txid, standby.log().end().txid);
  EXPECT_TRUE(tells_of_loss(wait(stand(standby)), "another history"));
  EXPECT_TRUE(wait(append(other, "d")));
}

}  // namespace
}  // namespace varve
