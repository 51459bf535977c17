// Replicas that elect by notes and share their images, in a store and in a shared directory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <set>

#include "journal/heartbeats/heartbeat_board.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "journal/kinds/replica_survey.h"
#include "journal/stored/stored_layout.h"
#include "store/store_address.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/accidents.h"
#include "tests/library/note_replicas.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr milliseconds kNoteLease = NoteReplicas::kLeaseTime;

// rm0 leads and holds, and rm1 follows.
class TwoByNotes : public ::testing::Test {
 protected:
  explicit TwoByNotes(const char* address) : all_(world_, address) {}
  ~TwoByNotes() noexcept override {}

  void SetUp() override {
    ASSERT_TRUE(all_.start(0));
    ASSERT_TRUE(all_.start(1));
    ASSERT_LT(until_it_leads(0), kNoteLease / 2);
    all_.rest(kNoteLease);
    ASSERT_TRUE(all_.holds(0));
  }

  NoteReplicas::Time until_it_leads(std::size_t i) {
    return all_.until([&] { return all_.leader() == i; });
  }
  void write(std::size_t i) {
    all_[i].submit_many(60);
    all_[i].settle();
    EXPECT_THAT(all_[i].errors, IsEmpty());
  }
  void checkpoint_thrice() {
    for (int image = 0; image < 3; ++image) {
      write(0);
      write(0);
      ASSERT_TRUE(world_.wait(all_[0].core().checkpoint()));
    }
    all_.rest(kNoteLease);
  }
  kj::Own<ReplicaSurvey> survey() {
    kj::Own<ReplicaSurvey> asking = survey_replicas(world_.seams(), all_.url());
    all_.until([&] { return asking->has_heard_all(); });
    return asking;
  }
  Result<void> order_transfer(const std::string& asked, const std::string& to) {
    kj::Own<ReplicaSurvey> asking = survey();
    return world_.wait(asking->transfer(*asking->findings().find(asked), to));
  }

  SimWorld world_{1};
  NoteReplicas all_;
};

const char* address_with_notes(const std::string& kind) {
  return kind == "store" ? NoteReplicas::kStore : NoteReplicas::kShared;
}

class ByNotes : public TwoByNotes, public ::testing::WithParamInterface<std::string> {
 protected:
  ByNotes() : TwoByNotes(address_with_notes(GetParam())) {}

  // rm0 commits a transaction, and the journal goes back to the state before it.
  void lose_a_commit() {
    DirectoryAccidents files(world_.disk(), "/rm/journal");
    const bool is_store = GetParam() == "store";
    const Accidents::Contents older = is_store ? all_.store().objects : files.contents();
    all_[0].submit("lost");
    all_[0].settle();
    if (is_store) all_.rest(std::chrono::seconds(2));  // a later record would leave a gap
    if (is_store)
      all_.store().objects = older;
    else
      files.put_back(older);
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, ByNotes, ::testing::Values("store", "shared"),
                         [](const auto& kind) { return kind.param; });

TEST_P(ByNotes, S17_an_idle_writer_keeps_its_reign) {
  EXPECT_FALSE(world_.wait(all_[1].elections().transfer_to("rm1")));
  all_.rest(4 * kNoteLease);
  EXPECT_THAT(all_[0].roles, SizeIs(1));
  EXPECT_EQ(all_[1].elections().active().value_or(wire::ReplicaInfo()).name, "rm0");
}

class InSharedDirectory : public TwoByNotes {
 protected:
  InSharedDirectory() : TwoByNotes(NoteReplicas::kShared) {}
  ~InSharedDirectory() noexcept override {}  // NOLINT(modernize-use-equals-default): as its base

