#include "library/api/liveness.h"

#include <fmt/format.h>
#include <pthread.h>

#include <condition_variable>
#include <new>
#include <tuple>
#include <utility>

#include "base/loop/loop_thread.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "journal/kinds/replica_survey.h"
#include "library/replica/restart_turn.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kLivenessLook{1};

}  // namespace

// Reads the list of replicas as `varve ha status` does. The replica's own loop may hang.
class Liveness::Survey {
 public:
  // Null: the system refuses a thread, or the certificates cannot be read now.
  static std::unique_ptr<Survey> start(const Settings& settings, const JournalUrl& journal) {
    LoopThread::Options options{.name = "varve-survey", .seams = {}, .tls = settings.tls};
    options.seams.starts_without_threads = true;
    options.seams.longest_spin = std::chrono::nanoseconds(0);
    options.seams.stores = settings.stores;
    Result<std::unique_ptr<LoopThread>> loop = LoopThread::start(std::move(options));
    return loop ? std::make_unique<Survey>(std::move(*loop), journal) : nullptr;
  }

  Survey(std::unique_ptr<LoopThread> loop, const JournalUrl& journal) : loop_(std::move(loop)) {
    loop_->post([this, journal] { survey_ = survey_replicas(loop_->seams(), journal); });
  }
  ~Survey() noexcept {
    loop_->post([this] { survey_ = nullptr; });
  }
  KJ_DISALLOW_COPY(Survey);

  // Does not wait, so the findings are those of the call before. nullopt: none were complete yet.
  std::optional<ReplicaFindings> findings() {
    loop_->post([this] {
      const std::scoped_lock lock(mutex_);
      if (found_ || survey_->has_heard_all()) found_ = survey_->findings();
    });
    const std::scoped_lock lock(mutex_);
    return found_;
  }

 private:
  std::mutex mutex_;
  std::optional<ReplicaFindings> found_;  // under mutex_
  kj::Own<ReplicaSurvey> survey_;         // the loop's
  std::unique_ptr<LoopThread> loop_;      // destroyed first
};

Liveness::Liveness() = default;
Liveness::~Liveness() = default;

Result<void> Liveness::start(Settings settings, std::function<LivenessFindings()> look) {
  settings_ = std::move(settings);
  look_ = std::move(look);
  notifier_ = ServiceNotifier::of_watchdog();
  return start_thread(
      [this] { thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); }); });
}

void Liveness::stop() {
  thread_ = {};
  survey_ = nullptr;
}

std::string Liveness::hang() const {
  const std::scoped_lock lock(mutex_);
  return hang_;
}

std::string Liveness::why_restart() const {
  const std::scoped_lock lock(mutex_);
  return needs_restart_ ? "restart this process: " + hang_ : "";
}

void Liveness::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "varve-liveness");
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  while (!never.wait_for(lock, stop, kLivenessLook, [&stop] { return stop.stop_requested(); })) {
    try {
      judge(look_());
      const std::string why = why_restart();
      // systemd restarts a process that sends nothing, so a lost message needs no handling.
      std::ignore = why.empty() ? notifier_.alive() : notifier_.needs_restart(why);
    } catch (const std::bad_alloc&) {
      continue;  // a moment without memory must not end the process
    }
  }
}

void Liveness::judge(const LivenessFindings& signs) {
  using std::chrono::seconds;
  node_hangs_for_ = signs.node_hang.empty() ? seconds(0) : node_hangs_for_ + kLivenessLook;
  replica_hangs_for_ = signs.replica_hang.empty() ? seconds(0) : replica_hangs_for_ + kLivenessLook;
  const bool replica_hangs = 2 * replica_hangs_for_ >= settings_.hang_time;
  // Such a node does not vote, so its restart costs the journal nothing.
  if (node_hangs_for_ >= settings_.hang_time)
    publish(signs.node_hang, true);
  else if (replica_hangs)
    publish(signs.replica_hang, has_turn(signs));
  else
    publish(2 * node_hangs_for_ >= settings_.hang_time ? signs.node_hang : "", false);
  if (!replica_hangs) survey_ = nullptr;
}

bool Liveness::has_turn(const LivenessFindings& signs) {
  if (!settings_.journal) return replica_hangs_for_ >= settings_.hang_time;
  if (survey_ == nullptr) survey_ = Survey::start(settings_, *settings_.journal);
  const std::optional<ReplicaFindings> found = survey_ ? survey_->findings() : std::nullopt;
  const HungHost host{settings_.replica_name, signs.node_addresses, replica_hangs_for_,
                      settings_.hang_time};
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return found &&
         has_turn_to_restart(host, *found,
                             static_cast<std::uint64_t>(wall / std::chrono::microseconds(1)));
}

void Liveness::publish(const std::string& hang, bool needs_restart) {
  std::unique_lock lock(mutex_);
  const bool has_hung = !std::exchange(hang_, hang).empty();
  const bool has_needed_restart = std::exchange(needs_restart_, needs_restart);
  lock.unlock();
  if (needs_restart && !has_needed_restart)
    settings_.log(LogLevel::kError, "/healthz fails, because only a restart can help: " + hang);
  else if (!hang.empty() && !has_hung)
    settings_.log(LogLevel::kWarning,
                  fmt::format("this process hangs: {}; if that lasts, /healthz fails when it is "
                              "this host's turn to restart (docs/operating/failures.md)",
                              hang));
  else if (hang.empty() && has_hung)
    settings_.log(LogLevel::kInfo, "this process hangs no more");
}

}  // namespace varve
