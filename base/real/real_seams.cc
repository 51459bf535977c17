#include "base/real/real_seams.h"

#include <csignal>
#include <cstdlib>
#include <mutex>

#include <malloc.h>

#include "base/kj_error.h"
#include "base/real/control_groups.h"
#include "base/real/host_names.h"
#include "base/real/open_seams.h"
#include "base/real/real_stores.h"
#include "base/start_thread.h"

namespace varve {

namespace {

constexpr int kWorkerNice = 5;  // checkpoints give way to the loop

// Also bounds malloc's arenas, unless the user has done that.
RealSeamsOptions within_usable_resources(RealSeamsOptions options) {
  const UsableResources usable = usable_resources();
  if (usable.cores == 1) options.longest_spin = {};
  if (options.worker_threads == 0) options.worker_threads = usable.cores;
  if (usable.arenas != 0 && std::getenv("MALLOC_ARENA_MAX") == nullptr)
    ::mallopt(M_ARENA_MAX, static_cast<int>(usable.arenas));
  return options;
}

// KJ makes the whole process ignore SIGPIPE, and its children too. Our sockets do not need that.
kj::AsyncIoContext set_up_io_and_keep_sigpipe() {
  static std::mutex mutex;  // a second loop must not take KJ's action for that of the process
  const std::lock_guard lock(mutex);
  struct sigaction before = {};
  ::sigaction(SIGPIPE, nullptr, &before);
  KJ_DEFER(::sigaction(SIGPIPE, &before, nullptr));
  return kj::setupAsyncIo();
}

// KJ's network with our look-up of names; it lives as long as the provider.
kj::Network& with_host_names(kj::AsyncIoContext& io, Clock& clock, const LogSink& log) {
  auto names = kj::heap<HostNames>(io.provider->getNetwork(), *io.lowLevelProvider, clock, log);
  HostNames& network = *names;
  io.provider = io.provider.attach(kj::mv(names));
  return network;
}

}  // namespace

RealSeams::RealSeams(RealSeamsOptions options)
    : RealSeams(within_usable_resources(std::move(options)), Fitted()) {}

RealSeams::RealSeams(RealSeamsOptions options, Fitted /*fitted*/)
    : log_(options.log ? std::move(options.log) : [](LogLevel, std::string_view) {}),
      io_(set_up_io_and_keep_sigpipe()),
      mailbox_(io_.unixEventPort, io_.waitScope, options.longest_spin),
      disk_threads_(mailbox_, {.name = "varve-disk-",
                               .threads = options.disk_threads,
                               .threads_max = options.disk_threads_max,
                               .longest_spin = options.longest_spin,
                               .starts_empty = options.starts_without_threads}),
      worker_threads_(mailbox_, {.name = "varve-work-",
                                 .threads = options.worker_threads,
                                 .nice = kWorkerNice,
                                 .starts_empty = options.starts_without_threads}),
      clock_(mailbox_, io_.provider->getTimer()),
      disk_(mailbox_, disk_threads_, options.reads_may_be_left),
      network_(with_host_names(io_, clock_, log_), io_.unixEventPort, clock_),
      workers_(worker_threads_),
      stores_(real_stores(mailbox_, clock_, std::move(options.stores))) {}

RealSeams::~RealSeams() noexcept = default;

Result<std::unique_ptr<RealSeams>> open_seams(RealSeamsOptions options) {
  try {
    std::unique_ptr<RealSeams> seams;
    const Result<void> started =
        start_thread([&] { seams = std::make_unique<RealSeams>(std::move(options)); });
    if (!started) return fail(started.error());
    return seams;
  } catch (const kj::Exception& error) {
    return fail(ErrorCode::kBusy, "starting an event loop: " + cause_of(error));
  }
}

}  // namespace varve
