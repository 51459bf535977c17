// Opens the public library's Client. The one here has the user's own transport: it finds out who
// leads, and sends again.
#include "varve/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "base/backoff.h"
#include "base/result.h"
#include "journal/kinds/replica_survey.h"
#include "journal/kinds/tracked_journal.h"
#include "library/api/client_loop.h"
#include "library/api/connected_client.h"
#include "library/api/options.h"
#include "library/api/replica_start.h"
#include "library/config/option_table.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

// Before the same replica is asked again. Each attempt costs the nodes a handshake.
constexpr nanoseconds kSameLeaderPauseMin = std::chrono::milliseconds(50);
constexpr nanoseconds kSameLeaderPauseMax = std::chrono::milliseconds(500);

struct FoundActive {
  std::string address;
  Epoch epoch;
  TxId applied;
};

bool may_be_sent_again(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotActive:
    case ErrorCode::kClosed:
    case ErrorCode::kIo:
    case ErrorCode::kFenced:
    case ErrorCode::kBusy:
    case ErrorCode::kNoSpace:
    case ErrorCode::kOutcomeUnknown:
      return true;
    default:
      return false;
  }
}

class LoopClient final : public Client {
 public:
  LoopClient(ClientOptions options, JournalUrl journal)
      : options_(std::move(options)), journal_(std::move(journal)) {}
  ~LoopClient() noexcept override {
    if (loop_ == nullptr) return;
    (void)loop_->thread().ask<void>([this]() -> kj::Promise<Result<void>> {
      tracked_ = nullptr;
      return ok();
    });
  }

  Result<void> start() {
    ASSIGN_OR_RETURN(loop_, ClientLoop::open(options_));
    return loop_->thread().ask<void>([this]() -> kj::Promise<Result<void>> {
      tracked_ = kj::heap<TrackedJournal>(loop_->seams(), journal_);
      tracked_->track();
      pauses_.emplace(loop_->seams().random, kSameLeaderPauseMin, kSameLeaderPauseMax);
      return ok();
    });
  }

  using Client::submit;
  Result<Committed> submit(Bytes transaction) override {
    return submit(transaction, Within{options_.patience});
  }
  Result<Committed> submit(Bytes transaction, Within deadline) override;
  Result<std::string> active_address() override {
    ASSIGN_OR_RETURN(const FoundActive leader, find_leader(until(), std::nullopt));
    return leader.address;
  }

 private:
  nanoseconds until() const { return loop_->seams().clock.now() + options_.patience; }
  // Asks the journal nodes until one leads. Right after an attempt that failed they may still name
  // the same one: it gets a pause. `tried`: the reign of that attempt.
  Result<FoundActive> find_leader(nanoseconds until, std::optional<Epoch> tried) {
    return loop_->thread().ask<FoundActive>(
        [this, until, tried] { return wait_for_leader(until, tried); });
  }
  Task<Result<FoundActive>> wait_for_leader(nanoseconds until, std::optional<Epoch> tried);

  const ClientOptions options_;
  const JournalUrl journal_;
  // The loop's.
  kj::Own<TrackedJournal> tracked_;
  std::optional<Backoff> pauses_;
  nanoseconds paused_at_{0};

  std::mutex submitting_;
  // Under submitting_.
  std::optional<FoundActive> leader_;  // as of the last answer
  std::optional<SubmissionId> next_;   // nullopt: a new identity is needed
  std::unique_ptr<ClientLoop> loop_;   // destroyed first
};

