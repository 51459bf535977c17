#include "journal/node/lease/passed_questions.h"

#include <fmt/format.h>

#include <utility>

#include "base/result.h"
#include "journal/wire/node_connection.h"

namespace varve {

PassedQuestions::~PassedQuestions() noexcept(false) {
  for (auto& [number, waiting] : waiting_)
    waiting->fulfill(Result<wire::Answer>(
        fail(ErrorCode::kClosed, fmt::format("the connection of {} ended", peer_))));
}

kj::Promise<Result<wire::Answer>> PassedQuestions::ask(wire::Request request) {
  auto paf = kj::newPromiseAndFulfiller<Result<wire::Answer>>();
  waiting_.emplace(++number_, kj::mv(paf.fulfiller));
  channel_.send(control_head(StreamKind::kRequest, number_), wire::encode(request));
  return kj::mv(paf.promise);
}

Result<void> PassedQuestions::take(const StreamMessage& message) {
  ASSIGN_OR_RETURN(wire::Answer answer, wire::decode_answer(message.control()));
  const auto waiting = waiting_.find(message.head.number);
  if (waiting == waiting_.end()) return ok();
  waiting->second->fulfill(std::move(answer));
  waiting_.erase(waiting);
  return ok();
}

}  // namespace varve