  // Both replicas throw after 600 transactions, and cannot undo that. Then rm0 dies.
  void lose_the_leader_at_an_exception() {
    for (int frames = 0; frames < 10; ++frames) write(0);
    for (const std::size_t i : {0U, 1U}) all_[i].ledger().poison = "poison";
    // The last heartbeat object of rm0 still says that rm0 leads.
    world_.disk().inject(
        {.op = SimOp::kRename, .path_part = "/replicas/", .times = SimFault::kForever});
    all_[0].submit("poison");
    all_.rest(kNoteLease / 4);
    all_.kill(0);
    world_.disk().clear_faults();
    world_.disk().set_latency({.read = milliseconds(10)});
  }
};

TEST_F(InSharedDirectory, S17_the_replay_of_a_candidate_is_no_heartbeat_of_the_writer) {
  lose_the_leader_at_an_exception();
  EXPECT_LT(until_it_leads(1), 3 * kNoteLease);
  EXPECT_THAT(all_[1].state(), SizeIs(600));
}

TEST_F(InSharedDirectory, R154_a_successor_does_not_load_before_each_claim) {
  lose_the_leader_at_an_exception();
  world_.disk().inject({.op = SimOp::kCreate, .path_part = "/epochs/", .times = 4});
  const auto is_loading = [this] { return all_[1].state().size() < 600; };
  int loads = 0;
  while (!all_[1].leads() && loads < 10) {
    all_.until([&] { return is_loading() || all_[1].leads(); });
    loads += is_loading() ? 1 : 0;
    all_.until([&] { return !is_loading(); });
  }
  EXPECT_LE(loads, 2) << "one load repeats the failure, and one follows the skip";
}

TEST(WithoutElections, R171_a_standby_that_throws_gets_an_image_from_the_leader) {
  SimWorld world(1);
  NoteReplicas all(world, "shared:///rm/journal");
  for (const std::size_t i : {0U, 1U}) {
    all[i].election.stands = false;
    ASSERT_TRUE(all.start(i));
  }
  ASSERT_TRUE(all[0].lead());
  all[1].ledger().poison = "only there";
  for (const char* transaction : {"only there", "next"}) all[0].submit(transaction);
  all.rest(5 * kNoteLease);
  EXPECT_THAT(all[1].state(), ::testing::ElementsAre("only there", "next"));
  EXPECT_EQ(all[1].status().failure, "");
}

TEST_P(ByNotes, S17_either_may_die_and_the_other_leads_a_lease_later) {
  for (const std::size_t dead : {0, 1}) {
    write(dead);
    all_.kill(dead);
    const auto took = until_it_leads(1 - dead);
    EXPECT_GE(took, kNoteLease * 3 / 4);
    EXPECT_LE(took, kNoteLease * 5 / 4);
    ASSERT_TRUE(all_.start(dead));
  }
  EXPECT_THAT(all_[0].state(), SizeIs(120));
}

TEST_P(ByNotes, after_a_close_the_other_leads_and_holds_at_once) {
  ASSERT_TRUE(all_[0].close());
  EXPECT_LT(all_.until([&] { return all_.holds(1); }), kNoteLease / 5);
}

// The journal goes back to an older copy, and only the leader has seen the lost commits.
TEST_P(ByNotes, R98_nobody_leads_until_the_replica_with_the_lost_commits_stops) {
  write(0);
  all_.rest(kNoteLease);
  all_.kill(1);
  lose_a_commit();
  ASSERT_TRUE(all_.start(1));
  all_.rest(10 * kNoteLease);
  EXPECT_TRUE(all_[0].core().unfit());
  EXPECT_THAT(all_[1].roles, IsEmpty());
  const Result<Epoch> refused = all_[1].lead();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kDamaged);
  EXPECT_THAT(refused.error().text(), HasSubstr("stop rm0"));

  all_.kill(0);
  EXPECT_LT(until_it_leads(1), 3 * kNoteLease);
  EXPECT_THAT(all_[1].state(), SizeIs(60));
}

// The standby reads the leader's note only now and then, and is told to lead in between.
TEST_P(ByNotes, R98_a_replica_that_is_told_to_lead_reads_the_notes_first) {
  write(0);
  all_.rest(kNoteLease);
  all_.machine(1).suspend();
  lose_a_commit();
  all_.rest(kNoteLease / 3);
  all_.machine(1).resume();
  const Result<Epoch> refused = all_[1].lead();
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("stop rm0"));
}

TEST_P(ByNotes, S17_a_standby_that_slept_deposes_nobody) {
  all_.machine(1).suspend();
  all_.rest(2 * kNoteLease);
  all_.machine(1).resume();
  all_.rest(2 * kNoteLease);
  EXPECT_THAT(all_[1].roles, IsEmpty());
}

TEST_P(ByNotes, S18_a_successor_holds_only_when_a_sleeping_writer_does_not) {
  all_.machine(0).suspend();
  ASSERT_TRUE(all_[1].lead());
  EXPECT_TRUE(all_.holds(0));
  EXPECT_LT(all_.until([&] { return all_.holds(1); }), kNoteLease);
  EXPECT_FALSE(all_.holds(0));
}

TEST_P(ByNotes, S18_a_very_short_reign_releases_nothing) {
  ASSERT_TRUE(all_.start(2));
  all_.rest(kNoteLease);
  all_.machine(0).suspend();
  ASSERT_TRUE(all_[1].lead());
  ASSERT_TRUE(all_[1].close());
  until_it_leads(2);
  EXPECT_GT(all_.until([&] { return all_.holds(2); }), kNoteLease / 8);
}

