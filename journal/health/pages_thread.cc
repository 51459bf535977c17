#include "journal/health/pages_thread.h"

#include <fmt/format.h>
#include <kj/debug.h>
#include <pthread.h>

#include <utility>

#include "base/http/http_server.h"
#include "base/http/page_hosts.h"
#include "base/kj_error.h"
#include "base/real/open_seams.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "journal/health/http_pages.h"
#include "journal/health/status_mirror.h"

namespace varve {

// --- The asker's loop ---

void NodeLine::attach(LoopMailbox& asker) {
  const std::lock_guard<std::mutex> lock(mutex_);
  asker_ = &asker;
}

void NodeLine::detach() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    asker_ = nullptr;
  }
  waiting_.clear();
}

kj::Promise<NodeStatus> NodeLine::status() {
  return ask(true).then([](Answer&& answer) -> kj::Promise<NodeStatus> {
    if (!answer) return KJ_EXCEPTION(FAILED, "the node has no status");
    return kj::mv(*answer);
  });
}

kj::Promise<void> NodeLine::touch() {
  return ask(false).ignoreResult();
}

kj::Promise<NodeLine::Answer> NodeLine::ask(bool for_status) {
  const std::uint64_t number = ++asked_;
  auto paf = kj::newPromiseAndFulfiller<Answer>();
  waiting_.emplace(number, kj::mv(paf.fulfiller));
  node_.post(
      [line = shared_from_this(), number, for_status] { line->take_up(number, for_status); });
  return kj::mv(paf.promise);
}

void NodeLine::deliver(std::uint64_t number, Answer answer) {
  const auto waiting = waiting_.find(number);
  if (waiting == waiting_.end()) return;
  waiting->second->fulfill(kj::mv(answer));
  waiting_.erase(waiting);
}

// --- The node's loop ---

void NodeLine::hang_up() {
  hung_up_ = true;
  answering_.clear();
}

void NodeLine::take_up(std::uint64_t number, bool for_status) {
  if (hung_up_) return;
  if (!for_status) return answer(number, std::nullopt);
  answering_.add(
      kj::evalNow([this] { return status_(); })
          .then([this, number](NodeStatus&& status) { answer(number, std::move(status)); },
                [this, number](kj::Exception&&) { answer(number, std::nullopt); }));
}

void NodeLine::answer(std::uint64_t number, Answer answer) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (asker_ == nullptr) return;
  asker_->post([line = shared_from_this(), number, answer = std::move(answer)]() mutable {
    line->deliver(number, std::move(answer));
  });
}

Result<std::unique_ptr<PagesThread>> PagesThread::start(
    PagesOptions options, LoopMailbox& node, std::function<kj::Promise<NodeStatus>()> status,
    const LogSink& log) {
  auto line = std::make_shared<NodeLine>(node, std::move(status));
  auto pages = std::make_unique<PagesThread>(std::move(options), std::move(line), log);
  std::promise<Result<void>> started;
  auto result = started.get_future();
  TRY(start_thread([&] {
    pages->thread_ = std::thread([self = pages.get(), &started] { self->run(started); });
  }));
  TRY(result.get());
  return pages;
}

PagesThread::~PagesThread() {
  if (mailbox_ != nullptr) mailbox_->post([this] { stop_->fulfill(); });
  if (thread_.joinable()) thread_.join();
  line_->hang_up();
}

void PagesThread::run(std::promise<Result<void>>& started) {
  ::pthread_setname_np(::pthread_self(), "varve-pages");
  RealSeamsOptions options;
  options.disk_threads = 1;  // the pages read no file
  options.worker_threads = 1;
  options.longest_spin = std::chrono::nanoseconds(0);
  options.log = log_;
  const auto made = open_seams(options);
  if (!made) {
    started.set_value(fail(made.error()));
    return;
  }
  RealSeams& real = **made;
  line_->attach(real.mailbox());
  serve(real, started);
  line_->detach();
}

void PagesThread::serve(RealSeams& real, std::promise<Result<void>>& started) {
  const Seams seams = real.seams();
  LoopMailbox& mailbox = real.mailbox();
  StatusMirror mirror(seams.clock, {.status = [this] { return line_->status(); },
                                    .touch = [this] { return line_->touch(); }});
  HttpPages pages(seams.clock,
                  {.status = [&mirror] { return mirror.status(); },
                   .process = measure_process,
                   .more_metrics = options_.more_metrics,
                   .why_restart = options_.why_restart},
                  PageHosts(options_.hosts));
  kj::Own<HttpServer> server;
  std::string problem;
  try {
    server = mailbox.run_until(
        HttpServer::open(seams.network, seams.clock, options_.address, pages, seams.log));
  } catch (const kj::Exception& error) {
    problem = cause_of(error);
  }
  if (server.get() == nullptr) {
    started.set_value(
        fail(ErrorCode::kIo,
             fmt::format("serving the status page: {}; try another http address", problem)));
    return;
  }
  auto stop = kj::newPromiseAndFulfiller<void>();
  stop_ = stop.fulfiller.get();
  mailbox_ = &mailbox;
  port_ = server->port();
  started.set_value(ok());
  mailbox.run_until(kj::mv(stop.promise));
}

}  // namespace varve
