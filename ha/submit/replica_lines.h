// The connections of a submitter, or of a reader: one to each replica that it knows of. Each
// replica says by itself when it leads, so the submitter follows a take-over without a time-out
// (U6).
//
// Owns:    the connections. It makes each one again when it ends.
// Threads: the event loop's.
// Errors:  a replica that does not answer is a finding, not an error.
#pragma once

#include <kj/async-io.h>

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
#include "ha/submit/submit_wire.h"
#include "journal/wire/wire.h"

namespace varve {

// Who waits for the answers of replicas.
class LineUser {
 public:
  virtual ~LineUser() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw
  // Since when the oldest request without an answer waits; nullopt: there is none.
  virtual std::optional<std::chrono::nanoseconds> waits_since() const = 0;
  // Since the beginning.
  virtual std::uint64_t answered() const = 0;

  // Adds to the text of an error why no replica may be known. May be empty.
  std::function<std::string()> explain;
};

class ReplicaLines {
 public:
  using Connect = std::function<kj::Promise<kj::Own<kj::AsyncIoStream>>()>;

  enum class Purpose : std::uint8_t { kSubmit, kQuery };

  // Valid until the next turn of the loop.
  struct Leading {
    const std::string& address;
    StreamChannel& channel;
    const submit_wire::Standing& standing;
    std::uint64_t connection;  // each one has another number
  };

  // `journal`: the namespace; nil: that of the first replica that the journal or the user names.
  ReplicaLines(Seams seams, Uuid journal, Purpose purpose = Purpose::kSubmit)
      : seams_(seams), purpose_(purpose), journal_(journal), submitter_(seams.random.uuid()) {}
  ~ReplicaLines() noexcept(false) {}
  KJ_DISALLOW_COPY(ReplicaLines);

  // A replica that the user names. It is never forgotten. Without `connect` the network reaches it.
  void add(const std::string& address, Connect connect = {});
  // The replicas that the journal names now. One that it has named before is forgotten when its
  // connection has failed.
  void set_listed(const std::vector<wire::ReplicaInfo>& replicas);

  // The replica that says that it leads, in the newest reign.
  std::optional<Leading> leader();
  // All replicas of the journal that answer.
  std::vector<Leading> answering();
  // Why there is none. kPermission: the replicas refuse this submitter, and waiting will not help.
  Error why_no_leader() const;
  // Resolves when one of the two may have changed.
  kj::Promise<void> when_news() { return news_.wait(); }

  std::function<void(submit_wire::Answers)> on_answers;
  std::function<void(submit_wire::QueryAnswers)> on_query_answers;

 private:
  struct Line {
    ~Line() noexcept {}

    std::string address;
    Connect connect;
    bool given = false;
    std::vector<Uuid> listed;  // the replicas that the journal has at this address
    bool is_listed_as_active = false;
    kj::Own<StreamChannel> channel;
    std::uint64_t connection = 0;
    std::optional<submit_wire::Standing> standing;  // on this connection
    std::optional<Error> problem;                   // that has ended the last one
    Signal try_again;
    Tasks tasks;  // destroyed first
  };

  Line& line_to(const std::string& address, Connect connect = {});
  Task<void> keep(Line& line);
  Task<Result<void>> converse(Line& line);
  Task<Result<void>> hear_all(Line& line);
  Task<Result<void>> wait_for_silence(const Line& line);
  void learn_journal(const Line& line);

  Seams seams_;
  const Purpose purpose_;
  Uuid journal_;
  const Uuid submitter_;
  std::uint64_t connections_ = 0;
  Signal news_;
  std::list<Line> lines_;  // destroyed first
};

}  // namespace varve