TEST_P(ByNotes, S17_a_candidate_with_old_news_fences_nobody) {
  OpenedJournal late =
      world_.wait(kind_of(all_.url()).open(world_.seams(), all_.url(), all_[2].options, "/rm/late"))
          .value();
  const WriterClaim claim{.force = false, .silent = all_[0].core().reign()};
  ASSERT_TRUE(all_[1].lead());
  const auto writer = world_.wait(late.journal->become_writer(claim));
  ASSERT_FALSE(writer);
  EXPECT_EQ(writer.error().code(), ErrorCode::kBusy);
  write(1);
}

TEST_P(ByNotes, latest_has_what_was_just_acknowledged) {
  for (const std::size_t reader : {1, 0, 1, 1}) {
    write(0);
    const Result<TxId> latest = world_.wait(all_[reader].core().latest(milliseconds(500)));
    ASSERT_TRUE(latest) << latest.error().text();
    EXPECT_EQ(all_[reader].state(), all_[0].state());
  }
}

TEST_P(ByNotes, a_new_replica_starts_from_the_journal_alone) {
  checkpoint_thrice();
  ASSERT_GT(all_[0].core().status().first_in_log, TxId{1});
  EXPECT_THAT(all_[1].core().opened().images->images(), SizeIs(2)) << "the standby makes them";
  all_.kill(0);
  all_.kill(1);
  ASSERT_TRUE(all_.start(2));
  EXPECT_THAT(world_.wait(all_[2].core().opened().images->held_elsewhere()).value(), SizeIs(2));
  EXPECT_LT(until_it_leads(2), 2 * kNoteLease);
  EXPECT_EQ(all_[2].state(), all_[0].state());
}

TEST_P(ByNotes, S13_the_log_stays_while_the_journal_takes_no_image) {
  ASSERT_TRUE(all_[1].close());
  all_.rest(kNoteLease);
  world_.disk().inject({.op = SimOp::kCreate,
                        .path_part = "/store_0",
                        .times = SimFault::kForever,
                        .error = ENOSPC});
  all_.store().before = [](const SimStoreCall& call) -> Result<void> {
    if (call.verb != SimStoreCall::kCreate || !call.name.starts_with("images/")) return {};
    return fail(ErrorCode::kNoSpace, "full");
  };
  checkpoint_thrice();
  ASSERT_TRUE(all_.start(2));
  EXPECT_EQ(all_[2].state(), all_[0].state());

  world_.disk().clear_faults();
  all_.store().before = nullptr;
  all_.rest(4 * kNoteLease);
  EXPECT_THAT(world_.wait(all_[2].core().opened().images->held_elsewhere()).value(), SizeIs(1));
}

TEST_P(ByNotes, R42_the_image_of_a_damaged_standby_is_not_shared) {
  write(0);
  all_.rest(kNoteLease / 2);
  all_[1].ledger().damage_memory();
  ASSERT_TRUE(world_.wait(all_[0].core().checkpoint()));
  ASSERT_TRUE(all_.start(2));
  all_.rest(kNoteLease);
  EXPECT_EQ(all_[1].state(), all_[0].state());
  EXPECT_EQ(all_[2].state(), all_[0].state());
}

TEST_P(ByNotes, an_operator_transfers_the_reign_or_hears_why_not) {
  ASSERT_TRUE(all_.start(2));
  all_.rest(kNoteLease / 2);
  const Result<void> refused = order_transfer("rm0", "rm9");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("no replica of the name rm9"));
  ASSERT_TRUE(order_transfer("rm0", "rm2"));
  EXPECT_TRUE(all_.holds(2));
  EXPECT_THAT(all_[1].roles, IsEmpty());
}

TEST_P(ByNotes, R45_the_successor_is_first_although_the_leader_closes_slowly) {
  ASSERT_TRUE(all_.start(2));
  all_.rest(kNoteLease);
  world_.disk().set_latency({.sync = kNoteLease});
  all_.store().before = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.verb != call.kCreate) return Result<void>();
    return world_.clock().after(2 * kNoteLease).then([] { return Result<void>(); });
  };
  all_[0].submit_many(1);
  all_.rest(milliseconds(10));
  Task<Result<void>> transfer = all_[0].elections().transfer_to("rm2");
  all_.rest(kNoteLease * 3 / 2);
  ASSERT_TRUE(all_[0].leads());
  world_.disk().set_latency({});
  all_.store().before = nullptr;
  const Result<void> done = world_.wait(kj::mv(transfer));
  EXPECT_TRUE(done) << done.error().text();
  EXPECT_EQ(all_.leader(), 2U);
}

