#include "tests/simulation/simulate/tool.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/result.h"
#include "journal/admin/quorum_format.h"
#include "journal/lease_times.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

constexpr int kCalmRunsMax = 8;

// One run of a command. It prints only into a trace.
class Run {
 public:
  Run(Stage& stage, const std::string& name, const Command& command)
      : stage_(stage), name_(name), out_(stage.traces() ? STDOUT_FILENO : nowhere()) {
    options_.journal = stage.site->address();
    options_.commit = true;  // of `journal fence`
    stage.say("varve " + name);
    stage.workstation().start();
    stage.workstation().call(run(command));
  }
  ~Run() {
    if (!result_) stage_.count("commands that were killed");
    stage_.workstation().kill();
  }
  Run(const Run&) = delete;

  // False: it still runs.
  bool wait(Time at_most) {
    return stage_.until([this] { return result_ || stage_.workstation().is_down(); }, at_most);
  }
  Result<void> result() const { return result_.value_or(fail(ErrorCode::kIo, "it does not end")); }

 private:
  static int nowhere() {
    static const int descriptor = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
    return descriptor;
  }
  Task<void> run(Command command) {
    JournalConsole console(stage_.workstation().seams(), options_, out_, out_);
    result_ = co_await command(console);
    stage_.say(fmt::format("varve {}: {}", name_, *result_ ? "done" : result_->error().text()));
    if (!*result_) stage_.workstation().met(result_->error());
  }

  Stage& stage_;
  const std::string name_;
  JournalOptions options_;
  StandardOutput out_;
  std::optional<Result<void>> result_;
};

// From one round trip or sync to some hundred, and each order of magnitude as often.
Time some_way(Stage& stage) {
  return stage.up_to((stage.delay + stage.sync) * (std::int64_t{2} << stage.random().below(8)));
}

// The feature "purges" makes segments of 50 transactions. With slow syncs a copy is then slower
// than the writes. Each purge overtakes the copy, which can end only when the writes pause.
bool ends_without_writes(Stage& stage, Run& run, Time time_max) {
  if (!stage.has("slow-syncs") || !stage.has("purges")) return false;
  const bool writes = std::exchange(stage.writes, false);
  const bool has_ended = run.wait(time_max);
  stage.writes = writes;
  return has_ended;
}

Task<Result<void>> format_nodes(JournalConsole& console, JournalUrl url, FormatPlan plan) {
  CO_TRY(co_await format_quorum(console.seams(), url, plan, 10s, &console));
  co_return ok();
}

}  // namespace

bool run_disturbed(Stage& stage, const std::string& name, const Command& command) {
  for (auto left = 1 + stage.random().below(2); left > 0; --left) {
    Run run(stage, name, command);
    if (!run.wait(some_way(stage) / 2)) {
      stage.work();
      if (stage.random().percent(70)) stage.strike();
      run.wait(stage.random().percent(60) ? some_way(stage) : 1s + 8 * stage.busy_time());
    }
    if (run.result()) return true;
  }
  return false;
}

Result<void> run_calmly(Stage& stage, const std::string& name, const Command& command) {
  stage.heal();
  for (int runs = 0;;) {
    stage.await("a node or the file server does not start", [&stage] {
      return stage.file_server().runs() && std::ranges::all_of(stage.nodes(), &Node::runs);
    });
    const Time began = stage.now();
    Result<void> result;
    {
      Run run(stage, name, command);
      // A copy needs about six syncs for each segment, and guarantees.md promises it no time.
      const Time time_max = 3min + 1000 * stage.sync;
      if (!run.wait(time_max) && !ends_without_writes(stage, run, time_max)) return run.result();
      result = run.result();
    }
    // A sync that began under a fault may still hang, and such a run was not calm.
    if (stage.is_calm_since(began)) ++runs;
    if (result || runs == kCalmRunsMax) return result;
    stage.pass(std::max(runs, 1) * 500ms);
  }
}

void insist(Stage& stage, const std::string& name, const Command& command) {
  if (run_disturbed(stage, name, command)) return;
  const Result<void> result = run_calmly(stage, name, command);
  if (!result)
    throw Violation{fmt::format("without faults, varve {} fails: {}", name, result.error().text())};
}

void format_site(Stage& stage) {
  FormatPlan plan;
  if (stage.lease != kLease) plan.lease = stage.lease;
  insist(stage, "journal format",
         [&](JournalConsole& console) { return format_nodes(console, stage.site->url(), plan); });
}

Task<Result<void>> by_exit_status(JournalConsole& console, Task<void> command) {
  co_await kj::mv(command);
  if (console.exit_status() == kExitFine) co_return ok();
  co_return fail(ErrorCode::kIo, "exit status 1; the trace has its words");
}

}  // namespace varve::sim
