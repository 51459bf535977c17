// The public library's Service: a journal node, a replica, and the keeper thread "varve-service".
// The keeper watches the configuration file for changed lists of names, and fetches the replica's
// status for the metrics. A Liveness looks for hangs, and a StopDeadline bounds the stop after a
// signal.
#include "varve/service.h"

#include <fmt/format.h>
#include <pthread.h>
#include <sys/stat.h>

#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <thread>
#include <tuple>
#include <utility>

#include "base/host_port.h"
#include "base/path.h"
#include "base/real/descriptors.h"
#include "base/real/host_name.h"
#include "base/real/peer_user.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "fsimage/image_names.h"
#include "journal/kinds/journal_kind.h"
#include "library/api/hosted_node.h"
#include "library/api/liveness.h"
#include "library/api/loop_replica.h"
#include "library/api/service_options.h"
#include "library/api/stop_deadline.h"
#include "library/api/stop_signals.h"
#include "library/config/file_watch.h"
#include "library/config/option_table.h"
#include "library/http/api_server.h"
#include "library/http/program_gauges.h"
#include "library/http/replica_pages.h"
#include "library/replica/options.h"
#include "library/state/apply/apply_scope.h"
#include "store/store_address.h"

namespace varve {
namespace {

// The label that the nodes and `varve ha status --metrics` give to the journal.
std::string journal_label(const std::string& address) {
  const Result<JournalUrl> url = parse_journal_url(address);
  if (!url) return address;  // a journal in memory
  const KindTraits traits = kind_of(*url).traits();
  if (traits.has_nodes) return url->name;
  return to_string(traits.has_files ? directory_address(url->path) : url->store);
}

constexpr std::chrono::milliseconds kLastNodeStopMax{1000};

class WholeService final : public Service {
 public:
  explicit WholeService(ServiceOptions options)
      : options_(std::move(options)),
        file_(options_.engine.tls.any() ? options_.file : ""),
        names_(ServiceNames::of(options_)) {
    if (!options_.engine.log) options_.engine.log = [](LogLevel, std::string_view) {};
    options_.engine.log = one_line_at_a_time(std::move(options_.engine.log));
  }
  ~WholeService() noexcept override {
    const Result<void> stopped = stop();
    if (!stopped) log(LogLevel::kError, stopped.error().within("stopping").text());
    const std::scoped_lock lock(cutting_);  // cut_short() may still use the node and the replica
  }

  Result<void> open(StateMachine& machine, const std::stop_token& cancel = {}) {
    ASSIGN_OR_RETURN(const KindTraits journal, traits_of_journal(options_.engine.journal));
    // Reading the names fails if the file has no certificate. That is no error here, because the
    // program may have set the certificates itself.
    if (file_.can_be_read_again())
      names_of_file_ = ServiceNames::read(options_.file).value_or(ServiceNames());
    mirror_.watch_applies([&machine] { return ApplyScope::txid_of(machine); });
    mirror_.watch_hangs([this] { return liveness_.hang(); });
    TRY(check_ranges({.service = {.hang_time = options_.hang_time}}));
    TRY(open_pages());
    TRY(check_api());
    // The start of a node may take long, and systemd expects signs of life meanwhile.
    TRY(start_liveness(machine, journal));
    TRY(open_node());
    // The keeper starts first: the replica's start may block until an operator adds its name to the
    // node's lists in the file.
    TRY(start_keeper());
    const bool by_leases = options_.replica.elector == ReplicaOptions::Elector::kLeases;
    const bool leads_alone = by_leases && journal.own_directory;
    TRY(open_replica(machine, leads_alone, cancel));
    if (leads_alone)
      TRY(replica_->lead());
    else if (by_leases && !journal.elects)
      log(LogLevel::kWarning,
          "nobody leads until a program calls lead(): the journal's address "
          "lacks ?elect=yes");
    TRY(serve_api(machine));
    fetch_status();
    is_open_ = true;
    announce();
    return ok();
  }

  Replica& replica() override { return *replica_; }
  EmbeddedNode* node() override { return node_.get(); }
  unsigned http_port() const override { return http_port_; }
  unsigned api_port() const override { return api_port_; }

