#include "tests/simulation/simulate/host.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/backup/running_backup.h"
#include "library/replica/options.h"
#include "library/replica/replica_start.h"
#include "library/server/admission.h"
#include "tests/library/sim_submitters.h"
#include "tests/simulation/simulate/stage.h"
#include "tests/support/sim/sim_io_threads.h"
#include "tests/support/wiped_directory.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kForEver = 1h;

Launch launch_of(Stage& stage, Host& host) {
  Launch launch;
  launch.host = host.name();
  launch.state = std::make_unique<Program>(stage, host);
  launch.roles.name = host.name();
  Options& options = launch.options;
  options.journal = stage.site->address();
  options.arbiter = stage.site->arbiter();
  options.image_directory = host.images();
  options.writer_name = host.name();
  options.build = stage.programs.build_name_of(host.name());
  options.store_lease = stage.lease;
  // A note in a shared directory takes several syncs.
  if (stage.site->has(kFileServer))
    options.store_lease =
        std::max(stage.lease, std::chrono::ceil<std::chrono::milliseconds>(20 * stage.sync));
  options.quorum_patience =
      std::chrono::ceil<std::chrono::milliseconds>(3s + 2 * stage.busy_time());
  options.segment_bytes_max = stage.segment_bytes();
  options.prepared_segments = 1 + static_cast<std::uint32_t>(stage.random().below(2));
  options.disk_reserve_bytes = 0;
  options.image_chunk_bytes = 4096;
  options.create_if_missing = !stage.journal_is_coming;
  if (stage.journal_is_coming) launch.roles.start_patience = kForEver;
  for (const Feature& feature : features())
    if (feature.configure != nullptr && stage.has(feature.name)) feature.configure(stage, launch);
  if (stage.trial_options) stage.trial_options(options);
  return launch;
}

}  // namespace

std::chrono::milliseconds draw_patience(Stage& stage) {
  if (!stage.random().percent(25)) return kForEver;
  return std::chrono::ceil<std::chrono::milliseconds>(20ms + stage.busy_time() + stage.up_to(3s));
}

std::string listen_address(const std::string& host) {
  return host + ":7000";
}

std::vector<std::string> replicas_to_name(Stage& stage) {
  std::vector<std::string> addresses;
  if (!stage.site->has(kElections))
    for (const Host* host : stage.hosts()) addresses.push_back(listen_address(host->name()));
  return addresses;
}

// --- Sender ---

void Sender::begin_life(bool patient) {
  submitter_ = stage().history.new_submitter();
  patient_ = patient;
}

void Sender::submit(Fitness fitness, std::size_t padding,
                    const std::function<void()>& when_acknowledged) {
  const History::Submitted submitted = stage().history.submit(submitter_, fitness, padding);
  if (stage().traces()) stage().say(fmt::format("{} submits #{}", name(), submitted.id));
  enqueue(bytes_in_log(submitted.text), [this, id = submitted.id, fitness, now = stage().now(),
                                         when_acknowledged](const Result<Committed>& result) {
    hear(id, fitness, now, result);
    if (result && when_acknowledged) when_acknowledged();
  });
}

void Sender::hear(History::Id id, Fitness fitness, Time submitted_at,
                  const Result<Committed>& result) {
  if (stage().traces())
    stage().say(
        fmt::format("{} hears of #{}: {}", name(), id,
                    result ? fmt::format("txid {}", result->txid.value) : result.error().text()));
  stage().history.told(id, result);
  if (result) return check_acknowledged(result->txid);
  const ErrorCode code = result.error().code();
  stage().count(fmt::format("transactions that failed: {}", to_string(code)));
  const bool is_its_own_fault = code == ErrorCode::kRefused || code == ErrorCode::kTooLarge;
  // Rule U13: a client hears of a disk that stays full, and its later transactions fail with it.
  if (code == ErrorCode::kNoSpace) {
    if (stage().full_until >= submitted_at) heard_of_full_disk_at_ = stage().now();
    if (heard_of_full_disk_at_ == stage().now()) return;
  }
  if (patient_ && !(is_its_own_fault && fitness != Fitness::kFit))
    stage().judge.broken(
        fmt::format("transaction #{} has failed for no reason: {}", id, result.error().text()));
}

bool Sender::has_heard_all() const {
  return stage().history.has_told_all(submitter_);
}

// --- Host ---

namespace {

// Now and then one is busy for seconds.
class LateWorkers final : public Workers {
 public:
  LateWorkers(Stage& stage, Clock& clock) : stage_(stage), clock_(clock) {}

  unsigned count() const override { return 2; }
  kj::Promise<void> run(std::function<void()> work) override {
    return clock_.after(stage_.up_to(stage_.random().percent(5) ? 2s : 1ms))
        .then([work = std::move(work)] { work(); });
  }

 private:
  Stage& stage_;
  Clock& clock_;
};

}  // namespace

