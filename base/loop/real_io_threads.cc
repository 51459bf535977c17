#include "base/loop/real_io_threads.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/debug.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <climits>
#include <tuple>
#include <utility>

#include "base/kj_error.h"
#include "base/result.h"

namespace varve {

// On up to three cores, the loop, the node and the workers leave no core free. Beyond eight
// threads the loop is the limit.
unsigned io_threads_for(unsigned cores) {
  return cores < 4 ? 0 : std::min(cores / 2, 8U);
}

RealIoThreads::RealIoThreads(LoopThread& loop, unsigned wanted, bool only_for_http)
    : IoThreads(loop.seams()), loop_(loop), only_for_http_(only_for_http) {
  const LogSink& log = loop.seams().log;
  threads_.push_back(std::make_unique<Thread>());
  while (count() <= wanted) {
    LoopThread::Options options{
        .name = fmt::format("varve-io-{}", count()), .seams = {}, .tls = {}};
    options.seams.starts_without_threads = true;
    options.seams.longest_spin = std::chrono::nanoseconds(0);
    options.seams.log = log;
    Result<std::unique_ptr<LoopThread>> started = LoopThread::start(std::move(options));
    if (!started) {
      log(LogLevel::kWarning, fmt::format("only {} of {} threads for connections run: {}",
                                          count() - 1, wanted, started.error().text()));
      break;
    }
    threads_.emplace_back(std::make_unique<Thread>())->own = *std::move(started);
  }
  if (loop.tls() == nullptr) return;
  loop.tls()->on_change = [this] { pass_on_credentials(); };
  pass_on_credentials();
}

RealIoThreads::~RealIoThreads() noexcept(false) {
  if (loop_.tls() != nullptr) loop_.tls()->on_change = nullptr;
}

// Two of them are usually those of the other replicas.
unsigned RealIoThreads::connections_of_loop() const {
  return only_for_http_ ? UINT_MAX : 4;
}

// Each connection that the loop accepts later is posted later too, so it meets the new credentials.
void RealIoThreads::pass_on_credentials() {
  for (const std::unique_ptr<Thread>& thread : threads_) {
    auto take = [&thread = *thread, credentials = loop_.tls()->credentials()] {
      thread.credentials = credentials;
      for (TlsNetwork* port : thread.ports) port->follow(credentials);
    };
    if (thread->own == nullptr)
      take();
    else
      thread->own->post(std::move(take));
  }
}

void RealIoThreads::run_and_wait(unsigned thread, const std::function<void()>& work) {
  if (thread == kLoop) return work();
  std::ignore = loop_of(thread).ask<void>([&work]() -> kj::Promise<Result<void>> {
    work();
    return ok();
  });
}

kj::Promise<kj::Own<Listener>> RealIoThreads::listen(std::string address) {
  if (loop_.tls() != nullptr) loop_.tls()->examine_for(address);
  return loop_.plain_network().listen(std::move(address));
}

Result<kj::Own<Listener>> RealIoThreads::listen_on(unsigned thread, const std::string& address) {
  TRY(loop_.ask<void>([&]() -> kj::Promise<Result<void>> {
    if (loop_.tls() != nullptr) loop_.tls()->examine_for(address);
    return ok();
  }));
  kj::Own<Listener> listener;
  TRY(loop_of(thread).ask<void>([&] {
    return loop_of(thread).plain_network().listen(address).then(
        [&](kj::Own<Listener> opened) {
          listener = kj::mv(opened);
          return ok();
        },
        [&](kj::Exception&& cause) -> Result<void> {
          return fail(ErrorCode::kIo, failure_while("listening for HTTP at " + address, cause));
        });
  }));
  return listener;
}

bool RealIoThreads::is_certified_for(unsigned thread, std::string_view host) const {
  const SSL_CTX* context = threads_.at(thread)->credentials.context.get();
  // OpenSSL takes a name that begins with a dot for all names below it.
  return context != nullptr && !host.empty() && !host.starts_with('.') &&
         ::X509_check_host(::SSL_CTX_get0_certificate(context), host.data(), host.size(), 0,
                           nullptr) == 1;
}

// A stream belongs to its event loop, so only a copy of its descriptor moves.
std::function<Accepted()> RealIoThreads::move_to(unsigned thread, Accepted accepted) {
  if (thread == kLoop) return IoThreads::move_to(thread, kj::mv(accepted));
  int copy = -1;
  KJ_SYSCALL(copy = ::fcntl(accepted.stream->getFd().orDefault(-1), F_DUPFD_CLOEXEC, 0));
  return [&target = loop_of(thread), socket = std::make_shared<kj::AutoCloseFd>(copy)] {
    return Accepted{target.plain_network().adopt(kj::mv(*socket)), {}};
  };
}

kj::Own<Listener> RealIoThreads::with_handshakes(unsigned thread, kj::Own<Listener> plain,
                                                 Handshakes manner) {
  LoopThread& loop = loop_of(thread);
  Thread& own = *threads_[thread];
  kj::Own<Listener> listener = loop.plain_network().on_this_loop(kj::mv(plain));
  if (own.credentials.context == nullptr) return listener;
  const Seams seams = loop.seams();
  auto tls = kj::heap<TlsNetwork>(loop.plain_network(), seams.clock, TlsFiles(), kTlsHandshakeMax,
                                  seams.log);
  tls->follow(own.credentials);
  own.ports.insert(tls.get());
  auto forget = kj::defer([&own, port = tls.get()] { own.ports.erase(port); });
  listener = tls->serve_port(kj::mv(listener), loop.mailbox(), manner, std::max(count() - 1, 1U));
  return listener.attach(kj::mv(tls), kj::mv(forget));
}

}  // namespace varve
