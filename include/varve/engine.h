// Keeps the state of a StateMachine through crashes. Each transaction is in the edit log before it
// is acknowledged, and now and then the whole state goes into an image.
//
//   MyState state;  // see varve/record_state.h
//   auto engine = varve::Engine::open(options, state);
//   if (!engine) { ... engine.error().text() ... }
//   (*engine)->submit(bytes, [](varve::Result<varve::Committed> done) { ... });
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/state_machine.h"
#include "varve/store.h"
#include "varve/submission.h"
#include "varve/tls_files.h"
#include "varve/types.h"

namespace varve {

struct Options {
  // Where the log lives: "file:///var/lib/rm/journal" (a local directory; `varve journal format`
  // makes it), "shared:///mnt/rm/journal" (a directory that several machines share; see
  // docs/operating/shared-directory.md), or "quorum://h1:8485,h2:8485,h3:8485/rm1" (journal nodes
  // that were formatted for it; any member that answers names the others). "memory:NAME" is for
  // your tests: it is gone with the process, and until then the same name is the same journal.
  // "zk://", "s3://" and "hdfs://" keep the log and the images in a store: see
  // docs/operating/stores.md.
  std::string journal;
  // Where the images live, an absolute path; empty: the directory "images" beside a file: journal.
  // A quorum's must be named.
  std::string image_directory;
  // Name written into EpochStart, for people; empty: the host's name. At most 255 bytes.
  std::string writer_name;
  // For journal nodes that ask for certificates. Then the quorum's hosts must be names, and the
  // nodes' certificates must be for these names.
  TlsFiles tls;

