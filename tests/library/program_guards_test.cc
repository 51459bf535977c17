// The mistakes of an obvious program: protocol R86, and R100 to R103.
#include "base/confidential.h"
#include "fsimage/section_plan.h"
#include "library/state/image/image_proof.h"
#include "library/state/image/record_tap.h"
#include "tests/library/books_replicas.h"
#include "tests/library/jobs.h"
#include "tests/library/unchecked.h"
#include "varve/state_check.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

using FirstSum = PlainSum<PlainRules{}>;
using DoublingSum = PlainSum<PlainRules{.knows_double = true}>;
using SharingSum = PlainSum<PlainRules{.shares_state = true}>;
using ForgetfulSum = PlainSum<PlainRules{.has_checksum = true, .forgets_at_load = true}>;

class GuardedReplicas : public BooksReplicas {
 protected:
  ~GuardedReplicas() noexcept override {}
  void restart(const BooksBuild& build) {
    start(a(), build);
    lead(a());
  }
  std::string refusal_of_start(const BooksBuild& build) {
    const Result<void> started = try_start(a(), build);
    return started ? text_of_error(a().lead()) : started.error().text();
  }
  void run_job(BooksReplica& leader) {
    commit(leader, queued_job());
    commit(leader, finished_job());
  }
  // Each replica must vote, and all for one state.
  void expect_agreement(BooksReplica& leader) {
    const Result<TxId> image = leader.checkpoint();
    ASSERT_EQ(text_of_error(image), "");
    expect_balances(1);
    for (auto& one : all_) {
      EXPECT_EQ(one->core().checked().txid, *image);
      EXPECT_EQ(one->core().checked().state, leader.core().checked().state);
    }
  }
};

class GuardedStart : public GuardedReplicas {
 protected:
  ~GuardedStart() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, GuardedStart,
                         ::testing::Values("quorum", "store", "shared", "file"), name_of_kind);

class GuardedUpgrade : public GuardedReplicas {
 protected:
  ~GuardedUpgrade() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, GuardedUpgrade, ::testing::Values("quorum", "store", "shared"),
                         name_of_kind);

TEST_P(GuardedStart, R100_a_new_field_of_a_member_is_zero_in_the_log) {
  restart(kBuildOf<FirstJobs>);
  run_job(a());
  restart(kBuildOf<JobsWithRetries>);
  expect_balances(1);
}

TEST_P(GuardedStart, R100_the_same_in_the_log_of_the_old_release) {
  restart(kBuildOf<JobsOfOldRelease>);
  run_job(a());
  restart(kBuildOf<FirstJobs>);  // with the same checksums
  restart(kBuildOf<JobsWithRetries>);
  expect_balances(1);
}

TEST_P(GuardedStart, R100_the_same_in_its_image) {
  restart(kBuildOf<JobsOfOldRelease>);
  run_job(a());
  ASSERT_TRUE(a().checkpoint());
  restart(kBuildOf<JobsWithRetries>);
  expect_balances(1);
}

// With `was_queued`, the job has residue beside its retries.
std::string job_with_retries(bool was_queued = false) {
  return make_message<jobs::ChangeWithRetries>([&](auto root) {
    auto job = root.initChange().initPut();
    job.setId(1);
    if (was_queued) job.getState().initQueued().setSince(UINT64_MAX);
    job.getState().initDone().setRetries(3);
  });
}

TEST_P(GuardedStart, R100_the_copy_of_an_older_client_never_loses_a_new_field) {
  restart(kBuildOf<JobsWithRetries>);
  const std::string stored = job_with_retries();
  MessageView view(as_bytes(stored));
  const auto read = view.root<jobs::FirstChange>();
  EXPECT_EQ(std::string(MessageBytes(read)), stored);
  FirstJobs cache;
  cache.all.put(read.getChange().getPut());
  const std::string copy = make_message<jobs::FirstChange>([&](auto root) {
    root.initChange().setPut(*cache.all.begin());
    root.getChange().getPut().getState().getDone().setExit(2);
  });
  EXPECT_THAT(text_of_error(a().submit(copy)), HasSubstr("a record of a newer schema"));
  expect_balances(0);
}

TEST_P(GuardedStart, R100_so_does_a_copy_in_apply_that_no_schema_has_checked) {
  struct Echo final : FirstSum {
    Reply apply(TxId, Bytes transaction) override {
      return {.data = MessageBytes(MessageView(transaction).root<jobs::FirstChange>())};
    }
  };
  restart(kBuildOf<Echo>);
  EXPECT_EQ(a().submit(job_with_retries()).value().reply.data, job_with_retries());
}