TEST_P(ByNotes, R51_in_a_pause_only_an_operator_elects) {
  ASSERT_TRUE(world_.wait(survey()->pause(3600)));
  all_.kill(0);
  all_.rest(2 * kNoteLease);
  const ReplicaFindings found = survey()->findings();
  ASSERT_EQ(found.leader(), nullptr);
  EXPECT_THAT(found.why_nobody_leads().text(), HasSubstr("paused"));
  EXPECT_THAT(found.gone, SizeIs(1));
  ASSERT_TRUE(order_transfer("rm1", "rm1"));
  ASSERT_TRUE(all_.start(0));
  all_.kill(1);
  ASSERT_TRUE(world_.wait(survey()->pause(0)));
  EXPECT_LT(until_it_leads(0), 2 * kNoteLease);
}

class NotesInStore : public TwoByNotes {
 protected:
  NotesInStore() : TwoByNotes(NoteReplicas::kStore) {}

  void fail_calls(std::function<bool(const SimStoreCall&)> fails) {
    all_.store().before = [fails = std::move(fails)](const SimStoreCall& call) -> Result<void> {
      if (fails(call)) return fail(ErrorCode::kIo, "away");
      return {};
    };
  }
  bool is_from(std::size_t i, const SimStoreCall& call) {
    return call.sender == &all_.machine(i).clock();
  }
  std::string note_of_the_writer() {
    return note_object(all_[0].elections().active().value_or(wire::ReplicaInfo()).id);
  }
};

// Root has left these objects, or their blocks are bad.
TEST_F(NotesInStore, R92_an_unreadable_object_costs_only_what_it_holds) {
  const std::set<std::string> unreadable{kPauseObject, kOperatorRequestObject,
                                         note_object(Uuid{{1}})};
  for (const std::string& name : unreadable) all_.store().objects[name] = StoreBytes(1);
  std::size_t dead = 0;
  for (const ErrorCode code : {ErrorCode::kPermission, ErrorCode::kIo}) {
    all_.store().before = [&, code](const SimStoreCall& call) -> Result<void> {
      if (call.verb != call.kGet || !unreadable.contains(call.name)) return {};
      return fail(code, "cannot read " + call.name);
    };
    all_.rest(2 * kNoteLease);
    EXPECT_EQ(all_.leader(), dead);
    EXPECT_FALSE(all_[1 - dead].core().unfit());
    if (code == ErrorCode::kPermission) {
      EXPECT_THAT(survey()->findings().replicas, SizeIs(2));
    }
    all_.kill(dead);
    EXPECT_LE(until_it_leads(1 - dead), kNoteLease * 5 / 4);
    ASSERT_TRUE(all_.start(dead));
    dead = 1 - dead;
  }
  all_.store().before = nullptr;
  EXPECT_THAT(world_.log_lines(), ::testing::Contains(HasSubstr("replicas/pause is ignored")));
}

TEST_F(NotesInStore, R92_a_standby_that_reads_no_note_does_not_depose_the_leader) {
  all_.store().before = [this](const SimStoreCall& call) -> Result<void> {
    if (!is_from(1, call) || call.verb != call.kGet || !call.name.starts_with(kNotesFolder))
      return {};
    return fail(ErrorCode::kPermission, "this login may not read");
  };
  all_.rest(5 * kNoteLease);
  EXPECT_THAT(all_[0].roles, SizeIs(1));
  EXPECT_THAT(all_[1].roles, IsEmpty());
}

// A frozen server of HDFS or MinIO holds up the reads of objects, but not the answer "not found".
// Behind a load balancer, some requests go to that server.
TEST_F(NotesInStore, R159_a_term_lasts_without_the_lease_while_the_next_epoch_is_free) {
  all_.kill(1);
  const std::optional<Epoch> term = all_[0].core().reign();
  bool is_frozen = true;
  unsigned claims_read = 0;
  all_.store().before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (!is_frozen || call.verb != call.kGet) return ok();
    const bool meets_frozen = call.name.starts_with("epochs/") && ++claims_read % 3 != 0;
    if (!meets_frozen && !all_.store().objects.contains(call.name)) return ok();
    return world_.clock().after(3 * kNoteLease).then([] { return ok(); });
  };
  all_.rest(kNoteLease / 2);
  EXPECT_GE(all_.until([&] { return all_.holds(0); }, 5 * kNoteLease), 5 * kNoteLease);
  EXPECT_EQ(all_[0].core().reign(), term);

  is_frozen = false;
  EXPECT_LT(all_.until([&] { return all_.holds(0); }), 2 * kNoteLease);
  EXPECT_EQ(all_[0].core().reign(), term);

  is_frozen = true;
  const auto lasted = all_.until([&] { return all_[0].core().reign() != term; }, 40 * kNoteLease);
  EXPECT_GE(lasted, 30 * kNoteLease);
  EXPECT_LE(lasted, 33 * kNoteLease);
}