  // On a quorum, open() fails when it finds no majority of the nodes for this long, and when no
  // majority accepts it as the writer for this long.
  std::chrono::milliseconds quorum_patience{10'000};  // 100 ms .. 1 h

  // A way out when a transaction that is durable stops each start (see varve/state_machine.h). The
  // engine writes a record into the log, and every replica skips this one transaction from then on.
  // Its effects are lost, even if somebody was told that it is durable. A transaction that apply()
  // takes is not skipped. 0: none. Remove the option after the start.
  TxId skip_transaction;

  // The log. On a quorum the last four are options of each journal node instead.
  std::uint64_t transaction_bytes_max = 64ull << 20;  // 0 .. 1 GiB
  // 4 KiB .. 16 MiB; a larger transaction is alone in its frame.
  std::uint32_t frame_bytes_max = 1u << 20;
  // The log begins a new segment when the current one reaches any of these three bounds. Segments
  // are preallocated: a new file: journal takes the bytes of two at once, and disk_reserve_bytes.
  std::uint64_t segment_bytes_max = 64ull << 20;  // 64 KiB .. 16 GiB
  std::uint64_t segment_transactions_max = 1'000'000;
  // 0: no bound. An empty segment stays.
  std::chrono::milliseconds segment_age_max{std::chrono::minutes(60)};
  // Of transactions that are submitted and not yet durable. Above it submit() blocks, and
  // try_submit() refuses.
  std::uint64_t queue_bytes_max = 8ull << 20;
  std::chrono::milliseconds mark_delay{1000};  // an idle log's end is marked as durable after this
  // Transactions are refused when less space is free. It is kept for recovery and for closing.
  std::uint64_t disk_reserve_bytes = 64ull << 20;
  bool direct_io = true;  // write past the page cache, where the file system allows it
  // 1 .. 4 files are kept ready for new segments. All but one are written while the log is idle or
  // slow, so that a burst does not share the disk with that work. A shared: journal keeps one.
  std::uint32_t prepared_segments = 3;

  // A checkpoint begins when one of these bounds is reached since the last successful one, and
  // the state has changed. 0: no bound. See also checkpoint_waits_for_growth.
  std::uint64_t checkpoint_transactions = 1'000'000;
  std::uint64_t checkpoint_log_bytes = 512ull << 20;
  std::chrono::milliseconds checkpoint_interval{std::chrono::hours(1)};
  std::uint32_t images_kept = 2;  // 1 .. 100
  // Log that is kept below the oldest image; the smallest of the three bounds counts.
  std::uint64_t extra_transactions_kept = 1'000'000;
  std::uint32_t extra_segments_kept = 1000;
  std::uint64_t extra_bytes_kept = 4ull << 30;
  std::size_t image_chunk_bytes = 1u << 20;  // 4 KiB .. 64 MiB
  std::uint32_t image_threads = 0;           // 0: one per core

  LogSink log;  // empty: nothing is logged

  // A directory or the address of a store, which gets a copy of the log and the images. No commit
  // waits for it. Empty: no backup.
  std::string backup;
  // The newest transactions go to the backup this often.
  std::chrono::milliseconds backup_interval{std::chrono::minutes(1)};
  // On a store, commits begin at least this far apart. That bounds the number of paid requests.
  std::chrono::milliseconds commit_interval{0};
  // The lease of a journal that this process makes on a store. 0: the usual one of that store.
  std::chrono::milliseconds store_lease{0};
  StoreOpener stores;  // the program's own stores; may be empty
  // The backup keeps at least this many images, and the log behind the oldest of them. Not set: as
  // the backup has stored it; a new backup has 24.
  std::optional<std::uint32_t> backup_images_kept;  // 1 .. 10,000

  // For a quorum of two nodes: the store that decides which copy goes on when the other is away.
  // "zk://h1:2181,h2:2181,h3:2181/varve/rm", "s3://...", "hdfs://...", "shared:///DIRECTORY", or a
  // store of `stores`. It must outlive the loss of either machine, and all replicas must name the
  // same one. No commit waits for it. Empty: each commit needs both nodes.
  std::string arbiter;

  // A start fails when it replays the log to another state than the log's writer had: its
  // apply() has changed, and StateMachine::versions() does not say so. True: it goes on with the
  // new state, which rewrites the past. Remove the option after the start.
  bool accept_changed_replay = false;
  // A page in the image directory is mapped into memory. It extends that check to the last second
  // before a crash, names a transaction that kills the process, and says what a killed leader has
  // acknowledged. When its file system fails, the process may end with SIGBUS.
  bool apply_notes = true;

  // A start makes a journal without nodes if the address has none, and image_directory has never
  // had one. A volume that is not mounted then gives an empty state, so this is for tests and toys.
  bool create_if_missing = false;

  // The backup keeps all that a restore of any moment of this time needs. Not set: as the backup
  // has stored it; a new backup has seven days.
  std::optional<std::chrono::seconds> backup_history;  // 0 .. 100 years

  // Tells one build of the program from another, for accept_changed_replay and for the count of
  // crashes in apply(). Empty: the program's file and its libraries do. Set it when apply() is not
  // machine code, as in a JVM.
  std::string build;

  // checkpoint_transactions and checkpoint_log_bytes count only when the log has also outgrown the
  // last image. With false the images of a large state can cost many times as much as its log.
  bool checkpoint_waits_for_growth = true;

  // A silent leader is replaced after this time: 300 ms to 5 minutes. Each new leader gives a
  // quorum this value. Without nodes it counts as store_lease, unless that is set. 0: as the
  // journal has it.
  std::chrono::milliseconds election_timeout{0};
};

// A transaction that is durable and applied.
struct Committed {
  TxId txid;
  Reply reply;
};

enum class Outcome : std::uint8_t { kCommitted, kNever, kUnknownYet };

// One kind of work that no commit waits for, as one process does it.
struct BackgroundWork {
  // kArchive and kPacking: a journal in a store packs its commits into segments, which go to its
  // archive or stay in the store. kStoreCheck: whether the stores and mounts in use are fit.
  enum class Kind : std::uint8_t { kCheckpoint, kBackup, kArchive, kPacking, kStoreCheck };
  enum class State : std::uint8_t {
    kOff,      // the options of this process do not ask for it
    kReady,    // it is a standby, or no attempt has ended yet
    kOk,       // the last attempt has succeeded
    kFailing,  // the last attempt has failed, or it is long overdue
  };

  Kind kind = Kind::kCheckpoint;
  State state = State::kOff;
  std::string problem;  // why it is failing
  // Of the last checkpoint that this process has seen, and of the backup. nullopt: not known.
  std::optional<std::chrono::seconds> age{};
  // Of kCheckpoint: the log is purged, and the newest image is corrupt or gone.
  bool image_is_lost = false;

  bool operator==(const BackgroundWork&) const = default;
};

struct Status {
  enum class Role : std::uint8_t { kActive, kFailed, kClosed, kStandby };
  Role role = Role::kActive;
  std::string failure;  // why role is kFailed, or what else is wrong with this replica
  Epoch epoch;          // of this writer
  TxId last_submitted;  // framed
  TxId committed;       // durable
  TxId applied;         // by the state machine
  TxId first_in_log;    // the oldest transaction still in the log
  // Framed by this engine since it was opened; transactions / frames is the batch size.
  std::uint64_t frames = 0;
  std::uint64_t frame_transactions = 0;
  std::uint64_t frame_bytes = 0;
  std::uint64_t segments = 0;   // on disk
  std::uint64_t log_bytes = 0;  // on disk
  std::uint64_t queue_bytes = 0;

