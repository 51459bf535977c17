// What the control messages of wire.capnp say, as values.
//
// Errors: decoding gives kDamaged for bytes that are not one sound message. Fields of a later
//         version are passed over.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "editlog/format/slots.h"
#include "editlog/log/local_log.h"
#include "journal/journal_identity.h"
#include "journal/wire/replica_health.h"
#include "varve/engine.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve::wire {

// Bounds on what one message may hold.
inline constexpr std::size_t kControlBytesMax = 4u << 20;
inline constexpr std::size_t kPositionsMax = 1024;
inline constexpr std::size_t kSegmentsMax = 16384;  // of a longer list the newest are sent
inline constexpr std::size_t kImagesMax = 16;       // the same
inline constexpr std::size_t kReplicasMax = 256;
inline constexpr std::size_t kCheckedSectionsMax = 256;
inline constexpr std::size_t kTriedVotersMax = 64;
// Of the texts of a replica; what is longer is cut.
inline constexpr std::size_t kReplicaTextMax = 255;
inline constexpr std::size_t kReplicaProblemMax = 1000;

struct Refusal {
  ErrorCode code = ErrorCode::kRefused;
  std::string text;
  Epoch promised;  // the node's highest promise; 0 when the refusal has nothing to do with it

  static Refusal of(const Error& error, Epoch promised = Epoch{0}) {
    return {error.code(), error.text(), promised};
  }
  Error error() const { return Error(code, text); }
};

// How far a copy is with the image that it takes in. It only shows progress.
struct IncomingImage {
  std::uint64_t bytes = 0;  // of the file; 0: no image comes
  std::uint64_t bytes_come = 0;
  std::uint64_t steps = 0;  // pieces that were written or read back
};

// Where one copy of a journal stands.
struct CopyState {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Uuid disk;  // identity of this copy
  Uuid boot;  // drawn at each start of the node
  Epoch promised;
  Uuid promised_to;
  LogStart start;
  LogPosition committed;
  std::vector<LogPosition> branches;  // see LocalLog::branches()
  bool tail_certain = true;
  LogConfiguration configuration;  // newest at or below the end
  bool removed = false;            // the committed configuration does not name this copy any more
  // Frames of its newest segment are damaged. Its end counts; its configuration does not.
  bool holed = false;
  std::string node_name;
  // The writer that this node heard lately, "NAME on HOST"; empty: it takes none for alive.
  std::string writer_alive;
  // In the answer to a promise: for so long an older writer may still hold (protocol R36).
  std::chrono::microseconds hold_rest{0};
  std::uint32_t level = 0;  // the highest level of a log that this node reads
  TxId incoming;  // the last one that a pull has written beside the log; it only shows progress
  IncomingImage image;
  // False for a node of 0.8.0 or before. Such a node is refused (R46).
  bool is_after_oldest_peer = true;

  LogPosition end() const { return branches.empty() ? committed : branches.back(); }
};

struct OpenAppend {
  Epoch epoch;
  Uuid writer;
  std::string writer_name;
  std::string writer_host;
  std::string configuration;  // the newest that the writer knows; may be empty
  Uuid refused_disk{};        // the writer counts no node with this disk here (protocol R5)
  std::string refusal{};      // why, and what to do
};
struct OpenRead {
  std::vector<LogPosition> after;  // frames that the reader holds, ascending
  // Txid 0: committed frames, and more as they come; else up to this frame, committed or not.
  LogPosition durable_to;
};
enum class ReplicaRole : std::uint8_t { kStandby, kActive, kUnfit };
struct CheckedState {
  TxId txid;
  Digest state;  // see fsimage/state_digest.h
  // It differed from that of others, and was then made anew from the log.
  bool made_anew = false;
  TxId pending;  // the mark at which it is busy with the digest or the image; 0: at none
  // The same state by SectionDigest, ascending. Empty: it does not say.
  std::vector<std::uint64_t> sections{};

  bool operator==(const CheckedState&) const = default;
};
// The time in which large messages of a replica are answered. Zero: it does not say.
struct Reach {
  static constexpr std::chrono::microseconds kNever{UINT32_MAX};

