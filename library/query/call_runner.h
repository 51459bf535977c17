// Answers calls at the leader (varve/calls.h). A call is a linearizable query that only the leader
// answers, while it has its leader lease, and whose function also gets the term (Q7).
//
// Threads: the event loop's.
// Errors:  after kBusy, kNotActive or kClosed the caller asks again.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "journal/reign_hold.h"
#include "library/query/query_runner.h"
#include "library/state/submit/call_waits.h"

namespace varve {

class SubmitQueue;
namespace detail {
struct CallTerm;
}  // namespace detail

// Empty: the program takes no calls, or plain bytes.
SchemaInfo schema_of_calls(const StateMachine& machine);

class CallRunner {
 public:
  // The clock, the workers and the machine outlive it.
  CallRunner(Clock& clock, Workers& workers, const StateMachine& machine, QueryRunner::Views views,
             QueryLimits limits);

  // `beside` gets the work of destroying the term's data, which may wait for the loop.
  void begin_term(Reign reign, std::shared_ptr<const ReignHold> hold,
                  const std::function<void(std::function<void()>)>& beside);
  void end_term();

  void ask(std::vector<Query> calls);
  QueryRunner& runner() { return runner_; }
  const QueryRunner& runner() const { return runner_; }
  // How long running calls wait for Varve (R107). `writes` is the leader's queue, and `applied` its
  // last txid. To be called at each look at the leases.
  CallLoad waits_within(const SubmitQueue& writes, TxId applied);

 private:
  Task<Result<View>> view_in_term(Freshness wanted);
  Result<Reply> run(const View& view, const Query& query);

  Clock& clock_;
  const StateMachine& machine_;
  const QueryRunner::Views views_;
  std::shared_ptr<const ReignHold> hold_;
  CallWaits waits_;
  TxId applied_;  // at the last look
  std::mutex mutex_;
  std::shared_ptr<detail::CallTerm> term_;  // the loop changes it under mutex_; null: a standby
  QueryRunner runner_;                      // destroyed first
};

}  // namespace varve
