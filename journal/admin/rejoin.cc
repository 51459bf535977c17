#include "journal/admin/rejoin.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/result.h"
#include "journal/admin/member_change.h"
#include "journal/admin/quorum_survey.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRejoinPause{1};

class LoggedWork final : public WorkWatcher {
 public:
  explicit LoggedWork(const LogSink& log) : log_(log) {}
  void step(const std::string& text) override { log_(LogLevel::kInfo, "rejoining: " + text); }
  void reached(TxId /*txid*/, TxId /*end*/) override {}

 private:
  const LogSink& log_;
};

// An earlier attempt, or an earlier process, may have ended after any step.
Task<Result<void>> try_to_rejoin(Seams seams, JournalUrl url, std::string address,
                                 bool has_lost_copy) {
  const MemberChangeOptions options;
  const QuorumFindings found = co_await survey_quorum(seams, url, options.node_patience);
  const NodeFinding* node = found.node_at(address);
  const Member* member = found.member(address);
  if (node != nullptr && node->state && (member != nullptr || node->state->removed)) co_return ok();
  if (node == nullptr || (!node->state && !node->has_none))
    co_return fail(ErrorCode::kIo, node == nullptr ? address + " does not answer" : node->problem);
  if (node->has_none && !has_lost_copy)
    co_return fail(ErrorCode::kBusy, address + " leads to another node");
  LoggedWork log(seams.log);
  MemberChange change(seams, std::move(url), options, log);
  if (member != nullptr) CO_TRY(co_await change.remove(address, false));
  co_return co_await change.add(std::move(address));
}

}  // namespace

Task<void> rejoin_quorum(Seams seams, JournalUrl url, std::string address, bool has_lost_copy) {
  std::string said;
  while (true) {
    const Result<void> done = co_await try_to_rejoin(seams, url, address, has_lost_copy);
    if (done) co_return;
    // A node with its copy has nothing to do, and its name may only be unknown for a moment.
    if (has_lost_copy && std::exchange(said, done.error().text()) != done.error().text())
      seams.log(LogLevel::kWarning, fmt::format("rejoining: {}", said));
    if (!has_lost_copy && done.error().code() == ErrorCode::kExists) co_return;
    co_await seams.clock.after(kRejoinPause);
  }
}

}  // namespace varve