  std::chrono::microseconds usual{0};
  std::chrono::microseconds worst{0};
  std::uint64_t voters = 0;  // that answer now: a bit for each, in the order of the configuration

  bool operator==(const Reach&) const = default;
};
enum class ArbiterState : std::uint8_t {
  kNone,     // the replica has no arbiter in its options
  kAway,     // it does not answer, or has not answered yet
  kIdle,     // it answers, and the configuration names no ballot
  kOpen,     // the ballot is there, and either voter could win it
  kMissing,  // it answers, and nobody can win the ballot any more
  kDecided,  // `winner` has won the ballot
};
// What one replica has found at its arbiter (protocol R64). It may be some seconds old.
struct ArbiterView {
  ArbiterState state = ArbiterState::kNone;
  std::string address;
  Uuid ballot;          // that it has looked for; nil: the configuration names none
  Uuid winner;          // a disk
  std::string problem;  // for people; empty: there is none

  bool operator==(const ArbiterView&) const = default;
};
inline constexpr std::size_t kWarningsMax = 4;  // of one replica
inline constexpr std::size_t kWarningBytesMax = 300;
// The user's program in one replica.
struct ProgramInfo {
  std::uint32_t oldest = 0;  // the versions that it runs
  std::uint32_t newest = 0;
  std::uint32_t version = 0;          // of the log, as far as it has applied that
  std::uint64_t schema = 0;           // MessageShape::digest() of its transactions; 0: it has none
  std::uint64_t schema_in_force = 0;  // the same of the log
  bool can_clear_residue = false;     // its records have unions, and it follows protocol R100
  std::vector<std::string> warnings{};  // a slow apply(), or a transaction that was skipped
  std::uint64_t build = 0;              // 0: not told
  TxId failed_at{};                     // its state has stopped there; 0: it has not
  bool needs_image = false;             // at or above `failed_at` (protocol R171)
  bool needs_vote = false;              // its checksums differ from those of its leader

  // False in the heartbeat object that an Engine before 0.9.0 has left.
  bool is_told() const { return newest > 0; }
  bool operator==(const ProgramInfo&) const = default;
};
// What a replica has tried of its way to the journal (protocol R92), and what it knows of its
// clients' way to it.
struct Readiness {
  // Whether the journal would take its next connection as a writer.
  enum class AsWriter : std::uint8_t { kPending = 1, kTaken, kRefused };
  struct Voter {
    Uuid disk;
    std::uint64_t tried_us = 0;  // when the try began, by the clock of ReplicaInfo::told_us

    bool operator==(const Voter&) const = default;
  };

  AsWriter as_writer = AsWriter::kPending;
  std::vector<Voter> voters{};          // that have taken its last try
  bool listens = false;                 // for submissions, at its address
  std::uint64_t certificate_end_s = 0;  // since 1970; 0: it has no certificate
  std::uint64_t arbiter_tried_us = 0;   // when the last look began that its arbiter has answered
  std::uint32_t clients = 0;            // open connections at its address
  // For people, of the last minute (protocol R107). Empty: nothing has waited.
  std::string wait_cause{};   // where this replica has kept callers waiting
  std::string lease_delay{};  // of the leader: how late leases end, and why
  // The other replicas whose addresses for clients it has tried (protocol R163).
  std::vector<Uuid> reached{};
  std::vector<Uuid> unreached{};
  bool has_order = false;  // it is carrying out an order of an operator

