#include "journal/quorum/election/candidacy.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/patience.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "editlog/format/txid_limit.h"
#include "journal/directory_member.h"
#include "journal/quorum/election/absence_judge.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/chosen_tail.h"
#include "journal/quorum/election/newer_lineage.h"
#include "journal/quorum/election/seen_copies.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/reported_commits.h"

namespace varve {
namespace {

constexpr std::uint64_t kEpochsApart = 1024;
constexpr std::chrono::nanoseconds kForQuickVoters = std::chrono::milliseconds(300);
constexpr std::chrono::nanoseconds kAvoidAtMost = std::chrono::seconds(1);
// With an arbiter: how often to judge whether the other node of two is away.
constexpr std::chrono::nanoseconds kPartnerStep = std::chrono::milliseconds(20);

// One attempt: an epoch above every one that was seen, and the talks with all members about it.
class Attempt {
 public:
  Attempt(Seams seams, const Candidate& candidate, const CandidacyOptions& options, Epoch above)
      : seams_(seams),
        candidate_(candidate),
        options_(options),
        above_(above),
        writer_(seams.random.uuid()),
        absence_(seams.clock, candidate.claim.probes) {}

  // kFenced: a promise above this attempt's epoch made a majority impossible; highest_promised()
  // says how high.
  Task<Result<WonReign>> run(Patience& patience) {
    for (const std::string& address : candidate_.addresses) talk_to(address);
    while (true) {
      if (superseded_) co_return fail(*superseded_);
      consult_arbiter();
      choose_epoch();
      if (!writer_alive_.empty() && !candidate_.claim.force)
        co_return fail(ErrorCode::kBusy, fmt::format("{} already leads", writer_alive_));
      if (epoch_) {
        CO_ASSIGN_OR_RETURN(const std::optional<LogChoice> choice, choose_log(promised_, verdict_));
        if (choice && !is_outbid()) {
          CO_TRY(check_home(choice->configuration));
          CO_TRY(reported_.check_against(promised_[choice->best].state.end().txid));  // R98
          auto reign = co_await take_over(*choice);
          if (reign) co_return kj::mv(reign);
          promised_[choice->best].left_out = true;  // its frames could not be had
          problems_[promised_[choice->best].address] = reign.error().text();
          continue;
        }
        if (refusals_leave_no_majority(seen_, refused_, majority_) || is_outbid())
          co_return fail(
              ErrorCode::kFenced,
              fmt::format("epoch {} is promised to another candidate", highest_promised_.value));
      }
      if (patience.is_over() && !waits_for_disks()) co_return fail(ErrorCode::kIo, no_majority());
      if (candidate_.arbiter == nullptr)
        co_await changed(patience.step());
      else
        co_await changed(kPartnerStep).exclusiveJoin(candidate_.arbiter->when_changed());
    }
  }

  Epoch highest_promised() const { return highest_promised_; }

 private:
  struct Greeting {
    wire::CopyState state;
    kj::Own<NodeConnection> connection;
  };

  void talk_to(const std::string& address) {
    if (problems_.contains(address)) return;
    problems_[address] = "no answer yet";
    tasks_.add(converse(address));
    if (candidate_.arbiter != nullptr) tasks_.add(scout(address));
  }

  // A candidate may win without this member, but must heed its lineage and its promise (R65).
  Task<void> scout(std::string address) {
    const Result<wire::CopyState> copy =
        co_await look_at_any_lineage(seams_, address, candidate_.journal, options_.node_patience);
    absence_.note_look(address);
    if (!copy || copy->lineage != candidate_.journal.lineage) absence_.note_failure(address);
    if (!copy && !seen_.contains(address)) problems_[address] = copy.error().text();
    if (copy && !superseded_) superseded_ = superseded_by(candidate_.journal, *copy, address);
    if (copy && !absence_.has_failed(address))
      highest_promised_ = std::max(highest_promised_, copy->promised);
    news_.raise();
  }

