#include "library/http/program_gauges.h"

#include <utility>

#include "base/text/printable.h"
#include "library/http/gauge_lines.h"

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
    if (answer || answer.error().code() == ErrorCode::kBusy ||
        answer.error().code() == ErrorCode::kClosed)
      return;
    if (std::exchange(last->refusal, answer.error().text()) != answer.error().text())
      log(LogLevel::kWarning, "the metrics lack the program's gauges: " + last->refusal);
  };
  // The check runs on the worker, because a program may have very many lines.
  const auto run = [gauges, last = last_, log](const StateView& view) {
    SoundGauges sound = sound_gauges_in(gauges(view));
    const bool lacks_lines = !sound.wrong.empty();
    if (!last->lacks_lines.exchange(lacks_lines) && lacks_lines)
      log(LogLevel::kWarning,
          "the metrics lack a line of the program's gauges, because it is malformed or has a name "
          "of Varve's; varve::gauge_line() writes sound lines: " +
              printable(sound.wrong));
    return Reply{.data = std::move(sound.text)};
  };
  queries.add({.wanted = AtLeast{{}, {}}, .done = done, .own_function = run});
}

std::string ProgramGauges::text() const {
  const std::scoped_lock lock(last_->mutex);
  return last_->text;
}

}  // namespace varve
