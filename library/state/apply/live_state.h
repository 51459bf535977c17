// A state machine, the clients that number their transactions, and how far the log is applied to
// both: what a replica keeps from one role to the next.
//
// Threads:   the event loop's.
// Errors:    when apply() throws, failure() says where, and nothing more may be applied. A state
//            that has undone the transaction goes on when a record skips it, or after try_again().
//            Any other must be loaded anew. The same holds when the program is outdated.
// Invariant: position().txid <= applied(); the two differ only while a frame is applied in part.
#pragma once

#include <kj/common.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/signal.h"
#include "checkpointer/log_growth.h"
#include "editlog/format/frame.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "library/records/encoded_maps.h"
#include "library/state/apply/apply_cost.h"
#include "library/state/apply/apply_failure.h"
#include "library/state/apply/change_ring.h"
#include "library/state/apply/later_records.h"
#include "library/state/apply/map_upkeep.h"
#include "library/state/image/image_gate.h"
#include "library/state/image/view_sampler.h"
#include "library/state/program/apply_notes.h"
#include "library/state/program/logged_checksums.h"
#include "library/state/program/program_state.h"
#include "library/state/submit/client_table.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

// See unlogged_state.h.
struct Unlogged {
  Error why;
  ImagePoint point;
};

class LiveState {
 public:
  // `on_change` is called whenever position() has changed, and by forget().
  explicit LiveState(StateMachine& machine, std::function<void()> on_change = nothing)
      : machine_(machine), program_(machine), on_change_(std::move(on_change)) {}
  ~LiveState() noexcept { set_owned(false); }
  KJ_DISALLOW_COPY(LiveState);

  // Before the first load. `skip`: Options::skip_transaction. Further calls keep the notes.
  void open(Seams seams, const ApplyNotesOptions& options, const Journal& journal, TxId skip);
  // The start has read the log. From now on this build's own checksums do not stop the state.
  void end_start() { is_starting_ = false; }
  // This replica takes transactions from now on, as the leader of that epoch.
  void begin_term(Epoch epoch) { notes_.note_term(epoch); }
  // The process stops: nothing is applied any more.
  // If has_running_checks(), wait for end_checks() first.
  void close();
  bool has_running_checks() const { return sampler_ != nullptr && sampler_->is_busy(); }
  Task<void> end_checks() { return sampler_->close(); }

  StateMachine& machine() const { return machine_; }
  // The machine has the state of the log at position().
  bool is_good() const { return loaded_ && !failure_; }
  // The machine has the state of the log at applied(), so it needs no load.
  bool is_whole() const {
    return loaded_ && !awaits_own_skips_ && (!failure_ || failure_->is_undone);
  }
  // A view may show the machine.
  bool is_readable() const { return is_whole() && !unconfirmed_; }
  // Before the first begin_at(), and from forget() to the next one.
  bool is_forgotten() const { return !loaded_; }
  // The part of that time in which the machine is being filled anew.
  bool is_being_replaced() const { return is_being_replaced_; }
  const std::optional<ApplyFailure>& failure() const { return failure_; }
  kj::Promise<void> when_apply_fails() { return failed_.wait(); }
  // The end of the last frame that was applied whole.
  const LogPosition& position() const { return position_; }
  // The last transaction that was applied.
  TxId applied() const { return applied_; }
  // The same, without the transactions that no reader may see yet. Other replicas hear this txid.
  TxId confirmed() const { return awaits_own_skips_ || unconfirmed_ ? confirmed_ : applied_; }
  // An image of this txid or a later one has the present state.
  TxId changed_at() const { return changed_at_; }
  // Of all transactions that were applied here.
  std::uint64_t applied_bytes() const { return applied_bytes_; }

  // It changes when the state is made anew, which may then differ at the same transaction.
  std::uint64_t generation() const { return generation_; }

  // The newest record after which an image spares later starts some trouble: it has raised the
  // program's version here, or has skipped a transaction that no undo gets past. 0: none.
  TxId wants_image_after() const { return std::max(upgraded_at_, costly_skip_); }
  TxId upgraded_at() const { return upgraded_at_; }

