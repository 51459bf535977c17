#include "library/client/connected_client.h"

#include <fmt/format.h>

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "journal/wire/oldest_peer.h"
#include "library/client/client_loop.h"
#include "library/client/querier.h"
#include "library/client/replica_search.h"
#include "library/client/submitter.h"
#include "library/client/watch_sender.h"
#include "library/config/option_checks.h"

namespace varve {
namespace {

// Calls a completion once: with the answer or at its deadline, whichever comes first. Used only on
// the loop.
class DeadlineCompletion {
 public:
  explicit DeadlineCompletion(Engine::Completion done) : done_(std::move(done)) {}
  ~DeadlineCompletion() noexcept {}

  // Starts the timer. `late` builds the error only when the deadline passes, because few calls miss
  // it.
  void begin(Clock& clock, std::chrono::nanoseconds rest, std::function<Error()> late) {
    if (!done_) return;
    timer_ = clock.after(rest)
                 .then([this, late = std::move(late)] { tell(fail(late())); })
                 .eagerlyEvaluate(nullptr);
  }
  void answer(Result<Committed> result) {
    timer_ = nullptr;
    tell(std::move(result));
  }

 private:
  void tell(Result<Committed> result) {
    if (!done_) return;
    const UserCompletion done(std::exchange(done_, nullptr));
    if (result)
      done(std::move(*result));
    else
      done(fail(result.error()));
  }

  Engine::Completion done_;
  kj::Promise<void> timer_ = nullptr;
};

// The user's threads put transactions into a SubmitQueue and queries into a QueryInbox, and wake
// the client's loop. There a Submitter and a Querier send them over shared connections
// (ReplicaConnections), and call the completions. A blocking call waits for such a completion.
class ConnectedClient final : public Client {
 public:
  ConnectedClient(ClientOptions options, std::optional<JournalUrl> journal)
      : options_(std::move(options)),
        journal_(std::move(journal)),
        queue_({.transaction_bytes_max = kTransactionBytesLimit,
                .queue_bytes_max = options_.queue_bytes_max},
               [this] { thread_->post([this] { pump(); }); }),
        inbox_(options_.queue_bytes_max, [this] { thread_->post([this] { pass_queries_on(); }); }) {
  }
  ~ConnectedClient() noexcept override {
    if (loop_ == nullptr) return;
    CHECK(!thread_->is_current(), "a Client is destroyed in a completion: do it on another thread");
    (void)thread_->ask<void>([this] { return end(); });
  }

  Result<void> start() {
    ASSIGN_OR_RETURN(loop_, ClientLoop::open(options_));
    thread_ = &loop_->thread();
    watches_ = std::make_unique<Watches>(
        thread_->seams().clock,
        [this](std::function<void()> work) { thread_->post(std::move(work)); },
        [this] { return &made(watch_sender_); });
    return ok();
  }

  Result<std::string> active_address() override {
    TRY(check_may_wait());
    return thread_->ask<std::string>([this] { return wait_for_leader(); });
  }

  void query(Bytes question, Freshness wanted, QueryCompletion done) override {
    inbox_.add(question, wanted, std::move(done));
  }
  Result<SchemaInfo> query_schema() override { return ask_for_schema(false); }

  void call_leader(Bytes message, QueryCompletion done) override {
    inbox_.add(message, Latest(), std::move(done), true);
  }
  Result<SchemaInfo> call_schema() override { return ask_for_schema(true); }

  Result<SchemaInfo> transaction_schema() override {
    ASSIGN_OR_RETURN(Answer answer, ask_without_view(kSchemaOfTransactions, true));
    if (answer.txid.value != kIsOfTransactions) return fail(peer_is_too_old("the leader"));
    return SchemaInfo{std::move(answer.reply.data), answer.reply.code, "transactions"};
  }

  QueryWatch watch_query(Bytes question, QueryCompletion on_answer, SeenAnswer seen) override {
    return watches_->start(question, std::move(on_answer), seen);
  }

 private:
  using Full = SubmitQueue::Full;

  bool send(const Sending& sending, Engine::Completion& done) override {
    const Submission submission{.transaction = sending.transaction};
    if (sending.deadline) {
      submit_within(submission, *sending.deadline, std::move(done));
      return true;
    }
    const Full waiting = thread_->is_current() ? Full::kPass : Full::kBlock;
    return queue_.submit(submission, done, sending.may_block ? waiting : Full::kRefuse);
  }
  void read_state(Bytes question, Freshness wanted, QueryCompletion done) override {
    inbox_.add({.question = std::string(as_text(question)),
                .wanted = wanted,
                .done = std::move(done),
                .is_of_state = true});
  }
  void submit_within(const Submission& submission, Within deadline, Engine::Completion done);

  Result<Answer> ask_without_view(std::string_view question, bool is_call) {
    TRY(check_may_wait());
    return wait_for_completion<Answer>([&](QueryCompletion done) {
      inbox_.add(as_bytes(question), std::nullopt, std::move(done), is_call);
    });
  }
  Result<SchemaInfo> ask_for_schema(bool of_calls) {
    ASSIGN_OR_RETURN(Answer answer, ask_without_view("", of_calls));
    return SchemaInfo{std::move(answer.reply.data), answer.reply.code,
                      of_calls ? "calls" : "queries", answer.txid.value};
  }

  Result<void> check_may_wait() const override {
    if (!thread_->is_current()) return ok();
    return fail(ErrorCode::kInvalidArgument,
                "a completion waits for its own Client, or for one that shares its thread: pass "
                "another completion there");
  }