Task<Result<FoundActive>> LoopClient::wait_for_leader(nanoseconds until,
                                                      std::optional<Epoch> tried) {
  Clock& clock = loop_->seams().clock;
  const JournalUrl url = tracked_->url();
  kj::Own<ReplicaSurvey> watch = survey_replicas(loop_->seams(), url, SurveyProof::kNotNeeded);
  if (tried && clock.now() > std::exchange(paused_at_, clock.now()) + (4 * kSameLeaderPauseMax))
    pauses_->reset();
  const nanoseconds same_again = clock.now() + (tried ? pauses_->next() : nanoseconds(0));
  while (true) {
    const ReplicaFindings findings = watch->findings();
    if (findings.is_certain) tracked_->keep_to(findings.namespace_id);
    const FoundReplica* found = findings.leader();
    // The survey of a store shows whichever journal is there now.
    if (found != nullptr && findings.namespace_id != tracked_->url().namespace_id)
      co_return fail(ErrorCode::kForeign,
                     options_.journal + " holds another journal now: open a new client");
    const nanoseconds now = clock.now();
    if (found != nullptr && (found->info.epoch != tried || now >= same_again))
      co_return FoundActive{found->info.address, found->info.epoch, found->info.applied};
    if (now >= until)
      co_return fail(ErrorCode::kBusy, found != nullptr ? "the timeout has expired"
                                                        : findings.lack_of_leader().text());
    const nanoseconds pause = found != nullptr ? std::min(same_again, until) - now : until - now;
    co_await watch->when_news().exclusiveJoin(clock.after(pause));
  }
}

Result<Committed> LoopClient::submit(Bytes transaction, Within deadline) {
  TRY(check_patience("Within::time", deadline.time));
  const std::lock_guard lock(submitting_);
  const std::chrono::milliseconds patience = std::min(deadline.time, options_.patience);
  const nanoseconds until = loop_->seams().clock.now() + patience;
  std::optional<Epoch> tried;
  std::string problem;
  while (true) {
    const Result<FoundActive> leader =
        leader_ ? Result<FoundActive>(*leader_) : find_leader(until, tried);
    if (!leader) {
      // If it was sent it may take effect later: its number must name no other transaction.
      if (!tried) return fail(leader.error());
      next_.reset();
      return fail(ErrorCode::kOutcomeUnknown,
                  fmt::format("sent, and not answered within {} ms: {}; {}", patience.count(),
                              problem, leader.error().text()));
    }
    if (!next_) {
      auto id = loop_->thread().ask<Uuid>([this]() -> kj::Promise<Result<Uuid>> {
        return Result<Uuid>(loop_->seams().random.uuid());
      });
      if (!id) return fail(id.error());
      next_ = SubmissionId{{*id, leader->applied}, 1};
    }
    Result<Committed> done = options_.send(leader->address, *next_, transaction);
    if (done) {
      ++next_->number;
      leader_ = *leader;
      return done;
    }
    const ErrorCode code = done.error().code();
    if (!may_be_sent_again(code)) {
      if (code == ErrorCode::kExpired || code == ErrorCode::kOutOfOrder) next_.reset();
      return done;
    }
    problem = done.error().text();
    tried = leader->epoch;
    leader_.reset();
  }
}

}  // namespace

Result<std::unique_ptr<Client>> Client::open(ClientOptions options) {
  TRY(check_ranges({.client = options}));
  TRY(check_tls("tls", options.tls));
  TRY(check_addresses("ClientOptions::replicas", options.replicas));
  if (options.send && !options.replicas.empty())
    return fail(ErrorCode::kInvalidArgument,
                "ClientOptions::replicas is not for ClientOptions::send, which gets its addresses "
                "from the journal");
  if (!options.log) options.log = [](LogLevel, std::string_view) {};
  if (options.journal.empty() && !options.replicas.empty())
    return open_connected_client(std::move(options), std::nullopt);
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(options.journal));
  if (!replicas_meet_at(url)) {
    if (!options.replicas.empty()) return open_connected_client(std::move(options), std::nullopt);
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("ClientOptions::journal is {}: only journal nodes, stores and "
                            "shared:///DIR?elect=yes know who leads; name the replicas",
                            options.journal));
  }
  if (!options.send) return open_connected_client(std::move(options), std::move(url));
  auto client = std::make_unique<LoopClient>(std::move(options), std::move(url));
  TRY(client->start());
  return client;
}

}  // namespace varve