  // Of a standby: how much is committed and not yet applied here, as far as it knows, and for how
  // long it has known the oldest of these transactions.
  struct Behind {
    std::uint64_t transactions = 0;
    std::chrono::microseconds time{0};
    bool awaits_leader = false;  // a leader of another build has not confirmed the next one yet
  } behind;

  struct Checkpoint {
    bool running = false;
    std::uint64_t succeeded = 0;
    std::uint64_t failed = 0;
    std::string last_error;  // empty after a success
    TxId last_txid;          // newest image
    std::uint64_t last_bytes = 0;
    std::chrono::milliseconds last_duration{0};
    std::uint64_t transactions_since = 0;
  } checkpoint;

  struct Recovery {
    TxId image_txid;                       // loaded, 0: none
    std::uint64_t replayed = 0;            // transactions read from the log
    std::uint64_t torn_bytes_cut = 0;      // of unacknowledged transactions
    std::uint64_t images_passed_over = 0;  // newer but damaged
    std::chrono::microseconds duration{0};
    std::uint64_t skipped = 0;  // transactions that the log says no replica applies
  } recovery;

  // See Options::backup. Only the active replica works on the backup.
  struct Backup {
    bool running = false;
    TxId txid;  // a restore reaches this transaction; 0: not known yet
    // The backup has all that was committed this long ago. Before its first success this is the
    // time since this replica began to work on it.
    std::chrono::milliseconds age{0};
    std::uint64_t failed = 0;
    std::string last_error;  // empty after a success
  } backup;

  // Of a quorum. See Options::arbiter.
  struct Copies {
    std::uint32_t voters = 0;  // the nodes that vote; 0: this journal has no nodes
    // One node of two goes on alone since this transaction. 0: none does.
    TxId alone_since;
    std::chrono::system_clock::time_point alone_since_time;
    // There are two voters, and this replica finds that the arbiter would let either go on alone.
    bool arbiter_ready = false;
    std::string arbiter_problem;  // empty without an arbiter, and while it has no problem
  } copies;

  // After this silence the active replica is taken for dead. 0: there is no lease, or it is
  // unknown.
  std::chrono::milliseconds lease{0};

  // See StateMachine::versions().
  struct Program {
    std::uint32_t version = 1;  // of the log, as far as it is applied here
    std::uint32_t newest = 1;   // that this program runs
    // False: the log has the schema of another program, which each transaction must fit too.
    bool schema_in_force = true;
  } program;

  // One entry for each kind that this journal has. A replica tells the same to `varve ha status`.
  std::vector<BackgroundWork> background;

  // The transactions at which apply() has thrown, and which this process has skipped as the leader.
  struct Skips {
    std::uint64_t count = 0;
    TxId last_txid;
    std::string last_exception;
  } skips{};

  // See varve/timers.h.
  struct Timing {
    std::uint64_t count = 0;  // in the state
    // Of this term: how many have expired, and how long after its time the last expiry was applied.
    std::uint64_t expired = 0;
    std::chrono::microseconds late{0};
  } timers{};

  // These figures differ between replicas, but for those of `maps`.
  struct Memory {
    struct Map {
      std::string name;
      std::uint64_t records = 0;
      std::uint64_t bytes = 0;  // the encoded size of the records
    };
    std::vector<Map> maps{};      // of a RecordState, with its values and timers
    std::uint64_t old_bytes = 0;  // that those maps keep for views and checkpoints
    // What the allocator of all maps in this process holds, in use or free.
    std::uint64_t allocator_bytes = 0;
  } memory{};
};

class Engine {
 public:
  using Completion = std::function<void(Result<Committed>)>;

  // Recovers the state into `machine` (newest good image, then the log), becomes the writer and
  // returns when transactions can be submitted. See Options::create_if_missing. `machine` must
  // outlive the engine and belongs to its thread until close(). When it fails, nothing is lost, and
  // nothing on disk has changed but what recovery itself does (docs/internals/recovery.md).
  static Result<std::unique_ptr<Engine>> open(Options options, detail::SizedState machine);

