#include "library/client/client_loop.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/real/descriptors.h"
#include "base/result.h"

namespace varve {

struct ClientLoop::Certificates {
  ~Certificates() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  std::vector<const LogSink*> logs;  // of its clients
  const LogSink log = [this](LogLevel level, std::string_view line) {
    for (const LogSink* one : logs) (*one)(level, line);
  };
  kj::Own<TlsNetwork> network;
};

struct ClientLoop::Shared {
  std::map<std::array<std::string, 3>, std::weak_ptr<Certificates>>
      tls;                             // by the files; the loop's
  const pid_t process = ::getpid();    // a forked child inherits the object, but no thread
  std::vector<const LogSink*> logs;    // of the loop's clients; used only on the loop
  std::shared_ptr<void> counted;       // see count_client_loop()
  std::unique_ptr<LoopThread> thread;  // destroyed first
};

namespace {

using SharedLoop = std::shared_ptr<ClientLoop::Shared>;

constexpr std::size_t kClientLoopsMax = 8;
constexpr std::uint32_t kDescriptorsOfLoop = 5;

// Each loop has a copy.
const std::shared_ptr<void>& token_of_loops() {
  static const auto& token = *new std::shared_ptr<void>(std::make_shared<char>());
  return token;
}

// The loops get two fifths of the hard limit of open files.
bool has_descriptors_for_loop() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
         std::cmp_less(token_of_loops().use_count() * kDescriptorsOfLoop, limit.rlim_max / 5 * 2);
}

// A program sets its limit of open files for the connections of its clients. The descriptors of
// many loops must not take their room. The loop counts until the result is dropped.
std::shared_ptr<void> count_client_loop() {
  static std::mutex mutex;
  const std::shared_ptr<void>& token = token_of_loops();
  static std::size_t loops_with_room = kClientLoopsMax;
  const std::scoped_lock lock(mutex);
  if (std::cmp_greater(token.use_count(), loops_with_room)) {
    ++loops_with_room;
    allow_more_descriptors(kDescriptorsOfLoop);
  }
  return token;
}

Result<SharedLoop> start_client_loop(const StoreOpener& stores) {
  auto shared = std::make_shared<ClientLoop::Shared>();
  shared->counted = count_client_loop();
  LoopThread::Options options{.name = "varve-client", .seams = {}, .tls = {}};
  // The loop itself logs only about host names, which concern all of its clients.
  options.seams.log = [&logs = shared->logs](LogLevel level, std::string_view line) {
    for (const LogSink* log : logs) (*log)(level, line);
  };
  options.seams.stores = stores;
  options.seams.starts_without_threads = true;
  options.seams.longest_spin = std::chrono::nanoseconds(0);
  ASSIGN_OR_RETURN(shared->thread, LoopThread::start(std::move(options)));
  return shared;
}

// Starts a new loop, or returns the loop with the fewest clients once kClientLoopsMax exist. The
// result is never the caller's own loop, so a completion may open a client and wait for it.
Result<SharedLoop> share_client_loop() {
  static std::mutex mutex;
  static std::vector<std::weak_ptr<ClientLoop::Shared>> known;
  // Declared before the lock, so that a loop whose last owner is this vector is destroyed unlocked.
  std::vector<SharedLoop> loops;
  const std::scoped_lock lock(mutex);
  for (const auto& one : known)
    if (SharedLoop loop = one.lock(); loop && loop->process == ::getpid())
      loops.push_back(std::move(loop));
  if (loops.size() < kClientLoopsMax) {
    ASSIGN_OR_RETURN(SharedLoop added, start_client_loop({}));
    known.assign(loops.begin(), loops.end());
    known.emplace_back(added);
    return added;
  }
  return *std::ranges::min_element(loops, {}, [](const SharedLoop& loop) {
    return std::pair(loop->thread->is_current(), loop.use_count());
  });
}

}  // namespace

Result<std::unique_ptr<ClientLoop>> ClientLoop::open(const ClientOptions& options) {
  const bool shares = options.share_thread || !has_descriptors_for_loop();
  ASSIGN_OR_RETURN(SharedLoop shared, shares && !options.stores
                                          ? share_client_loop()
                                          : start_client_loop(options.stores));
  auto loop = std::make_unique<ClientLoop>(std::move(shared), options.log);
  TRY(loop->thread().ask<void>(
      [&]() -> kj::Promise<Result<void>> { return loop->attach(options.tls); }));
  return loop;
}

ClientLoop::ClientLoop(std::shared_ptr<Shared> shared, LogSink log)
    : shared_(std::move(shared)), log_(std::move(log)) {}

ClientLoop::~ClientLoop() noexcept {
  (void)thread().ask<void>([this]() -> kj::Promise<Result<void>> {
    if (tls_ != nullptr) std::erase(tls_->logs, &log_);
    tls_ = nullptr;
    std::erase_if(shared_->tls, [](const auto& one) { return one.second.expired(); });
    std::erase(shared_->logs, &log_);
    return ok();
  });
}

Result<void> ClientLoop::attach(const TlsFiles& tls) {
  shared_->logs.push_back(&log_);
  if (!tls.any()) return ok();
  std::weak_ptr<Certificates>& known = shared_->tls[{tls.certificate, tls.key, tls.authorities}];
  tls_ = known.lock();
  if (tls_ == nullptr) known = tls_ = std::make_shared<Certificates>();
  tls_->logs.push_back(&log_);
  if (tls_->network.get() != nullptr) return ok();
  const Seams plain = thread().seams();
  ASSIGN_OR_RETURN(tls_->network,
                   TlsNetwork::open(plain.network, plain.clock, tls, kTlsHandshakeMax, tls_->log,
                                    TlsNetwork::User::kClient));
  return ok();
}

LoopThread& ClientLoop::thread() const {
  return *shared_->thread;
}

Seams ClientLoop::seams() {
  const Seams shared = thread().seams();
  Network& network = tls_ == nullptr ? shared.network : *tls_->network;
  return {shared.clock, shared.disk, network, shared.random, shared.workers, log_, shared.stores};
}

}  // namespace varve