  // --- Skipped transactions (protocol R49, R152 to R155, R170 to R172) ---

  // For each frame that a standby or a start reads, before it is applied. It may end a failure().
  // False: a record skips a transaction that the state has, so the state must be loaded anew.
  bool foresee(const FrameView& frame);
  const SkippedTransactions& skips() const { return later_.skips(); }
  // False: the frame's leader may have another build, and may still skip what this build applies.
  bool may_apply(const FrameHeader& frame) const;
  // The writer applies such a frame all the same. The state is not readable until the log shows
  // that a leader has applied the frame.
  void apply_unconfirmed(const FrameHeader& frame);
  bool has_unconfirmed() const { return unconfirmed_.has_value(); }
  // Makes the state readable again. foresee() calls it when the log has that proof.
  void confirm_applied();
  // A record may still skip the failed transaction, or a candidate may get past it.
  bool may_get_past_failure() const;
  // All that this host knows lets it skip the failed transaction as a successor.
  bool may_skip_failure() const;
  // Only a newer image or an operator can get the state past its failure.
  bool needs_image() const;
  // This replica has won the whole log, and could not get past the failure. `was_applied`: another
  // replica has applied the transaction.
  void end_search_for_skip(bool was_applied);
  // After a lack of memory: this replica may campaign again, and then tries the transaction anew.
  void resume_search_for_skip();
  // Ends the failure, so that its transaction comes again. False: the state is forgotten.
  bool try_again();
  // The record for the failure.
  Skip skip_of_failure(bool is_automatic) const;
  // A writer goes on after its own failure, before the record is committed. The state is not
  // readable until confirm_own_skips(). If a record fails, call forget().
  // Precondition: the failure is undone.
  Skip skip_own_failure(const TransactionCursor& transaction);
  bool awaits_own_skips() const { return awaits_own_skips_; }
  // For such a record that foresee() will get too.
  void note_own_skip(const FrameView& record) { later_.note(record); }
  void confirm_own_skips(TxId last_record);
  // No image may come from between a skipped transaction and its record.
  bool is_past_skips() const { return !awaits_own_skips_ && position_.txid >= last_skip_; }
  const Status::Skips& own_skips() const { return own_skips_; }
  void count_own_skip(const Skip& skip);
  // For `varve ha status`, for an hour after the last one.
  std::optional<std::string> warning_of_skips() const;

  const LoggedChecksums& checksums() const { return checksums_; }
  // Why the state differs from that of a leader of the same build. A vote decides which is right.
  const std::optional<Error>& dissent() const { return dissent_; }

  // The log does not have the frame at position(). That is final: nothing is applied any more.
  const std::optional<Unlogged>& unlogged() const { return unlogged_; }
  void set_unlogged(Unlogged unlogged) { unlogged_ = std::move(unlogged); }

  // The machine may hold anything from now on, until begin_at().
  void forget();
  // Between the two, as StateMachine's. `written`: the image's schema.
  Result<void> load(ImageSource& source, const SchemaInfo& written);
  Result<void> finish_load();
  Result<void> reset();
  // How far the load of a state has come, for people.
  std::string load_progress() const;
  // Machine and clients were given the state at `position`.
  void begin_at(LogPosition position);

  // nullopt: the machine is no RecordState. Precondition: is_good().
  std::optional<detail::MapUsage> map_usage() const;
  Status::Memory memory() const;

  // A worker may still read the ring after the end of this object.
  const std::shared_ptr<ChangeRing>& changes() const { return changes_; }
  LogGrowth& growth() { return growth_; }
  ApplyCost& cost() { return cost_; }
  const ApplyCost& cost() const { return cost_; }
  const ClientTable& clients() const { return clients_; }
  ProgramState& program() { return program_; }
  const ProgramState& program() const { return program_; }
  // The transaction that is still to be applied, and in which an earlier process has ended; 0:
  // none.
  TxId suspect() const { return notes_.died_at() > applied_ ? notes_.died_at() : TxId{0}; }