TEST_F(NotesInStore, R159_a_term_ends_when_the_store_refuses_to_read_its_claim) {
  const std::optional<Epoch> term = all_[0].core().reign();
  const std::string claim = claim_object(term.value());
  all_.store().before = [&](const SimStoreCall& call) -> Result<void> {
    if (call.name != claim) return {};
    return fail(ErrorCode::kPermission, "this login may not read");
  };
  EXPECT_LT(all_.until([&] { return all_[0].core().reign() != term; }), 3 * kNoteLease);
  EXPECT_LT(all_.until([&] { return all_.holds(0) || all_.holds(1); }), 3 * kNoteLease);
}

TEST_F(NotesInStore, S17_the_count_begins_again_after_an_outage) {
  for (const bool reads_work : {false, true}) {
    const std::size_t leader = all_.leader();
    const std::size_t roles = all_[1 - leader].roles.size();
    fail_calls([&](const auto& call) { return !reads_work || call.verb == call.kOverwrite; });
    all_.rest(2 * kNoteLease);
    fail_calls([&](const auto& call) { return is_from(leader, call); });  // it connects later
    all_.rest(kNoteLease / 2);
    EXPECT_THAT(all_[1 - leader].roles, SizeIs(roles));
    all_.store().before = nullptr;
    all_.rest(3 * kNoteLease);
    ASSERT_NE(all_.leader(), NoteReplicas::kNobody);
  }
}

TEST_F(NotesInStore, a_replica_without_its_store_tells_of_a_problem_and_stays_eligible) {
  fail_calls([](const auto& /*call*/) { return true; });
  all_.rest(kNoteLease / 4);
  for (const std::size_t i : {0, 1}) EXPECT_FALSE(all_[i].elections().problem()) << i;
  all_.rest(2 * kNoteLease);
  for (const std::size_t i : {0, 1}) {
    const std::optional<Error> problem = all_[i].elections().problem();
    EXPECT_THAT(problem ? problem->text() : "", HasSubstr("it does not reach the journal")) << i;
  }
  EXPECT_EQ(all_[1].elections().replicas().front().role, wire::ReplicaRole::kStandby);
  all_.store().before = nullptr;
  all_.rest(kNoteLease);
  for (const std::size_t i : {0, 1}) EXPECT_FALSE(all_[i].elections().problem()) << i;
}

TEST_F(NotesInStore, S17_commits_are_signs_of_life) {
  fail_calls([&](const auto& call) { return is_from(0, call) && call.verb == call.kOverwrite; });
  for (int round = 0; round < 6; ++round) {
    write(0);
    all_.rest(kNoteLease / 2);
  }
  EXPECT_THAT(all_[1].roles, IsEmpty());
}

TEST_F(NotesInStore, S17_an_old_or_torn_note_is_no_sign_of_life) {
  const std::string name = note_of_the_writer();
  std::vector<StoreBytes> notes{StoreBytes(7), all_.store().objects.at(name)};
  all_.rest(kNoteLease / 2);
  notes.push_back(all_.store().objects.at(name));
  all_.kill(0);
  all_.rest(3 * kNoteLease / 8);  // the standby has now read the newest note
  for (std::size_t round = 0; round < 9; ++round) {
    all_.store().objects[name] = notes[round % notes.size()];
    all_.rest(kNoteLease / 8);
  }
  EXPECT_EQ(all_.leader(), 1U);
}

TEST_F(NotesInStore, S17_an_idle_standby_with_a_watch_reads_little) {
  constexpr int kLeases = 10;
  all_.store().traits.watched_poll_interval = kNoteLease;
  all_.rest(kNoteLease);
  const std::string note = note_of_the_writer();
  int note_reads = 0;
  fail_calls([&](const auto& call) {
    note_reads += is_from(1, call) && call.name == note ? 1 : 0;
    return false;
  });
  all_.rest(kLeases * kNoteLease);
  EXPECT_GE(note_reads, 3 * kLeases);
  EXPECT_LE(note_reads, 8 * kLeases);
  all_.kill(0);
  EXPECT_LE(until_it_leads(1), kNoteLease * 5 / 4);
}