TEST_P(GuardedStart, R100_the_leader_refuses_residue_without_a_note_because_it_may_be_a_field) {
  restart(kBuildOf<FirstJobs>);
  EXPECT_THAT(text_of_error(a().submit(job_with_retries())), HasSubstr("newer schema"));
  expect_balances(0);
}

TEST_P(GuardedStart, U18_the_log_gets_no_residue_of_a_switched_union) {
  restart(kBuildOf<FirstJobs>);
  commit(a(), job_with_residue());
  restart(kBuildOf<JobsWithRetries>);
  expect_balances(1);
}

TEST_P(GuardedStart, U18_the_residue_of_an_older_client_never_becomes_a_new_field) {
  restart(kBuildOf<JobsWithRetries>);
  EXPECT_THAT(text_of_error(a().submit(job_with_residue())), HasSubstr("build that struct anew"));
  expect_balances(0);
}

TEST_P(GuardedUpgrade, R81_residue_hides_no_field_that_is_not_in_force) {
  start_all(kBuildOf<FirstJobs>);
  run_job(a());
  restart(kBuildOf<JobsWithRetries>);
  EXPECT_THAT(text_of_error(a().submit(job_with_retries(true))), HasSubstr("not finished"));
  expect_balances(1);
}

TEST_P(GuardedUpgrade, R100_both_releases_agree_forth_and_back_until_the_upgrade_is_finalized) {
  start_all(kBuildOf<JobsOfOldRelease>);
  const auto roll = [&](const BooksBuild& build) {
    for (BooksReplica* one : {&c(), &b(), &a()}) {
      start(*one, build);
      lead(*one);
      run_job(*one);
      expect_agreement(*one);
    }
  };
  roll(kBuildOf<FirstJobs>);
  roll(kBuildOf<JobsOfOldRelease>);
  roll(kBuildOf<FirstJobs>);
  const Digest with_residue = a().core().checked().state;
  ASSERT_EQ(text_of_error(a().finalize()), "");
  expect_agreement(a());
  const Digest cleared = a().core().checked().state;
  EXPECT_NE(cleared, with_residue);
  start(c(), kBuildOf<FirstJobs>);
  lead(c());
  run_job(c());
  expect_agreement(c());
  EXPECT_EQ(c().core().checked().state, cleared);
}

TEST_P(GuardedUpgrade, R100_a_new_schema_outvotes_no_old_release_and_agrees_in_the_end) {
  start_all(kBuildOf<JobsOfOldRelease>);
  run_job(a());
  for (BooksReplica* one : {&b(), &a(), &c()}) {
    start(*one, kBuildOf<JobsWithRetries>);
    lead(a());
    run_job(a());
    ASSERT_EQ(text_of_error(a().checkpoint()), "");
    expect_balances(1);
  }
  expect_agreement(a());
}

TEST_P(GuardedStart, R103_a_changed_default_is_refused_with_its_name) {
  const auto names_it = HasSubstr(
      "WithOtherDefault.limit has the default 10 in the stored schema, and 20 in this program");
  restart(kBuildOf<FirstJobs>);
  run_job(a());
  EXPECT_THAT(refusal_of_start(kBuildOf<JobsWithOtherDefault>), names_it);
  restart(kBuildOf<FirstJobs>);
  ASSERT_TRUE(a().checkpoint());
  EXPECT_THAT(refusal_of_start(kBuildOf<JobsWithOtherDefault>),
              AllOf(names_it, HasSubstr("image")));
  restart(kBuildOf<FirstJobs>);
  expect_balances(1);
}

// It calls no function of its base class.
class CarelessJobs final : public FirstJobs {
 public:
  SchemaInfo schema() const override { return {.name = "careless"}; }
  Result<void> validate(Bytes) const override { return {}; }
  Result<void> finish_load() override { return {}; }
  void reset() override {}
  void add_checksums(std::vector<PartChecksum>&) const override {}
};

TEST_P(GuardedStart, R81_no_override_turns_off_a_check) {
  restart(kBuildOf<CarelessJobs>);
  for (const std::string& bytes :
       {std::string("this is no Change......."), std::string(), job_with_retries()})
    EXPECT_THAT(text_of_error(a().submit(bytes)), HasSubstr("submitting a transaction"));
  run_job(a());
  ASSERT_TRUE(a().checkpoint());
  restart(kBuildOf<CarelessJobs>);
  expect_balances(1);
}