  bool has_expired(std::uint64_t wall_us) const {
    return certificate_end_s != 0 && certificate_end_s <= wall_us / 1'000'000;
  }
  bool operator==(const Readiness&) const = default;
};
// One replica of a state machine, as it speaks of itself.
struct ReplicaInfo {
  Uuid id;  // drawn at each start
  std::string name;
  std::string address;  // for its clients; may be empty
  ReplicaRole role = ReplicaRole::kStandby;
  Epoch epoch;  // of its reign, or of the last one that it gave up
  TxId applied;
  std::uint32_t priority = 0;
  std::string version;
  std::uint64_t since_wall_us = 0;  // it has had this role
  std::string problem;    // why it follows no more, or does not lead; empty: nothing is the matter
  Uuid successor;         // it gives up its reign for this replica; nil: it does not
  bool released = false;  // it has done so, and will never hold again in that epoch
  // Of its state as of a transaction where all take it (protocol R42); txid 0: of none.
  CheckedState checked;
  std::uint32_t level = 0;    // the highest level of a log that it reads
  Reach reach;                // to a majority of the voters
  std::uint64_t told_us = 0;  // when it said this, by a monotonic clock of its own
  ArbiterView arbiter;
  ProgramInfo program{};
  std::vector<BackgroundWork> background{};
  Readiness readiness{};
  ReplicaHealth health{};
  // It leads for one term, and is never a standby. Its successor may have the same name, and no
  // node or store remembers an Engine that has ended.
  bool is_engine = false;

  // False for an Engine before and after its term, which concerns no other process.
  bool is_listed() const { return !is_engine || role == ReplicaRole::kActive; }
  // It is a standby, and has tried that the journal would take it as the writer.
  bool can_take_over() const {
    return role == ReplicaRole::kStandby && readiness.as_writer == Readiness::AsWriter::kTaken;
  }
  // Compares two reports of one replica. A heartbeat object has no time, so the rest decides.
  bool is_newer_than(const ReplicaInfo& other) const {
    return std::tie(told_us, epoch, since_wall_us, applied) >
           std::tie(other.told_us, other.epoch, other.since_wall_us, other.applied);
  }
  bool operator==(const ReplicaInfo&) const = default;
};
// What a node tells the replicas that are connected to it.
struct RollCall {
  CopyState copy;
  std::vector<ReplicaInfo> replicas;
  // Those that were connected within the last day. `since_wall_us`: when it left.
  std::vector<ReplicaInfo> gone;
  // A change asks the replica for a new try as a writer (protocol R92).
  std::uint64_t try_number = 0;
  // Why the node cannot store (protocol R99); empty: it can. nullopt in a roll call for a replica.
  std::optional<std::string> verdict{};
  // No good image reaches the start of its purged log, or a segment after the image is lost.
  bool lacks_image = false;
  // Why the journal could not rely on this node if another one stopped (R164); empty: it could.
  std::string share_problem{};
};

struct OpenControl {};
// For a writer's signs of life alone.
struct OpenSigns {
  Epoch epoch;
  Uuid writer;
};
struct OpenReadImage {
  TxId txid;
  bool only_ends = false;  // see kImageEndBytes; a node may send the whole image all the same
};
struct OpenWriteImage {
  LogPosition position;  // the frame whose state it is
  std::uint64_t bytes = 0;
  // Not 0: see image_link_name(). A node that finds this link asks for 0 bytes, and others refuse.
  std::uint32_t link = 0;
};
struct Open {
  using Kind = std::variant<OpenControl, OpenAppend, OpenRead, OpenReadImage, OpenWriteImage,
                            ReplicaInfo, OpenSigns>;

  std::string journal;  // empty: the node itself
  Uuid namespace_id;    // nil: not known yet
  std::uint64_t lineage = 0;
  Kind kind;

  static Open of(const JournalIdentity& journal, Kind kind = OpenControl()) {
    return {journal.name, journal.namespace_id, journal.lineage, std::move(kind)};
  }
};

struct NodeFacts {
  std::string name;
  std::string version;
  Uuid boot;
  std::vector<std::string> journals;
  std::uint32_t level = 0;  // the highest level of a log that this node reads
};
// An image on a node.
struct HeldImage {
  LogPosition position;     // the frame whose state it is
  std::uint64_t bytes = 0;  // of the file
  Digest state;             // of its records; zero: not known
  std::uint64_t raw_bytes = 0;  // of its records before compression; 0: not known
  bool only_ends = false;       // in the answer to OpenReadImage: only these follow
};
using Opened = std::variant<Refusal, CopyState, LogPosition, NodeFacts, HeldImage>;