TEST_F(NotesInStore, an_idle_standby_without_a_watch_reads_little_and_nobody_its_own_note) {
  constexpr int kLeases = 10;
  all_.store().traits.poll_interval = kNoteLease / 100;
  all_.kill(1);
  ASSERT_TRUE(all_.start(1));
  all_.rest(2 * kNoteLease);
  const std::string note = note_of_the_writer();
  std::map<std::string, int> reads;
  fail_calls([&](const SimStoreCall& call) {
    if (call.verb != SimStoreCall::kGet) return false;
    if (call.name == note) ++reads[is_from(1, call) ? "note" : "own note"];
    if (call.name.starts_with("tail/") && is_from(1, call)) ++reads["tail"];
    return false;
  });
  all_.rest(kLeases * kNoteLease);
  EXPECT_EQ(reads["own note"], 0);
  EXPECT_LE(reads["note"], 12 * kLeases);
  EXPECT_NEAR(reads["tail"], 10 * kLeases, kLeases);
  all_.kill(0);
  EXPECT_LE(until_it_leads(1), kNoteLease * 5 / 4);
}

TEST_F(NotesInStore, S17_a_slow_candidate_is_left_alone) {
  ASSERT_TRUE(all_.start(2));
  all_.store().before = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    const bool is_election = call.name.starts_with("replicas") || call.name == "epochs";
    if (is_election && call.verb != call.kOverwrite) return Result<void>();
    // So the candidate shows nothing but its note for more than a lease.
    const bool begins_reign = call.verb == call.kCreate && call.name.starts_with("tail/");
    const auto time = begins_reign ? kNoteLease * 3 / 2 : kNoteLease / 5;
    return world_.clock().after(time).then([] { return Result<void>(); });
  };
  all_.rest(kNoteLease);
  all_.kill(0);
  const auto one_leads = [&] { return all_.leader() != NoteReplicas::kNobody; };
  EXPECT_GT(all_.until(one_leads), 2 * kNoteLease);
  all_.rest(2 * kNoteLease);
  ASSERT_TRUE(one_leads());
  EXPECT_THAT(all_[all_.leader()].roles, ::testing::ElementsAre("active 2"));
}

TEST_F(NotesInStore, R91_a_candidate_that_cannot_write_holds_nobody_up) {
  ASSERT_TRUE(all_.start(2));
  fail_calls([&](const auto& call) {
    return is_from(1, call) && call.verb == SimStoreCall::kCreate && call.name.starts_with("tail/");
  });
  all_.kill(0);
  EXPECT_LT(until_it_leads(2), 3 * kNoteLease);
}

TEST_F(NotesInStore, R91_candidates_that_all_need_long_get_more_time) {
  ASSERT_TRUE(all_.start(2));
  all_.store().before = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.verb != call.kCreate || !call.name.starts_with("tail/")) return Result<void>();
    return world_.clock().after(3 * kNoteLease).then([] { return Result<void>(); });
  };
  all_.kill(0);
  const auto one_holds = [&] { return all_.holds(1) || all_.holds(2); };
  EXPECT_LT(all_.until(one_holds, 60 * kNoteLease), 60 * kNoteLease);
}

TEST_F(NotesInStore, R90_a_standby_that_cannot_read_the_tail_says_so) {
  all_.store().before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (is_from(1, call) && call.name.starts_with("tail")) return kj::NEVER_DONE;
    return Result<void>();
  };
  for (int round = 0; round < 4; ++round) {
    write(0);
    all_.rest(kNoteLease / 2);
  }
  EXPECT_EQ(survey()->findings().find("rm1")->info.role, wire::ReplicaRole::kUnfit);
}

// rm0 leads, and the store has a budget.
class NotesWithArchive : public TwoByNotes {
 protected:
  NotesWithArchive() : TwoByNotes("store://a/rm?archive=store://archive/rm") {
    all_.store().traits.budget_bytes = 1U << 20;
  }
  ~NotesWithArchive() noexcept override {}

  // When rm1 wakes up, it needs segments of the archive.
  void let_rm1_lag_and_the_archive_fall_silent() {
    all_.machine(1).suspend();
    for (int segment = 0; segment < 4; ++segment) write(0);
    all_.rest(2 * kNoteLease);
    silence_the_archive();
    all_.machine(1).resume();
  }
  void silence_the_archive() {
    archive().before = [this](const SimStoreCall&) {
      return answers_.wait().then([] { return Result<void>(); });
    };
  }
  void let_the_archive_answer() {
    archive().before = nullptr;
    answers_.raise();
  }
  SimStore& archive() { return all_.stores().at("store://archive/rm"); }

  Signal answers_;
};