  Result<void> reload() override {
    Result<void> first = ok();
    const auto note = [&first](const Result<void>& result) {
      if (first) first = result;
    };
    if (node_ && options_.node->tls.any()) note(node_->reload_certificates());
    if (options_.engine.tls.any()) note(replica_->reload_certificates());
    if (file_.can_be_read_again()) note(reload_names());
    return first;
  }

  Result<void> stop() override {
    std::call_once(stopping_, [this] {
      set_under_mutex([this] { ending_ = true; });
      if (keeper_.joinable()) keeper_.join();
      const Result<void> closed = replica_ ? replica_->close() : ok();
      if (const std::scoped_lock lock(naming_); api_) api_->stop();
      const Result<void> node_stopped = node_ ? node_->stop() : ok();
      pages_ = nullptr;
      liveness_.stop();
      set_under_mutex([&] {
        stopped_ = closed ? node_stopped : closed;
        wake_signals();
      });
    });
    return wait();
  }

  Result<void> wait() override {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopped_.has_value(); });
    return *stopped_;
  }

  Result<void> run_until_signal() override {
    {
      const std::scoped_lock lock(mutex_);
      if (stopped_) return *stopped_;
      ASSIGN_OR_RETURN(signals_, StopSignals::take());
    }
    wait_for_stop_signal();
    Result<void> stopped = stop();
    deadline_.reset();  // the program may go on
    return stopped;
  }

  // See cut_stop_short().
  Result<void> cut_short() {
    const std::scoped_lock cutting(cutting_);
    std::unique_lock lock(mutex_);
    if (stopped_) return *stopped_;
    LoopReplica* const replica = replica_.get();
    HostedNode* const node = node_.get();
    lock.unlock();
    Result<void> kept = fail(ErrorCode::kBusy, "the start of the replica hangs");
    if (replica != nullptr) kept = replica->keep_state_before_exit();
    // A node that is not stopped recovers its logs at the next start.
    if (node != nullptr) ends_within(kLastNodeStopMax, [node] { std::ignore = node->stop(); });
    return kept;
  }

  // The start runs on another thread, so that this one can wait for the signals.
  Result<void> run(std::unique_ptr<StopSignals> signals, StateMachine& machine,
                   const WorkBesideService& work) {
    signals_ = std::move(signals);
    if (!work) options_.replica.views_on_demand = true;  // nobody can call Replica::view()
    std::promise<Result<void>> opening;
    std::future<Result<void>> opened = opening.get_future();
    const auto open_and_work = [&](const std::stop_token& cancel) {
      const Result<void> result = open(machine, cancel);
      const bool is_cancelled =
          !result && cancel.stop_requested() && result.error().code() == ErrorCode::kClosed;
      opening.set_value(is_cancelled ? ok() : result);
      if (!result) set_under_mutex([this] { wake_signals(); });
      if (result && work) work(*this, cancel);
    };
    std::jthread starter;
    TRY(start_thread([&] { starter = std::jthread(open_and_work); }));
    wait_for_stop_signal();
    starter.request_stop();
    TRY(opened.get());
    return stop();
  }

 private:
  void wait_for_stop_signal() {
    while (signals_->wait() == StopSignals::Event::kReload) {
      if (!is_open_) {
        log(LogLevel::kInfo, "still starting: changed certificates and names count within 5 s");
        continue;
      }
      const Result<void> reloaded = reload();
      log(reloaded ? LogLevel::kInfo : LogLevel::kError,
          reloaded ? "reloaded" : reloaded.error().within("reloading").text());
    }
    // Restore the old handlers, so that a second signal during the stop has its old effect.
    set_under_mutex([this] { signals_ = nullptr; });
    if (!ends_by_itself_) deadline_.emplace(options_.engine.log, [this] { return cut_short(); });
    log(LogLevel::kInfo, "stopping");
  }

  Result<void> start_liveness(const StateMachine& machine, const KindTraits& journal) {
    Liveness::Settings settings{.hang_time = options_.hang_time,
                                .log = options_.engine.log,
                                .replica_name = options_.replica.name,
                                .tls = options_.engine.tls,
                                .stores = options_.engine.stores};
    if (settings.replica_name.empty()) settings.replica_name = options_.engine.writer_name;
    if (settings.replica_name.empty()) settings.replica_name = host_name();
    if (!journal.own_directory) {
      ASSIGN_OR_RETURN(settings.journal, parse_journal_url(options_.engine.journal));
    }
    return liveness_.start(std::move(settings), [this, &machine] { return look(machine); });
  }

