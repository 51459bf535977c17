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
  // Serves the requests in the reports of the other replicas (R171). A standby that cannot apply a
  // transaction asks for an image that contains the transaction. A standby whose checksums differ
  // from the leader's asks for a checkpoint mark, at which all replicas compare their states.
  void hear(const std::vector<wire::ReplicaInfo>& others);

  // Makes a checkpoint that the program has asked for. If a checkpoint is running, the call returns
  // the result of that checkpoint, whose image may lack the newest transactions.
  kj::Promise<Result<TxId>> run();
  // As run(), but always makes a new checkpoint. If a checkpoint is running, the new one begins
  // after it.
  kj::Promise<Result<TxId>> run_next();
  // As run_next(), for `varve ha checkpoint`. The result describes what was done, in lines for the
  // operator.
  Task<Result<std::string>> run_and_describe();
  // Makes sure that a node or the store has an image of the active program version (R85). Returns
  // the txid of a new image, or 0 if a suitable image existed already.
  Task<Result<TxId>> see_to_image_of_version();

  // Call before a clean stop. If the image is known to be corrupt and no other host has the state,
  // this call writes a new image. An error means that the next start would fail.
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
