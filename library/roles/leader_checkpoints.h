// Makes the checkpoints of one term. A Checkpointer decides when a checkpoint is due. The leader
// then asks an eligible standby to write the image, and writes the image itself only if there is no
// such standby (R79). This class gives the Checkpointer the leader's state, serves the program's
// and the operator's requests for a checkpoint, and reports the results.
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

// Returns the entries of Status::background: the checkpoints, the backup and the journal's own
// tasks. `journal` may be null.
std::vector<BackgroundWork> all_work(BackgroundWork checkpoints, const LeaderConfig& config,
                                     const Journal* journal);

class LeaderCheckpoints {
 public:
  // All references must outlive this object.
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

  // Starts the checkpoints of this term. `hot` is true if this replica has kept its state current
  // as a standby. `last_mark` is the txid of the last checkpoint mark that the standby saw.
  void begin(ApplyQueue& applier, const RecoveredState& recovered, bool hot, TxId last_mark);
  void on_applied(const FrameHeader& frame);
  // Reads the reports of the other replicas. If a standby has failed at a transaction, that standby
  // may wait for a newer image or for a comparison of the states. This call begins that work
  // (R171).
  void hear(const std::vector<wire::ReplicaInfo>& others);

  // Makes a checkpoint that the program has asked for. The image has each transaction that is
  // applied now.
  kj::Promise<Result<TxId>> run();
  // As run(), but never joins a checkpoint that has already begun; see Checkpointer::run_next().
  kj::Promise<Result<TxId>> run_next();
  // As run_next(), for `varve ha checkpoint`. The result describes what was done, in lines for the
  // operator.
  Task<Result<std::string>> run_and_describe();
  // Implements the function of this name in ProgramUpgrade::Log.
  Task<Result<TxId>> see_to_image_of_version();

  // Call before a clean stop. Replaces a corrupt image if no other host has the state; see
  // ImageProbe::before_stop().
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
  ApplyQueue* applier_ = nullptr;       // null before begin()
  bool closing_ = false;                // refuse_more() was called
  StandbyImages standby_images_;        // asks a standby to make an image
  const StandbyImages::Marker marker_;  // appends a checkpoint mark to the log
  bool is_supplying_ = false;           // supply_image() runs
  // The earliest time of the next mark that a standby may request for a comparison of the states.
  std::chrono::nanoseconds next_vote_at_{0};
  kj::Own<Checkpointer> checkpointer_;  // null before begin() and after abandon()
  // Notices when the journal loses its image. Null before begin(), and once the term stops.
  kj::Own<ImageProbe> probe_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
