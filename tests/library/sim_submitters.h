// Replicas that listen and forward, and clients, each on a machine of its own in the simulation.
#pragma once

#include <chrono>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/tasks.h"
#include "library/client/querier.h"
#include "library/client/replica_search.h"
#include "library/client/watch_sender.h"
#include "library/replica/replica_start.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/sim/sim_io_threads.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

// One life of a process that submits.
class SimSubmitter {
 public:
  explicit SimSubmitter(SimMachine& machine) : machine_(machine) {}
  virtual ~SimSubmitter() noexcept { machine_.kill_connections(); }

  SimMachine& machine() { return machine_; }

  void submit(const std::string& transaction, Engine::Completion done,
              const SubmissionId* id = nullptr) {
    queue_.submit({as_bytes(transaction), id}, done, SubmitQueue::Full::kPass);
  }
  // The result goes to `results`.
  void submit(const std::string& transaction) {
    submit(transaction, [this](Result<Committed> done) { results.push_back(std::move(done)); });
  }
  // As a Replica does for a number of its user. Then `repeats` gets the mark of the result.
  void submit_as(const SubmissionId& id, const std::string& transaction, bool is_unfit = false) {
    Engine::Completion done = [this](Result<Committed> result) {
      repeats.push_back(result && queue_.tells_repeat);
      results.push_back(std::move(result));
    };
    Submission submission{as_bytes(transaction), &id};
    if (is_unfit) submission.unfit.emplace(ErrorCode::kRefused, "not now");
    queue_.submit(std::move(submission), done, SubmitQueue::Full::kPass);
  }
  // Whether a reader here sees the transaction.
  virtual bool shows(TxId /*txid*/) { return true; }

  std::vector<Result<Committed>> results;
  std::vector<bool> repeats;

 protected:
  SubmitQueue& queue() { return queue_; }
  virtual void pump() = 0;

 private:
  SimMachine& machine_;
  Tasks wakes_;
  SubmitQueue queue_{{}, [this] { wakes_.add(kj::evalLater([this] { pump(); })); }};
};

class SimClient final : public SimSubmitter {
 public:
  // Without a journal the test names the replicas.
  SimClient(SimMachine& machine, const std::optional<JournalUrl>& journal,
            std::chrono::nanoseconds patience = std::chrono::minutes(1))
      : SimClient(machine, machine.seams(), journal, patience) {}
  SimClient(SimMachine& machine, Seams seams, const std::optional<JournalUrl>& journal,
            std::chrono::nanoseconds patience)
      : SimSubmitter(machine),
        seams_(seams),
        lines_(seams, Uuid{}),
        submitter_(seams, queue(), lines_, patience) {
    if (journal) search_ = kj::heap<ReplicaSearch>(seams, *journal, lines_);
  }
  ~SimClient() noexcept override {}

  ReplicaConnections& lines() { return lines_; }
  Task<void> close() { return submitter_.close(); }
  // On the same connections. The first query sets the patience.
  void ask(Query query, std::chrono::nanoseconds patience = std::chrono::minutes(1)) {
    if (querier_.get() == nullptr) querier_ = kj::heap<Querier>(seams_, lines_, patience);
    querier_->ask({std::move(query)});
  }
  void call(const std::string& message, QueryCompletion done, const std::string& caller = "") {
    if (caller_.get() == nullptr)
      caller_ = kj::heap<Querier>(seams_, lines_, std::chrono::minutes(1), true);
    caller_->ask({{message, Latest(), std::move(done), true, caller}});
  }
  ChangeSource& changes() {
    if (watch_sender_.get() == nullptr)
      watch_sender_ = kj::heap<WatchSender>(seams_, lines_, std::chrono::seconds(20));
    return *watch_sender_;
  }

 private:
  void pump() override { submitter_.pump(); }

  Seams seams_;
  ReplicaConnections lines_;
  Submitter submitter_;
  kj::Own<Querier> querier_;
  kj::Own<Querier> caller_;
  kj::Own<WatchSender> watch_sender_;
  kj::Own<ReplicaSearch> search_;
};