struct PromiseRequest {
  Epoch epoch;
  Uuid writer;
  bool force = false;
};
struct FormatRequest {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  Uuid disk;
  LogStart start;
};
struct PurgeRequest {
  Epoch epoch;
  Uuid writer;
  TxId upto;
};
struct AddMember {
  Uuid disk;
  std::string address;
};
struct RemoveMember {
  Uuid disk;
};
struct PauseElections {
  std::uint32_t seconds = 0;  // 0: they go on
};
struct RaiseLevel {
  // The writer only repeats the configuration, as a test of the nodes (protocol R93).
  static constexpr std::uint32_t kKeep = 0;

  std::uint32_t level = 0;  // of the log, from now on
};
struct SetLease {
  std::uint32_t lease_ms = 0;
};
struct ChangeRequest {
  std::variant<AddMember, RemoveMember, PauseElections, RaiseLevel, SetLease> change;
  bool force = false;
};
struct StateRequest {
  std::uint32_t padding_bytes = 0;  // they only make the request and its answer large
};
struct SegmentsRequest {};
struct StatusRequest {};
struct OutcomeRequest {
  Ticket ticket;
};
struct ImagesRequest {
  TxId newest;  // that the asker has; a node that has none so new looks for it
  std::uint64_t room_bytes = 0;  // the node first makes room for an image of this size
};
struct ReplicasRequest {
  bool of_client = false;  // the asker only looks for the leader, and needs no new tries
  bool of_node = false;    // another node asks for the verdict on all journals
};
struct TransferRequest {
  std::string to;  // the replica of this name shall lead
};
// For the active replica, which answers with a text for people.
struct ReplicaOrder {
  enum class Kind : std::uint8_t { kCheckpoint, kFinalizeUpgrade };
  Kind kind = Kind::kCheckpoint;
  bool force = false;  // finalize: also over replicas and nodes that are away
};
// The node merges these entries into its registry of backups, and answers with all of its entries.
struct BackupsRequest {
  std::string entries;  // see journal/backup_registry.h
};
using Request =
    std::variant<StateRequest, PromiseRequest, FormatRequest, PurgeRequest, SegmentsRequest,
                 StatusRequest, ChangeRequest, OutcomeRequest, ImagesRequest, ReplicasRequest,
                 TransferRequest, ReplicaOrder, BackupsRequest>;

inline bool asks_for_test_record(const Request& request) {
  const auto* change = std::get_if<ChangeRequest>(&request);
  const auto* raise = change == nullptr ? nullptr : std::get_if<RaiseLevel>(&change->change);
  return raise != nullptr && raise->level == RaiseLevel::kKeep;
}

struct Done {};
// The newest segment of a copy, when it is in progress.
struct GrowingSegment {
  std::uint64_t space = 0;  // bytes that are left for frames
  Digest schema;            // segment_schema.h
};
struct Segments {
  std::vector<SegmentInfo> all;  // oldest first
  std::optional<GrowingSegment> growing;
};
using Answer =
    std::variant<Refusal, Done, CopyState, Segments, std::string, std::vector<HeldImage>, RollCall>;

struct PullOrder {
  std::string source;
  LogPosition to;
};
struct RestartOrder {
  LogStart start;
};
struct SettleOrder {
  TxId upto;
};
using Order = std::variant<PullOrder, RestartOrder, SettleOrder>;

std::string encode(const CopyState& state);
std::string encode(const Refusal& refusal);
std::string encode(const Open& open);
std::string encode(const Opened& opened);
std::string encode(const Request& request);
std::string encode(const Answer& answer, std::uint32_t padding_bytes = 0);
std::string encode(const Order& order);
std::string encode(const ReplicaInfo& replica);
std::string encode(const RollCall& call);

Result<CopyState> decode_copy_state(Bytes bytes);
Result<Refusal> decode_refusal(Bytes bytes);
Result<Open> decode_open(Bytes bytes);
Result<Opened> decode_opened(Bytes bytes);
Result<Request> decode_request(Bytes bytes);
Result<Answer> decode_answer(Bytes bytes);
Result<Order> decode_order(Bytes bytes);
Result<ReplicaInfo> decode_replica(Bytes bytes);
Result<RollCall> decode_roll_call(Bytes bytes);

}  // namespace varve::wire
