#include "hadoop/native/reign_gate.h"

#include <fmt/format.h>

#include "library/rm/rm_state.h"

namespace varve::hadoop {

bool leads_in(const Status& status, Epoch reign) {
  return status.role == Status::Role::kActive && status.epoch == reign;
}

void ReignGate::submit(Epoch reign, std::uint64_t number, Bytes transaction) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back({reign, number, std::string(as_text(transaction))});
  if (waiting_.size() == 1)
    thread_.post([this] { replica_.inspect([this] { pass_on_the_loop(); }); });
}

// Roles change on the loop. So none changes between the check and the submission.
void ReignGate::pass_on_the_loop() {
  std::vector<Waiting> batch;
  {
    const std::lock_guard lock(mutex_);
    batch.swap(waiting_);
  }
  const Status status = replica_.status();
  for (const Waiting& next : batch) {
    if (!leads_in(status, next.reign)) {
      events_.failed(next.number, Error(ErrorCode::kFenced,
                                        fmt::format("not saved: the term of epoch {} is over",
                                                    next.reign.value)));
      continue;
    }
    auto answer = [&events = events_, number = next.number](const Result<Committed>& done) {
      if (!done)
        events.failed(number, done.error());
      else if (RmState::refused(done->reply))
        events.failed(number, Error(ErrorCode::kRefused, done->reply.data));
      else
        events.saved(number, done->reply.code);
    };
    replica_.submit(as_bytes(next.transaction), answer);
  }
}

}  // namespace varve::hadoop
