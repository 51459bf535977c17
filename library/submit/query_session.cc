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

}  // namespace

QuerySession::~QuerySession() noexcept {
  for (const auto& [number, own] : watches_) runner_.changes().remove(own);
}

kj::Promise<void> QuerySession::take(const submit_wire::Queries& queries,
                                     const std::string* caller) {
  using Kind = submit_wire::Queries::Kind;
  std::size_t wanted = unanswered_;
  for (const submit_wire::Queries::One& query : queries.all) {
    if (query.kind == Kind::kCall)
      window_ = submit_wire::kQueryWindow +
                (caller == nullptr ? submit_wire::kReplicaCallWindow : submit_wire::kQueryWindow);
    if (query.kind <= Kind::kCall) ++wanted;
  }
  auto again = [this, &queries, caller] { return take(queries, caller); };
  if (wanted > window_) return answered_.wait().then(kj::mv(again));
  auto start = [this, &queries, caller] { run(queries, caller); };
  if (channel_.unsent_bytes() > kUnreadBytesToPause)
    return channel_.when_unsent_below(kUnreadBytesToPause).then(kj::mv(start));
  start();
  return kj::READY_NOW;
}

void QuerySession::run(const submit_wire::Queries& queries, const std::string* caller) {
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
    taken.push_back({std::string(as_text(query.question)), wanted,
                     [self = weak_from_this(), number = query.number](Result<Answer> answer) {
                       if (const auto session = self.lock())
                         session->on_answer(number, std::move(answer));
                     }});
    if (query.kind != submit_wire::Queries::Kind::kCall) continue;
    taken.back().is_call = true;
    taken.back().is_of_client = caller != nullptr;
    taken.back().caller = caller == nullptr ? query.caller : *caller;
  }
  unanswered_ += taken.size();
  CHECK(unanswered_ <= window_, unanswered_);
  runner_.query(std::move(taken));
}

void QuerySession::watch(const submit_wire::Queries::One& request,
                         std::optional<Freshness> wanted) {
  if (const auto old = watches_.extract(request.number)) runner_.changes().remove(old.mapped());
  if (request.kind == submit_wire::Queries::Kind::kUnwatch || !wanted) return;
  const auto done = [this, number = request.number](Result<Answer> answer) {
    watches_.erase(number);
    add_answer(number, std::move(answer), watches_.empty());
  };
  watches_[request.number] =
      runner_.changes().add({std::string(as_text(request.question)), *wanted, request.tag, done});
}

void QuerySession::on_answer(std::uint64_t number, Result<Answer> answer) {
  CHECK(unanswered_ > 0, number);
  --unanswered_;
  answered_.raise();
  add_answer(number, std::move(answer), unanswered_ == 0);
}

// The answers of one turn of the loop go out together. The last one that is owed waits for none.
void QuerySession::add_answer(std::uint64_t number, Result<Answer> answer, bool is_last) {
  if (answer && channel_.unsent_bytes() > kUnreadBytesMax)
    answer = fail(ErrorCode::kBusy, "the answers before this one are not read yet");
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