  // What the submitter hears; nullopt: see failure(). Precondition: is_good(), and the transaction,
  // at which the cursor stands, follows applied(). It obeys the skips that it has foreseen.
  std::optional<Result<Committed>> apply(const TransactionCursor& transaction);
  // The same for the record of a control frame. False: see failure().
  bool apply_record(FrameKind kind, const TransactionCursor& record);
  // A record in the log says that no replica applies it.
  void skip(const TransactionCursor& transaction, const Skip& skip);
  // All of the frame that ends at `position` was applied, or it has nothing to apply. It may
  // find a failure().
  void end_frame(LogPosition position);

  // Declares the sections of an image of the state as it is now, when it is called.
  std::function<void(ImageSink&)> freeze();
  // Counts the images under way for which even a stop that is cut short waits (R177). Any thread
  // may read the count.
  const std::shared_ptr<std::atomic<int>>& last_images() const { return last_images_; }

 private:
  static void nothing() {}
  void set_owned(bool is_owned);
  void set_loading(bool is_loading);
  void end_changes(const TransactionCursor& transaction);
  std::uint64_t checksum_of_maps() const;
  void stop_as_outdated(TxId txid, std::string why);
  const Skip* known_skip_of(TxId txid);
  ClientTable::Request request_of(const TransactionCursor& transaction) const;
  bool run(const TransactionCursor& transaction, const std::function<void()>& function);
  void note_failure(ApplyFailure failure, const TransactionCursor& transaction);
  void begin_replacement();
  bool is_fit_to_apply(TxId txid, Bytes transaction);
  bool apply_version(const TransactionCursor& record);
  bool apply_feature_version(const TransactionCursor& record);
  bool apply_expiry(const TransactionCursor& record);
  bool apply_checksums(const TransactionCursor& record);

  StateMachine& machine_;
  RecordMaps* maps_ = nullptr;  // the machine, if it is a RecordState; set by open()
  EncodedMaps* const encoded_maps_ = EncodedMaps::of(machine_);
  const std::shared_ptr<ChangeRing> changes_ = std::make_shared<ChangeRing>();
  ChangeNotes change_notes_;         // of the transaction that is being applied
  std::uint64_t noted_from_us_ = 0;  // a start notes no change of an older transaction
  ClientTable clients_;
  ProgramState program_;
  ApplyNotes notes_;
  LoggedChecksums checksums_{program_};
  LaterRecords later_;
  std::optional<Seams> seams_;  // set by open()
  ApplyCost cost_;
  LogGrowth growth_;
  std::optional<ImageGate> image_;  // between load() and finish_load()
  std::uint64_t image_checksums_ = 0;  // of that image
  ApplyNotesOptions options_;
  TxId skip_;
  const std::function<void()> on_change_;
  bool is_owned_ = false;  // between open() and close()
  const std::shared_ptr<std::atomic<int>> last_images_ = std::make_shared<std::atomic<int>>();
  bool loaded_ = false;
  bool is_being_replaced_ = false;
  std::optional<ApplyFailure> failure_;
  Signal failed_;
  // When apply() has first failed at a transaction. It outlives the failure, to tell a repeat.
  std::map<TxId, std::chrono::nanoseconds> first_failures_;
  std::optional<Unlogged> unlogged_;
  LogPosition position_;
  TxId applied_;
  TxId changed_at_;
  std::uint64_t applied_bytes_ = 0;
  TxId next_skip_;      // no transaction between applied_ and this one is known to be skipped
  TxId last_skip_;      // the newest record of a skip
  TxId costly_skip_;    // the same, of those that an undo does not get past
  bool awaits_own_skips_ = false;
  std::optional<LogPosition> unconfirmed_;  // the last frame of apply_unconfirmed()
  TxId confirmed_;                          // counts only while one of these two is set
  Status::Skips own_skips_;
  std::chrono::nanoseconds skipped_at_{0};
  bool is_starting_ = true;
  std::optional<Error> dissent_;
  TxId upgraded_at_;
  std::uint64_t generation_ = 0;
  std::unique_ptr<ViewSampler> sampler_;  // between open() and close()
  std::unique_ptr<MapUpkeep> upkeep_;     // the same, if there are maps
};

}  // namespace varve