TEST(CheckedMessage, is_read_without_a_limit) {
  const MessageBytes message = make_message<jobs::FirstChange>([](auto root) {
    auto usage = root.initChange().initUsage(3000);
    for (unsigned i = 0; i < usage.size(); ++i) usage.set(i, 1);
  });
  FirstJobs state;
  EXPECT_EQ(state.apply(TxId{1}, message).code, 3000U);
  MessageView view(message);
  EXPECT_EQ(state.apply(TxId{2}, view.root<jobs::FirstChange>()).code, 3000U);
}

TEST(TypedValidate, gets_only_messages_and_at_any_alignment) {
  struct PickyJobs final : FirstJobs {
    Result<void> validate(jobs::FirstChange::Reader root) const override {
      return root.getChange().isFinish() ? Result<void>(fail(ErrorCode::kRefused, "not yet"))
                                         : Result<void>();
    }
  } picky;
  const StateMachine& machine = picky;
  EXPECT_EQ(text_of_error(machine.validate(as_bytes(queued_job()))), "");
  EXPECT_EQ(text_of_error(machine.validate(as_bytes("." + finished_job()).subspan(1))), "not yet");
  EXPECT_THAT(text_of_error(machine.validate(as_bytes(std::string("no message")))),
              HasSubstr("is no FirstChange"));
}

TEST(MadeMessage, goes_into_the_map_of_its_type_only) {
  FirstJobs state;
  state.all.put(make_message<jobs::First>([](auto job) { job.setId(7); }));
  EXPECT_TRUE(state.all.contains(7));
  EXPECT_THROW(state.all.put(make_message<jobs::FirstChange>([](auto) {})), kj::Exception);
}

TEST_P(GuardedUpgrade, R101_an_old_build_stops_before_an_operation_that_it_refuses) {
  start_all(kBuildOf<FirstSum>);
  commit(a(), "21");
  restart(kBuildOf<DoublingSum>);
  ASSERT_TRUE(a().checkpoint());
  start(c(), kBuildOf<FirstSum>);  // only its image names the writer's build
  commit(a(), "double");
  rest();
  for (BooksReplica* one : {&b(), &c()}) {
    EXPECT_EQ(one->balance(), 21);
    EXPECT_THAT(one->why_unfit(), AllOf(HasSubstr("outdated"), HasSubstr("no such operation")));
    EXPECT_THAT(withheld(one->why_unfit()), ::testing::Not(HasSubstr("no such operation")));  // Q13
  }
  for (BooksReplica* one : {&b(), &c()}) start(*one, kBuildOf<DoublingSum>);
  expect_balances(42);
}

TEST_P(GuardedStart, R101_a_build_does_not_validate_its_own_log) {
  restart(kBuildOf<FirstSum>);
  commit(a(), "double");  // these replicas submit without validate()
  commit(a(), "1");
  ASSERT_TRUE(a().start(kBuildOf<FirstSum>, builds_));
  lead(a());
  EXPECT_THAT(refusal_of_start(kBuildOf<FirstSum>), HasSubstr("validate() refuses it"));
  a().options.accept_changed_replay = true;
  restart(kBuildOf<FirstSum>);
  expect_balances(1);
}

TEST_P(GuardedStart, R86_the_replies_show_a_changed_rule) {
  restart(kBuildOf<FirstSum>);
  commit(a(), "1");
  ASSERT_TRUE(a().checkpoint());
  commit(a(), "900");
  commit(a(), "1");
  EXPECT_THAT(refusal_of_start(kBuildOf<PlainSum<PlainRules{.refuses_large = true}>>),
              HasSubstr("another state than the last one had, in its replies"));
  restart(kBuildOf<DoublingSum>);
  expect_balances(902);
}

// It has no notes of its own.
TEST_P(GuardedStart, R156_a_new_host_stops_at_a_changed_rule) {
  restart({});
  commit(a(), books::deposit(900));
  rest();
  a().kill();
  const BooksBuild changed{.refuses_in_any_version = true};
  const Result<void> started = try_start(b(), changed);
  rest();
  EXPECT_THAT(started ? text_of_error(b().lead()) : started.error().text(),
              HasSubstr("\"accounts\""));
  ASSERT_TRUE(try_start(b(), {}));
}

TEST_P(GuardedStart, R156_a_change_that_one_start_has_accepted_holds_for_all) {
  restart({});
  commit(a(), books::deposit(900));
  rest();
  const BooksBuild changed{.refuses_in_any_version = true};
  a().options.accept_changed_replay = true;
  restart(changed);
  commit(a(), books::deposit(1));
  rest();
  a().kill();
  start(b(), changed);
  lead(b());
  expect_balances(1);
}

