#include "journal/quorum/election/arbiter.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/deadline.h"
#include "base/patience.h"
#include "base/result.h"
#include "base/uuid.h"
#include "journal/quorum/rules/commit_rule.h"
#include "store/store_address.h"

namespace varve {
namespace {

using wire::ArbiterState;

constexpr std::string_view kSharedArbiter = "shared://";
// The polling interval while the arbiter is unreachable, or the ballot is missing or decided.
constexpr std::chrono::nanoseconds kBallotLookInTrouble = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kAskArbiterAgain = std::chrono::milliseconds(100);
constexpr std::chrono::seconds kArbiterIsLate{2};

}  // namespace

Result<StoreAddress> parse_arbiter_address(std::string_view text) {
  if (has_store_scheme(text)) return parse_store_address(text);
  if (text.starts_with(kSharedArbiter) && text.substr(kSharedArbiter.size()).starts_with('/'))
    return parse_store_address(text.substr(kSharedArbiter.size()));
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("\"{}\" is no arbiter: expected zk://HOST:PORT,.../PATH, "
                          "s3://BUCKET/PATH, hdfs://HOST:PORT,.../PATH, or shared:///DIRECTORY for "
                          "a directory that both machines have mounted",
                          without_keys(text)));
}

Arbiter::Arbiter(Seams seams, JournalIdentity journal, StoreAddress address)
    : seams_(seams), journal_(std::move(journal)), address_(std::move(address)) {
  of_nodes_.namespace_id = journal_.namespace_id;
  view_.state = ArbiterState::kAway;
  view_.address =
      address_.scheme == "file" ? std::string(kSharedArbiter) + address_.path : to_string(address_);
  view_.problem = fmt::format("the arbiter {} has not answered yet", view_.address);
}

// --- Choosing the ballot to poll ---

Ballot Arbiter::ballot_of(const Configuration& configuration, Uuid id) const {
  if (id.is_nil() || !is_pair(configuration)) return {journal_.namespace_id, Uuid(), {}};
  const Member& one = partner_of(configuration, Uuid());
  return {journal_.namespace_id, id, {one, partner_of(configuration, one.disk)}};
}

void Arbiter::follow(const Configuration& configuration) {
  const Ballot before = followed();
  of_nodes_ = ballot_of(configuration, configuration.ballot);
  note_followed(before);
}

void Arbiter::follow_writer(const Configuration& configuration) {
  const Ballot before = followed();
  if (!of_writer_) look_is_due_ = true;  // an earlier candidate may have won the ballot
  of_writer_ = ballot_of(configuration, configuration.ballot);
  if (unnamed_ == configuration.ballot) unnamed_ = Uuid();
  note_followed(before);
}

void Arbiter::end_of_reign() {
  const Ballot before = followed();
  of_writer_.reset();
  swept_at_.reset();
  if (followed() != before) look_is_due_ = true;
  if (look_is_due_) hurry_.raise();
}

void Arbiter::note_followed(const Ballot& before) {
  if (followed() != before) look_is_due_ = true;
  if (!std::exchange(watches_, true)) tasks_.add(watch());
  if (look_is_due_) hurry_.raise();
}

// --- Polling ---

Task<Result<void>> Arbiter::open() {
  if (store_.get() != nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams_, address_));
  if (store_.get() == nullptr) store_ = kj::mv(store);
  co_return ok();
}

// Tests the store with writes, because a replica that can read the ballot may still lack the
// permission to decide it.
Task<Result<void>> Arbiter::check() {
  CO_TRY(co_await open());
  fitness_.watch();
  CO_TRY(co_await fitness_.require());
  if (is_checked_) co_return ok();
  CO_TRY(co_await check_ballot_box(*store_, journal_.namespace_id, seams_.random));
  is_checked_ = true;
  co_return ok();
}

Task<void> Arbiter::watch() {
  while (true) {
    look_is_due_ = false;
    const Ballot ballot = followed();
    const std::chrono::nanoseconds began = seams_.clock.now();
    const Result<BallotFinding> found = co_await look_at(ballot);
    if (found) looked_at_ = began;
    note(ballot, found);
    if (std::exchange(sweep_failed_, false)) swept_at_.reset();
    if (look_is_due_) continue;
    const bool is_well = view_.state == ArbiterState::kOpen || view_.state == ArbiterState::kIdle;
    co_await hurry_.wait().exclusiveJoin(
        seams_.clock.after(is_well ? kBallotLook : kBallotLookInTrouble));
  }
}

