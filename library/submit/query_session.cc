#include "library/submit/query_session.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// Limits on the bytes of answers that the reader has not read. Above the first, the session reads
// no more queries. Above the second, it replaces each new answer with kBusy.
constexpr std::uint64_t kUnreadBytesToPause = 256U << 10;
constexpr std::uint64_t kUnreadBytesMax = 16U << 20;

tl::unexpected<Error> not_read() {
  return fail(ErrorCode::kBusy, "the answers before this one are not read yet");
}

}  // namespace

QuerySession::~QuerySession() noexcept {
  for (const auto& [number, watched] : watches_) runner_.changes().remove(watched.wait);
}

kj::Promise<void> QuerySession::take(const submit_wire::Queries& queries, bool is_of_replica) {
  using Kind = submit_wire::Queries::Kind;
  std::size_t wanted = unanswered_;
  for (const submit_wire::Queries::One& query : queries.all) {
    if (query.kind == Kind::kCall)
      window_ = submit_wire::kQueryWindow +
                (is_of_replica ? submit_wire::kReplicaCallWindow : submit_wire::kQueryWindow);
    if (query.kind <= Kind::kCall) ++wanted;
  }
  auto again = [this, &queries, is_of_replica] { return take(queries, is_of_replica); };
  if (wanted > window_) return answered_.wait().then(kj::mv(again));
  auto start = [this, &queries, is_of_replica] { run(queries, is_of_replica); };
  if (channel_.unsent_bytes() > kUnreadBytesToPause)
    return channel_.when_unsent_below(kUnreadBytesToPause).then(kj::mv(start));
  start();
  return kj::READY_NOW;
}

void QuerySession::run(const submit_wire::Queries& queries, bool is_of_replica) {
  std::vector<Query> taken;
  taken.reserve(queries.all.size());
  for (const submit_wire::Queries::One& query : queries.all) {
    std::optional<Freshness> wanted = query.wanted;
    // The wait for a view is capped, so that the queries of a reader that has left do not count
    // against queries_max for up to an hour. A reader that is still there asks again.
    const auto shorten = [most = runner_.query_limits().time_max](auto& one) {
      one.within = std::min(one.within, most);
    };
    if (wanted) std::visit(shorten, *wanted);
    if (query.kind >= submit_wire::Queries::Kind::kWatch) {
      watch(query, wanted);
      continue;
    }
    const bool is_call = query.kind == submit_wire::Queries::Kind::kCall;
    const AnswerRoom& room = is_call ? runner_.room_of_calls : runner_.room_of_queries;
    taken.push_back(
        {std::string(as_text(query.question)), wanted,
         [self = weak_from_this(), number = query.number, &room](Result<Answer> answer) {
           if (const auto session = self.lock())
             session->on_answer(number, std::move(answer), room);
         }});
    taken.back().is_call = is_call;
    taken.back().is_of_client = is_call && !is_of_replica;
    taken.back().caller = is_call && is_of_replica ? query.caller : peer_;
  }
  unanswered_ += taken.size();
  CHECK(unanswered_ <= window_, unanswered_);
  runner_.query(std::move(taken));
}

void QuerySession::watch(const submit_wire::Queries::One& request,
                         std::optional<Freshness> wanted) {
  using Kind = submit_wire::Queries::Kind;
  if (const auto old = watches_.extract(request.number))
    runner_.changes().remove(old.mapped().wait);
  if (request.kind == Kind::kUnwatch || !wanted) return;
  watches_[request.number] = {
      std::string(as_text(request.question)), request.tag, *wanted,
      request.kind == Kind::kRepeatingWatch ? submit_wire::kAnswersOfRepeatingWatch : 1};
  runner_.watches_of_connection_max = std::max(runner_.watches_of_connection_max, watches_.size());
  wait_for_change(request.number);
}

void QuerySession::fail_watches(const Error& why) {
  while (!watches_.empty()) {
    const std::uint64_t number = watches_.begin()->first;
    runner_.changes().remove(watches_.begin()->second.wait);
    on_change(number, fail(why));
  }
}

void QuerySession::wait_for_change(std::uint64_t number) {
  const auto found = watches_.find(number);
  if (found == watches_.end() || found->second.wait != 0) return;
  Watched& watched = found->second;
  watched.wait = runner_.changes().add(
      {watched.answers_left > 1 ? watched.question : std::move(watched.question), watched.wanted,
       watched.tag,
       [this, number](const Result<std::shared_ptr<SharedAnswer>>& shared) {
         on_change(number, shared);
       },
       peer_});
}

void QuerySession::on_change(std::uint64_t number,
                             const Result<std::shared_ptr<SharedAnswer>>& shared) {
  const bool is_last = watches_.size() == 1;
  const Answer* const answer =
      shared && channel_.unsent_bytes() <= kUnreadBytesMax ? &(*shared)->answer : nullptr;
  Watched& watched = watches_.at(number);
  watched.answers_left = submit_wire::answers_left_after(watched.answers_left, answer);
  if (watched.answers_left == 0) {
    watches_.erase(number);
  } else {
    watched.tag = (*shared)->tag;
    watched.wanted = AtLeast{answer->txid};
    watched.wait = 0;
    // Behind a reader that does not read, the changes become one answer (W3).
    if (channel_.unsent_bytes() <= kUnreadBytesToPause)
      wait_for_change(number);
    else
      tasks_.add(channel_.when_unsent_below(kUnreadBytesToPause).then([this, number] {
        wait_for_change(number);
      }));
  }
  if (shared && AnswerRoom::is_large((*shared)->answer))
    return add_large_answer(number, *shared, runner_.room_of_queries, is_last);
  add_answer(number, shared.map([](const auto& one) { return one->answer; }), is_last);
}

void QuerySession::on_answer(std::uint64_t number, Result<Answer> answer, const AnswerRoom& room) {
  CHECK(unanswered_ > 0, number);
  --unanswered_;
  answered_.raise();
  if (!answer || !AnswerRoom::is_large(*answer))
    return add_answer(number, std::move(answer), unanswered_ == 0);
  add_large_answer(number, std::make_shared<SharedAnswer>(*std::move(answer)), room,
                   unanswered_ == 0);
}

void QuerySession::add_large_answer(std::uint64_t number, std::shared_ptr<SharedAnswer> large,
                                    const AnswerRoom& room, bool is_last) {
  if (channel_.unsent_bytes() > kUnreadBytesMax) return add_answer(number, not_read(), is_last);
  if (!room.admit(*large)) return add_answer(number, fail(AnswerRoom::no_room()), is_last);
  send_answers();
  const Answer& answer = large->answer;
  submit_wire::send_without_copy(channel_, number, {std::move(large), &answer});
}

// The answers of one turn of the loop go out together. The last one that is owed waits for none.
void QuerySession::add_answer(std::uint64_t number, Result<Answer> answer, bool is_last) {
  if (answer && channel_.unsent_bytes() > kUnreadBytesMax) answer = not_read();
  if (answers_.all.empty() && !is_last) tasks_.add(kj::evalLater([this] { send_answers(); }));
  if (answer) answer_bytes_ += answer->reply.data.size();
  answers_.all.push_back({number, std::move(answer)});
  if (is_last || answers_.all.size() == submit_wire::kQueryWindow ||
      answer_bytes_ >= submit_wire::kPieceBytes)
    send_answers();
}

void QuerySession::send_answers() {
  if (!answers_.all.empty()) submit_wire::send(channel_, std::exchange(answers_, {}));
  answer_bytes_ = 0;
}

}  // namespace varve
