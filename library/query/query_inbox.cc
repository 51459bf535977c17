#include "library/query/query_inbox.h"

#include <fmt/format.h>

#include <chrono>
#include <variant>

#include "base/bytes.h"
#include "base/confidential.h"
#include "base/result.h"
#include "library/state/submit/call_waits.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kViewWaitMax = std::chrono::hours(1);
// The memory that a query is charged in addition to its question.
constexpr std::uint64_t kQueryOverheadBytes = 256;

Result<void> check_query(Bytes question, const std::optional<Freshness>& wanted) {
  if (question.size() > kQuestionBytesMax)
    return fail(ErrorCode::kTooLarge, fmt::format("a question of {} bytes; the limit is {}",
                                                  question.size(), kQuestionBytesMax));
  return wanted ? check_within(within_of(*wanted)) : ok();
}

std::unexpected<Error> not_asked() {
  return fail(ErrorCode::kClosed, "not asked: closing");
}

}  // namespace

std::vector<Query> take_calls(std::vector<Query>& queries) {
  std::vector<Query> calls;
  for (Query& query : queries)
    if (query.is_call) calls.push_back(std::exchange(query, {.is_call = true}));
  std::erase_if(queries, std::mem_fn(&Query::is_call));
  return calls;
}

std::chrono::milliseconds within_of(const Freshness& wanted) {
  return std::visit([](const auto& one) { return one.within; }, wanted);
}

Result<void> check_within(std::chrono::milliseconds within) {
  if (within.count() >= 0 && within <= kViewWaitMax) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("a view within {} ms is asked for; it must be in 0..{}", within.count(),
                          kViewWaitMax.count()));
}

void QueryInbox::add(Bytes question, std::optional<Freshness> wanted, QueryCompletion done,
                     bool is_call, std::string caller) {
  add({std::string(as_text(question)), wanted, std::move(done), is_call, std::move(caller)});
}

void QueryInbox::add(Query query) {
  QueryCompletion done = std::move(query.done);
  if (!done) done = [](const Result<Answer>&) {};
  CallWaits::extend(CallWaits::begin(), done);
  Result<void> fit = check_query(as_bytes(query.question), query.wanted);
  const std::uint64_t bytes = query.question.size() + kQueryOverheadBytes;
  std::unique_lock lock(mutex_);
  if (closed_) {
    lock.unlock();
    return done(not_asked());
  }
  if (fit && bytes_ > 0 && bytes_ + bytes > bytes_max_)
    fit = fail(ErrorCode::kBusy, "not asked: too many queries have no answer (queue_bytes_max)");
  // wake_ is called under the lock, so that close() cannot finish and the loop cannot end
  // meanwhile.
  if (queries_.empty() && refused_.empty()) wake_();
  if (!fit) {
    refused_.emplace_back(std::move(done), fit.error());
    return;
  }
  bytes_ += bytes;
  query.done = [this, bytes, is_of_peer = query.is_of_peer,
                done = std::move(done)](Result<Answer> answer) {
    {
      const std::lock_guard counting(mutex_);
      bytes_ -= bytes;
    }
    if (!answer && !is_of_peer) answer = fail(revealed(answer.error()));
    done(std::move(answer));
  };
  queries_.push_back(std::move(query));
}

std::vector<Query> QueryInbox::take() {
  std::unique_lock lock(mutex_);
  std::vector<Query> queries = std::exchange(queries_, {});
  const auto refused = std::exchange(refused_, {});
  lock.unlock();
  for (const auto& [done, why] : refused) done(fail(why));
  return queries;
}

void QueryInbox::close() {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  for (const Query& query : take()) query.done(not_asked());
}

}  // namespace varve
