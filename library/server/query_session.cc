#include "library/server/query_session.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "library/query/call_runner.h"
#include "library/records/message_shape.h"

namespace varve {
namespace {

// Limits on the bytes of answers that the reader has not read. Above the first, the session reads
// no more queries. Above the second, it replaces each new answer with kBusy.
constexpr std::uint64_t kUnreadBytesToPause = 256U << 10;
constexpr std::uint64_t kUnreadBytesMax = 16U << 20;
// The requests of watches have no window. So after this many bytes of them the session waits until
// the loop has taken them (U24).
constexpr std::uint64_t kWatchBytesToPause = 256U << 10;
constexpr std::uint64_t kBytesBesideQuestion = 256;

std::unexpected<Error> not_read() {
  return fail(ErrorCode::kBusy, "the answers before this one are not read yet");
}

}  // namespace

QuerySession::~QuerySession() noexcept {
  ended_.request_stop();
  for (auto& [number, watched] : watches_) cancel_request(watched);
}

kj::Promise<void> QuerySession::take(const submit_wire::Queries& queries, bool is_of_replica) {
  using Kind = submit_wire::Queries::Kind;
  std::size_t wanted = unanswered_;
  for (const submit_wire::Queries::One& query : queries.all) {
    if (query.kind == Kind::kCall)
      window_ = submit_wire::kQueryWindow +
                (is_of_replica ? submit_wire::kReplicaCallWindow : submit_wire::kQueryWindow);
    if (!submit_wire::Queries::is_of_watch(query.kind)) ++wanted;
  }
  auto again = [this, &queries, is_of_replica] { return take(queries, is_of_replica); };
  if (wanted > window_) return answered_.wait().then(kj::mv(again));
  if (watch_bytes_ > kWatchBytesToPause) {
    watch_bytes_ = 0;
    return thread_.refresh().then(kj::mv(again));
  }
  auto start = [this, &queries, is_of_replica] { run(queries, is_of_replica); };
  if (channel_.unsent_bytes() > kUnreadBytesToPause)
    return channel_.when_unsent_below(kUnreadBytesToPause).then(kj::mv(start));
  start();
  return kj::READY_NOW;
}

void QuerySession::run(const submit_wire::Queries& queries, bool is_of_replica) {
  for (const submit_wire::Queries::One& query : queries.all) {
    const bool is_of_state = query.kind == submit_wire::Queries::Kind::kOfState;
    if (is_of_state && !reads_log_) {
      add_answer(query.number, fail(submit_wire::lack_of_log_permission()), false);
      continue;
    }
    if (const Result<void> fits = check_residue(query); !fits) {
      add_answer(query.number, fail(fits.error()), false);
      continue;
    }
    std::optional<Freshness> wanted = query.wanted;
    // The wait for a view is capped, so that the queries of a reader that has left do not count
    // against queries_max for up to an hour. A reader that is still there asks again.
    const auto shorten = [most = runner_.query_limits().time_max](auto& one) {
      one.within = std::min(one.within, most);
    };
    if (wanted) std::visit(shorten, *wanted);
    if (submit_wire::Queries::is_of_watch(query.kind)) {
      watch(query, wanted);
      continue;
    }
    const bool is_call = query.kind == submit_wire::Queries::Kind::kCall;
    const AnswerBudget& room = is_call ? runner_.budget_of_calls : runner_.budget_of_queries;
    ++unanswered_;
    thread_.ask({.question = std::string(as_text(query.question)),
                 .wanted = wanted,
                 .done = completion_of(query.number, room),
                 .is_call = is_call,
                 .caller = std::string(is_call && is_of_replica ? query.caller : peer_),
                 .is_of_client = is_call && !is_of_replica,
                 .abandoned = ended_.get_token(),
                 .is_of_state = is_of_state});
  }
  CHECK(unanswered_ <= window_, unanswered_);
}

// Residue does no harm in a question or a call, unless this program has a field there (U18).
Result<void> QuerySession::check_residue(const submit_wire::Queries::One& query) {
  const StateMachine& machine = thread_.shared.machine;
  if (query.residue == ResidueNote::kNone || machine.keeps_unknown_fields()) return ok();
  const bool is_call = query.kind == submit_wire::Queries::Kind::kCall;
  auto& shape = shapes_.at(is_call ? 1 : 0);
  if (!shape) {
    const SchemaInfo schema = is_call ? schema_of_calls(machine) : machine.query_schema();
    shape = MessageShape::of(schema.compiled, schema.transaction_type);
  }
  if (*shape == nullptr) return ok();
  TRY(without_noted_residue(query.question, query.residue, **shape));
  // A standby passes the call on, and the leader may have a newer schema.
  if (is_call) note_residue(query.question, **shape);
  return ok();
}

// The completion runs on the loop.
QueryCompletion QuerySession::completion_of(std::uint64_t number, const AnswerBudget& room) {
  return [self = weak_from_this(), link = thread_.link, number, &room](Result<Answer> answer) {
    std::shared_ptr<SharedAnswer> large;
    if (answer && AnswerBudget::is_large(*answer)) {
      large = std::make_shared<SharedAnswer>(std::exchange(*answer, {}));
      if (!room.admit(*large)) answer = fail(AnswerBudget::no_room());
      if (!answer) large = nullptr;
    }
    link->to_thread([self, number, answer = std::move(answer), large = std::move(large)]() mutable {
      if (const auto session = self.lock())
        session->on_answer(number, std::move(answer), std::move(large));
    });
  };
}

void QuerySession::watch(const submit_wire::Queries::One& request,
                         std::optional<Freshness> wanted) {
  using Kind = submit_wire::Queries::Kind;
  watch_bytes_ += request.question.size() + kBytesBesideQuestion;
  if (const auto old = watches_.extract(request.number)) cancel_request(old.mapped());
  if (request.kind == Kind::kUnwatch || !wanted) return;
  watches_[request.number] = {
      std::string(as_text(request.question)), request.tag, *wanted,
      request.kind == Kind::kRepeatingWatch ? submit_wire::kAnswersOfRepeatingWatch : 1};
  if (watches_.size() > runner_.watches_of_connection_max)
    runner_.watches_of_connection_max = watches_.size();
  wait_for_change(request.number);
}

void QuerySession::wait_for_change(std::uint64_t number) {
  const auto found = watches_.find(number);
  if (found == watches_.end() || found->second.request != nullptr) return;
  Watched& watched = found->second;
  watched.request = std::make_shared<ChangeRequest>();
  auto done = [self = weak_from_this(), link = thread_.link, number, request = watched.request,
               &room = runner_.budget_of_queries](Result<std::shared_ptr<SharedAnswer>> shared) {
    if (shared && AnswerBudget::is_large((*shared)->answer) && !room.admit(**shared))
      shared = fail(AnswerBudget::no_room());
    link->to_thread([self, number, request, shared = std::move(shared)] {
      const auto session = self.lock();
      if (session == nullptr) return;
      // The reader may have cancelled or replaced the request while its answer was on the way (W6).
      const auto still = session->watches_.find(number);
      if (still != session->watches_.end() && still->second.request == request)
        session->on_change(number, shared);
    });
  };
  ChangeWait wait{watched.answers_left > 1 ? watched.question : std::move(watched.question),
                  watched.wanted, watched.tag, std::move(done), peer_};
  thread_.link->to_loop(
      [&runner = runner_, request = watched.request, wait = std::move(wait)]() mutable {
        request->number = runner.changes().add(std::move(wait));
      });
}

void QuerySession::cancel_request(Watched& watched) {
  if (watched.request == nullptr) return;
  thread_.link->to_loop([&runner = runner_, request = std::exchange(watched.request, nullptr)] {
    runner.changes().remove(request->number);
  });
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
    watched.request = nullptr;
    // Behind a reader that does not read, the changes become one answer (W3).
    if (channel_.unsent_bytes() <= kUnreadBytesToPause)
      wait_for_change(number);
    else
      tasks_.add(channel_.when_unsent_below(kUnreadBytesToPause).then([this, number] {
        wait_for_change(number);
      }));
  }
  if (shared && AnswerBudget::is_large((*shared)->answer))
    return add_large_answer(number, *shared, is_last);
  add_answer(number, shared.transform([](const auto& one) { return one->answer; }), is_last);
}

void QuerySession::on_answer(std::uint64_t number, Result<Answer> answer,
                             std::shared_ptr<SharedAnswer> large) {
  CHECK(unanswered_ > 0, number);
  --unanswered_;
  answered_.raise();
  if (large != nullptr) return add_large_answer(number, std::move(large), unanswered_ == 0);
  add_answer(number, std::move(answer), unanswered_ == 0);
}

void QuerySession::add_large_answer(std::uint64_t number, std::shared_ptr<SharedAnswer> large,
                                    bool is_last) {
  if (channel_.unsent_bytes() > kUnreadBytesMax) return add_answer(number, not_read(), is_last);
  send_answers();
  const Answer& answer = large->answer;
  submit_wire::send_without_copy(channel_, number, {std::move(large), &answer});
}

// The answers of one turn of the loop go out together. The last one that is owed waits for none.
void QuerySession::add_answer(std::uint64_t number, Result<Answer> answer, bool is_last) {
  if (!answer) answer = fail(shown_(answer.error()));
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
