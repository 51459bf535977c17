// A state machine, the clients that number their transactions, and how far the log is applied to
// both: what a replica keeps from one role to the next.
//
// Threads:   the event loop's.
// Errors:    when apply() throws nobody knows what the exception left of the state. failure() says
//            where; nothing may be applied or frozen any more until another state is loaded. The
//            same holds when the program is outdated.
// Invariant: position().txid <= applied(); the two differ only while a frame is being applied.
#pragma once

#include <kj/common.h>

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "checkpointer/log_growth.h"
#include "editlog/format/frame.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "library/state/apply_cost.h"
#include "library/state/apply_failure.h"
#include "library/state/apply_notes.h"
#include "library/state/client_table.h"
#include "library/state/image_gate.h"
#include "library/state/map_upkeep.h"
#include "library/state/program_state.h"
#include "library/state/worker_checks.h"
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
  // After a start has read the log. Only a new journal refuses a name that no image can hold.
  Result<void> check_map_names(const Journal& journal);
  // The process stops: nothing is applied any more.
  // If has_running_checks(), wait for end_checks() first.
  void close();
  bool has_running_checks() const { return checks_ != nullptr && checks_->is_busy(); }
  Task<void> end_checks() { return checks_->close(); }

  StateMachine& machine() const { return machine_; }
  // The machine has the state of the log at position().
  bool is_good() const { return loaded_ && !failure_; }
  // Before the first begin_at(), and from forget() to the next one.
  bool is_forgotten() const { return !loaded_; }
  const std::optional<ApplyFailure>& failure() const { return failure_; }
  // The end of the last frame that was applied whole.
  const LogPosition& position() const { return position_; }
  // The last transaction that was applied.
  TxId applied() const { return applied_; }
  // An image of this txid or a later one has the present state.
  TxId changed_at() const { return changed_at_; }
  // Of all transactions that were applied here.
  std::uint64_t applied_bytes() const { return applied_bytes_; }

  // It changes when the state is made anew, which may then differ at the same transaction.
  std::uint64_t generation() const { return generation_; }

  // The last record that skips a transaction and was known when the state was loaded. The state is
  // without the transactions that the records up to this one skip.
  TxId known_skip() const { return known_skip_; }
  void set_known_skip(TxId record) { known_skip_ = record; }
  // The newest record that has raised the program's version here. 0: all were in an image.
  TxId upgraded_at() const { return upgraded_at_; }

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

  LogGrowth& growth() { return growth_; }
  ApplyCost& cost() { return cost_; }
  const ApplyCost& cost() const { return cost_; }
  const ClientTable& clients() const { return clients_; }
  ProgramState& program() { return program_; }
  const ProgramState& program() const { return program_; }
  // Logs the new ones too.
  std::vector<std::string> suspicions() const;
  // The transaction that is still to be applied, and in which an earlier process has ended; 0:
  // none.
  TxId suspect() const { return notes_.died_at() > applied_ ? notes_.died_at() : TxId{0}; }

  // What the submitter hears; nullopt: see failure(). Precondition: is_good(), and the transaction,
  // at which the cursor stands, follows applied().
  std::optional<Result<Committed>> apply(const TransactionCursor& transaction);
  // The same for the record of a control frame. False: see failure().
  bool apply_record(FrameKind kind, const TransactionCursor& record);
  // A record in the log says that no replica applies it.
  void skip(const TransactionCursor& transaction);
  // All of the frame that ends at `position` was applied, or it has nothing to apply. It may
  // find a failure().
  void end_frame(LogPosition position);

  // Declares the sections of an image of the state as it is now, when it is called.
  std::function<void(ImageSink&)> freeze();

 private:
  static void nothing() {}
  void set_owned(bool is_owned);
  void set_loading(bool is_loading);
  std::optional<ApplyFailure> report_slips(TxId txid);
  Result<void> report_slips_of_start();
  void report_wrong_page() const;
  void stop_as_outdated(TxId txid, std::string why);
  bool enter(const TransactionCursor& transaction);
  bool apply_expiry(const TransactionCursor& record);
  void apply_if_valid(TxId txid, Bytes transaction, Reply& reply);

  StateMachine& machine_;
  RecordMaps* maps_ = nullptr;  // the machine, if it is a RecordState; set by open()
  ClientTable clients_;
  ProgramState program_;
  ApplyNotes notes_;
  ApplyCost cost_;
  LogGrowth growth_;
  std::optional<ImageGate> image_;  // between load() and finish_load()
  std::uint64_t image_checksums_ = 0;  // of that image
  ApplyNotesOptions options_;
  TxId skip_;
  const std::function<void()> on_change_;
  bool is_owned_ = false;  // between open() and close()
  bool loaded_ = false;
  std::optional<ApplyFailure> failure_;
  std::optional<Unlogged> unlogged_;
  LogPosition position_;
  TxId applied_;
  TxId changed_at_;
  std::uint64_t applied_bytes_ = 0;
  TxId known_skip_;
  TxId upgraded_at_;
  std::uint64_t generation_ = 0;
  std::unique_ptr<WorkerChecks> checks_;  // between open() and close()
  std::unique_ptr<MapUpkeep> upkeep_;     // the same, if there are maps
};

}  // namespace varve