struct Host::Life {
  explicit Life(Launch its_launch)
      : launch(std::move(its_launch)), queue(queue_options(launch.options), [this] {
          wakes.add(kj::evalLater([this] { started.replica->pump(); }));
        }) {}
  ~Life() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Launch launch;
  std::optional<SimIoThreads> io_threads;
  Tasks wakes;
  SubmitQueue queue;
  PublishedView published;
  std::weak_ptr<const StateView> seen;    // by new_view()
  std::shared_ptr<const ReignHold> hold;  // of its last reign
  std::vector<Epoch> terms;
  RoleEvents::Stopped stopped;  // while its standby() blocks
  bool asked_to_lead = false;
  bool closing = false;
  bool closed = false;
  std::optional<LateWorkers> query_workers;
  StartedReplica started;
  std::unique_ptr<RunningBackup> backup;
};

Host::Host(Stage& stage, const std::string& name) : Sender(stage, name) {}

Host::~Host() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

std::string Host::images() const {
  if (&disk_owner() != this) return fmt::format("{}/{}", Node::kDirectory, kImagesOfService);
  const Site& site = *stage().site;
  if (site.is_file() && !site.has_images_apart) return site.folder() + "/images";
  return fmt::format("/{}/{}", name(), stage().image_folder);
}

void Host::live_with(Process* node) {
  Process& owner = node == nullptr ? *this : *node;
  if (&owner == &disk_owner()) return;
  use_disk_of(owner);
  followed_in_.clear();
}

void Host::lose_images() {
  kill();
  disk().add_directory(images());
  disk().settle();
  wipe_directory(disk(), images());
  followed_in_.clear();
}

void Host::start_misled(Mislead mislead) {
  kill();
  mislead_ = std::move(mislead);
  start();
}

Task<Result<void>> Host::open() {
  life_ = std::make_unique<Life>(launch_of(stage(), *this));
  Launch& launch = life_->launch;
  begin_life(launch.roles.forward && launch.roles.forward_patience == kForEver);
  const Mislead mislead = std::exchange(mislead_, nullptr);
  if (mislead) co_await mislead(seams(), launch);
  const JournalUrl url = parse_journal_url(launch.options.journal).value();
  RoleEvents events;
  events.active = [this](Epoch epoch, std::shared_ptr<const ReignHold> hold) {
    stage().say(fmt::format("{} leads in epoch {}", name(), epoch.value));
    stage().history.began_reign(name(), epoch, state().mark());
    // Protocol R52.
    if (life_->stopped) stage().judge.broken(name() + " leads, and its standby() has not returned");
    life_->hold = std::move(hold);
    life_->terms.push_back(epoch);
  };
  events.standby = [this](const Error& why, RoleEvents::Stopped stopped) {
    stage().say(fmt::format("{} leads no more: {}", name(), why.text()));
    life_->stopped = std::move(stopped);
    let_standby_block(standby_blocks_);
  };
  ReplicaParts parts{launch.options, launch.roles,     url,           images(),
                     life_->queue,   life_->published, *launch.state, events};
  parts.host.http = &http;
  parts.host.has_node = &disk_owner() != this;
  if (launch.roles.io_threads > 0U) {
    parts.io = &life_->io_threads.emplace(seams(), *launch.roles.io_threads);
    life_->io_threads->on_loop = static_cast<unsigned>(stage().random().below(2));
  }
  parts.query_workers = &life_->query_workers.emplace(stage(), seams().clock);
  Result<StartedReplica> started = co_await start_standby(seams(), parts);
  if (mislead && !started) {
    stage().count("wrong addresses that are refused");
    co_return fail(ErrorCode::kRefused, started.error().text());
  }
  CO_ASSIGN_OR_RETURN(life_->started, kj::mv(started));
  if (mislead)
    stage().judge.broken(fmt::format("{} has followed a journal, and starts on another one at {}",
                                     name(), launch.options.journal));
  if (stage().is_calm_since(started_at())) followed_in_ = disk_owner().name() + images();
  if (!launch.options.backup.empty()) begin_backup();
  for (const auto& task : launch.tasks) call(task(seams()));
  co_return ok();
}

// In a real replica it has a thread of its own.
void Host::begin_backup() {
  const Options& options = life_->launch.options;
  const BackupPlan plan{stage().site->url(),
                        images(),
                        parse_backup_address(options.backup).value(),
                        options.backup_interval,
                        options.backup_images_kept.value_or(0),
                        options.backup_history};
  life_->backup = std::make_unique<RunningBackup>(
      seams(), plan, [this, address = options.backup](const BackupState& backup) {
        TxId& promised = stage().backups[address];
        promised = std::max(promised, backup.status.txid);
      });
  call(life_->backup->keep([this] { return leads(); }));
}

void Host::drop() {
  life_ = nullptr;
}

ReplicaCore& Host::core() const {
  return life_->started.replica->core();
}

Status Host::status() const {
  Status status = life_->started.replica->status();
  if (life_->backup) status.backup = life_->backup->status();
  return status;
}

void Host::ask(Query query) {
  life_->started.replica->query_from_here({std::move(query)});
}