// The watches of a process with one thread. Its source must outlive it.
class SimWatches {
 public:
  SimWatches(Clock& clock, ChangeSource& source)
      : watches_(
            clock,
            [this](std::function<void()> work) { posts_.add(kj::evalLater(std::move(work))); },
            [&source] { return &source; }) {}
  ~SimWatches() {
    kept.clear();
    watches_.close();
  }

  void add(const std::string& question, QueryCompletion on_answer, SeenAnswer seen = {}) {
    kept.push_back(watches_.start(as_bytes(question), std::move(on_answer), seen));
  }

  std::vector<QueryWatch> kept;

 private:
  Tasks posts_;
  Watches watches_;
};

// A client that only queries.
class SimReader {
 public:
  // Without a journal the test names the replicas.
  SimReader(Seams seams, const std::optional<JournalUrl>& journal,
            std::chrono::nanoseconds patience = std::chrono::minutes(1))
      : lines_(seams, Uuid{}), querier_(seams, lines_, patience) {
    if (journal) search_ = kj::heap<ReplicaSearch>(seams, *journal, lines_);
  }
  ~SimReader() noexcept {}

  ReplicaConnections& lines() { return lines_; }
  void ask(Query query) { querier_.ask({std::move(query)}); }

 private:
  ReplicaConnections lines_;
  Querier querier_;
  kj::Own<ReplicaSearch> search_;
};

// It listens at NAME:7000, forwards, and stands in elections.
class SimServer final : public SimSubmitter {
 public:
  SimServer(SimMachine& machine, JournalUrl journal)
      : SimSubmitter(machine), journal_(std::move(journal)) {
    options.segment_bytes_max = 64u << 10;
    options.disk_reserve_bytes = 0;
    options.checkpoint_interval = std::chrono::milliseconds(0);
    options.image_chunk_bytes = 4096;
    options.quorum_patience = std::chrono::seconds(3);
    options.writer_name = machine.name();
    roles.listen = machine.name() + ":7000";
    roles.forward = true;
    // The rules hold with any number of threads, so ctest runs their tests a second time.
    if (const char* threads = std::getenv("VARVE_TEST_IO_THREADS"))
      roles.io_threads = std::stoul(threads);
    if (!machine.disk().exists("/rm")) machine.disk().add_directory("/rm");
  }
  ~SimServer() noexcept override {}

  // These are read by start().
  Options options{.create_if_missing = true};
  ReplicaOptions roles;
  LedgerMachine ledger;
  StateMachine* program = &ledger;
  SharedWithHttp* http = nullptr;

  Task<Result<void>> start() {
    RoleEvents events;
    events.active = [](Epoch, const std::shared_ptr<const ReignHold>&) {};
    events.standby = [](const Error&, const RoleEvents::Stopped& stopped) { stopped(); };
    ReplicaParts parts{options, roles,      journal_, "/rm/images",
                       queue(), published_, *program, std::move(events)};
    parts.host.http = http;
    if (roles.io_threads > 0U) parts.io = &io_.emplace(machine().seams(), *roles.io_threads);
    CO_ASSIGN_OR_RETURN(started_, co_await start_standby(machine().seams(), parts));
    co_return ok();
  }
  bool runs() const { return started_.replica != nullptr; }
  ServingReplica& replica() { return *started_.replica; }
  void ask(Query query) { started_.replica->query({std::move(query)}); }
  kj::Promise<void> set_roles(PeerRoles names) {
    return started_.replica->set_roles(std::move(names));
  }
  // Precondition: roles.io_threads is above 0.
  SimIoThreads& io_threads() { return io_.value(); }
  bool leads() { return runs() && replica().core().reign().has_value(); }
  bool shows(TxId txid) override { return published_.newest().txid() >= txid; }

 private:
  void pump() override { started_.replica->pump(); }

  const JournalUrl journal_;
  PublishedView published_;
  std::optional<SimIoThreads> io_;
  StartedReplica started_;
};

}  // namespace varve
