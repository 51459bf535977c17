#include "bench/load/writer_watch.h"

#include <utility>

#include "base/result.h"
#include "base/tasks.h"
#include "editlog/format/log_level.h"
#include "journal/journal_url.h"
#include "journal/quorum/election/election_links.h"
#include "varve/version.h"

namespace varve {

// On the loop.
class WriterWatch::Listening final : private ElectionCallbacks {
 public:
  Listening(Seams seams, JournalUrl url, WriterWatch& watch)
      : watch_(watch),
        id_(seams.random.uuid()),
        links_(seams, {std::move(url.name), {}, 0}, std::move(url.hosts), *this) {
    tasks_.add(listen());
  }
  ~Listening() noexcept(false) override {}
  KJ_DISALLOW_COPY(Listening);

 private:
  // ElectionCallbacks
  wire::ReplicaInfo self() const override {
    wire::ReplicaInfo self;
    self.id = id_;
    self.name = "varve-bench";
    self.version = VARVE_VERSION;
    self.level = newest_level();
    self.role = wire::ReplicaRole::kUnfit;
    self.problem = "it only measures";
    return self;
  }
  Task<wire::Answer> transfer(std::string) override { return obey({}); }
  Task<wire::Answer> obey(wire::ReplicaOrder) override {
    co_return wire::Answer(wire::Refusal::of(Error(ErrorCode::kNotActive, self().problem)));
  }

  Task<void> listen() {
    while (true) {
      co_await links_.when_changed();
      const std::int64_t now = std::chrono::steady_clock::now().time_since_epoch().count();
      const bool is_missed = links_.nobody_writes();
      if (is_missed && !is_missed_) watch_.missed_ns_ = now;
      is_missed_ = is_missed;
      if (links_.promised() <= promised_) continue;
      watch_.promised_ns_ = now;
      promised_ = links_.promised();
    }
  }

  WriterWatch& watch_;
  const Uuid id_;
  ElectionLinks links_;
  bool is_missed_ = false;
  Epoch promised_;
  Tasks tasks_;  // destroyed first
};

Result<std::unique_ptr<WriterWatch>> WriterWatch::start(const std::string& journal) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(journal));
  std::unique_ptr<WriterWatch> watch(new WriterWatch());
  LoopThread::Options options{.name = "bench-watch", .seams = {}, .tls = {}};
  options.seams.disk_threads = options.seams.worker_threads = 1;
  options.seams.longest_spin = std::chrono::nanoseconds(0);  // the processors are the replicas'
  ASSIGN_OR_RETURN(watch->loop_, LoopThread::start(std::move(options)));
  TRY(watch->loop_->ask<void>([&watch = *watch, url]() -> kj::Promise<Result<void>> {
    watch.listening_ = kj::heap<Listening>(watch.loop_->seams(), url, watch);
    return ok();
  }));
  return watch;
}

WriterWatch::~WriterWatch() {
  if (!loop_) return;
  const auto ended = loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    listening_ = nullptr;
    return ok();
  });
}

}  // namespace varve