Task<Result<BallotFinding>> Arbiter::look_at(Ballot ballot) {
  kj::Promise<void> late = note_when_late(ballot);
  const Result<void> checked = co_await check();
  if (!checked) co_return co_await earlier_verdict(ballot, checked.error());
  co_return co_await read_ballot(*store_, ballot);
}

// Handles a store that has failed a check with the error `refusal`. If the store is unsafe, it
// could let both voters win, so it must not decide an open ballot (S27). But a ballot that is
// already decided there still counts, and this function returns its state. Otherwise a pair that
// has lost a node could not commit, and the operator could not move the pair to a safe store. In
// all other cases the function fails.
Task<Result<BallotFinding>> Arbiter::earlier_verdict(Ballot ballot, Error refusal) {
  if (fitness_.verdict()) co_return fail(std::move(refusal));
  CO_ASSIGN_OR_RETURN(const BallotFinding found, co_await read_ballot(*store_, ballot));
  if (found.state != ArbiterState::kDecided) co_return fail(std::move(refusal));
  co_return found;
}

kj::Promise<void> Arbiter::note_when_late(const Ballot& ballot) {
  return run_out(seams_.clock, kArbiterIsLate)
      .then([this, ballot] {
        note(ballot,
             fail(ErrorCode::kBusy, fmt::format("no answer within {} s", kArbiterIsLate.count())));
      })
      .eagerlyEvaluate(nullptr);
}

void Arbiter::note(const Ballot& ballot, const Result<BallotFinding>& found) {
  wire::ArbiterView next{ArbiterState::kAway, view_.address, ballot.id};
  if (found) {
    CHECK((found->state == ArbiterState::kDecided) != found->winner.is_nil(), to_hex(ballot.id));
    // Ignore an outdated answer: this read may have begun before this process won the ballot.
    if (found->state == ArbiterState::kOpen && ballot.id == verdict_.ballot) return;
    next.state = found->state;
    next.winner = found->winner;
    next.problem = problem_of(ballot, *found);
  } else {
    if (found.error().code() != ErrorCode::kBusy) is_checked_ = false;
    next.problem = fmt::format("the arbiter {} cannot be used, so each commit needs both nodes: {}",
                               view_.address, found.error().text());
  }
  // Log each problem only once. The text of a store's error names an object, and that name differs
  // in each attempt. So comparing texts would make each error look new, and failure_ decides
  // instead.
  const bool is_new = found ? next.state != view_.state || next.problem != view_.problem
                            : failure_.note(found.error());
  if (found) failure_.clear();
  if (next == view_) return;
  if (is_new && !next.problem.empty())
    seams_.log(LogLevel::kWarning, fmt::format("journal {}: {}", journal_.name, next.problem));
  view_ = std::move(next);
  changed_.raise();
}

std::string Arbiter::problem_of(const Ballot& ballot, const BallotFinding& found) const {
  if (found.state == ArbiterState::kMissing)
    return fmt::format(
        "the arbiter {} does not have the tie-breaker record {}, so neither {} nor {} can continue "
        "alone: a writer that reaches both makes a new one; all replicas must name the same "
        "arbiter",
        view_.address, to_hex(ballot.id), ballot.voters[0].address, ballot.voters[1].address);
  if (found.state != ArbiterState::kDecided || ballot.id == verdict_.ballot) return "";
  const std::size_t winner = ballot.voters[0].disk == found.winner ? 0 : 1;
  return fmt::format(
      "{} continued alone, and the copy on {} may lack acknowledged transactions: start that node "
      "if it is down; if its disk is lost for good, see `varve recover --new-lineage`",
      ballot.voters[winner].address, ballot.voters[1 - winner].address);
}

// --- Asking for a verdict ---

void Arbiter::ask_for(const Configuration& configuration, Uuid disk) {
  CHECK(may_win(configuration, disk), configuration.txid.value);
  if (configuration.ballot == verdict_.ballot || looks_hopeless(view_, configuration, disk)) return;
  if (asking_.emplace(configuration.ballot, disk).second)
    tasks_.add(ask(ballot_of(configuration, configuration.ballot), disk));
}

