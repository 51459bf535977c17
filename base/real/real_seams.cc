#include "base/real/real_seams.h"

#include <algorithm>
#include <csignal>
#include <mutex>

#include "base/kj_error.h"
#include "base/real/host_names.h"
#include "base/real/open_seams.h"
#include "base/real/real_stores.h"
#include "base/start_thread.h"

namespace varve {

namespace {

constexpr int kWorkerNice = 5;  // checkpoints give way to the loop

std::chrono::nanoseconds useful_spin(std::chrono::nanoseconds longest) {
  return std::thread::hardware_concurrency() > 1 ? longest : std::chrono::nanoseconds(0);
}

unsigned or_one_per_core(unsigned threads) {
  return threads > 0 ? threads : std::max(1u, std::thread::hardware_concurrency());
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
    : log_(options.log ? std::move(options.log) : [](LogLevel, std::string_view) {}),
      io_(set_up_io_and_keep_sigpipe()),
      mailbox_(io_.unixEventPort, io_.waitScope, useful_spin(options.longest_spin)),
      disk_threads_(mailbox_, {.name = "varve-disk-",
                               .threads = options.disk_threads,
                               .threads_max = options.disk_threads_max,
                               .longest_spin = useful_spin(options.longest_spin),
                               .starts_empty = options.starts_without_threads}),
      worker_threads_(mailbox_, {.name = "varve-work-",
                                 .threads = or_one_per_core(options.worker_threads),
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