  // --- Called only on the loop ---
  // The submitter and the querier are created on first use, because a client may have the
  // permission for only one of them. Whichever comes first also creates the connections
  // (connections_).
  template <typename User, typename... More>
  User& made(kj::Own<User>& user, More... more) {
    if (user.get() != nullptr) return *user;
    const bool is_first = connections_.get() == nullptr;
    if (is_first) connections_ = kj::heap<ReplicaConnections>(loop_->seams(), Uuid{});
    if constexpr (std::is_same_v<User, Submitter>)
      user = kj::heap<User>(loop_->seams(), queue_, *connections_, options_.patience);
    else
      user = kj::heap<User>(loop_->seams(), *connections_, options_.patience, more...);
    if (!is_first) return *user;
    for (const std::string& address : options_.replicas) connections_->add(address);
    if (journal_) search_ = kj::heap<ReplicaSearch>(loop_->seams(), *journal_, *connections_);
    return *user;
  }
  void pump() {
    if (!ended_) made(submitter_).pump();
  }
  void pass_queries_on() {
    std::vector<Query> queries = inbox_.take();
    if (std::vector<Query> calls = take_calls(queries); !calls.empty())
      made(caller_, true).ask(std::move(calls));
    if (!queries.empty()) made(querier_).ask(std::move(queries));
  }
  void refuse(const std::shared_ptr<DeadlineCompletion>& waiting, Engine::Completion& answer,
              const Error& why);
  Task<Result<std::string>> wait_for_leader();
  Task<Result<void>> end();

  const ClientOptions options_;
  const std::optional<JournalUrl> journal_;
  SubmitQueue queue_;
  QueryInbox inbox_;
  std::unique_ptr<Watches> watches_;  // set by start()
  // Used only on the loop.
  kj::Own<ReplicaConnections> connections_;
  kj::Own<Submitter> submitter_;
  kj::Own<Querier> querier_;
  kj::Own<Querier> caller_;
  kj::Own<WatchSender> watch_sender_;
  kj::Own<ReplicaSearch> search_;                    // null: only the options name the replicas
  std::multiset<std::chrono::nanoseconds> seekers_;  // when each active_address() began
  bool ended_ = false;
  LoopThread* thread_ = nullptr;  // loop_'s thread; post() needs it while loop_ is being destroyed
  std::unique_ptr<ClientLoop> loop_;  // destroyed first
};

Task<Result<void>> ConnectedClient::end() {
  if (submitter_.get() != nullptr)
    co_await submitter_->close();
  else
    queue_.close(Error(ErrorCode::kClosed, "not submitted: closing"));
  inbox_.close();
  watches_->close();
  if (querier_.get() != nullptr) querier_->close();
  if (caller_.get() != nullptr) caller_->close();
  ended_ = true;
  search_ = nullptr;
  querier_ = nullptr;
  caller_ = nullptr;
  watch_sender_ = nullptr;
  submitter_ = nullptr;
  connections_ = nullptr;
  while (queue_.tell_refused()) {
  }
  co_return ok();
}

// Fails a submission with `why`. The refusal goes through the queue, so it keeps its place among
// the completions, and after kBusy the transactions behind it fail too. The queue holds a limited
// number of refusals. Beyond that limit the completion is called at once, on the loop.
void ConnectedClient::refuse(const std::shared_ptr<DeadlineCompletion>& waiting,
                             Engine::Completion& answer, const Error& why) {
  if (!queue_.submit({.unfit = why}, answer, SubmitQueue::Full::kRefuse))
    thread_->post([waiting, why] { waiting->answer(fail(why)); });
}

void ConnectedClient::submit_within(const Submission& submission, Within deadline,
                                    Engine::Completion done) {
  const auto waiting = std::make_shared<DeadlineCompletion>(std::move(done));
  Engine::Completion answer = [waiting](Result<Committed> result) {
    waiting->answer(std::move(result));
  };
  if (const Result<void> valid = check_timeout("Within::time", deadline.time); !valid)
    return refuse(waiting, answer, valid.error());
  Clock& clock = thread_->seams().clock;
  const std::chrono::nanoseconds until = clock.now() + deadline.time;
  std::function<Error()> late = [time = deadline.time] {
    return Error(ErrorCode::kOutcomeUnknown,
                 fmt::format("no answer within {} ms; it may still take effect", time.count()));
  };
  if (!queue_.submit(submission, answer, Full::kRefuse)) {
    late = [] { return Error(ErrorCode::kBusy, "not sent: the queue is full (queue_bytes_max)"); };
    refuse(waiting, answer, late());
  }
  thread_->post(
      [&clock, waiting, until, late] { waiting->begin(clock, until - clock.now(), late); });
}

Task<Result<std::string>> ConnectedClient::wait_for_leader() {
  made(submitter_);
  Clock& clock = loop_->seams().clock;
  const auto began = seekers_.insert(clock.now());
  const auto tell_waiting = [this] {
    connections_->set_waiting(ReplicaConnections::Waiter::kLeaderSeeker,
                              seekers_.empty() ? std::nullopt : std::optional(*seekers_.begin()));
  };
  tell_waiting();
  const std::chrono::nanoseconds until = *began + options_.patience;
  const auto why_not = [this] {
    return connections_->why_none_serves(ReplicaConnections::Purpose::kSubmit);
  };
  while (!connections_->leader() && why_not().code() != ErrorCode::kPermission &&
         clock.now() < until)
    co_await connections_->when_changed().exclusiveJoin(clock.after(until - clock.now()));
  seekers_.erase(began);
  tell_waiting();
  if (const auto leader = connections_->leader()) co_return leader->address;
  co_return fail(why_not().code(),
                 connections_->what_is_wrong(ReplicaConnections::Purpose::kSubmit));
}

}  // namespace

Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal) {
  auto client = std::make_unique<ConnectedClient>(std::move(options), std::move(journal));
  TRY(client->start());
  return client;
}

}  // namespace varve
