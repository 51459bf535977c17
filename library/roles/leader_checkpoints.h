// The checkpoints of one term. A Checkpointer decides when one is due. On a replica, a standby
// makes the image if one is fit (R79). This class connects both to the leader's state, serves the
// requests of programs and operators, and reports the result.
//
// Threads: the event loop's.
// Errors:  kClosed after refuse_more().
#pragma once

#include <string>
#include <vector>

#include "checkpointer/checkpointer.h"
#include "checkpointer/image_probe.h"
#include "checkpointer/standby_images.h"
#include "library/roles/leader_config.h"
#include "library/state/state_recovery.h"

namespace varve {

// The entries of Status::background. `journal` may be null.
std::vector<BackgroundWork> all_work(BackgroundWork checkpoints, const LeaderConfig& config,
                                     const Journal* journal);

class LeaderCheckpoints {
 public:
  // All references outlive it.
  LeaderCheckpoints(Seams seams, const LeaderConfig& config, LeaderOwner& owner, Journal& journal,
                    HostImages& images, LiveState& state, StandbyImages::Marker marker)
      : seams_(seams),
        config_(config),
        owner_(owner),
        journal_(journal),
        images_(images),
        state_(state),
        standby_images_(
            seams, images, [&owner] { return owner.others(); }, marker),
        marker_(std::move(marker)) {}

  // `hot`: a standby has kept the state current, and `last_mark` is the last checkpoint that it
  // saw.
  void begin(ApplyQueue& applier, const RecoveredState& recovered, bool hot, TxId last_mark);
  void on_applied(const FrameHeader& frame);
  // Begins the image or the vote for which a standby waits (R171).
  void hear(const std::vector<wire::ReplicaInfo>& others);

  // For a program. The image has all that is applied now.
  kj::Promise<Result<TxId>> run();
  // See Checkpointer::run_next().
  kj::Promise<Result<TxId>> run_next();
  // The same for `varve ha checkpoint`. The result says what was done, in lines for people.
  Task<Result<std::string>> run_and_describe();
  // See ProgramUpgrade::Log.
  Task<Result<TxId>> see_to_image_of_version();

  // See ImageProbe::before_stop().
  Task<Result<void>> before_stop();
  void refuse_more() { closing_ = true; }
  // Begins no more checkpoints, and resolves when the current one has ended.
  kj::Promise<void> stop();
  // Drops the current checkpoint, and begins no more.
  void abandon() {
    tasks_.clear();
    probe_ = nullptr;
    checkpointer_ = nullptr;
  }

  std::vector<BackgroundWork> background() const;
  void report(Status& status) const;

 private:
  void count_from(TxId image);
  Task<void> confirm_mark(TxId mark);
  Task<void> supply_image(TxId least);
  kj::Promise<Result<SavedImage>> make_elsewhere();
  kj::Promise<Result<FrozenState>> freeze();

  Seams seams_;
  const LeaderConfig& config_;
  LeaderOwner& owner_;
  Journal& journal_;
  HostImages& images_;
  LiveState& state_;
  ApplyQueue* applier_ = nullptr;  // set by begin()
  bool closing_ = false;
  StandbyImages standby_images_;
  const StandbyImages::Marker marker_;
  bool is_supplying_ = false;
  std::chrono::nanoseconds next_vote_at_{0};
  kj::Own<Checkpointer> checkpointer_;  // null before begin() and after abandon()
  kj::Own<ImageProbe> probe_;           // also after stop()
  Tasks tasks_;                         // destroyed first
};

}  // namespace varve
