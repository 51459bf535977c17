// The connections of a client, or of a replica that forwards. There is a "line" to each known
// replica: its address, its current connection, and a task that reconnects.
//
// A connection carries transactions and queries, and lasts until it fails. A replica announces on
// it at once when it becomes the leader, so a failover needs no timeout and no handshake (U6). The
// replica also sends its directory of replicas and nodes, so a connected client need not ask the
// journal (U14). The replica's answer to the greeting says whether the peer may both submit and
// query (U16). While no request waits for an answer, no message is sent and no timer runs.
//
// Owns:    the connections. One that ends is reopened after a backoff.
// Threads: the event loop's.
// Errors:  a replica that does not answer fails no call. why_none_serves() reports the reason.
#pragma once

#include <kj/async-io.h>

#include <array>
#include <bitset>
#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/wire/wire.h"
#include "library/wire/submit_wire.h"

namespace varve {

using ReplicaListing = std::vector<submit_wire::Directory::Replica>;
ReplicaListing listing_of(const std::vector<wire::ReplicaInfo>& replicas);

class ReplicaConnections {
 public:
  using Connect = std::function<kj::Promise<kj::Own<kj::AsyncIoStream>>()>;

  enum class Purpose : std::uint8_t { kSubmit, kQuery };
  enum class Waiter : std::uint8_t {
    kSubmitter,
    kQuerier,
    kLeaderSeeker,
    kCaller,
    kWatcher,
    kReadiness
  };
  static constexpr std::size_t kWaiters = 6;

  // A connected replica, which need not be the leader. The references are valid until the next turn
  // of the loop.
  struct Leading {
    // What this replica may hear of the residue in a question or a call (U18).
    ResidueNote note_for(Bytes message) const {
      return takes_residue_notes ? residue_note_of(message) : ResidueNote::kNone;
    }

    const std::string& address;
    StreamChannel& channel;
    const submit_wire::ReplicaState& state;
    std::uint64_t connection;  // a number that no other connection has
    std::size_t call_window = submit_wire::kQueryWindow;
    bool takes_residue_notes = false;
    bool reads_state = false;
  };

  // `journal` is the namespace of the journal. If it is nil, keep_to() sets the namespace, or the
  // replicas that the user has named decide. It never changes afterwards (U8).
  ReplicaConnections(Seams seams, Uuid journal)
      : seams_(seams), journal_(journal), submitter_(seams.random.uuid()) {}
  ~ReplicaConnections() noexcept(false) {}
  KJ_DISALLOW_COPY(ReplicaConnections);

  // The first call chooses the greeting of new lines. Call it before adding a replica.
  void use_for(Purpose purpose) { first_purpose_ = first_purpose_.value_or(purpose); }
  // Records when the waiter's oldest unanswered request began; nullopt: the waiter has none.
  void set_waiting(Waiter waiter, std::optional<std::chrono::nanoseconds> since);
  // Until the waiter has no request, standbys owe it answers too, and are watched (U12).
  void use_standbys(Waiter waiter);
  // Returns when the oldest unanswered request of any waiter began.
  std::optional<std::chrono::nanoseconds> waits_since() const;
  std::optional<std::chrono::nanoseconds> waits_since(Waiter waiter) const {
    return waits_since_.at(static_cast<std::size_t>(waiter));
  }
  // Resolves when a waiter begins to wait.
  kj::Promise<void> when_waiting() { return waiting_.wait(); }

  // Adds a replica that the user has named. It is never forgotten. If `connect` is empty, the line
  // connects to `address` over the network.
  void add(const std::string& address, Connect connect = {});
  // Adds the replica in this process. A directory that names this replica causes no second
  // connection.
  void add_self(Connect connect);
  // Sets the replicas that the journal names now. The list counts until the next directory arrives.
  // A replica that no list names any more is forgotten once its connection has failed.
  void set_listed(const std::vector<wire::ReplicaInfo>& replicas);

  // Has no effect once the namespace is known.
  void keep_to(Uuid journal);
  Uuid journal() const { return journal_; }  // nil: not known yet
  // While this is set, the replicas that the user has named do not decide the namespace, because
  // the journal's nodes will.
  void set_awaits_nodes(bool awaits);
  // Whether most nodes of the address have another journal now.
  void set_nodes_are_foreign(bool are_foreign) {
    if (std::exchange(nodes_are_foreign_, are_foreign) != are_foreign) changed_.raise();
  }

  // No connected replica can answer a query. A balancer's address is dialled again (U17).
  void try_other_replicas();
  // Each journal node refuses this client. For a second, that is why no replica serves it.
  void set_refusal(Error why);

  // Of the replicas that claim to lead, returns the one with the newest term.
  std::optional<Leading> leader();
  // Whether that replica has answered on an open connection that takes transactions.
  bool can_submit_to(Uuid replica) const;
  // The leader. For a client that does not hear one, the standbys that pass calls on (Q10).
  std::vector<Leading> taking_calls();
  // Whether this connection leads to such a standby.
  bool passes_calls(std::uint64_t connection) const;
  // All replicas of the journal that take queries and are not silent.
  std::vector<Leading> answering();
  // The channel of this connection, also while its replica is silent. Null: it has ended.
  StreamChannel* channel_of(std::uint64_t connection);
  // Most nodes, or most known replicas, belong to another journal now, as after a restore.
  bool is_journal_replaced() const;
  // Why no replica serves the purpose. kPermission: the replicas refuse this client, and waiting
  // will not help.
  Error why_none_serves(Purpose purpose) const;
  // The text of that error, and what `explain` adds.
  std::string what_is_wrong(Purpose purpose) const;
  // Resolves when the result of any accessor may have changed, except that of waits_since().
  kj::Promise<void> when_changed() { return changed_.wait(); }

