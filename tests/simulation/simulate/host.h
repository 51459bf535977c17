// The processes of the user's program: replicas, which start as Replica::start() does, and clients.
// They report all that they submit and hear to the history.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "library/port/port_load.h"
#include "library/query/query_inbox.h"
#include "tests/simulation/simulate/process.h"
#include "tests/simulation/simulate/tally.h"
#include "varve/replica.h"

namespace varve {
class ServingReplica;
class ReplicaCore;
class ChangeSource;
class SimClient;
class SimReader;
}  // namespace varve

namespace varve::sim {

// What one start of a replica gets. Features change it, and may do so differently for each start.
struct Launch {
  std::string host;
  Options options;
  ReplicaOptions roles;
  std::unique_ptr<Tally> state;
  // Each begins when the replica runs, and ends with it.
  std::vector<std::function<Task<void>(Seams)>> tasks;
};

class Sender : public Process {
 public:
  using Process::Process;

  // It is awake, and its transactions have a way into the log.
  virtual bool may_submit() const = 0;
  // Precondition of both: it runs.
  void submit(Fitness fitness = Fitness::kFit, std::size_t padding = 0,
              const std::function<void()>& when_acknowledged = nullptr);
  bool has_heard_all() const;
  // Precondition of these: it runs. The history hears nothing of enqueue().
  virtual void enqueue(const std::string& transaction, Engine::Completion done) = 0;
  virtual void ask(Query query) = 0;
  virtual ChangeSource& changes() = 0;

  // The last answer of its watch, while that runs.
  std::weak_ptr<std::optional<Answer>> watched;

 protected:
  // `patient`: it sends each transaction again until it has an answer.
  void begin_life(bool patient);
  void lose_patience() { patient_ = false; }
  virtual void check_acknowledged(TxId /*txid*/) {}

 private:
  void hear(History::Id id, Fitness fitness, Time submitted_at, const Result<Committed>& result);

  std::size_t submitter_ = 0;
  bool patient_ = false;
  Time heard_of_full_disk_at_{-1};
};

class Host final : public Sender {
 public:
  Host(Stage& stage, const std::string& name);
  ~Host() noexcept override;

  std::string images() const;
  // As a Service does, it keeps its images in the directory of that node. Null: on its own disk.
  void live_with(Process* node);
  // Ends the process, and empties its image directory.
  void lose_images();
  // It has started without a fault with this image directory, so nothing kept it from noting that.
  bool knows_its_journal() const { return followed_in_ == disk_owner().name() + images(); }
  // Starts again, with the wrong address that `mislead` sets. That start must fail.
  using Mislead = std::function<Task<void>(Seams, Launch&)>;
  void start_misled(Mislead mislead);
  std::optional<Epoch> reign() const;
  bool leads() const { return reign().has_value(); }
  bool holds() const;
  bool may_submit() const override;

  // --- Precondition of these: it runs. ---
  ReplicaCore& core() const;
  Status status() const;
  Tally& state() const;
  // The newest view, unless an earlier call has returned it.
  std::optional<View> new_view();
  void enqueue(const std::string& transaction, Engine::Completion done) override;
  void ask(Query query) override;
  ChangeSource& changes() override;
  std::size_t watches_of_connection_max() const;
  // Asks it to lead, unless it has not answered the last such call.
  void lead();
  bool is_asked_to_lead() const;
  void submit_numbered(const SubmissionId& id, const std::string& transaction,
                       Engine::Completion done);
  // As Reign::submit() does, for one of the terms of this life. That term may be long over.
  void submit_in_a_term();
  // Begins to close as a program does that is told to end.
  void close();
  bool is_closed() const;

  void let_standby_block(bool blocks);

  SharedWithHttp http{.descriptors = {.most = 100'000}};  // the seed plays that port

 private:
  struct Life;

  Task<Result<void>> open() override;
  void drop() override;
  void check_acknowledged(TxId txid) override;
  void begin_backup();
  Task<void> stand();
  Task<void> end();

  bool standby_blocks_ = false;
  std::string followed_in_;  // the disk and the image directory
  Mislead mislead_;
  std::unique_ptr<Life> life_;
};

class Client final : public Sender {
 public:
  Client(Stage& stage, const std::string& name);
  ~Client() noexcept override;

  bool may_submit() const override { return is_awake(); }
  void enqueue(const std::string& transaction, Engine::Completion done) override;
  void ask(Query query) override;
  ChangeSource& changes() override;

 private:
  Task<Result<void>> open() override;
  void drop() override;

  std::unique_ptr<SimClient> client_;
  std::unique_ptr<SimReader> reader_;  // since its first query
};

// How long a submitter waits for an answer: mostly for ever.
std::chrono::milliseconds draw_patience(Stage& stage);
// Where the replicas listen, if the journal does not know it.
std::vector<std::string> replicas_to_name(Stage& stage);
std::string listen_address(const std::string& host);

}  // namespace varve::sim
