#include "library/replica/http_facts.h"

#include <chrono>

#include "library/state/submit/idempotency_keys.h"

namespace varve {
namespace {

Task<void> tell_http_each_txid(SharedWithHttp& http, ReplicaCore& core) {
  while (true) {
    http.applied = core.applied().value;
    if (http.stands_still) http.stands_still = core.stands_still();
    co_await core.when_applied();
  }
}

}  // namespace

Task<void> keep_http_informed(SharedWithHttp& http, Clock& clock, ReplicaCore& core,
                              const Election& election, std::function<bool()> hears_leader) {
  http.can_answer_calls = [&] { return core.reign() ? core.has_leader_lease() : hears_leader(); };
  KJ_DEFER(http.can_answer_calls = nullptr);  // the port outlives the replica
  const kj::Promise<void> telling = tell_http_each_txid(http, core).eagerlyEvaluate(nullptr);
  while (true) {
    http.stands_still = core.stands_still();
    http.is_current = !core.is_loading() && !core.unfit() && !core.trouble() && !election.problem();
    http.key_table_bytes = core.clients().keys().needed_bytes(clock.wall_us());
    co_await clock.after(std::chrono::seconds(1));
  }
}

}  // namespace varve
