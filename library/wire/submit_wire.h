// Encodes and decodes the messages between a replica and its submitters and readers:
// docs/internals/submission-protocol.md. Each one travels as the control part of a StreamChannel
// message. Only send() and greet() do I/O.
//
// Errors: decode() does not trust its input. kForeign: the bytes are of another protocol;
//         kNewerLayout: they are of another version of this one; kDamaged: they are malformed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/call_load.h"
#include "journal/wire/stream_channel.h"
#include "library/records/residue_note.h"
#include "varve/engine.h"
#include "varve/query.h"

namespace varve::submit_wire {

// A submitter has at most this many transactions in flight, because a replica remembers only that
// many answers of each client (U2).
inline constexpr std::size_t kWindow = 64;
// A transaction above this size travels in pieces of this size. A batch ends once its transactions
// reach this size.
inline constexpr std::size_t kPieceBytes = 128u << 10;
inline constexpr ChannelLimits kToReplica{.frames_bytes_max = 0,
                                          .control_bytes_max = 3 * kPieceBytes};
inline constexpr ChannelLimits kToSubmitter{.frames_bytes_max = 0, .control_bytes_max = UINT32_MAX};

// --- To a replica ---

// The first message. All connections of one submitter have the same id.
struct Hello {
  Uuid submitter;  // nil: a tool is only testing whether a client could connect
};

// A part of a large transaction. The batch after the last piece refers to it by the form kInPieces.
struct Piece {
  std::uint64_t all = 0;  // the size of the whole transaction
  Bytes bytes;
};

struct Entry {
  enum class Form : std::uint32_t {
    kWhole,
    kInPieces,
    kLeftOut,  // too large, or unfit; it may have taken effect before, so it needs an answer (U5)
  };
  SubmissionId id;
  Form form = Form::kWhole;
  std::uint32_t size = 0;
  Bytes bytes;  // empty unless the form is kWhole
  std::string_view submitter{};
  std::uint32_t digest = 0;  // the RequestDigest of one that is left out
  ResidueNote residue{};     // only for a replica that takes such notes
};

struct Batch {
  Epoch reign;
  std::uint64_t round = 0;
  std::vector<Entry> entries;  // at most kWindow
};

// --- To a submitter ---

// The answer to Hello. It comes again when the role changes, and each second as a heartbeat.
struct ReplicaState {
  Uuid journal;  // the journal's namespace
  Uuid replica;  // the replica's id in elections
  Epoch reign;   // the term in which the replica leads; 0: it does not lead
  TxId applied;
  std::uint64_t transaction_bytes_max = 0;
};

struct Answers {
  // What the submitter does with the transactions of this round that have no answer yet.
  enum class Rest : std::uint32_t { kWait, kSendAgain, kSendLater };
  std::uint64_t round = 0;
  Rest rest = Rest::kWait;
  std::string why;                         // the reason for kSendLater
  std::vector<Result<Committed>> results;  // at most kWindow, in the order of the round
  // Set with kSendLater if the journal is full, and the first transaction without an answer has had
  // no effect (U13). The flag travels in the StreamHead.
  bool is_full = false;
  std::uint64_t repeats = 0;  // one bit for each result (U19); also in the StreamHead
};

// The last message of a connection.
struct Refusal {
  Error why;
};

// --- Queries. A connection that begins with QueryHello gets ReplicaState and Refusal too. ---

// A reader has at most this many queries in flight.
inline constexpr std::size_t kQueryWindow = 256;
// The same for the calls that a replica passes to the leader.
inline constexpr std::size_t kReplicaCallWindow = 8192;

// The first message.
struct QueryHello {};

struct Queries {
  enum class Kind : std::uint32_t {
    kQuery,
    kCall,
    kWatch,    // is answered when the answer has another tag; it does not count against the window
    kUnwatch,  // ends the watch of that number, and gets no answer
    kRepeatingWatch,  // a kWatch that continues after an answer: see answers_left_after()
    kOfState,         // a state_wire::Question; only for a replica that reads its state for clients
  };
  static bool is_of_watch(Kind kind) { return kind >= Kind::kWatch && kind != Kind::kOfState; }
  struct One {
    std::uint64_t number = 0;
    std::optional<Freshness> wanted;  // nullopt: the query asks for the schema of the questions
    Bytes question;
    Kind kind = Kind::kQuery;
    std::uint64_t tag = 0;      // of a watch: see SeenAnswer
    std::string_view caller{};  // of a call that a replica passes on
    ResidueNote residue{};      // only for a replica that takes such notes
  };
  std::vector<One> all;  // at most kQueryWindow
};

// A kRepeatingWatch gets at most this many answers (W3).
inline constexpr unsigned kAnswersOfRepeatingWatch = 16;
// Of its question, which the replica keeps for each request, and of each answer but the last.
inline constexpr std::size_t kRepeatedBytesMax = 4096;
// Both sides count with this function. Null stands for an error, which is the last answer.
unsigned answers_left_after(unsigned left, const Answer* answer);

// The answers may come in any order. `number` matches each one to its query.
struct QueryAnswers {
  struct One {
    std::uint64_t number = 0;
    Result<Answer> answer;
  };
  std::vector<One> all;  // at most kQueryWindow
};

// --- On each connection ---

// What a replica knows of its journal. It comes before the first ReplicaState, and after each
// change.
struct Directory {
  struct Replica {
    Uuid id;
    bool leads = false;
    std::string address;  // for clients
    bool operator==(const Replica&) const = default;
  };
  std::vector<Replica> replicas;
  std::vector<std::string> nodes;  // host:port; empty: the journal has none
  std::uint32_t election_timeout_ms = 0;
  // The peer has both rights, so this connection takes transactions and queries. After a QueryHello
  // the peer sends a Hello before its first transaction.
  bool serves_both = false;
  // The replica passes calls on to the leader. The flag travels in the StreamHead.
  bool passes_calls = false;
  // Varve 0.9.0 does not take a ResidueNote. This flag travels in the StreamHead too.
  bool takes_residue_notes = false;
  bool reads_state = false;  // the same for a query of the kind kOfState
  bool operator==(const Directory&) const = default;
};

// Sent by a client that waits for answers. A replica sends its own heartbeats while it owes an
// answer, and for kHeartbeatsFor after the client's last message. So an idle connection costs
// nothing (U12).
struct Heartbeat {
  // From a standby to the leader (R107). It travels in the StreamHead.
  struct Report {
    CallLoad load;              // `turned_away` counts since the last report
    bool more_follows = false;  // within kReportInterval
  };
  std::optional<Report> report{};
};
inline constexpr std::chrono::milliseconds kReportInterval{100};
inline constexpr std::chrono::seconds kHeartbeatsFor{10};

using Message = std::variant<Hello, Piece, Batch, ReplicaState, Answers, Refusal, QueryHello,
                             Queries, QueryAnswers, Directory, Heartbeat>;

std::string encode(const Message& message);
// Transactions, pieces and questions point into `bytes`.
Result<Message> decode(Bytes bytes);
// The same, with the fields that travel in the head. kRefused: the peer's release is too old.
Result<Message> decode_with_head(const StreamMessage& received);

// Sends without waiting for the end of the loop's turn.
void send(StreamChannel& channel, const Message& message);
// Sends QueryAnswers with this one answer. The channel keeps `answer` until it is sent.
void send_without_copy(StreamChannel& channel, std::uint64_t number,
                       std::shared_ptr<const Answer> answer);
// As send() of a Hello or a QueryHello, with the claim that the sender is a replica.
void greet(StreamChannel& channel, const Message& hello, bool is_replica = false);
bool claims_to_be_replica(const StreamMessage& first);
// True if the greeting lacks a bit that the oldest peer sets (R46).
bool is_from_old_release(const StreamMessage& first, bool is_probe);

// A replica's refusal of a peer that may not query, or may not submit (Q5).
Error lack_of_permission(bool to_query);
// The same for a question about the state (C8).
Error lack_of_log_permission();

}  // namespace varve::submit_wire