  // Asks again until the member has promised or refused.
  Task<void> converse(std::string address) {
    // Its small answers may pass, and then the frames of its log would not. A claim with
    // force has no other candidate behind it, and tries that node in the end.
    const VoterProbes* probes = candidate_.claim.probes;
    const auto until = seams_.clock.now() + kAvoidAtMost;
    while (probes != nullptr && probes->avoids(address) &&
           (!candidate_.claim.force || seams_.clock.now() < until))
      co_await seams_.clock.after(options_.retry);
    while (true) {
      auto said = co_await ask(address);
      if (said) co_return;
      problems_[address] = said.error().text();
      if (said.error().code() != ErrorCode::kBusy) absence_.note_failure(address);
      news_.raise();
      co_await seams_.clock.after(options_.retry);
    }
  }

  // An open connection saves a handshake, but the node must answer this attempt (protocol R8).
  Task<Result<Greeting>> greet(std::string address) {
    kj::Own<NodeConnection> connection;
    if (candidate_.take_connection) connection = candidate_.take_connection(address);
    if (connection.get() != nullptr) {
      wire::Request request = wire::StateRequest{};
      const Result<wire::Answer> answer = co_await connection->ask(std::move(request));
      if (const auto* state = answer ? std::get_if<wire::CopyState>(&*answer) : nullptr)
        co_return Greeting{*state, kj::mv(connection)};
    }
    wire::Open open = wire::Open::of(candidate_.journal);
    CO_ASSIGN_OR_RETURN(connection, co_await NodeConnection::open(seams_, address, std::move(open),
                                                                  options_.node_patience));
    const auto* state = std::get_if<wire::CopyState>(&connection->opened());
    if (state == nullptr)
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("{} has no journal {}", address, candidate_.journal.name));
    co_return Greeting{*state, kj::mv(connection)};
  }

  // True when it has promised or refused.
  Task<Result<void>> ask(std::string address) {
    CO_ASSIGN_OR_RETURN(Greeting node, co_await greet(address));
    note(address, node.state);
    absence_.note_answer(address);
    // The lease may end here a moment later than at the other voters.
    if (!node.state.writer_alive.empty() && !candidate_.claim.force && !epoch_)
      co_return fail(ErrorCode::kBusy, fmt::format("{} is alive", node.state.writer_alive));
    // A node without a vote is not asked for a promise. The promise would not count, and if this
    // attempt fails the node would refuse the writer.
    while (!epoch_ || !may_vote(seen_, address)) {
      problems_[address] =
          may_vote(seen_, address) ? "no promise yet" : "it answers, and has no vote";
      co_await changed(options_.node_patience);
    }
    // If this attempt fails, a late promise would end the winner's reign (protocol R72).
    const VoterProbes* probes = candidate_.claim.probes;
    const auto until = seams_.clock.now() + kForQuickVoters;
    while (probes != nullptr && probes->is_slow(address) && seams_.clock.now() < until)
      co_await seams_.clock.after(options_.retry);
    CHECK(majority_ > 0 && answered_ >= majority_, answered_, majority_);  // R8
    CHECK(!connections_.contains(address), address);  // each member promises once
    wire::PromiseRequest request;
    request.epoch = *epoch_;
    request.writer = writer_;
    request.force = candidate_.claim.force;
    if (candidate_.on_asking) candidate_.on_asking(address);
    ++being_promised_;
    KJ_DEFER(--being_promised_);
    CO_ASSIGN_OR_RETURN(const wire::Answer answer,
                        co_await node.connection->ask_for_answer(wire::Request(request)));
    if (const auto* refused = std::get_if<wire::Refusal>(&answer)) {
      promises_due_ = {};
      problems_[address] = refused->text;
      highest_promised_ = std::max(highest_promised_, refused->promised);
      if (refused->code == ErrorCode::kFenced) refused_.push_back(node.state.disk);
      if (refused->code != ErrorCode::kFenced && refused->code != ErrorCode::kRefused)
        co_return fail(refused->error());
    } else if (const auto* granted = std::get_if<wire::CopyState>(&answer)) {
      note(address, *granted);
      older_holds_until_ =
          std::max(older_holds_until_, seams_.clock.since_boot() + granted->hold_rest);
      problems_[address].clear();
      PromiseAnswer promised;
      promised.address = address;
      promised.state = *granted;
      absence_.note_promise();
      promised_.push_back(std::move(promised));
      connections_[address] = kj::mv(node.connection);
    }
    news_.raise();
    co_return ok();
  }

