// The client's side of a program that has several replicas.
//
//   varve::ClientOptions options;
//   options.journal = "quorum://h1:8485,h2:8485,h3:8485/rm1";
//   auto client = varve::Client::open(options);
//   varve::Result<varve::Committed> done = (*client)->submit(transaction);
//
// It asks the journal for the replicas, which listen for submissions (ReplicaOptions::listen), and
// sends to the one that leads. As soon as another one leads, it sends all that has no answer to
// that one. Each transaction takes effect once, in the order of submission:
// docs/programming/clients.md.
//
// A client keeps one connection to each replica, for transactions and queries. It has its own
// thread "varve-client", so a completion that blocks delays no other client. From the ninth client
// on, the soft limit of open files grows by five for that thread.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "varve/engine.h"
#include "varve/log_sink.h"
#include "varve/query.h"
#include "varve/record_page.h"
#include "varve/store.h"
#include "varve/tls_files.h"

namespace varve {

class MessageBytes;

struct ClientOptions {
  std::string journal;  // of the resource manager; not a file:// journal
  // The journal nodes need "status:NAME" in their `readers`. The replicas need the name in
  // `writers` for submit(), and in `readers` for query().
  TlsFiles tls;

  std::chrono::milliseconds patience{60'000};  // for one transaction, 1 ms .. 24 h
  LogSink log;                                 // empty: nothing is logged
  StoreOpener stores;                          // as Options::stores

  // host:port of replicas. With these `journal` may be empty, or shared: without ?elect=yes.
  std::vector<std::string> replicas;
  // Of transactions without an answer. Above it submit() blocks.
  std::uint64_t queue_bytes_max = 8ull << 20;
  // The clients of a process that set this share eight threads, which saves descriptors and time.
  // Their completions must not block, wait for a client, or destroy one. Other clients share them
  // too when a thread for each would take two fifths of the hard limit of open files.
  bool share_thread = false;

  // The journal and the certificates of a profile, such as `varve cluster init` writes.
  // kInvalidArgument names the line; kIo: the file cannot be read.
  static Result<ClientOptions> read(const std::string& profile);
};

// How long the caller waits for one transaction.
struct Within {
  std::chrono::milliseconds time;  // 1 ms .. 24 h
};

class Client {
 public:
  // Waits for no node. kInvalidArgument: an option is wrong; kIo: the certificates cannot be read.
  static Result<std::unique_ptr<Client>> open(ClientOptions options);
  // With the options of ClientOptions::read().
  static Result<std::unique_ptr<Client>> from_profile(const std::string& profile);
  // Waits up to 5 s for the answers to transactions, and calls every completion. Not in a
  // completion.
  virtual ~Client() = default;

  // Returns when the transaction has taken effect, once. Any thread, but not in a completion.
  // Errors: kRefused, kTooLarge: the replica has refused this transaction alone. kOutcomeUnknown:
  // the patience is over, and the transaction may still take effect. kBusy, kPermission, kClosed:
  // it was not sent. kNoSpace: the journal has been full for some seconds, and it had no effect.
  // kExpired, kOutOfOrder: see varve/submission.h. After all but the first two, the transactions
  // behind it fail too, as Engine::submit() says.
  Result<Committed> submit(Bytes transaction) { return send_and_wait({transaction}); }

  // The replica that leads. kBusy: none does within the patience.
  virtual Result<std::string> active_address() = 0;

  // The same as submit() above, without waiting. Any thread. It copies `transaction`. Completions
  // come in the order of submission, on the thread "varve-client", and must not throw. At most 64
  // transactions are under way, and the others wait in a queue.
  void submit(Bytes transaction, Engine::Completion done) { send({transaction}, done); }

  // With a deadline. When it has passed, the result is kOutcomeUnknown, at once and out of order.
  // The transaction keeps its place and may still take effect, so those behind it go on. These two
  // do not wait for room in the queue: they fail with kBusy.
  Result<Committed> submit(Bytes transaction, Within deadline) {
    return send_and_wait({.transaction = transaction, .deadline = deadline});
  }
  void submit(Bytes transaction, Within deadline, Engine::Completion done) {
    send({.transaction = transaction, .deadline = deadline}, done);
  }

  // As submit() with a completion, but where the queue is full it returns false at once, without
  // calling `done`.
  bool try_submit(Bytes transaction, Engine::Completion done) {
    return send({.transaction = transaction, .may_block = false}, done);
  }

  // Lets StateMachine::query() answer at any fit replica, and returns the answer. It asks again
  // elsewhere until the patience is over. Any thread, but not in a completion.
  // Errors: kRefused, kTooLarge: this query has failed alone. kBusy: no replica has answered within
  // the patience. kPermission: see `readers`.
  Result<Answer> query(Bytes question, Freshness wanted = Latest{});
  // The same without waiting. It copies `question`, and never blocks: when the questions without an
  // answer fill queue_bytes_max, it fails with kBusy. Completions come in any order, on the thread
  // "varve-client".
  virtual void query(Bytes question, Freshness wanted, QueryCompletion done) = 0;
  // StateMachine::query_schema() of a replica. The errors are those of query().
  virtual Result<SchemaInfo> query_schema() = 0;

  // As the three functions for queries, for the Calls of the leader (varve/calls.h). A call is not
  // logged, and needs the right of a writer. It is sent again after a failover, so it may run
  // twice.
  Result<Answer> call_leader(Bytes message);
  virtual void call_leader(Bytes message, QueryCompletion done) = 0;
  virtual Result<SchemaInfo> call_schema() = 0;

  // StateMachine::schema() of the leader. It needs the right of a writer, and not that to read the
  // log.
  virtual Result<SchemaInfo> transaction_schema() = 0;

  // See varve/watch.h. With `seen` the first answer is one that differs from that.
  virtual QueryWatch watch_query(Bytes question, QueryCompletion on_answer,
                                 SeenAnswer seen = {}) = 0;

  // These three read any RecordState or MapState, at any replica: varve/record_page.h. They wait,
  // and need the permission to read the log. The errors are those of query(), and
  // kInvalidArgument: the map or the key does not fit the state; kForeign: the journal was
  // restored.
  Result<MapList> list_maps();
  // `key` is a text such as "17", "worker1" or "7/2", or a list in JSON such as ["a/b",2].
  Result<FoundRecord> get_record(const std::string& map, const std::string& key,
                                 RecordForm form = RecordForm::kBytes, Freshness wanted = Latest{});
  Result<RecordPage> list_records(const PageRequest& request);

 protected:
  // One call of submit() or try_submit().
  struct Sending {
    Bytes transaction;
    std::optional<Within> deadline{};
    bool may_block = true;  // while the queue is full
  };
  // False: the queue is full, `may_block` is not set, and `done` is not called.
  virtual bool send(const Sending& sending, Engine::Completion& done) = 0;
  // Fails on the thread of the completions, because that thread would wait for itself.
  virtual Result<void> check_may_wait() const = 0;
  // As query(), for a question that Varve itself answers. By default it fails with kRefused.
  virtual void read_state(Bytes question, Freshness wanted, QueryCompletion done);

 private:
  friend void read_state_at(Client& client, Bytes question, Freshness wanted,
                            QueryCompletion done) {
    client.read_state(question, wanted, std::move(done));
  }

  Result<Committed> send_and_wait(const Sending& sending);
  Result<Answer> read_state_and_wait(const std::string& question, Freshness wanted);
};

}  // namespace varve
