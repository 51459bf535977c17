// Serves the watches at a replica, in rounds. A round takes a new view, lets a worker compare it
// with that of the last round, and runs the questions again whose keys have changed (W1). So
// apply() does no work for a watch. Watches with the same question share one run, and its answer.
// The rules are in docs/internals/submission-protocol.md.
//
// Threads:   the event loop's. Only a round changes the index of reads, which its worker reads.
// Invariant: between two rounds, a topic with a tag has that answer in view_, and its reads are in
//            the index.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "library/query/query_runner.h"
#include "library/query/watches.h"
#include "library/records/query_scope.h"

namespace varve {

// Finds the watches that have read a key. Each map and each index has an interval tree: a treap by
// the low ends, whose nodes know the highest end below them.
//
// Threads: one at a time.
class ReadIndex {
 public:
  struct Node {
    detail::KeyRead read;
    void* reader = nullptr;
    std::uint64_t number = 0;  // orders equal reads, and gives the priority
    const void* highest = nullptr;
    Node* left = nullptr;
    Node* right = nullptr;
  };
  // They must be removed before they are dropped, unless the index is dropped too.
  using Entries = std::vector<Node>;

  Entries add(KeyReads reads, void* reader);
  void remove(Entries& entries);
  // Each reader once, in an order that does not depend on addresses.
  std::vector<void*> readers_of_changes(const FrozenMaps& before, const FrozenMaps& now) const;

 private:
  std::map<std::pair<const detail::RecordTable*, std::size_t>, Node*> roots_;
  std::uint64_t added_ = 0;
};

class ChangeFinder final : public ChangeSource {
 public:
  struct State {
    const StateMachine& machine;
    QueryRunner::Views views;
    std::function<TxId()> applied;
    std::function<kj::Promise<void>()> when_applied;
    std::function<bool()> is_loading = [] { return false; };  // another state
  };

  // The clock and the workers outlive it.
  ChangeFinder(Clock& clock, Workers& workers, State state, QueryLimits limits);
  ~ChangeFinder() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(ChangeFinder);

  std::uint64_t add(ChangeWait wait) override;
  void remove(std::uint64_t number) override;
  // Fails all requests with kClosed.
  void close();
  bool is_closed() const { return is_closed_; }
  std::uint64_t added() const { return added_; }

 private:
  // A topic has a caller if its query has asked for the name (W5).
  using TopicKey = std::pair<std::string, std::optional<std::string>>;
  struct Topic {
    const TopicKey* key = nullptr;
    bool reads_time = false;
    std::uint64_t tag = 0;             // 0: not known
    std::weak_ptr<SharedAnswer> last;  // a port may still be sending it
    ReadIndex::Entries reads;
    std::size_t requests = 0;
    std::set<std::uint64_t> parked;  // those for which each later view is fresh enough
    bool is_due = false;             // in this round
  };
  struct Request {
    Topic* topic = nullptr;  // null: it is refused
    std::uint64_t tag = 0;
    SharedCompletion done;
    std::string caller;
  };

  // False: there is no room for a further question.
  bool join(Request& request, TopicKey key);
  void leave(std::uint64_t number, Request& request);
  void split_by_callers(Topic& topic);
  Task<void> admit(std::uint64_t number, Freshness wanted);
  bool is_time_due() const { return time_due_at_ && *time_due_at_ <= clock_.now(); }
  Task<void> run_rounds();
  Task<std::chrono::nanoseconds> round();
  Task<std::vector<void*>> changed_topics(View before);
  Task<void> run(std::vector<Topic*> due);
  void take(Topic& topic, QueryReads& reads, Result<Answer> result);
  void finish(std::uint64_t number, Result<std::shared_ptr<SharedAnswer>> answer);
  void fail_all(const Error& why);
  void drop_unused_topics();
  Task<void> check_freshness();

  Clock& clock_;
  Workers& workers_;
  const State state_;
  std::map<TopicKey, Topic> topics_;
  std::size_t question_bytes_ = 0;
  std::size_t unused_ = 0;  // topics without a request
  std::map<std::uint64_t, Request> requests_;
  std::uint64_t added_ = 0;
  std::vector<std::uint64_t> admitted_;  // the next round parks them
  ReadIndex index_;
  View view_;
  // When the queries that have called query_time() run again; nullopt: there are none.
  std::optional<std::chrono::nanoseconds> time_due_at_;
  std::size_t running_ = 0;  // queries of this round
  bool has_rounds_ = false;
  bool wants_sweep_ = false;
  bool is_closed_ = false;
  Signal changed_;
  Signal ran_;
  QueryRunner runner_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
