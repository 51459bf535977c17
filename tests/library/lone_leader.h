// A Leader without a replica around it, for tests of one writer.
#pragma once

#include <utility>

#include "library/roles/leader.h"

namespace varve {

// As Leader::open(), for the leader of an Engine that nobody else knows of.
inline Task<Result<kj::Own<Leader>>> open_lone_leader(Seams seams, kj::Own<Journal> journal,
                                                      kj::Own<HostImages> images,
                                                      LeaderConfig config, LiveState& state,
                                                      SubmitQueue& queue) {
  static struct NoReplica final : LeaderOwner {
    std::vector<wire::ReplicaInfo> others() const override { return {}; }
    std::optional<KnownReplicas> replicas_of_last_day() const override { return KnownReplicas(); }
    std::chrono::nanoseconds election_timeout() const override { return {}; }
    CallLoad call_load() const override { return {}; }
    std::string wait_cause() const override { return {}; }
    std::shared_ptr<const void> on_claim(WriterClaim& /*claim*/) override { return nullptr; }
    kj::Promise<Result<void>> confirm_state() override { return ok(); }
    void on_mark(FrozenState&& /*state*/, HostImages& /*images*/) override {}
  } owner;
  config.is_engine = true;
  TermStart start;
  start.owner = &owner;
  return Leader::open(seams, kj::mv(journal), kj::mv(images), std::move(config), state, queue,
                      std::move(start));
}

// The steps of ReplicaCore::close() that concern the leader and its state.
inline Task<Result<void>> close_lone_leader(Leader& leader, LiveState& state) {
  co_await leader.prepare_stop();
  Result<void> sealed = co_await leader.close();
  if (state.has_running_checks()) co_await state.end_checks();
  state.close();
  co_return sealed;
}

}  // namespace varve
