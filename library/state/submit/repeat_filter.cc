#include "library/state/submit/repeat_filter.h"

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/flag.h"

namespace varve {
namespace {

constexpr std::size_t kFramedClientsKept = 1024;
// The note of a key must go before the table forgets that key.
constexpr std::chrono::seconds kSweepInterval{1};

void complete_with(const UserCompletion& done, Result<Committed> result) {
  if (result)
    done(std::move(*result));
  else
    done(fail(std::move(result.error())));
}

}  // namespace

// A transaction that is left out of the frame, and still needs its answer.
struct RepeatFilter::Left {
  SubmitQueue::Numbered request;
  std::optional<Result<Committed>> answer;  // nullopt: the first copy is still in flight
  std::weak_ptr<const Table> table;
  SubmitQueue* queue;
  std::optional<UserCompletion> done{};

  bool is_refused() const { return answer && !*answer && !has_used_number(answer->error()); }
  void tell() {
    if (const auto there = table.lock(); there != nullptr && !answer)
      answer = there->clients.answer_unlogged(request.id, request.digest);
    const Flag repeat(queue->tells_repeat);
    if (answer) return complete_with(*done, *std::move(answer));
    (*done)(fail(ErrorCode::kOutcomeUnknown,
                 "it was submitted before, and that copy is not applied; submit it again"));
  }
  // Answers together with a neighbouring transaction. If the neighbour has failed, only the code
  // and the text of its error are copied, because a ticket in it would name the wrong transaction.
  void tell_beside(const Result<Committed>& neighbour) {
    if (neighbour || neighbour.error().cause() == ErrorCause::kSkipped) return tell();
    (*done)(fail(neighbour.error().code(), neighbour.error().text()));
  }
};

bool RepeatFilter::leaves_out(const SubmitQueue::Numbered& one, const Error* unfit,
                              std::optional<Result<Committed>>& answer) {
  const SubmissionId& id = one.id;
  const auto framed = framed_.find(id.client.id);
  if (framed == framed_.end()) {
    answer = table_->clients.answer_unlogged(id, one.digest);
    const bool is_unused = !answer || (!*answer && !has_used_number(answer->error()));
    if (unfit != nullptr && is_unused) answer = fail(*unfit);
    if (!answer && is_key(id) && table_->clients.keys().is_full(clock_.wall_us()))
      answer = fail(kNoRoomForKey,
                    "not applied: the table of idempotency keys is full; try again later, or "
                    "number the writes");
    if (!answer) framed_.emplace(id.client.id, id.number);
    return answer.has_value();
  }
  const std::uint64_t next = framed->second + 1;
  if (unfit != nullptr) {
    if (id.number >= next) answer = fail(*unfit);
    return true;
  }
  if (id.number > next) answer = fail(out_of_order(id, next));
  if (id.number == next) framed->second = next;
  return id.number != next;
}

void RepeatFilter::forget_applied() {
  swept_at_ = clock_.now();
  std::erase_if(framed_, [this](const auto& client) {
    return table_->clients.last_number(client.first) >= client.second;
  });
}

bool RepeatFilter::filter(SubmitQueue::Batch& batch) {
  if (framed_.size() > kFramedClientsKept ||
      (!framed_.empty() && clock_.now() >= swept_at_ + kSweepInterval))
    forget_applied();
  if (batch.numbered.empty()) return true;
  const auto left = std::make_shared<std::vector<Left>>();
  for (const SubmitQueue::Numbered& one : batch.numbered) {
    const Error* const unfit =
        batch.unfit.contains(one.index) ? &batch.unfit.at(one.index) : nullptr;
    if (std::optional<Result<Committed>> answer; leaves_out(one, unfit, answer))
      left->push_back({one, std::move(answer), table_, &queue_});
  }
  if (left->empty()) return true;

  batch.numbered.clear();
  std::vector<UserCompletion> all = std::exchange(batch.completions, {});
  for (Left& one : *left) one.done = std::move(all[one.request.index]);
  if (left->size() == all.size()) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((*left)[i].is_refused()) batch.numbered.push_back((*left)[i].request);
      batch.completions.emplace_back([left, i](const Result<Committed>& result) {
        if (result.error().code() == ErrorCode::kExists) return (*left)[i].tell();
        (*left)[i].tell_beside(result);
      });
    }
    return false;
  }

  // A FrameBuilder cannot be read back, so the batch is sealed with a dummy epoch and txid.
  FrameBuilder kept(batch.builder.body_bytes());
  const FramePtr frame = std::move(batch.builder).seal({.epoch = Epoch{1}, .first = TxId{1}});
  TransactionCursor cursor = frame->transactions();
  std::size_t told = 0;  // entries of `left` that the completions built so far will answer
  std::size_t met = 0;
  for (std::size_t index = 0; cursor.next(); ++index) {
    if (met < left->size() && (*left)[met].request.index == index) {
      ++met;
      continue;
    }
    kept.add_from(cursor);
    // The completion of a kept transaction first answers the left-out ones before it. The last
    // completion also answers those after it.
    const bool is_last = kept.transactions() + left->size() == all.size();
    const std::size_t end = is_last ? left->size() : met;
    batch.completions.emplace_back(
        [left, told, met, end, own = std::move(all[index])](const Result<Committed>& result) {
          for (std::size_t i = told; i < met; ++i) (*left)[i].tell_beside(result);
          complete_with(own, result);
          for (std::size_t i = met; i < end; ++i) (*left)[i].tell_beside(result);
        });
    told = end;
  }
  CHECK(told == left->size() && kept.transactions() == batch.completions.size(), told);
  batch.builder = std::move(kept);
  return true;
}

}  // namespace varve
