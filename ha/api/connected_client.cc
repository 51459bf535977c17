#include "ha/api/connected_client.h"

#include <fmt/format.h>

#include <future>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/real/loop_thread.h"
#include "base/result.h"
#include "ha/api/replica_start.h"
#include "ha/submit/querier.h"
#include "ha/submit/replica_search.h"
#include "ha/submit/submitter.h"

namespace varve {
namespace {

// A completion that is called with the answer or at its deadline, whichever is first. The loop's.
class DeadlineCompletion {
 public:
  explicit DeadlineCompletion(Engine::Completion done) : done_(std::move(done)) {}
  ~DeadlineCompletion() noexcept {}

  void begin(Clock& clock, std::chrono::nanoseconds rest, Error late) {
    if (!done_) return;
    timer_ = clock.after(rest)
                 .then([this, late = std::move(late)] { tell(fail(late)); })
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

// The way of submissions, or of queries, to the replicas. Each one is made when it is first needed,
// because a client may have the right for only one of them.
template <typename User>
struct WayToReplicas {
  template <typename... Arguments>
  WayToReplicas(Seams seams, const ClientOptions& options, const TrackedJournal* journal,
                ReplicaLines::Purpose purpose, Arguments&... arguments)
      : lines(seams, Uuid{}, purpose), user(seams, arguments..., lines, options.patience) {
    for (const std::string& address : options.replicas) lines.add(address);
    if (journal != nullptr) search = kj::heap<ReplicaSearch>(seams, *journal, lines, user);
  }

  ReplicaLines lines;
  User user;
  kj::Own<ReplicaSearch> search;  // null: only the options name the replicas
};

class ConnectedClient final : public Client {
 public:
  ConnectedClient(ClientOptions options, std::optional<JournalUrl> journal)
      : options_(std::move(options)),
        journal_(std::move(journal)),
        queue_({.transaction_bytes_max = kTransactionBytesLimit,
                .queue_bytes_max = options_.queue_bytes_max},
               [this] { loop_->post([this] { pump(); }); }),
        inbox_(options_.queue_bytes_max, [this] { loop_->post([this] { pass_queries_on(); }); }) {}
  ~ConnectedClient() noexcept override {
    if (loop_ == nullptr) return;
    CHECK(!loop_->is_current(), "a Client is destroyed in a completion: do it on another thread");
    (void)loop_->ask<void>([this] { return end(); });
  }

  Result<void> start() {
    LoopThread::Options loop{.name = "varve-client", .seams = {}, .tls = options_.tls};
    loop.seams.log = options_.log;
    loop.seams.stores = options_.stores;
    loop.seams.longest_spin = std::chrono::nanoseconds(0);
    ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
    return ok();
  }

  void submit(Bytes transaction, Engine::Completion done) override {
    queue_.submit(transaction, done,
                  loop_->is_current() ? SubmitQueue::Full::kPass : SubmitQueue::Full::kBlock);
  }
  bool try_submit(Bytes transaction, Engine::Completion done) override {
    return queue_.submit(transaction, done, SubmitQueue::Full::kRefuse);
  }
  void submit(Bytes transaction, Within deadline, Engine::Completion done) override;
  Result<Committed> submit(Bytes transaction) override {
    return wait_for<Committed>([&](auto done) { submit(transaction, std::move(done)); });
  }
  Result<Committed> submit(Bytes transaction, Within deadline) override {
    return wait_for<Committed>([&](auto done) { submit(transaction, deadline, std::move(done)); });
  }

  Result<std::string> active_address() override {
    TRY(check_may_wait());
    return loop_->ask<std::string>([this] { return wait_for_leader(); });
  }

  void query(Bytes question, Freshness wanted, QueryCompletion done) override {
    inbox_.add(question, wanted, std::move(done));
  }
  Result<Answer> query(Bytes question, Freshness wanted) override {
    return wait_for<Answer>([&](auto done) { inbox_.add(question, wanted, std::move(done)); });
  }
  Result<SchemaInfo> query_schema() override {
    ASSIGN_OR_RETURN(Answer answer, wait_for<Answer>([this](auto done) {
                       inbox_.add({}, std::nullopt, std::move(done));
                     }));
    return SchemaInfo{std::move(answer.reply.data), answer.reply.code, "queries"};
  }

 private:
  Result<void> check_may_wait() const {
    if (!loop_->is_current()) return ok();
    return fail(ErrorCode::kInvalidArgument,
                "a completion waits for its own Client: pass another completion there");
  }
  // `ask` gets a completion.
  template <typename T, typename Ask>
  Result<T> wait_for(const Ask& ask) {
    TRY(check_may_wait());
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    ask([promise](Result<T> done) { promise->set_value(std::move(done)); });
    return promise->get_future().get();
  }

  // --- The loop's ---
  // Null: only the options name the replicas.
  const TrackedJournal* journal() {
    if (journal_ && tracked_.get() == nullptr)
      tracked_ = kj::heap<TrackedJournal>(loop_->seams(), *journal_);
    return tracked_.get();
  }
  WayToReplicas<Submitter>& submissions() {
    if (submissions_.get() == nullptr)
      submissions_ = kj::heap<WayToReplicas<Submitter>>(loop_->seams(), options_, journal(),
                                                        ReplicaLines::Purpose::kSubmit, queue_);
    return *submissions_;
  }
  void pump() {
    if (!ended_) submissions().user.pump();
  }
  void pass_queries_on() {
    std::vector<Query> queries = inbox_.take();
    if (queries.empty()) return;
    if (queries_.get() == nullptr)
      queries_ = kj::heap<WayToReplicas<Querier>>(loop_->seams(), options_, journal(),
                                                  ReplicaLines::Purpose::kQuery);
    queries_->user.ask(std::move(queries));
  }
  Task<Result<std::string>> wait_for_leader();
  Task<Result<void>> end();

  const ClientOptions options_;
  const std::optional<JournalUrl> journal_;
  SubmitQueue queue_;
  QueryInbox inbox_;
  // The loop's.
  kj::Own<TrackedJournal> tracked_;
  kj::Own<WayToReplicas<Submitter>> submissions_;
  kj::Own<WayToReplicas<Querier>> queries_;
  bool ended_ = false;
  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

Task<Result<void>> ConnectedClient::end() {
  if (submissions_.get() != nullptr)
    co_await submissions_->user.close();
  else
    queue_.close(Error(ErrorCode::kClosed, "not submitted: closing"));
  inbox_.close();
  if (queries_.get() != nullptr) queries_->user.close();
  ended_ = true;
  queries_ = nullptr;
  submissions_ = nullptr;
  tracked_ = nullptr;
  while (queue_.tell_refused()) {
  }
  co_return ok();
}

void ConnectedClient::submit(Bytes transaction, Within deadline, Engine::Completion done) {
  if (const Result<void> valid = check_patience("Within::time", deadline.time); !valid) {
    queue_.submit({}, done, SubmitQueue::Full::kPass, valid.error());
    return;
  }
  const std::chrono::nanoseconds until = loop_->seams().clock.now() + deadline.time;
  const auto waiting = std::make_shared<DeadlineCompletion>(std::move(done));
  Engine::Completion answer = [waiting](Result<Committed> result) {
    waiting->answer(std::move(result));
  };
  Error late(
      ErrorCode::kOutcomeUnknown,
      fmt::format("no answer within {} ms; it may still take effect", deadline.time.count()));
  if (!queue_.submit(transaction, answer, SubmitQueue::Full::kRefuse)) {
    late = Error(ErrorCode::kBusy, "not sent: the queue is full (queue_bytes_max)");
    queue_.submit({}, answer, SubmitQueue::Full::kPass, late);
  }
  loop_->post([this, waiting, until, late] {
    Clock& clock = loop_->seams().clock;
    waiting->begin(clock, until - clock.now(), late);
  });
}

Task<Result<std::string>> ConnectedClient::wait_for_leader() {
  Clock& clock = loop_->seams().clock;
  const std::chrono::nanoseconds until = clock.now() + options_.patience;
  ReplicaLines& lines = submissions().lines;
  ReplicaSearch* const search = submissions().search.get();
  while (true) {
    if (const auto leader = lines.leader()) co_return leader->address;
    const Error why = lines.why_no_leader();
    if (why.code() == ErrorCode::kPermission) co_return fail(why);
    if (clock.now() >= until)
      co_return fail(search != nullptr && !search->problem().empty() ? why.within(search->problem())
                                                                     : why);
    if (search != nullptr) ++search->askers;
    co_await lines.when_news().exclusiveJoin(clock.after(until - clock.now()));
    if (search != nullptr) --search->askers;
  }
}

}  // namespace

Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal) {
  auto client = std::make_unique<ConnectedClient>(std::move(options), std::move(journal));
  TRY(client->start());
  return client;
}

}  // namespace varve
