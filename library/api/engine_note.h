// Publishes the note (heartbeat object) of an Engine whose journal is in a store or a shared
// directory. Without the note, replicas of that journal would take an idle Engine for dead.
//
// Threads: the event loop's.
#pragma once

#include <memory>

#include "journal/open/opened_journal.h"
#include "journal/wire/replica_links.h"
#include "library/leader.h"

namespace varve {

class EngineNote final : public ElectionVoice, public LeaderOwner {
 public:
  EngineNote(Seams seams, const OpenedJournal& journal) : id_(seams.random.uuid()) {
    links_ = journal.meet(*this);
  }

  std::shared_ptr<const void> on_claim(WriterClaim& claim) override { return links_->stand(claim); }
  kj::Promise<void> on_closed() override {
    closed_ = true;
    return links_->leave();
  }

  void speak_for(const Leader& leader) {
    leader_ = &leader;
    links_->tell();
  }

  wire::ReplicaInfo self() const override {
    wire::ReplicaInfo self;
    self.id = id_;
    self.role = wire::ReplicaRole::kUnfit;
    if (leader_ == nullptr) return self;
    self.epoch = leader_->epoch();
    if (closed_ || leader_->failure()) return self;
    self.role = wire::ReplicaRole::kActive;
    self.background = leader_->background();
    return self;
  }

  Task<wire::Answer> transfer(std::string /*to*/) override {
    co_return wire::Refusal::of(Error(ErrorCode::kRefused, "an Engine leads until it is closed"));
  }

 private:
  Uuid id_;
  const Leader* leader_ = nullptr;
  bool closed_ = false;
  kj::Own<ReplicaLinks> links_;
};

}  // namespace varve
