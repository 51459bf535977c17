#include "library/server/admission.h"

#include <fmt/format.h>

#include <optional>
#include <string>

#include "base/result.h"
#include "library/query/query_runner.h"
#include "library/records/query_scope.h"
#include "library/state/program/program_state.h"
#include "varve/calls.h"

namespace varve {
namespace {

std::optional<Error> refusal_of_id(const SubmissionId* id) {
  if (id == nullptr || is_valid(*id)) return std::nullopt;
  return Error(ErrorCode::kInvalidArgument,
               "not submitted: an exactly-once request needs a client from new_client(), and a "
               "number from 1 on");
}

std::optional<Error> refusal_of_program(const StateMachine& machine, Bytes transaction) {
  const std::optional<std::string> why = why_invalid(machine, transaction);
  if (!why) return std::nullopt;
  return Error(ErrorCode::kRefused,
               fmt::format("submitting a transaction of {} bytes: the state machine refuses it: {}",
                           transaction.size(), *why));
}

std::optional<Error> refusal_of_submitter(const StateMachine& machine, const std::string* submitter,
                                          Bytes transaction) {
  const detail::SubmitterHook* const rule = detail::MachineHooks::of(machine).submitters;
  if (rule == nullptr || submitter == nullptr) return std::nullopt;
  const auto check = [&]() -> Result<Reply> {
    const QueryScope scope(machine);
    TRY(rule->check(*submitter, transaction));
    return Reply();
  };
  const Result<Reply> allowed = reply_of("transaction", std::cref(check), false);
  if (allowed) return std::nullopt;
  return allowed.error().within(fmt::format("submitting as {:?}", *submitter));
}

}  // namespace

Submission checked(const StateMachine& machine, const SubmitQueue& queue, Submission submission) {
  std::optional<Error>& unfit = submission.unfit;
  if (!unfit) unfit = refusal_of_id(submission.id);
  if (!unfit) unfit = refusal_of_program(machine, submission.transaction);
  queue.show_to_gate(submission);
  if (!unfit) unfit = refusal_of_submitter(machine, submission.peer, submission.transaction);
  return submission;
}

}  // namespace varve
