#include "library/query/query_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"
#include "base/confidential.h"
#include "base/out_of_memory.h"
#include "base/result.h"
#include "base/signal.h"
#include "library/records/query_scope.h"

namespace varve {
namespace {

// One worker answers a whole group, because waking a thread costs more than most queries. The loop
// checks at intervals whether a slow query delays the others. The interval starts at the minimum,
// and doubles up to the maximum.
constexpr std::chrono::nanoseconds kQueryLookMin = std::chrono::milliseconds(1);
constexpr std::chrono::nanoseconds kQueryLookMax = std::chrono::milliseconds(32);
constexpr std::chrono::milliseconds kGatheringMax{10};
// A query fails with kBusy when no worker has been free for it for this time.
constexpr std::chrono::seconds kWorkerWaitMax{1};
// The workers pause while the answers that the loop has not collected have more bytes (Q11).
constexpr std::size_t kUncollectedBytesMax = 4U << 20;
// The text of an error from the state machine is truncated to this length.
constexpr std::size_t kQueryErrorBytesMax = 1024;

bool is_the_same(const Freshness& one, const Freshness& other) {
  if (one.index() != other.index() || within_of(one) != within_of(other)) return false;
  const auto* at_least = std::get_if<AtLeast>(&one);
  return at_least == nullptr || at_least->txid == std::get<AtLeast>(other).txid;
}

}  // namespace

std::unexpected<Error> refusal_by_program(const char* what, const std::string& why) {
  return fail(ErrorCode::kRefused, fmt::format("the state machine refuses the {}: {}", what,
                                               why.substr(0, kQueryErrorBytesMax)));
}

Result<Reply> reply_of(const char* what, const std::function<Result<Reply>()>& program,
                       bool sees_state) {
  std::string why;
  try {
    Result<Reply> reply = program();
    if (reply) return reply;
    why = reply.error().text();
  } catch (const std::exception& error) {
    why = sees_state ? confidential(text_of_exception(error)) : text_of_exception(error);
  } catch (...) {
    why = "an exception of unknown type";
  }
  return refusal_by_program(what, why);
}

Result<Reply> run_query(const StateMachine& machine, const View& view, const Query& query) {
  if (query.read_state) return query.read_state(view);
  const StateView& state = *view.state();
  QueryScope scope(machine, state, facts_of_state_in(view), query.caller, query.wall_us,
                   query.reads.get());
  const auto answer = [&]() -> Result<Reply> {
    return query.own_function ? query.own_function(state)
                              : machine.query(state, as_bytes(query.question));
  };
  Result<Reply> reply = reply_of("query", std::cref(answer));
  // Varve has written that text, so the text quotes nothing.
  if (scope.mistake()) return refusal_by_program("query", *scope.mistake());
  return reply;
}

Result<Answer> schema_as_answer(const std::function<SchemaInfo()>& schema_of_program) {
  TxId answer_type;  // this answer has no txid, so the field carries the type
  const auto ask = [&]() -> Result<Reply> {
    SchemaInfo schema = schema_of_program();
    answer_type.value = schema.answer_type;
    return Reply{schema.transaction_type, std::move(schema.compiled)};
  };
  ASSIGN_OR_RETURN(Reply reply, reply_of("query", ask));
  return Answer{answer_type, std::move(reply)};
}

// What the loop shares with the workers.
struct QueryRunner::Work {
  struct Item {
    Query query;
    // Only the worker may touch these two until `ended` is set.
    Result<Reply> reply;
    std::shared_ptr<const void> share;
    std::atomic<bool> ended{false};
  };

  Work(View its_view, std::size_t size) : view(std::move(its_view)), items(size) {}

  void answer_all(const Program& program, std::uint64_t bytes_max,
                  const AnswerBudget& uncollected) {
    ++workers;
    while (uncollected.held_bytes() <= kUncollectedBytesMax) {
      const std::size_t index = next++;
      if (index >= items.size()) return;
      Item& item = items[index];
      if (item.query.abandoned.stop_requested())  // Q20
        item.reply = fail(ErrorCode::kClosed, "its client has gone");
      else
        item.reply = program(view, item.query);
      // Varve bounds its own answers, and must not split a record or a transaction.
      if (item.reply && item.reply->data.size() > bytes_max && !item.query.is_of_state)
        item.reply = fail(ErrorCode::kTooLarge,
                          fmt::format("the answer has {} bytes; the limit is {} (answer_bytes_max)",
                                      item.reply->data.size(), bytes_max));
      if (item.reply && item.reply->data.size() > AnswerBudget::kSmallBytes)
        item.share = uncollected.hold(item.reply->data.size());
      item.ended = true;
    }
    has_paused = true;
  }