  void note(const std::string& address, const wire::CopyState& state) {
    highest_promised_ = std::max({highest_promised_, state.promised, state.end().epoch});
    auto configuration = decode_configuration(as_bytes(state.configuration.bytes));
    SeenCopy& seen = seen_[address];
    seen.state = state;
    seen.configuration = std::move(configuration).value_or(Configuration());
    for (const std::string& node : nodes_of(seen.configuration)) talk_to(node);
    news_.raise();
  }

  // --- One voter of two: protocol R56 to R58 ---

  bool is_away(const Member& voter) const {
    AbsenceJudge::Said said;
    if (const auto seen = seen_.find(voter.address); seen != seen_.end())
      said.state = &seen->second.state;
    const auto promise = std::ranges::find(promised_, voter.address, &PromiseAnswer::address);
    if (promise != promised_.end()) said.promise = &*promise;
    said.is_promised_to_another = std::ranges::count(refused_, voter.disk) > 0;
    return absence_.is_away(voter, said);
  }

  // It asks before any promise if it can: the loser's promise would end the winner's reign.
  void consult_arbiter() {
    if (candidate_.arbiter == nullptr) return;
    verdict_ = candidate_.arbiter->verdict();
    for (const auto& [address, seen] : seen_) {
      const Configuration& pair = seen.configuration;
      if (!may_win(pair, seen.state.disk)) continue;
      const Member& other = partner_of(pair, seen.state.disk);
      const Member& own = partner_of(pair, other.disk);
      if (own.address != address || is_away(own) || !is_away(other)) continue;
      if (candidate_.claim.force || !hears_writer(seen.state, writer_))
        candidate_.arbiter->ask_for(pair, own.disk);
    }
  }

  // Asks for no promise before a majority has answered: a candidate that reaches fewer members must
  // not disturb the writer.
  void choose_epoch() {
    const SeenCopy* best = best_seen(seen_, /*only_sound=*/candidate_.arbiter != nullptr);
    if (best == nullptr) return;
    if (!epoch_ && candidate_.arbiter != nullptr && absence_.awaits_learner(best->configuration))
      return;
    const Configuration counting = counted(best->configuration, verdict_);
    const VoterCount count = count_voters(seen_, counting, writer_);
    // Without force no majority is asked that hears a writer (protocol R33).
    const std::size_t majority = majority_of(counting);
    if (voters_of(counting) - count.hear_a_writer < majority) writer_alive_ = count.writer_alive;
    const std::size_t answered =
        count.answered - (candidate_.claim.force ? 0 : count.hear_a_writer);
    if (epoch_ || answered < majority) return;
    CHECK(promised_.empty() && refused_.empty() && being_promised_ == 0, promised_.size());
    majority_ = majority;
    answered_ = answered;
    if (const VoterProbes* probes = candidate_.claim.probes)
      reported_ = ReportedCommits(probes->replicas());
    if (!candidate_.claim.force) promises_due_ = seams_.clock.now() + options_.node_patience;
    // Two candidates at the same time must not choose the same epoch: a node that promised it to
    // the loser would refuse the winner for its whole reign.
    const Epoch highest = std::max(highest_promised_, above_);
    epoch_ = Epoch{highest.value + 1 + seams_.random.below(kEpochsApart)};
    CHECK(*epoch_ > highest || highest.value > kTxidMax, epoch_->value, highest.value);
    news_.raise();
  }

  // When the journal has left the quorum, only the move that took it away may write here: it may
  // have been interrupted.
  Result<void> check_home(const Configuration& configuration) const {
    if (!options_.moves_to.empty() && gone_to(configuration) == options_.moves_to) return ok();
    if (auto objection = objection_to_home(candidate_.journal.name, configuration))
      return fail(*std::move(objection));
    return ok();
  }

  // A voter with a higher promise would end the reign at once (protocol R14). Without force a new
  // attempt would have to wait for the lease of this one.
  bool is_outbid() const {
    return candidate_.claim.force && std::ranges::any_of(seen_, [this](const auto& seen) {
             return seen.second.state.promised > *epoch_ && may_vote(seen_, seen.first);
           });
  }

