#include "library/state/repeat_filter.h"

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/flag.h"

namespace varve {
namespace {

constexpr std::size_t kFramedClientsKept = 1024;

void complete_with(const UserCompletion& done, Result<Committed> result) {
  if (result)
    done(std::move(*result));
  else
    done(fail(std::move(result.error())));
}

}  // namespace

// A transaction that is left out of the frame, and still needs its answer.
struct RepeatFilter::Left {
  std::size_t index = 0;  // in its batch
  SubmissionId id;
  std::optional<Result<Committed>> answer;  // nullopt: the first copy is still in flight
  std::weak_ptr<const Table> table;
  SubmitQueue* queue;
  std::optional<UserCompletion> done{};

  bool is_refused() const {
    return answer && !*answer && answer->error().code() != ErrorCode::kExpired;
  }
  void tell() {
    if (const auto there = table.lock(); there != nullptr && !answer)
      answer = there->clients.answer(id);
    const Flag repeat(queue->tells_repeat);
    if (answer) return complete_with(*done, *std::move(answer));
    (*done)(fail(ErrorCode::kOutcomeUnknown,
                 "it was submitted before, and that copy is not applied; submit it again"));
  }
  // Answers together with a neighbouring transaction. If the neighbour has failed, only the code
  // and the text of its error are copied, because a ticket in it would name the wrong transaction.
  void tell_beside(const Result<Committed>& neighbour) {
    if (neighbour) return tell();
    (*done)(fail(neighbour.error().code(), neighbour.error().text()));
  }
};

bool RepeatFilter::leaves_out(const SubmissionId& id, const Error* unfit,
                              std::optional<Result<Committed>>& answer) {
  const auto framed = framed_.find(id.client.id);
  if (framed == framed_.end()) {
    answer = table_->clients.answer(id);
    const bool is_unused = !answer || (!*answer && answer->error().code() != ErrorCode::kExpired);
    if (unfit != nullptr && is_unused) answer = fail(*unfit);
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
  std::erase_if(framed_, [this](const auto& client) {
    return table_->clients.last_number(client.first) >= client.second;
  });
}

bool RepeatFilter::filter(SubmitQueue::Batch& batch) {
  if (batch.numbered.empty()) return true;
  if (framed_.size() > kFramedClientsKept) forget_applied();
  const auto left = std::make_shared<std::vector<Left>>();
  for (const auto& [index, id] : batch.numbered) {
    const Error* const unfit = batch.unfit.contains(index) ? &batch.unfit.at(index) : nullptr;
    if (std::optional<Result<Committed>> answer; leaves_out(id, unfit, answer))
      left->push_back({index, id, std::move(answer), table_, &queue_});
  }
  if (left->empty()) return true;

  batch.numbered.clear();
  std::vector<UserCompletion> all = std::exchange(batch.completions, {});
  for (Left& one : *left) one.done = std::move(all[one.index]);
  if (left->size() == all.size()) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((*left)[i].is_refused()) batch.numbered.emplace_back(i, (*left)[i].id);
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
    if (met < left->size() && (*left)[met].index == index) {
      ++met;
      continue;
    }
    kept.add(cursor.bytes(), cursor.id() ? &*cursor.id() : nullptr);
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