  const View view;
  std::vector<Item> items;
  std::atomic<std::size_t> next{0};     // the first item that no worker has taken
  std::atomic<std::size_t> workers{0};  // the workers that have started on this group
  std::atomic<bool> has_paused{false};  // a worker was free, and has left for want of room
};

struct QueryRunner::Group {
  ~Group() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Freshness wanted;
  std::chrono::nanoseconds since{0};
  std::vector<Query> queries;  // a query's `done` is null once it is answered
  std::size_t unanswered = 0;
  std::shared_ptr<Work> work;
  std::size_t workers = 0;  // requested so far; some may not have started
  // For each query, the time at which the loop first saw that a worker had taken it.
  std::vector<std::chrono::nanoseconds> began;
  std::shared_ptr<Signal> worker_ended = std::make_shared<Signal>();
};

QueryRunner::QueryRunner(Clock& clock, Workers& workers, Program program, Views views,
                         QueryLimits limits)
    : clock_(clock),
      workers_(workers),
      program_(std::move(program)),
      views_(std::move(views)),
      limits_(limits) {}

QueryRunner::~QueryRunner() noexcept {}  // NOLINT(modernize-use-equals-default): as above

void QueryRunner::ask(std::vector<Query> queries) {
  Groups made;
  for (Query& query : queries) {
    if (closed_) {
      query.done(fail(ErrorCode::kClosed, "the replica is closed"));
    } else if (unanswered_ >= limits_.queries_max) {
      ++turned_away_;
      // A replica has at most queries_max queries without an answer (Q4).
      query.done(fail(ErrorCode::kBusy,
                      fmt::format("{} queries have no answer yet (queries_max)", unanswered_)));
    } else {
      add(std::move(query), made);
    }
  }
  while (!made.empty()) {
    groups_.splice(groups_.begin(), made, made.begin());
    tasks_.add(serve(groups_.begin()));
  }
}

void QueryRunner::add(Query query, Groups& made) {
  const bool joins = gathering_ != nullptr && is_the_same(gathering_->wanted, *query.wanted);
  if (!joins && (made.empty() || !is_the_same(made.back().wanted, *query.wanted)))
    made.emplace_back().wanted = *query.wanted;
  Group& group = joins ? *gathering_ : made.back();
  group.queries.push_back(std::move(query));
  ++group.unanswered;
  ++unanswered_;
}

Task<void> QueryRunner::serve(Groups::iterator group) {
  group->since = clock_.now();
  const bool asks_journal = std::holds_alternative<Latest>(group->wanted);
  if (asks_journal && asking_ > 0 && gathering_ == nullptr) {
    gathering_ = &*group;
    co_await asked_.wait().exclusiveJoin(clock_.after(kGatheringMax));
    gathering_ = nullptr;  // a group asks only after its last query has come (R44)
  }
  if (asks_journal) ++asking_;
  kj::Promise<Result<View>> viewing = views_(group->wanted);
  Result<View> view = co_await kj::mv(viewing);
  if (asks_journal) {
    --asking_;
    asked_.raise();
  }
  if (view) {
    group->work = std::make_shared<Work>(std::move(*view), group->queries.size());
    co_await run(*group);
  } else {
    fail_rest(*group, Error(ErrorCode::kBusy, view.error().text()));
  }
  groups_.erase(group);
}

Task<void> QueryRunner::run(Group& group) {
  Work& work = *group.work;
  const std::uint64_t wall_us = clock_.wall_us();
  for (std::size_t index = 0; index < work.items.size(); ++index) {
    Query& query = work.items[index].query = std::move(group.queries[index]);
    group.queries[index].done = std::exchange(query.done, nullptr);
    query.wall_us = wall_us;
    CHECK(reinterpret_cast<std::uintptr_t>(query.question.data()) % 8 == 0);
  }
  std::chrono::nanoseconds since = clock_.now();
  for (auto pause = kQueryLookMin; group.unanswered > 0;
       pause = std::min(2 * pause, kQueryLookMax)) {
    // If every requested worker has started and queries still wait, they are behind a slow query,
    // and get another worker (Q3).
    if (work.next < work.items.size() && work.workers == group.workers) add_worker(group);
    co_await group.worker_ended->wait().exclusiveJoin(clock_.after(pause));
    if (work.has_paused.exchange(false)) since = clock_.now();
    look_at(group, clock_.now() - since);
  }
}

void QueryRunner::add_worker(Group& group) {
  // The jobs are limited. Otherwise, while all workers hang, the jobs of groups that have timed out
  // would pile up in the pool.
  if (jobs_ >= limits_.queries_max + workers_.count()) return;
  ++jobs_;
  ++group.workers;
  const auto answer = [work = std::weak_ptr(group.work), &program = program_,
                       bytes_max = limits_.answer_bytes_max, &uncollected = uncollected_] {
    if (const std::shared_ptr<Work> alive = work.lock())
      alive->answer_all(program, bytes_max, uncollected);
  };
  working_.add(workers_.run(answer).then([this, ended = group.worker_ended] {
    --jobs_;
    ended->raise();
  }));
}

void QueryRunner::look_at(Group& group, std::chrono::nanoseconds waited) {
  Work& work = *group.work;
  const std::size_t all = work.items.size();
  const std::size_t taken = waited >= kWorkerWaitMax ? work.next.exchange(all) : work.next.load();
  const std::chrono::nanoseconds now = clock_.now();
  group.began.resize(std::min(taken, all), now);
  for (std::size_t index = 0; index < all; ++index) {
    Work::Item& item = work.items[index];
    const bool has_ended = item.ended;
    if (has_ended) item.share = nullptr;
    if (!group.queries[index].done) continue;
    if (index >= group.began.size()) {
      if (waited >= kWorkerWaitMax)
        tell(group, index, fail(ErrorCode::kBusy, "slow queries take all threads (query_threads)"));
    } else if (has_ended) {
      if (item.reply)
        tell(group, index, Answer{work.view.txid(), std::move(*item.reply)});
      else
        tell(group, index, fail(item.reply.error()));
    } else if (now - group.began[index] >= limits_.time_max) {
      tell(group, index,
           fail(ErrorCode::kRefused, fmt::format("the query has run for {} ms (query_time_max)",
                                                 limits_.time_max.count())));
    }
  }
}

void QueryRunner::tell(Group& group, std::size_t index, Result<Answer> answer) {
  CHECK(group.unanswered > 0 && unanswered_ >= group.unanswered, unanswered_);
  --group.unanswered;
  if (!answer && answer.error().code() == ErrorCode::kBusy) ++turned_away_;
  --unanswered_;
  times_.add(clock_.now() - group.since);
  std::exchange(group.queries[index].done, nullptr)(std::move(answer));
}

void QueryRunner::fail_rest(Group& group, const Error& why) {
  for (std::size_t index = 0; index < group.queries.size(); ++index)
    if (group.queries[index].done) tell(group, index, fail(why));
}

void QueryRunner::close() {
  closed_ = true;
  tasks_.clear();
  for (Group& group : groups_) {
    if (group.work) group.work->next = group.work->items.size();
    fail_rest(group, Error(ErrorCode::kClosed, "the replica is closed"));
  }
  groups_.clear();
}

Task<void> QueryRunner::drain() {
  while (jobs_ > 0) co_await clock_.after(kQueryLookMin);
}

CallLoad QueryRunner::load() const {
  CallLoad load{.turned_away = turned_away_};
  std::size_t in_progress = 0;
  const std::chrono::nanoseconds now = clock_.now();
  for (auto group = groups_.rbegin(); group != groups_.rend(); ++group) {  // NOLINT(*-loop-convert)
    // A call that runs does not wait (protocol R107).
    if (!group->work || group->work->next < group->work->items.size())
      load.oldest_age = std::max(load.oldest_age, now - group->since);
    if (group->work) in_progress += group->unanswered;
    if (in_progress > 1) load.overlap_age = std::max(load.overlap_age, now - group->since);
  }
  return load;
}

}  // namespace varve
