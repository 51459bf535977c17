#include "base/loop/loop_thread.h"

#include <pthread.h>

#include "base/check.h"
#include "base/out_of_memory.h"
#include "base/real/open_seams.h"
#include "base/result.h"
#include "base/start_thread.h"

namespace varve {

LoopThread::LoopThread(Options options) : options_(std::move(options)) {}

Result<std::unique_ptr<LoopThread>> LoopThread::start(Options options) {
  say_out_of_memory_at_terminate();
  std::promise<Result<void>> started;
  auto loop = std::make_unique<LoopThread>(std::move(options));
  TRY(start_thread(
      [&] { loop->thread_ = std::thread([self = loop.get(), &started] { self->run(started); }); }));
  TRY(started.get_future().get());
  return loop;
}

LoopThread::~LoopThread() {
  CHECK(!is_current(), options_.name,
        "is ended by itself: destroy what it belongs to on another thread");
  post([this] { stop_->fulfill(); });
  if (thread_.joinable()) thread_.join();
}

void LoopThread::run(std::promise<Result<void>>& started) {
  pthread_setname_np(pthread_self(), options_.name.c_str());
  id_ = std::this_thread::get_id();
  const auto made = open_seams(options_.seams);
  if (!made) {
    started.set_value(fail(made.error()));
    return;
  }
  RealSeams& real = **made;
  real_ = &real;
  KJ_DEFER(tls_ = nullptr);  // before the seams, which it uses
  if (auto opened = open_tls(); !opened) {
    started.set_value(std::move(opened));
    return;
  }
  Tasks tasks;
  tasks_ = &tasks;
  auto stop = kj::newPromiseAndFulfiller<void>();
  stop_ = stop.fulfiller.get();
  {
    std::lock_guard lock(mutex_);
    mailbox_ = &real.mailbox();
  }
  started.set_value(ok());
  real.mailbox().run_until(kj::mv(stop.promise));
  {
    std::lock_guard lock(mutex_);
    mailbox_ = nullptr;
  }
  tasks.clear();
}

Result<void> LoopThread::open_tls() {
  if (!options_.tls.any()) return ok();
  const Seams plain = real_->seams();
  ASSIGN_OR_RETURN(tls_, TlsNetwork::open(plain.network, plain.clock, options_.tls,
                                          options_.tls_handshake_max, plain.log));
  return tls_->start_handshake_thread(real_->mailbox());
}

void LoopThread::post(std::function<void()> function) {
  std::lock_guard lock(mutex_);
  if (mailbox_ != nullptr) mailbox_->post(std::move(function));
}

}  // namespace varve
