#include "journal/health/node_line.h"

#include <kj/debug.h>

#include <utility>

namespace varve {

// --- The asker's loop ---

void NodeLine::attach(LoopMailbox& asker) {
  const std::lock_guard<std::mutex> lock(mutex_);
  asker_ = &asker;
}

void NodeLine::detach() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    asker_ = nullptr;
  }
  waiting_.clear();
}

kj::Promise<NodeStatus> NodeLine::status() {
  return ask(true).then([](Answer&& answer) -> kj::Promise<NodeStatus> {
    if (!answer) return KJ_EXCEPTION(FAILED, "the node has no status");
    return kj::mv(*answer);
  });
}

kj::Promise<void> NodeLine::touch() {
  return ask(false).ignoreResult();
}

kj::Promise<NodeLine::Answer> NodeLine::ask(bool for_status) {
  const std::uint64_t number = ++asked_;
  auto paf = kj::newPromiseAndFulfiller<Answer>();
  waiting_.emplace(number, kj::mv(paf.fulfiller));
  node_.post(
      [line = shared_from_this(), number, for_status] { line->take_up(number, for_status); });
  return kj::mv(paf.promise);
}

void NodeLine::deliver(std::uint64_t number, Answer answer) {
  const auto waiting = waiting_.find(number);
  if (waiting == waiting_.end()) return;
  waiting->second->fulfill(kj::mv(answer));
  waiting_.erase(waiting);
}

// --- The node's loop ---

void NodeLine::hang_up() {
  hung_up_ = true;
  answering_.clear();
}

void NodeLine::take_up(std::uint64_t number, bool for_status) {
  if (hung_up_) return;
  if (!for_status) return answer(number, std::nullopt);
  answering_.add(
      kj::evalNow([this] { return status_(); })
          .then([this, number](NodeStatus&& status) { answer(number, std::move(status)); },
                [this, number](kj::Exception&&) { answer(number, std::nullopt); }));
}

void NodeLine::answer(std::uint64_t number, Answer answer) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (asker_ == nullptr) return;
  asker_->post([line = shared_from_this(), number, answer = std::move(answer)]() mutable {
    line->deliver(number, std::move(answer));
  });
}

}  // namespace varve
