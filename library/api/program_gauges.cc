#include "library/api/program_gauges.h"

#include <utility>

namespace varve {

void ProgramGauges::refresh(QueryInbox& queries,
                            const std::function<std::string(const StateView&)>& gauges,
                            const LogSink& log) {
  using Clock = std::chrono::steady_clock;
  static constexpr int kPausesForRun = 10;
  const Clock::time_point began = Clock::now();
  {
    const std::scoped_lock lock(last_->mutex);
    if (!gauges || began < last_->due) return;
    last_->due = Clock::time_point::max();
  }
  const auto done = [last = last_, began, log](Result<Answer> answer) {
    const std::scoped_lock lock(last->mutex);
    last->due = began + (kPausesForRun * (Clock::now() - began));
    last->text = answer ? std::move(answer->reply.data) : "";
    if (!last->text.empty() && !last->text.ends_with('\n')) last->text += '\n';
    if (answer || answer.error().code() == ErrorCode::kBusy ||
        answer.error().code() == ErrorCode::kClosed)
      return;
    if (std::exchange(last->refusal, answer.error().text()) != answer.error().text())
      log(LogLevel::kWarning, "the metrics lack the program's gauges: " + last->refusal);
  };
  const auto run = [gauges](const StateView& view) { return Reply{.data = gauges(view)}; };
  queries.add({.wanted = AtLeast{{}, {}}, .done = done, .own_function = run});
}

std::string ProgramGauges::text() const {
  const std::scoped_lock lock(last_->mutex);
  return last_->text;
}

}  // namespace varve
