// The note of an Engine. Without it, replicas of its journal would take an idle Engine for dead.
//
// Threads: the event loop's.
#pragma once

#include <memory>

#include "ha/leader.h"
#include "journal/open/opened_journal.h"
#include "journal/wire/replica_links.h"

namespace varve {

class EngineNote final : public ElectionVoice {
 public:
  // The hooks that it puts into `config` own it, so it ends with the leader.
  static std::shared_ptr<EngineNote> begin(Seams seams, const OpenedJournal& journal,
                                           LeaderConfig& config) {
    auto note = std::make_shared<EngineNote>();
    note->id_ = seams.random.uuid();
    note->links_ = journal.meet(*note);
    config.on_claim = [note](WriterClaim& claim) { return note->links_->stand(claim); };
    config.on_closed = [note] {
      note->closed_ = true;
      return note->links_->leave();
    };
    return note;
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