  // The old writer is fenced by now, and the next candidate would wait for the same disks
  // (protocol R80).
  bool waits_for_disks() const {
    return seams_.clock.now() < promises_due_ && being_promised_ > 0 &&
           promised_.size() + being_promised_ >= majority_;
  }

  Task<Result<WonReign>> take_over(const LogChoice& choice) {
    CHECK(choice.best < promised_.size() && promised_.size() == connections_.size(), choice.best,
          promised_.size(), connections_.size());
    const PromiseAnswer& best = promised_[choice.best];
    WonReign reign;
    reign.journal = candidate_.journal;
    reign.journal.namespace_id = best.state.namespace_id;
    reign.journal.lineage = best.state.lineage;
    reign.epoch = *epoch_;
    reign.writer = writer_;
    reign.name = candidate_.claim.name;
    reign.host = candidate_.claim.host;
    reign.schema = candidate_.claim.schema;
    reign.older_holds_until = older_holds_until_;
    reign.configuration = choice.configuration;
    reign.base = choice.highest_committed;
    return with_chosen_tail(seams_, candidate_, std::move(reign), best,
                            *connections_.at(best.address), options_.node_patience);
  }

  std::string no_majority() const {
    std::string text =
        fmt::format("journal {}: no majority of its members {}:", candidate_.journal.name,
                    epoch_ ? fmt::format("promised epoch {}", epoch_->value) : "answered");
    for (const auto& [address, problem] : problems_)
      text += fmt::format(" {}: {};", address,
                          problem.empty() && seen_.contains(address)
                              ? position_text(seen_.at(address).state)
                              : problem);
    if (candidate_.arbiter != nullptr && !candidate_.arbiter->view().ballot.is_nil())
      text += " " + candidate_.arbiter->view().problem;
    return text;
  }

  kj::Promise<void> changed(std::chrono::nanoseconds at_most) {
    return news_.wait().exclusiveJoin(seams_.clock.after(at_most));
  }

  Seams seams_;
  const Candidate& candidate_;
  const CandidacyOptions& options_;
  Epoch above_;
  Uuid writer_;
  std::optional<Epoch> epoch_;
  std::string writer_alive_;  // as a majority says; empty: it does not, or has not answered
  Epoch highest_promised_;
  std::chrono::nanoseconds older_holds_until_{0};
  SeenCopies seen_;
  std::map<std::string, std::string> problems_;  // by address; empty: it has promised
  std::vector<PromiseAnswer> promised_;
  std::map<std::string, kj::Own<NodeConnection>> connections_;  // to these, by address
  std::vector<Uuid> refused_;
  std::size_t majority_ = 0;                  // when the epoch was chosen
  std::size_t answered_ = 0;                  // voters that counted then
  std::size_t being_promised_ = 0;            // voters that were asked, and have not answered
  std::chrono::nanoseconds promises_due_{0};  // 0: it does not wait for them beyond its patience
  AbsenceJudge absence_;
  std::optional<Error> superseded_;  // by a higher lineage
  BallotVerdict verdict_;
  ReportedCommits reported_;  // before the first promise
  Signal news_;               // a member has answered
  Tasks tasks_;               // destroyed first
};

}  // namespace

Task<Result<WonReign>> win_reign(Seams seams, Candidate candidate, CandidacyOptions options) {
  Patience patience(seams.clock, options.patience);
  Epoch above{0};
  for (unsigned attempt = 1;; ++attempt) {
    kj::Own<Attempt> current = kj::heap<Attempt>(seams, candidate, options, above);
    auto reign = co_await current->run(patience);
    if (reign || reign.error().code() != ErrorCode::kFenced || attempt >= options.attempts)
      co_return kj::mv(reign);
    above = current->highest_promised();
    // Without a random pause two candidates would fence each other for ever.
    const std::chrono::nanoseconds pause(
        seams.random.below(static_cast<std::uint64_t>(options.retry.count()) << attempt));
    co_await seams.clock.after(pause);
  }
}

}  // namespace varve
