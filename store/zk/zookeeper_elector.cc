// The replicas queue up as numbered ephemeral nodes. Each one watches the node before its own, so
// that one end wakes one replica.
#include "varve/zookeeper.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/start_thread.h"
#include "store/zk/zookeeper_names.h"
#include "store/zk/zookeeper_session.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kLookInterval{1000};
constexpr milliseconds kRetry{200};
// Attempts to lead, after which it is another replica's turn.
constexpr int kAttempts = 3;

// ZooKeeper appends ten digits to a name.
std::string_view number_of(std::string_view name) {
  return name.substr(name.size() - std::min<std::size_t>(name.size(), 10));
}

// Tells the own nodes from those of others, also when the answer to a call was lost.
std::string random_name() {
  std::random_device random;
  std::string name = "replica-";
  for (int i = 0; i < 4; ++i) name += std::to_string(random()) + "-";
  return name;
}

// The time since the session has lost its connection.
struct Outage {
  steady_clock::time_point next_step;
  std::unique_ptr<ZooKeeperSession> trial;  // shows whether a new session would connect
  bool trial_has_connected = false;
};

class QueueingElector final : public ZooKeeperElector {
 public:
  QueueingElector(ZooKeeperOptions options, Replica& replica)
      : options_(std::move(options)), replica_(replica), thread_([this] { run(); }) {}
  ~QueueingElector() override {
    {
      const std::lock_guard lock(mutex_);
      ending_ = true;
    }
    woken_.notify_all();
    thread_.join();
  }

 private:
  void run();
  Result<std::unique_ptr<ZooKeeperSession>> open_session();
  void take_part(ZooKeeperSession& session);
  bool needs_new_session(Outage& outage);
  // How long to wait before the next look, if nothing changes.
  milliseconds look(ZooKeeperSession& session);
  // Lists the queue, and removes from it the nodes that this elector has given up.
  Result<std::vector<std::string>> tidy_queue(ZooKeeperSession& session);
  Result<void> queue_up(ZooKeeperSession& session);
  // The name of the node before the own one; empty: the own one is the first.
  std::string predecessor(const std::vector<std::string>& queue) const;
  milliseconds lead(ZooKeeperSession& session);
  void leave_queue(ZooKeeperSession& session);
  bool is_active() const { return replica_.status().role == Status::Role::kActive; }
  void step_down(const char* why);

  bool wait(milliseconds time);  // false: the elector ends
  void wake();
  void say(LogLevel level, const std::string& line) const {
    if (options_.log) options_.log(level, line);
  }
  // Says a problem that lasts only once. Returns the pause before the next try.
  milliseconds complain(const std::string& problem) {
    if (std::exchange(problem_, problem) != problem) say(LogLevel::kWarning, problem);
    return kRetry;
  }
  std::string path_of(const std::string& name) const { return options_.path + "/" + name; }

  const ZooKeeperOptions options_;
  Replica& replica_;
  ZooKeeperNames names_{options_.servers.substr(0, options_.servers.find('/'))};
  const std::string marker_ = random_name();  // the beginning of the names of all own nodes
  std::string own_;                           // the one that counts; empty: it does not queue
  std::string problem_;                       // the last one that was said
  bool has_led_ = false;
  int attempts_ = 0;

  std::mutex mutex_;
  std::condition_variable woken_;
  bool changed_ = false;  // under mutex_
  bool ending_ = false;   // under mutex_
  std::thread thread_;    // last: it uses all of the above
};

void QueueingElector::wake() {
  {
    const std::lock_guard lock(mutex_);
    changed_ = true;
  }
  woken_.notify_all();
}

bool QueueingElector::wait(milliseconds time) {
  std::unique_lock lock(mutex_);
  woken_.wait_for(lock, time, [this] { return changed_ || ending_; });
  changed_ = false;
  return !ending_;
}

Result<std::unique_ptr<ZooKeeperSession>> QueueingElector::open_session() {
  names_.look_up();
  std::string servers;
  for (const std::string& address : names_.addresses())
    servers.append(servers.empty() ? "" : ",").append(address);
  if (servers.empty())
    return fail(ErrorCode::kIo,
                "ZooKeeper: no session with " + options_.servers + names_.problem());
  if (const std::size_t chroot = options_.servers.find('/'); chroot != std::string::npos)
    servers += options_.servers.substr(chroot);
  return ZooKeeperSession::open(servers, options_.session, options_.digest, [this] { wake(); });
}

void QueueingElector::run() {
  do {
    if (const auto session = open_session()) {
      take_part(**session);
    } else {
      complain(session.error().text());
    }
  } while (wait(kRetry));
}

void QueueingElector::take_part(ZooKeeperSession& session) {
  own_.clear();
  std::optional<Outage> outage;
  milliseconds pause{0};
  while (wait(pause)) {
    if (session.over()) return step_down("the session with ZooKeeper is over");
    if (session.connected()) {
      outage.reset();
      pause = look(session);
      continue;
    }
    // Without a connection everything stays as it is.
    pause = kLookInterval;
    if (!outage) outage = Outage{.next_step = steady_clock::now() + options_.session};
    if (needs_new_session(*outage)) return step_down("ZooKeeper takes only a new session");
  }
  step_down("the elector ends");
  leave_queue(session);
}