TEST_F(NotesWithArchive, R90_a_standby_that_cannot_follow_says_so_until_it_can) {
  let_rm1_lag_and_the_archive_fall_silent();
  all_.rest(2 * kNoteLease);
  EXPECT_EQ(survey()->findings().find("rm1")->info.role, wire::ReplicaRole::kUnfit);
  EXPECT_THAT(all_[1].core().status().failure, HasSubstr("does not get the committed"));
  const Result<void> refused = order_transfer("rm0", "rm1");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("rm1 cannot lead"));
  EXPECT_THAT(all_[0].roles, SizeIs(1));
  let_the_archive_answer();
  all_.rest(kNoteLease);
  EXPECT_TRUE(order_transfer("rm0", "rm1"));
}

TEST_F(NotesWithArchive, R90_the_hot_standby_leads_a_lease_after_the_leader_has_died) {
  ASSERT_TRUE(all_.start(2));
  let_rm1_lag_and_the_archive_fall_silent();
  all_.rest(2 * kNoteLease);
  all_.kill(0);
  EXPECT_LE(until_it_leads(2), kNoteLease * 5 / 4);
}

TEST_F(NotesWithArchive, R90_a_standby_that_cannot_follow_fences_no_sleeping_leader) {
  let_rm1_lag_and_the_archive_fall_silent();
  all_.rest(2 * kNoteLease);
  all_.machine(0).suspend();
  all_.rest(2 * kNoteLease);
  all_.machine(0).resume();
  all_.rest(kNoteLease);
  let_the_archive_answer();
  all_.rest(kNoteLease);
  write(0);
  EXPECT_THAT(all_[0].roles, SizeIs(1));
  EXPECT_THAT(all_[1].roles, IsEmpty());
}

TEST_F(NotesWithArchive, R91_a_winner_that_cannot_read_the_log_gives_way) {
  ASSERT_TRUE(all_.start(2));
  let_rm1_lag_and_the_archive_fall_silent();
  all_.rest(kNoteLease / 4);  // too short to find that it is stalled
  ASSERT_TRUE(all_[0].close());
  EXPECT_LT(until_it_leads(2), 2 * kNoteLease);
  EXPECT_TRUE(world_.log_contains("gives way to rm2"));
}

TEST_F(NotesWithArchive, R76_the_leader_has_a_latest_view_while_the_budget_is_full) {
  silence_the_archive();
  for (const std::size_t bytes : {20'000, 100}) {
    all_[0].errors.clear();
    while (all_[0].errors.empty()) {
      all_[0].submit(std::string(bytes, 'x'));
      all_[0].settle();
    }
    ASSERT_EQ(all_[0].errors.front().code(), ErrorCode::kNoSpace);
    // A longer wait would end with the next record of checksums, which moves the state too.
    const Result<TxId> latest = world_.wait(all_[0].core().latest(milliseconds(100)));
    EXPECT_TRUE(latest) << latest.error().text();
  }
}

TEST_F(NotesInStore, a_transaction_goes_on_behind_a_checkpoint_record_without_room) {
  write(0);
  const std::size_t before = all_[0].state().size();
  bool refused = false;
  all_.store().before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (refused || call.verb != call.kCreate || !call.name.starts_with("tail/"))
      return Result<void>();
    refused = true;
    all_[0].submit_many(1);
    return world_.clock().after(milliseconds(10)).then([] {
      return Result<void>(fail(ErrorCode::kNoSpace, "the store is full"));
    });
  };
  EXPECT_TRUE(world_.wait(all_[0].core().checkpoint()));
  all_.store().before = nullptr;
  all_.rest(kNoteLease);
  EXPECT_EQ(all_[0].state().size(), before + 1);
}

TEST_F(NotesInStore, a_wish_that_stays_is_granted_once) {
  fail_calls([](const auto& call) {
    return call.verb == call.kRemove && call.name == kOperatorRequestObject;
  });
  ASSERT_TRUE(order_transfer("rm0", "rm1"));
  ASSERT_TRUE(world_.wait(all_[1].elections().transfer_to("rm0")));
  all_.rest(kNoteLease);
  EXPECT_EQ(all_.leader(), 0U);
}

TEST_F(NotesInStore, old_notes_and_a_pause_that_is_over_are_removed) {
  ASSERT_TRUE(world_.wait(survey()->pause(2)));
  for (int life = 0; life < 3; ++life) {
    ASSERT_TRUE(all_.start(1));
    all_.rest(kNoteLease / 4);
  }
  all_.rest(2 * kNoteLease);
  EXPECT_THAT(all_.store().names("replicas/"), SizeIs(2));
}

TEST_F(NotesInStore, the_late_removal_of_an_old_pause_does_not_end_a_new_one) {
  ASSERT_TRUE(world_.wait(survey()->pause(60)));
  auto remover = survey();
  auto setter = survey();
  auto pausing = setter->pause(3600);
  all_.rest(kNoteLease / 8);
  auto removing = remover->pause(0);
  ASSERT_TRUE(world_.wait(kj::mv(pausing)));
  EXPECT_EQ(survey()->findings().configuration.pause_seconds, 3600U);
}