Task<void> Arbiter::ask(Ballot ballot, Uuid disk) {
  CHECK(asking_.contains({ballot.id, disk}), to_hex(ballot.id));
  const Result<BallotFinding> found = co_await decide(ballot, disk);
  if (found && found->winner == disk) {
    CHECK(verdict_.ballot != ballot.id, to_hex(ballot.id), "a tie-breaker record has two winners");
    verdict_ = {ballot.id, disk};
  }
  note(ballot, found);
  if (!found || ballot != followed()) {
    look_is_due_ = true;  // a failed request may still have decided the ballot
    hurry_.raise();
  }
  changed_.raise();
  co_await seams_.clock.after(kAskArbiterAgain);
  asking_.erase(std::pair(ballot.id, disk));
  changed_.raise();
}

Task<Result<BallotFinding>> Arbiter::decide(Ballot ballot, Uuid disk) {
  kj::Promise<void> late = note_when_late(ballot);
  CO_TRY(co_await open());
  const Result<void> safe = co_await fitness_.require();
  if (!safe) CO_TRY(co_await earlier_verdict(ballot, safe.error()));
  co_return co_await decide_ballot(*store_, ballot, disk);
}

// --- Creating and removing ballots ---

kj::Promise<Result<Uuid>> Arbiter::make_ballot(const Configuration& pair, Epoch epoch) {
  CHECK(is_pair(pair) && epoch.value > 0, epoch.value);
  unnamed_ = Uuid{seams_.random.next(), epoch.value};
  return within(seams_.clock, kArbiterIsLate,
                tasks_.see_through<Result<Uuid>>(make(ballot_of(pair, unnamed_))),
                "making a tie-breaker record at " + view_.address);
}

// Creates the ballot's tokens, one object for each voter (ballot_box.h), through a client that
// never repeats a slow request. A winner removes the loser's token, so that the loser can never
// win. A repeated request could arrive late and create that token again (R54).
Task<Result<void>> Arbiter::create_with_single_requests(Ballot ballot) {
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_plain_store(seams_, address_));
  co_return co_await create_ballot(*store, ballot);
}

Task<Result<Uuid>> Arbiter::make(Ballot ballot) {
  Result<void> made = co_await check();
  if (made) made = co_await create_with_single_requests(ballot);
  if (made) co_return ballot.id;
  note(followed(), fail(made.error()));
  look_is_due_ = true;
  hurry_.raise();
  co_return fail(made.error());
}

void Arbiter::remove_spent(Epoch epoch, TxId record) {
  CHECK(of_writer_.has_value(), epoch.value);
  if (view_.state != ArbiterState::kAway && std::exchange(swept_at_, record) != record)
    tasks_.add(sweep(epoch));
}

// Removes the obsolete ballots. The high half of a ballot's id is the epoch of its creator. Ballots
// above `epoch` stay, because they belong to later writers. The ballot that this writer's
// configuration names stays too, and so does the ballot that this writer has just created. A later
// writer may inherit a configuration that names either ballot.
Task<void> Arbiter::sweep(Epoch epoch) {
  const Uuid named = followed().id;
  const Uuid unnamed = unnamed_;
  std::function<bool(Uuid)> is_spent = [this, epoch, named, unnamed](Uuid id) {
    return id.high <= epoch.value && id != named && id != unnamed && id != unnamed_ &&
           id != followed().id;
  };
  const Result<void> removed =
      co_await remove_ballots(*store_, journal_.namespace_id, std::move(is_spent));
  if (!removed) sweep_failed_ = true;
}

Status::Copies copies_of(const Configuration& configuration, TxId committed,
                         const Arbiter* arbiter) {
  Status::Copies copies;
  copies.voters = static_cast<std::uint32_t>(voters_of(configuration));
  copies.alone_since = configuration.alone_since;
  copies.alone_since_time += std::chrono::microseconds(configuration.alone_since_us);
  if (arbiter == nullptr) return copies;
  const wire::ArbiterView& view = arbiter->view();
  copies.arbiter_ready = has_ballot(configuration) && configuration.only.is_nil() &&
                         configuration.txid <= committed && view.ballot == configuration.ballot &&
                         view.state == ArbiterState::kOpen;
  copies.arbiter_problem = view.problem;
  return copies;
}

}  // namespace varve