TEST_P(GuardedStart, a_readable_message_need_not_be_canonical) {
  restart(kBuildOf<CarelessJobs>);
  for (const char* bytes : {"this is no Change.......", ""})
    EXPECT_THAT(text_of_error(a().submit(bytes)), HasSubstr("it is no message"));
  commit(a(), queued_job());
  commit(a(), finished_job() + std::string(8, '\0'));
  expect_balances(1);
}

TEST_P(GuardedUpgrade, R81_a_newer_standby_forwards_no_field_that_looks_like_residue) {
  start_all(kBuildOf<FirstJobs>);
  start(b(), kBuildOf<JobsWithRetries>);
  EXPECT_TRUE(b().core().gate()->refusal_to_forward(as_bytes(job_with_retries())));
  EXPECT_FALSE(b().core().gate()->refusal_to_forward(as_bytes(queued_job())));
}

// What the producers throw when a transaction comes between the freeze and them.
std::string failure_of_late_image(StateMachine& machine) {
  const auto [take_samples, declare] = freeze_with_samples(machine, true);
  take_samples();
  machine.apply(TxId{1}, as_bytes(std::string("1")));
  SectionPlan plan;
  declare(plan);
  try {
    for (const SectionPlan::Part& part : plan.parts())
      RecordTap::read(part.produce, SIZE_MAX, [](Bytes) {});
  } catch (const std::exception& error) {
    return error.what();
  }
  return "";
}

TEST(ImageProof, R102_an_image_of_a_later_state_fails) {
  FirstSum good;
  EXPECT_EQ(failure_of_late_image(good), "");
  SharingSum bad;
  EXPECT_THAT(failure_of_late_image(bad), HasSubstr("changed since freeze()"));
}

TEST_P(GuardedStart, R102_an_image_that_loads_another_state_is_passed_over) {
  restart(kBuildOf<ForgetfulSum>);
  commit(a(), "5");
  ASSERT_TRUE(a().checkpoint());
  const Result<void> started = a().start(kBuildOf<ForgetfulSum>, builds_);
  EXPECT_TRUE(world().log_contains("other checksums than this build had"));
  if (!started) return;  // a store has purged its log
  lead(a());
  expect_balances(5);
}

// The base class Books has a plain member.
template <typename State>
std::unique_ptr<StateMachine> make_unchecked() {
  auto state = std::make_unique<State>();
  unchecked(*state);
  return state;
}

TEST(StateCheck, passes_good_programs) {
  EXPECT_EQ(text_of_error(check_state_machine<FirstSum>({"1", "double", "900"})), "");
  EXPECT_EQ(
      text_of_error(check_state_machine(make_unchecked<FirstJobs>, {queued_job(), finished_job()})),
      "");
  EXPECT_EQ(
      text_of_error(check_state_machine(make_unchecked<CarelessJobs>, {"text", queued_job()})), "");
  EXPECT_THAT(text_of_error(check_state_machine<FirstSum>({"double"})),
              HasSubstr("no transaction has passed"));
}

TEST(StateCheck, names_each_mistake) {
  struct Counting final : FirstSum {
    Reply apply(TxId, Bytes) override { return {.code = ++*shared}; }
    std::uint64_t* shared = nullptr;
  };
  struct Unsaved final : FirstSum {
    Reply apply(TxId, Bytes) override { return {.code = ++count}; }
    void reset() override { count = 0; }
    std::uint64_t count = 0;
  };
  struct Unreset final : FirstSum {
    void reset() override {}
  };
  std::uint64_t calls = 0;
  const MachineMaker counting = [&] {
    auto machine = std::make_unique<Counting>();
    machine->shared = &calls;
    return machine;
  };
  const std::vector<std::string> numbers{"1", "2"};
  const std::pair<Result<void>, std::string> cases[] = {
      {check_state_machine(counting, numbers), "at transaction 1: apply() is not deterministic"},
      {check_state_machine<Unsaved>(numbers), "that save() and load() do not keep"},
      {check_state_machine<Unreset>(numbers), "reset() leaves something behind"},
      {check_state_machine<ForgetfulSum>(numbers), "load() does not restore"},
      {check_state_machine<SharingSum>(numbers), "a frozen view changes"},
      {check_state_machine<FirstSum>({"no number"}), "it throws"}};
  for (const auto& [checked, problem] : cases)
    EXPECT_THAT(text_of_error(checked), HasSubstr(problem));
}

}  // namespace
}  // namespace varve