ChangeSource& Host::changes() {
  return life_->started.replica->changes();
}

std::size_t Host::watches_of_connection_max() const {
  return life_->started.replica->watches_of_connection_max;
}

Tally& Host::state() const {
  return *life_->launch.state;
}

std::optional<View> Host::new_view() {
  View view = life_->published.peek();
  if (view.state() == nullptr || view.state() == life_->seen.lock()) return std::nullopt;
  life_->seen = view.state();
  return view;
}

std::optional<Epoch> Host::reign() const {
  return runs() ? core().reign() : std::nullopt;
}

bool Host::holds() const {
  return runs() && life_->hold != nullptr && life_->hold->holds(machine().clock().since_boot());
}

bool Host::may_submit() const {
  return is_awake() && !life_->closing && (life_->launch.roles.forward || leads());
}

void Host::enqueue(const std::string& transaction, Engine::Completion done) {
  life_->queue.submit(checked(state(), life_->queue, {as_bytes(transaction)}), done,
                      SubmitQueue::Full::kPass);
}

void Host::submit_numbered(const SubmissionId& id, const std::string& transaction,
                           Engine::Completion done) {
  life_->queue.submit({as_bytes(transaction), &id}, done, SubmitQueue::Full::kPass);
}

void Host::submit_in_a_term() {
  if (life_->terms.empty() || life_->closing) return;
  Stage& at = stage();
  const Epoch term = at.random().percent(60) ? life_->terms.back() : at.one_of(life_->terms);
  const History::Submitted own = at.history.submit(at.history.new_submitter(), Fitness::kFit, 0);
  at.history.bind(own.id, term);
  at.say(fmt::format("{} submits #{} in epoch {}", name(), own.id, term.value));
  if (reign() != term)
    at.count(leads() ? "writes of an old term at a leader" : "writes of an old term");
  Engine::Completion done = [&at, id = own.id](const Result<Committed>& result) {
    if (result) at.count("writes in their term");
    at.history.told(id, result);
  };
  life_->started.replica->leader_queue().submit({as_bytes(own.text), nullptr, term}, done,
                                                SubmitQueue::Full::kPass);
}

// Rule U9.
void Host::check_acknowledged(TxId txid) {
  if (!life_->launch.roles.forward || life_->closing) return;
  // While the state is being replaced, Replica::view() waits for the next view.
  if (const View view = life_->published.newest(); view.state() != nullptr && view.txid() < txid)
    stage().judge.broken(fmt::format("the view of {} lacks its own txid {}", name(), txid.value));
}

void Host::let_standby_block(bool blocks) {
  standby_blocks_ = blocks;
  if (!blocks && life_ && life_->stopped) std::exchange(life_->stopped, nullptr)();
}

void Host::lead() {
  if (!life_->closing && !std::exchange(life_->asked_to_lead, true)) call(stand());
}

bool Host::is_asked_to_lead() const {
  return life_->asked_to_lead;
}

Task<void> Host::stand() {
  stage().say(name() + " is told to lead");
  const Result<Epoch> reign = co_await core().lead();
  life_->asked_to_lead = false;
  if (reign) co_return;
  stage().say(fmt::format("{} does not lead: {}", name(), reign.error().text()));
  met(reign.error());
}

void Host::close() {
  if (!std::exchange(life_->closing, true)) call(end());
}

bool Host::is_closed() const {
  return life_->closed;
}

Task<void> Host::end() {
  lose_patience();
  life_->queue.close(Error(ErrorCode::kClosed, "not submitted: the engine is closing"));
  const Result<void> closed = co_await life_->started.replica->close();
  if (!closed) met(closed.error());
  life_->closed = true;
}

// --- Client ---

Client::Client(Stage& stage, const std::string& name) : Sender(stage, name) {}

Client::~Client() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

Task<Result<void>> Client::open() {
  const std::chrono::milliseconds patience = draw_patience(stage());
  begin_life(patience == kForEver);
  std::optional<JournalUrl> journal;
  if (stage().site->has(kElections)) journal = stage().site->url();
  client_ = std::make_unique<SimClient>(machine(), seams(), journal, patience);
  for (const std::string& address : replicas_to_name(stage())) client_->lines().add(address);
  co_return ok();
}

ChangeSource& Client::changes() {
  return client_->changes();
}

void Client::ask(Query query) {
  if (query.is_call) return client_->call(query.question, std::move(query.done));
  if (!reader_) {
    std::optional<JournalUrl> journal;
    if (stage().site->has(kElections)) journal = stage().site->url();
    reader_ = std::make_unique<SimReader>(seams(), journal, draw_patience(stage()));
    for (const std::string& address : replicas_to_name(stage())) reader_->lines().add(address);
  }
  reader_->ask(std::move(query));
}

void Client::drop() {
  reader_ = nullptr;
  client_ = nullptr;
}

void Client::enqueue(const std::string& transaction, Engine::Completion done) {
  client_->submit(transaction, std::move(done));
}

}  // namespace varve::sim