  // Calls close() if you have not. Any thread but "varve-loop".
  virtual ~Engine() = default;

  // Appends one atomic transaction. Any thread. Copies `transaction` before it returns.
  //
  // `done` is called exactly once and always on the thread "varve-loop": after the transaction is
  // durable and applied, or with the error. Completions come in the order of submission. They must
  // not throw: an exception out of one ends the process, with a text that names the txid and what
  // was thrown.
  //
  // Blocks while queue_bytes_max is reached. On "varve-loop" it never blocks, and the queue grows
  // beyond that bound.
  //
  // Errors: kTooLarge, and kRefused by validate() or after an exception of apply(): these concern
  // this transaction only. kClosed, kNoSpace, kFenced, kIo, and kOutcomeUnknown: then ask
  // outcome().
  //
  // No holes: after a refused transaction, every later one is refused too, from any thread, until
  // the completion of the first one has returned. So `start job` is never committed when the
  // `submit job` before it was refused. (kTooLarge and kRefused are exceptions.) Transactions that
  // these completions submit are taken again: when each completion submits its own transaction once
  // more, the order stays. On a full disk, do so after a pause.
  virtual void submit(Bytes transaction, Completion done) = 0;
  // Do not wait for the future on "varve-loop", which is the thread that makes it ready: get()
  // there ends the process and says so. A future that comes from a call on "varve-loop" must be
  // asked by get(), not by wait_for().
  virtual std::future<Result<Committed>> submit(Bytes transaction) = 0;
  // As submit, but returns false at once, without calling `done`, where submit would block.
  virtual bool try_submit(Bytes transaction, Completion done) = 0;

  // Submits a transaction of a client that counts them: it takes effect once, however often it is
  // submitted, also to other replicas. Errors: also kExpired and kOutOfOrder
  // (varve/submission.h), and kInvalidArgument when the id has no number.
  virtual void submit(const SubmissionId& id, Bytes transaction, Completion done) = 0;
  virtual std::future<Result<Committed>> submit(const SubmissionId& id, Bytes transaction) = 0;

  // The functions below wait for "varve-loop". On that thread itself, as in a completion, functions
  // that return a Result fail with kInvalidArgument, while inspect() and status() answer at once.
  // All may be called while another thread calls close(): they answer, or fail with kClosed.

  // What became of a transaction whose submission ended with kOutcomeUnknown. Ask an engine that
  // was opened later. kCommitted: it is in the log, and in the state, unless apply() has thrown
  // at it. kNever: it is not, and never will be. kUnknownYet: ask a later
  // engine; or that part of the log is purged.
  virtual Result<Outcome> outcome(const Ticket& ticket) const = 0;

  // Runs `read` on the "varve-loop" thread between two transactions and waits for it: a consistent
  // look at the state machine. After close() it runs on the caller's thread.
  virtual void inspect(const std::function<void()>& read) = 0;

  // Writes an image of the state as it is now, waits for it, and returns its txid. While another
  // checkpoint runs, it waits for that one instead. On a quorum the image then goes to the nodes in
  // the background. close() does not wait for that: the nodes keep the log until they have it.
  // On a full disk the image may use the reserve. Only this image is kept then, and no older log.
  virtual Result<TxId> checkpoint() = 0;

  virtual Status status() const = 0;

  // The identity of a new client, also from a standby.
  virtual Result<ClientId> new_client() const = 0;

  // Reads the files of Options::tls again. When that fails, the old ones stay in use. A peer that
  // is revoked now loses its connections.
  virtual Result<void> reload_certificates() = 0;

  // Refuses new transactions, waits for the submitted ones, marks the log's end as durable, and
  // releases the directory. Every call waits for the end and returns the same result.
  virtual Result<void> close() = 0;

  // Raises the log to the newest feature version and the newest of StateMachine::versions(), and
  // puts this program's schema in force. There is no way back but a restore. It makes an image
  // before and after, and waits for both. A second call does what an interrupted one has left.
  // kRefused: a replica of the last day, or a journal node, could not follow, or a replica is
  // newer; kNotActive: this is a standby.
  virtual Result<void> finalize_upgrade() = 0;

  // For a test on a "memory:" journal: moves its clock ahead by up to ten years, and returns when
  // the timers that are due by then have expired. Real time counts too. kNotActive: this is a
  // standby.
  virtual Result<void> advance_test_clock(std::chrono::milliseconds by) = 0;
};

}  // namespace varve