TEST_F(NotesInStore, namesakes_disturb_no_reign_and_are_reported) {
  all_[2].election.name = "rm0";
  ASSERT_TRUE(all_.start(2));
  all_.rest(2 * kNoteLease);
  EXPECT_THAT(all_[0].roles, SizeIs(1));
  EXPECT_THAT(survey()->findings().replicas.at(1).info.problem, HasSubstr("used twice"));
}

TEST_F(NotesInStore, an_operator_hears_that_the_store_refuses) {
  all_.store().faults.denied = true;
  EXPECT_EQ(survey()->findings().why_nobody_leads().code(), ErrorCode::kPermission);
}

TEST_F(NotesInStore, idle_replicas_write_and_list_four_times_in_a_lease) {
  std::map<SimStoreCall::Verb, int> calls;
  fail_calls([&](const SimStoreCall& call) {
    if (call.name.starts_with("replicas") || call.name == "epochs") ++calls[call.verb];
    return false;
  });
  all_.rest(5 * kNoteLease);
  EXPECT_NEAR(calls[SimStoreCall::kOverwrite], 2 * 4 * 5, 2);
  EXPECT_LE(calls[SimStoreCall::kList], 2 * 4 * 5);
}

TEST_F(NotesInStore, a_note_with_a_flipped_or_missing_byte_is_refused) {
  const StoreBytes whole = all_.store().objects.at(note_of_the_writer());
  ASSERT_EQ(encode(decode_note(whole).value_or(HeartbeatObject())), as_text(whole));
  for (std::size_t at = 0; at < whole.size(); ++at) {
    StoreBytes flipped = whole;
    flipped[at] ^= std::byte{1};
    EXPECT_FALSE(decode_note(flipped)) << at;
    EXPECT_FALSE(decode_note(Bytes(whole).first(at))) << at;
  }
}

std::string golden_note(const std::string& name) {
  std::ifstream in(source_path("tests/golden/1/notes/" + name), std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

TEST(GoldenNotes, are_read) {
  const HeartbeatObject note =
      decode_note(as_bytes(golden_note("note"))).value_or(HeartbeatObject());
  EXPECT_EQ(note.replica.name, "rm0");
  EXPECT_EQ(note.lease, kNoteLease);
  EXPECT_TRUE(note.is_active());
  EXPECT_EQ(
      decode_operator_request(as_bytes(golden_note("transfer"))).value_or(OperatorRequest()).to,
      "rm1");
  EXPECT_EQ(decode_pause(as_bytes(golden_note("pause"))).value_or(ElectionPause()).seconds, 600U);
}

void shake_replicas_in_a_store(std::uint64_t first, std::uint64_t last) {
  std::uint64_t latest_reads = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    SimWorld world(seed);
    NoteReplicas all(world, NoteReplicas::kStore);
    try {
      all.shake(world.random(), 40);
    } catch (const Violation& broken) {
      ADD_FAILURE() << "seed " << seed << ": " << broken.text;
    }
    latest_reads += all.latest_reads();
  }
  EXPECT_GT(latest_reads, last - first);
}

TEST(ReplicasInAWeakStore, few_seeds) {
  shake_replicas_in_a_store(1, 5);
}

TEST(ReplicasInAWeakStore, many_seeds) {
  shake_replicas_in_a_store(6, 200);
}

TEST(HeartbeatWrites, none_is_sent_beside_an_abandoned_one) {
  SimCluster cluster;
  SimWorld& world = cluster.world();
  SimStores stores(world);
  stores.attach(world.machine("rm1"));
  SimStore& store = stores.at("store://a/rm");
  store.traits.lease = std::chrono::minutes(1);
  std::set<std::string> arrived;
  store.before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    arrived.insert(call.name);
    if (call.name != "replicas/a") return ok();
    return world.clock().after(std::chrono::seconds(30)).then([] { return ok(); });
  };
  HeartbeatBoard board(
      world.machine("rm1").seams(),
      {.store = parse_store_address("store://a/rm").value(), .lease = std::chrono::seconds(2)});
  for (const char* name : {"replicas/a", "replicas/b"})
    EXPECT_FALSE(world.wait(board.write(name, "old")));
  world.run_for(std::chrono::seconds(30));
  EXPECT_TRUE(world.wait(board.write("replicas/c", "new")));
  EXPECT_EQ(arrived, (std::set<std::string>{"replicas/a", "replicas/c"}));
}

}  // namespace
}  // namespace varve