  // What the client knows from the connected replicas, without asking the journal.
  struct Knowledge {
    bool has_directory = false;    // a connected replica of the journal has sent a directory
    bool hears_directory = false;  // such a replica is also on time with its heartbeats
    bool hears_leader = false;     // such a replica is on time, and leads
    bool awaits_first_answer = false;
  };
  Knowledge knowledge() const;
  // The nodes that any directory names.
  std::vector<std::string> nodes() const;
  // The election timeout from the last directory, or the default if that is longer.
  std::chrono::nanoseconds election_timeout() const;

  std::function<void(submit_wire::Answers)> on_answers;
  // The waiter numbers its queries from the result on, and gets the answers to those.
  std::uint64_t take_query_answers(Waiter waiter,
                                   std::function<void(submit_wire::QueryAnswers)> take);
  // Supplies more text for what_is_wrong(), such as why no replica is known. May be empty.
  std::function<std::string()> explain;

 private:
  struct Line {
    ~Line() noexcept {}
    std::optional<Error>& denial(Purpose of) { return denials.at(static_cast<std::size_t>(of)); }
    // Why this line does not serve the purpose now; nullopt: it serves, or has not answered yet.
    const std::optional<Error>& problem_for(Purpose wanted) const {
      const std::optional<Error>& denied = denials.at(static_cast<std::size_t>(wanted));
      return denied ? denied : problem;
    }
    bool is_for(Purpose wanted) const { return !denials.at(static_cast<std::size_t>(wanted)); }
    // Precondition: the replica has answered on the current connection.
    Leading as_leading() {
      return {.address = address,
              .channel = *channel,
              .state = *state,
              .connection = connection,
              .takes_residue_notes = directory && directory->takes_residue_notes,
              .reads_state = directory && directory->reads_state};
    }

    std::string address;
    Connect connect;
    Purpose purpose = Purpose::kSubmit;  // the one that its next greeting names
    // By purpose: the replica's word that the peer lacks this permission. It is that of the open
    // connection, or else of the last attempt.
    std::array<std::optional<Error>, 2> denials;
    bool given = false;
    // Its vote on the journal: the answer on the last connection, even if that has ended.
    std::optional<submit_wire::ReplicaState> last_answer;
    bool is_late = false;  // the choice of the journal waits no longer for its first answer
    bool is_self = false;
    std::vector<Uuid> listed;  // the replicas that the journal has at this address
    bool is_listed_as_active = false;
    std::optional<Error> problem;  // the error that ended the last connection

    // The state of the current connection.
    kj::Own<StreamChannel> channel;
    std::uint64_t connection = 0;
    std::optional<submit_wire::ReplicaState> state;
    std::optional<submit_wire::Directory> directory;
    std::chrono::nanoseconds silent_for{0};

    bool wants_another = false;  // see try_other_replicas()
    Signal try_again;
    Tasks tasks;  // destroyed first
  };

  Line& line_to(const std::string& address, Connect connect = {});
  void relist();
  void choose_among_given();
  bool is_of_journal(const Line& line) const {
    return line.state && line.state->journal == journal_;
  }

  bool may_be_balancer(const Line& line) const;
  bool is_astray(const Line& line) const;
  bool needs_another_replica(const Line& line);
  Task<void> keep(Line& line);
  Task<Error> connect_with_either_greeting(Line& line);
  Task<Result<void>> converse(Line& line);
  Task<Result<void>> hear_all(Line& line);
  void hear(Line& line, const submit_wire::ReplicaState& state);
  void hear(submit_wire::QueryAnswers answers);
  void hear(Line& line, submit_wire::Directory directory);
  bool needs_watching(const Line& line) const;
  Task<Result<void>> wait_for_silence(Line& line);

  Seams seams_;
  Uuid journal_;
  bool awaits_nodes_ = false;
  bool nodes_are_foreign_ = false;
  std::optional<Error> ambiguity_;  // why the named replicas have not decided the namespace
  const Uuid submitter_;
  std::optional<Purpose> first_purpose_;
  std::array<std::optional<std::chrono::nanoseconds>, kWaiters> waits_since_;
  std::bitset<kWaiters> uses_standbys_;  // by waiter
  std::array<std::function<void(submit_wire::QueryAnswers)>, kWaiters> query_answers_;
  bool is_replica_ = false;
  ReplicaListing listed_by_journal_;
  std::chrono::milliseconds election_timeout_{0};
  std::uint64_t connections_ = 0;
  std::optional<Error> refusal_;
  std::chrono::nanoseconds refused_until_{0};
  Signal waiting_;
  Signal standbys_used_;
  Signal changed_;
  std::list<Line> lines_;  // destroyed first
};

}  // namespace varve