// Servers that were rebuilt, or put back to a backup, refuse a client that has seen more than they
// have. They never tell it that its session is over. A new session also looks the names up anew.
bool QueueingElector::needs_new_session(Outage& outage) {
  if (steady_clock::now() < outage.next_step) return false;
  outage.next_step = steady_clock::now() + options_.session;
  complain("ZooKeeper: no connection to " + options_.servers +
           "; nobody is elected until a server answers" + names_.problem());
  // The old session gets as much time again, because servers that are back may still know it.
  if (outage.trial != nullptr && outage.trial->connected())
    return std::exchange(outage.trial_has_connected, true);
  outage.trial_has_connected = false;
  outage.trial = open_session().value_or(nullptr);
  return false;
}

milliseconds QueueingElector::look(ZooKeeperSession& session) {
  if (own_.empty())
    if (const auto queued = queue_up(session); !queued) return complain(queued.error().text());
  const auto queue = tidy_queue(session);
  if (!queue && queue.error().code() != ErrorCode::kNotFound) return complain(queue.error().text());
  if (!queue || std::ranges::find(*queue, own_) == queue->end()) {
    own_.clear();  // somebody has removed it
    step_down("its node in ZooKeeper is gone");
    return kRetry;
  }
  const std::string before = predecessor(*queue);
  const Result<bool> there = before.empty() ? Result<bool>(false) : session.watch(path_of(before));
  if (!there) return complain(there.error().text());
  problem_.clear();
  if (before.empty()) return lead(session);
  return *there ? kLookInterval : milliseconds(0);
}

// A create or a remove whose answer was lost leaves a node that would block all behind it.
Result<std::vector<std::string>> QueueingElector::tidy_queue(ZooKeeperSession& session) {
  auto queue = session.children(options_.path);
  if (!queue) return queue;
  const auto is_given_up = [this](const std::string& name) {
    return name.starts_with(marker_) && name != own_;
  };
  for (const std::string& name : *queue) {
    if (!is_given_up(name)) continue;
    const auto removed = session.remove(path_of(name));
    if (!removed && removed.error().code() != ErrorCode::kNotFound) return fail(removed.error());
  }
  std::erase_if(*queue, is_given_up);
  return queue;
}

Result<void> QueueingElector::queue_up(ZooKeeperSession& session) {
  if (auto made = session.make_path(options_.path); !made) return made;
  auto created = session.create_numbered(path_of(marker_));
  if (!created) return fail(created.error());
  own_ = std::move(*created);
  if (!options_.digest.empty() && session.is_open_to_all(options_.path).value_or(false))
    say(LogLevel::kWarning, "ZooKeeper: clients without the password may queue up in " +
                                options_.path +
                                "; take the permission to create from world:anyone there");
  return {};
}

std::string QueueingElector::predecessor(const std::vector<std::string>& queue) const {
  std::string before;
  for (const std::string& name : queue)
    if (number_of(name) < number_of(own_) &&
        (before.empty() || number_of(name) > number_of(before)))
      before = name;
  return before;
}

// The first of the queue. A reign that ended by itself ended by a fault of this replica, or since
// an operator wanted another one.
milliseconds QueueingElector::lead(ZooKeeperSession& session) {
  if (is_active()) return kLookInterval;
  if (!has_led_) {
    const auto reign = replica_.lead();
    if (reign) {
      has_led_ = true;
      attempts_ = 0;
      return kLookInterval;
    }
    say(LogLevel::kWarning, reign.error().text());
    if (++attempts_ < kAttempts) return kRetry;
  }
  leave_queue(session);
  return kRetry;
}

void QueueingElector::leave_queue(ZooKeeperSession& session) {
  has_led_ = false;
  attempts_ = 0;
  if (own_.empty()) return;
  const auto removed = session.remove(path_of(own_));
  if (!removed) complain(removed.error().text());
  own_.clear();
}

void QueueingElector::step_down(const char* why) {
  has_led_ = false;
  if (!is_active()) return;
  say(LogLevel::kInfo, std::string("stepping down: ") + why);
  const auto done = replica_.step_down();
  if (!done) say(LogLevel::kWarning, done.error().text());
}

Result<void> check(const ZooKeeperOptions& options) {
  const auto wrong = [](std::string text) {
    return fail(ErrorCode::kInvalidArgument, std::move(text));
  };
  if (options.servers.empty()) return wrong("ZooKeeperOptions::servers names no server");
  if (options.path.size() < 2 || options.path.front() != '/' || options.path.back() == '/' ||
      options.path.size() > 500)
    return wrong("ZooKeeperOptions::path is \"" + options.path + "\", expected one like /varve/rm");
  if (options.session < milliseconds(1000) || options.session > milliseconds(60'000))
    return wrong("ZooKeeperOptions::session is " + std::to_string(options.session.count()) +
                 " ms, expected 1000..60000");
  if (options.open) return {};
  if (options.digest.empty())
    return wrong(
        "ZooKeeperOptions::digest is empty, so everybody could take the lead away; set a login, or "
        "set ZooKeeperOptions::open");
  if (!ZooKeeperNames(options.servers.substr(0, options.servers.find('/'))).are_on_loopback())
    return wrong(
        "ZooKeeperOptions::servers are beyond loopback, so others could read the login; use a "
        "local TLS proxy, or set ZooKeeperOptions::open");
  return {};
}

}  // namespace

Result<std::unique_ptr<ZooKeeperElector>> ZooKeeperElector::start(ZooKeeperOptions options,
                                                                  Replica& replica) {
  if (auto checked = check(options); !checked) return fail(checked.error());
  std::unique_ptr<ZooKeeperElector> elector;
  const Result<void> started = start_thread(
      [&] { elector = std::make_unique<QueueingElector>(std::move(options), replica); });
  if (!started) return fail(started.error());
  return elector;
}

}  // namespace varve