  LivenessFindings look(const StateMachine& machine) {
    std::unique_lock lock(mutex_);
    LoopReplica* const replica = replica_.get();
    HostedNode* const node = node_.get();
    // A restart must not interrupt the last image.
    if (ending_ && replica != nullptr && replica->writes_image()) return {};
    if (ending_) return {.node_hang = "the stop of the service does not end"};
    lock.unlock();
    LivenessFindings signs = node == nullptr ? LivenessFindings() : node->look();
    const TxId applying = ApplyScope::txid_of(machine);
    const bool has_advanced = std::exchange(applying_, applying) != applying;
    if (replica != nullptr) signs.replica_hang = replica->look_for_hang(has_advanced);
    if (applying != TxId() && !has_advanced)
      signs.replica_hang = fmt::format("apply() hangs at transaction {}", applying.value);
    return signs;
  }

  // Precondition: mutex_ is held.
  void wake_signals() {
    ends_by_itself_ = true;
    if (signals_) signals_->wake();
  }

  void log(LogLevel level, const std::string& line) const { options_.engine.log(level, line); }

  template <typename Change>
  void set_under_mutex(Change change) {
    const std::scoped_lock lock(mutex_);
    change();
    changed_.notify_all();
  }

  Result<void> open_pages() {
    if (options_.http.empty()) return ok();
    if (!parse_host_port(options_.http))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("option http is \"{}\"; it must be host:port", options_.http));
    ASSIGN_OR_RETURN(pages_, ReplicaPages::start(options_.http, options_.http_hosts, mirror_,
                                                 why_restart_, options_.engine.log));
    http_port_ = pages_->port();
    return ok();
  }

  Result<void> check_api() {
    if (options_.api.empty()) return ok();
    const std::optional<HostPort> address = parse_host_port(options_.api);
    if (!address ||
        !(options_.engine.tls.any() || options_.replica.allow_insecure || address->is_loopback()))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("option api is \"{}\"; it must be host:port, and on loopback without "
                              "tls or allow_insecure",
                              options_.api));
    // Each port may have 256 connections under any limit of open files.
    std::uint32_t& most = options_.replica.connections_max;
    if (most > 256)
      with_http_.descriptors.most =
          connections_that_fit(2 * most, DescriptorShare::kMainListener, {});
    with_http_.descriptors.most = std::max<std::size_t>(with_http_.descriptors.most, 600);
    most = connections_that_fit(most, DescriptorShare::kMainListener, options_.engine.log);
    return ok();
  }

  // The port opens last, so a balancer sends nothing to a replica that is still starting.
  Result<void> serve_api(const StateMachine& machine) {
    if (options_.api.empty()) return ok();
    std::array<SchemaInfo, 3> schemas;
    replica_->inspect([&] {
      schemas = {schema_of_machine(machine), machine.query_schema(), schema_of_calls(machine)};
    });
    const std::scoped_lock lock(naming_);
    ASSIGN_OR_RETURN(
        api_, ApiServer::start({options_.api, options_.replica.connections_max, options_.engine.log,
                                &with_http_, options_.replica.answer_bytes_max, std::move(schemas),
                                hosts_of_api(), options_.origins},
                               replica_->io_threads(), replica_->entries(), replica_roles()));
    api_port_ = api_->port();
    return ok();
  }

  PageHosts hosts_of_api() const {
    std::vector<std::string> names = options_.http_hosts;
    names.push_back(host_name());
    for (const std::string& address :
         {options_.api, options_.replica.listen, options_.replica.address})
      if (const std::optional<HostPort> parsed = parse_host_port(address))
        names.push_back(parsed->host);
    return PageHosts(std::move(names));
  }

  // Precondition: naming_ is held.
  PeerRoles replica_roles() const {
    // Where journalnode runs the node, only the file has the node's lists.
    const ServiceNames& of_node = options_.node ? names_ : names_of_file_;
    std::vector<std::string> log_readers = of_node.node_readers;
    log_readers.insert(log_readers.end(), of_node.node_writers.begin(), of_node.node_writers.end());
    const bool has_tls = options_.engine.tls.any();
    return {has_tls,
            names_.writers,
            names_.readers,
            {},
            std::move(log_readers),
            user_check_of_port(has_tls, options_.replica.allow_insecure)};
  }

  Result<void> open_node() {
    if (!options_.node) return ok();
    EmbeddedNodeOptions own = *options_.node;
    if (!own.log) own.log = options_.engine.log;
    own.more_metrics = [this, more = own.more_metrics] {
      return mirror_.metrics() + (more ? more() : "");
    };
    const std::string journal =
        parse_journal_url(options_.engine.journal).value_or(JournalUrl()).name;
    const auto look_at_replica = [this, journal] {
      OwnReplica replica = mirror_.look();
      replica.journal = journal;
      replica.found_member_without_copy = lacks_copy_;
      return replica;
    };
    auto started = start_node_beside(std::move(own),
                                     {.replica = look_at_replica, .why_restart = why_restart_});
    if (!started && started.error().code() == ErrorCode::kLocked)
      return fail(ErrorCode::kLocked,
                  started.error().text() +
                      "; if journalnode runs this node, set node = false in [replica]");
    ASSIGN_OR_RETURN(auto node, std::move(started));
    set_under_mutex([&] { node_ = std::move(node); });
    if (http_port_ == 0) http_port_ = node_->http_port();
    return ok();
  }

  Result<void> open_replica(StateMachine& machine, bool leads_alone,
                            const std::stop_token& cancel) {
    // Without a node, nothing else creates the directory `dir` of the configuration. An error is
    // ignored here, because the replica reports it when it opens the images.
    const Path images = options_.engine.image_directory;
    if (!node_ && images.filename() == kImagesOfService)
      ::mkdir(images.parent_path().c_str(), 0700);
    ServiceHooks host{.has_node = node_ != nullptr, .leads_alone = leads_alone};
    if (!options_.api.empty()) host.http = &with_http_;
    host.on_load = [this](const std::string& progress) { mirror_.note_load(progress); };
    if (has_node_without_copy()) host.on_member_without_copy = [this] { lacks_copy_ = true; };
    ASSIGN_OR_RETURN(auto started, LoopReplica::start_with(options_.engine, options_.replica,
                                                           machine, host, cancel));
    const std::scoped_lock lock(naming_);
    set_under_mutex([&] { replica_ = std::move(started); });
    return options_.engine.tls.any() ? give_names() : ok();
  }

  bool has_node_without_copy() const {
    const Result<JournalUrl> url = parse_journal_url(options_.engine.journal);
    return options_.node && url && kind_of(*url).traits().has_nodes &&
           !path_exists(options_.node->directory + "/" + url->name);
  }

  void announce() const {
    const bool is_ready = !lacks_copy_ || !has_node_without_copy();
    std::string text = fmt::format("{}: {}", is_ready ? "ready" : "its node lacks the journal",
                                   options_.engine.tls.any() ? "TLS" : "plain");
    if (node_) text += fmt::format(", node at port {}", node_->port());
    if (replica_->port() != 0) text += fmt::format(", replica at port {}", replica_->port());
    if (http_port_ != 0) text += fmt::format(", pages at port {}", http_port_);
    if (api_port_ != 0) text += fmt::format(", HTTP at port {}", api_port_);
    log(is_ready ? LogLevel::kInfo : LogLevel::kError, text);
  }

  Result<void> start_keeper() {
    if (!replica_is_watched() && !file_.can_be_read_again()) return ok();
    return start_thread([&] { keeper_ = std::thread([this] { keep(); }); });
  }

  void keep() {
    ::pthread_setname_np(::pthread_self(), "varve-service");
    while (true) {
      std::unique_lock lock(mutex_);
      if (changed_.wait_for(lock, FileWatch::kPeriod, [this] { return ending_; })) return;
      const bool has_replica = replica_ != nullptr;
      lock.unlock();
      if (const Result<void> taken = file_.changed() ? reload_names() : ok(); !taken)
        log(LogLevel::kWarning, "the old lists of names stay in use: " + taken.error().text());
      if (has_replica) fetch_status();
    }
  }

  Result<void> reload_names() {
    const std::scoped_lock lock(naming_);
    ASSIGN_OR_RETURN(const ServiceNames of_file, ServiceNames::read(options_.file));
    if (of_file == names_of_file_) return ok();
    names_ = names_.changed(std::exchange(names_of_file_, of_file), of_file);
    TRY(give_names());
    log(LogLevel::kInfo, "the changed lists of names are in use");
    return ok();
  }

  // Passes names_ to the node and the replica. Precondition: naming_ is held.
  Result<void> give_names() {
    if (node_ && options_.node->tls.any())
      TRY(node_->set_names(names_.node_writers, names_.node_readers, names_.node_admins));
    if (api_) api_->set_roles(replica_roles());
    return replica_ ? replica_->set_roles(replica_roles()) : ok();
  }

  void fetch_status() {
    if (!replica_is_watched()) return;
    mirror_.note(replica_->status());
    const NamedHealth own = replica_->health();
    mirror_.note_health(journal_label(options_.engine.journal), own.replica, own.health,
                        own.awaited_contact);
    gauges_.refresh(replica_->entries().queries, options_.gauges, options_.engine.log);
    mirror_.note_requests(replica_->request_counts(), api_metrics() + gauges_.text());
  }
  std::string api_metrics() {
    const std::scoped_lock lock(naming_);
    return api_ ? api_->metrics() : "";
  }
  bool replica_is_watched() const { return http_port_ != 0 || options_.node; }

  ServiceOptions options_;
  FileWatch file_;          // only the keeper calls changed()
  unsigned http_port_ = 0;  // written before the keeper starts

  std::mutex naming_;  // taken before mutex_
  ServiceNames names_;
  ServiceNames names_of_file_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool ending_ = false;
  std::optional<Result<void>> stopped_;
  std::unique_ptr<StopSignals> signals_;  // changed only by the thread that waits for them

  std::mutex cutting_;                    // taken before mutex_
  std::optional<StopDeadline> deadline_;  // it also bounds the destructors of the members below

  Liveness liveness_;
  const std::function<std::string()> why_restart_ = [this] { return liveness_.why_restart(); };
  TxId applying_;  // at the last look of liveness_

  std::atomic<bool> is_open_{false};
  std::atomic<bool> ends_by_itself_{false};  // by stop() or a failed start, and not by a signal
  std::atomic<bool> lacks_copy_{false};
  std::once_flag stopping_;
  ReplicaMirror mirror_;
  ProgramGauges gauges_;
  SharedWithHttp with_http_;
  std::unique_ptr<ReplicaPages> pages_;
  std::unique_ptr<HostedNode> node_;  // set once, under mutex_
  unsigned api_port_ = 0;
  std::unique_ptr<LoopReplica> replica_;  // set once, under both mutexes
  std::unique_ptr<ApiServer> api_;        // set once, under naming_
  std::thread keeper_;
};

}  // namespace

Result<void> cut_stop_short(Service& service) {
  return dynamic_cast<WholeService&>(service).cut_short();
}

Result<void> Service::run_as_main(const std::string& file, detail::SizedState state) {
  ASSIGN_OR_RETURN(auto signals, StopSignals::take());
  ASSIGN_OR_RETURN(ServiceOptions options, ServiceOptions::read(file));
  return WholeService(std::move(options)).run(std::move(signals), state.machine, nullptr);
}

Result<void> Service::run_as_main(ServiceOptions options, detail::SizedState state,
                                  const WorkBesideService& work) {
  ASSIGN_OR_RETURN(auto signals, StopSignals::take());
  return WholeService(std::move(options)).run(std::move(signals), state.machine, work);
}

Result<std::unique_ptr<Service>> Service::start(const std::string& file, detail::SizedState state) {
  ASSIGN_OR_RETURN(ServiceOptions options, ServiceOptions::read(file));
  return start(std::move(options), state);
}

Result<std::unique_ptr<Service>> Service::start(ServiceOptions options, detail::SizedState state) {
  auto service = std::make_unique<WholeService>(std::move(options));
  TRY(service->open(state.machine));
  return service;
}

}  // namespace varve
