// Who the members of a quorum's journal are, and where their copies stand, as far as this client
// knows.
//
// Owns:      what the nodes have answered; the members file on the client's own disk
//            (known_members.h); for a moment, the connections of open().
// Threads:   the event loop's.
// Errors:    open() fails when no majority answers, and says who did not answer, and why.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "editlog/format/control.h"
#include "journal/journal_identity.h"
#include "journal/quorum/reader/known_members.h"
#include "journal/quorum/reader/quorum_options.h"
#include "journal/wire/newest_members.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/wire.h"

namespace varve {

class MemberDirectory {
 public:
  // The options outlive it.
  MemberDirectory(Seams seams, JournalIdentity journal, const QuorumOptions& options)
      : seams_(seams), journal_(std::move(journal)), options_(options) {}
  ~MemberDirectory() noexcept(false) {}

  // Asks the nodes at these addresses, and all members that they name, until a majority has
  // answered. If it is not known which journal is meant, these nodes decide (protocol R125). An
  // address that leads to another journal of that name is passed over and reported.
  // `expected` is JournalUrl::namespace_id, for a caller that does not know the lineage.
  Task<Result<void>> open(std::vector<std::string> addresses, Uuid expected = {});
  // The connection on which that node has just answered open(), or null. A candidate goes on with
  // it.
  kj::Own<NodeConnection> take_connection(const std::string& address);

  Seams seams() const { return seams_; }
  const QuorumOptions& options() const { return options_; }
  // Complete once open() has succeeded.
  const JournalIdentity& journal() const { return journal_; }

  // While a writer of this process reigns it knows best who the members are. nullptr: its reign is
  // over.
  void set_writer(QuorumWriter* writer) { writer_ = writer; }
  QuorumWriter* writer() const { return writer_; }

  // The addresses of all known members; those first that are likely to know most to be committed.
  std::vector<std::string> addresses() const;
  // The newest configuration that is known, encoded.
  const std::string& configuration() const;
  // The highest txid that is known to be committed.
  TxId known_committed() const;
  void note_committed(TxId txid) { known_committed_ = std::max(known_committed_, txid); }
  // The highest txid that is known to be durable on some member.
  TxId known_durable() const;
  // Where the log begins.
  LogPosition start() const;

  // Asks the node at that address again.
  Task<void> look_at(std::string address);
  // The same with one of all that were ever named, each time another one.
  Task<void> look_again();
  // The node there showed its copy of this journal when it was last looked at.
  bool serves(const std::string& address) const;

  // Takes a committed configuration from a log that has reached `epoch`. Writes the members file
  // when the members have changed.
  void remember(Epoch epoch, const Configuration& configuration);
  // Waits until the members file has what remember() was told. The file is only a hint, so a disk
  // that fails or hangs causes a warning and no error.
  Task<void> flush();

 private:
  struct Copy {
    wire::CopyState state;
    std::optional<Configuration> members;  // nullopt: they cannot be read
  };

  bool is_known() const { return !journal_.namespace_id.is_nil(); }
  Task<void> recall(std::vector<std::string>& addresses);
  Task<void> write_down(KnownMembers members);
  Task<Result<void>> survey(std::vector<std::string> addresses, Uuid expected);
  Result<void> choose_among(const std::vector<std::string>& hosts, Uuid expected);
  void note(const std::string& address, const wire::CopyState& state);
  void note_foreign(const std::string& address, const Error& refusal);
  bool writer_knows_better() const;
  std::optional<Error> several_lineages() const;
  Error nobody_answers() const;
  bool all_foreign() const { return foreign_.size() == problems_.size(); }
  bool majority_seen() const;
  bool may_go_alone(const Copy& copy) const;
  std::optional<Error> unfinished_move() const;

  Seams seams_;
  JournalIdentity journal_;
  const QuorumOptions& options_;
  QuorumWriter* writer_ = nullptr;
  std::map<std::string, Copy> seen_;             // by address
  std::map<std::string, std::string> problems_;  // by address; empty: it answered
  // Until open() knows the journal: the last copy that each address has shown; nullopt: none.
  std::map<std::string, std::optional<wire::CopyState>> shown_;
  std::set<std::string> foreign_;  // addresses that lead to another journal of that name
  std::string looked_at_;          // last, by look_again()
  TxId known_committed_;
  NewestMembers newest_;     // of all that the nodes and the log have shown
  KnownMembers remembered_;  // in the members file
  bool opening_ = false;
  std::set<std::string> without_copy_;  // addresses of nodes that have no journal of that name
  std::map<std::string, kj::Own<NodeConnection>> connections_;  // of open(), by address
  Turns writing_down_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
