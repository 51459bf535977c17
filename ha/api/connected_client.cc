#include "ha/api/connected_client.h"

#include <fmt/format.h>

#include <future>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/real/loop_thread.h"
#include "base/result.h"
#include "ha/api/replica_start.h"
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

class ConnectedClient final : public Client {
 public:
  explicit ConnectedClient(ClientOptions options)
      : options_(std::move(options)),
        queue_({.transaction_bytes_max = kTransactionBytesLimit,
                .queue_bytes_max = options_.queue_bytes_max},
               [this] { loop_->post([this] { pump(); }); }) {}
  ~ConnectedClient() noexcept override {
    if (loop_ == nullptr) return;
    CHECK(!loop_->is_current(), "a Client is destroyed in a completion: do it on another thread");
    (void)loop_->ask<void>([this] { return end(); });
  }

  Result<void> start(std::optional<JournalUrl> journal) {
    LoopThread::Options loop{.name = "varve-client", .seams = {}, .tls = options_.tls};
    loop.seams.log = options_.log;
    loop.seams.stores = options_.stores;
    loop.seams.longest_spin = std::chrono::nanoseconds(0);
    ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
    return loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
      begin(journal);
      return ok();
    });
  }

  void submit(Bytes transaction, Engine::Completion done) override {
    queue_.submit(transaction, done,
                  loop_->is_current() ? SubmitQueue::Full::kPass : SubmitQueue::Full::kBlock);
  }
  void submit(Bytes transaction, Within deadline, Engine::Completion done) override;
  Result<Committed> submit(Bytes transaction) override {
    return wait_for([&](Engine::Completion done) { submit(transaction, std::move(done)); });
  }
  Result<Committed> submit(Bytes transaction, Within deadline) override {
    return wait_for(
        [&](Engine::Completion done) { submit(transaction, deadline, std::move(done)); });
  }

  Result<std::string> active_address() override {
    TRY(check_may_wait());
    return loop_->ask<std::string>([this] { return wait_for_leader(); });
  }

 private:
  Result<void> check_may_wait() const {
    if (!loop_->is_current()) return ok();
    return fail(ErrorCode::kInvalidArgument,
                "a completion waits for its own Client: submit with another completion there");
  }
  Result<Committed> wait_for(const std::function<void(Engine::Completion)>& submit) {
    TRY(check_may_wait());
    const auto promise = std::make_shared<std::promise<Result<Committed>>>();
    submit([promise](Result<Committed> done) { promise->set_value(std::move(done)); });
    return promise->get_future().get();
  }

  // --- The loop's ---
  void begin(const std::optional<JournalUrl>& journal) {
    lines_ = kj::heap<ReplicaLines>(loop_->seams(), Uuid{});
    submitter_ = kj::heap<Submitter>(loop_->seams(), queue_, *lines_, options_.patience);
    for (const std::string& address : options_.replicas) lines_->add(address);
    if (!journal) return;
    search_ = kj::heap<ReplicaSearch>(loop_->seams(), *journal, *lines_, *submitter_);
    submitter_->explain = [this] { return search_->problem(); };
  }
  void pump() {
    if (submitter_.get() != nullptr) submitter_->pump();
  }
  Task<Result<std::string>> wait_for_leader();
  Task<Result<void>> end() {
    co_await submitter_->close();
    search_ = nullptr;
    submitter_ = nullptr;
    lines_ = nullptr;
    while (queue_.tell_refused()) {
    }
    co_return ok();
  }

  const ClientOptions options_;
  SubmitQueue queue_;
  // The loop's.
  kj::Own<ReplicaLines> lines_;
  kj::Own<Submitter> submitter_;
  kj::Own<ReplicaSearch> search_;     // null: only the options name the replicas
  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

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
  const bool searches = search_.get() != nullptr;
  while (true) {
    if (const auto leader = lines_->leader()) co_return leader->address;
    const Error why = lines_->why_no_leader();
    if (why.code() == ErrorCode::kPermission) co_return fail(why);
    if (clock.now() >= until)
      co_return fail(searches && !search_->problem().empty() ? why.within(search_->problem())
                                                             : why);
    if (searches) ++search_->askers;
    co_await lines_->when_news().exclusiveJoin(clock.after(until - clock.now()));
    if (searches) --search_->askers;
  }
}

}  // namespace

Result<std::unique_ptr<Client>> open_connected_client(ClientOptions options,
                                                      std::optional<JournalUrl> journal) {
  auto client = std::make_unique<ConnectedClient>(std::move(options));
  TRY(client->start(std::move(journal)));
  return client;
}

}  // namespace varve
