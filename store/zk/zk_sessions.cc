#include "store/zk/zk_sessions.h"

#include <algorithm>
#include <random>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "base/start_thread.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// The client gives up a silent connection after two thirds of this time. A search lasts as long.
constexpr milliseconds kZkSessionTime{4000};
constexpr milliseconds kZkSearchStep{10};
constexpr milliseconds kZkNextServerAfter{100};
// One sync of a slow ensemble may release both a probe and the older call.
constexpr milliseconds kZkProbeLead{50};
constexpr milliseconds kZkSparesKept{10'000};
constexpr milliseconds kZkIdleStep{1000};
constexpr milliseconds kZkLookupInterval{1000};

}  // namespace

ZkSessions::ZkSessions(ZkSessionOptions options)
    : options_(std::move(options)),
      lookups_(std::make_shared<Lookups>(options_.servers)),
      thread_([this] { run(); }) {}

ZkSessions::~ZkSessions() {
  std::unique_lock lock(mutex_);
  ending_ = true;
  watches_.clear();
  has_work_.notify_one();
  lock.unlock();
  thread_.join();

  lock.lock();
  if (current_) retired_.push_back(std::move(current_));
  retire_spares();
  close_unused_sessions();
  CHECK(retired_.empty(), retired_.size());
  std::vector<std::future<void>> closing = std::move(closing_);
  lock.unlock();  // a session calls on_event() until its end
  closing.clear();
}

Result<void> ZkSessions::use(const std::function<Result<void>(ZooKeeperSession&)>& work) {
  std::unique_lock lock(mutex_);
  if (!has_session() && !cancelled_) begin_search();
  if (search_) {
    const std::uint64_t ended = searches_ended_;
    search_has_ended_.wait(lock, [&] { return cancelled_ || searches_ended_ != ended; });
  }
  if (!has_session()) {
    return fail(ErrorCode::kIo,
                "no server of ZooKeeper answers" + lookups_->names.problem() + open_failure_);
  }
  Link& link = *current_;
  ++link.calls;
  lock.unlock();
  Result<void> result = work(*link.session);
  lock.lock();
  --link.calls;
  // The client may have connected again between two requests of the call.
  if (link.session->has_broken()) ++reconnects_;
  const bool is_answered = result || (result.error().code() != ErrorCode::kBusy &&
                                      result.error().code() != ErrorCode::kClosed);
  if (search_ && &link == current_.get() && is_answered && has_session()) end_search();
  return result;
}

void ZkSessions::watch(const std::string& path, const std::function<void()>& wake) {
  const std::lock_guard lock(mutex_);
  const bool is_new = watches_.insert_or_assign(path, wake).second;
  if (!has_session())
    begin_search();  // the new session wakes the watch
  else if (is_new)
    current_->session->expect(path);
}

void ZkSessions::reroute() {
  const std::lock_guard lock(mutex_);
  if (has_session()) begin_search();
}

void ZkSessions::cancel() {
  const std::lock_guard lock(mutex_);
  cancelled_ = true;
  search_has_ended_.notify_all();
}

void ZkSessions::run() {
  std::unique_lock lock(mutex_);
  while (!ending_) {
    const Moment now = steady_clock::now();
    retire_broken_sessions();
    if (search_) {
      try_next_server(*search_, now);
      if (adopt_a_spare(now)) {
        end_search();
        wake_watches(lock);
        continue;
      }
      if (now - search_->began > kZkSessionTime) end_search();
    } else if (now - last_search_end_ > kZkSparesKept) {
      retire_spares();
    }
    close_unused_sessions();
    if (!search_ && spares_.empty() && retired_.empty())
      has_work_.wait(lock);
    else
      has_work_.wait_for(lock, search_ ? kZkSearchStep : kZkIdleStep);
  }
}

void ZkSessions::on_event() {
  std::unique_lock lock(mutex_);
  if (search_ || !has_session()) has_work_.notify_one();
  wake_watches(lock);
}

// Any event ends all watches. Their owners set them again, on the session that is in use then.
void ZkSessions::wake_watches(std::unique_lock<std::mutex>& lock) {
  auto watches = std::exchange(watches_, {});
  lock.unlock();
  for (const auto& [path, wake] : watches) wake();
  watches.clear();
  lock.lock();
}

void ZkSessions::begin_search() {
  if (search_) return;
  search_ = Search{.began = steady_clock::now()};
  has_work_.notify_one();
}

void ZkSessions::end_search() {
  search_.reset();
  ++searches_ended_;
  last_search_end_ = steady_clock::now();
  search_has_ended_.notify_all();
}

void ZkSessions::look_up_names() {
  if (steady_clock::now() < next_lookup_ || lookups_->is_running.exchange(true)) return;
  next_lookup_ = steady_clock::now() + kZkLookupInterval;
  const Result<void> started = start_thread([this] {
    std::thread([lookups = lookups_] {
      lookups->names.look_up();
      lookups->is_running = false;
    }).detach();
  });
  if (started) return;
  lookups_->is_running = false;
  open_failure_ = "; " + started.error().text();
}

void ZkSessions::retire_broken_sessions() {
  for (auto& [server, spare] : spares_)
    if (spare->session->has_broken()) retired_.push_back(std::move(spare));
  std::erase_if(spares_, [](const auto& entry) { return entry.second == nullptr; });
  if (!current_ || has_session()) return;
  ++reconnects_;
  retired_.push_back(std::move(current_));
  // The next session needs no probe, so it must be a new one: a majority has then agreed to it.
  retire_spares();
  if (search_) search_ = Search{.began = search_->began};
}

// It goes round until the search ends, because names get new addresses and spares break.
void ZkSessions::try_next_server(Search& search, Moment now) {
  look_up_names();
  const std::vector<std::string> servers = lookups_->names.addresses();
  if (servers.empty() || now < search.next_try) return;
  if (search.tried == 0) {
    // Clients spread over the servers, once all names of the first look-up are there.
    if (last_server_.empty() && lookups_->is_running && now - search.began < kZkNextServerAfter)
      return;
    const auto last = std::ranges::find(servers, last_server_);
    search.first = last == servers.end() ? std::random_device()() % servers.size()
                                         : static_cast<std::size_t>(last - servers.begin()) + 1;
  }
  const std::string& server = servers[(search.first + search.tried++) % servers.size()];
  search.next_try = now + kZkNextServerAfter;
  if (!spares_.contains(server)) open_spare(server);
  // An address that a name has lost may lead to another ensemble by now.
  for (auto& [address, spare] : spares_)
    if (std::ranges::find(servers, address) == servers.end()) retired_.push_back(std::move(spare));
  std::erase_if(spares_, [](const auto& entry) { return entry.second == nullptr; });
}

void ZkSessions::open_spare(const std::string& server) {
  Result<std::unique_ptr<ZooKeeperSession>> opened = ZooKeeperSession::open(
      server, kZkSessionTime, options_.login, [this] { on_event(); }, options_.certificates);
  open_failure_ = opened ? "" : "; " + opened.error().text();
  if (!opened) return;
  spares_[server] = std::make_unique<Link>(Link{.server = server, .session = std::move(*opened)});
}

void ZkSessions::probe(Link& link) {
  link.probed_in = searches_ended_ + 1;
  link.probe_answered.reset();
  link.is_probing = link.session->probe(options_.root, [this, &link](bool is_answered) {
    const std::lock_guard lock(mutex_);
    link.is_probing = false;
    if (is_answered) link.probe_answered = steady_clock::now();
  });
}

bool ZkSessions::adopt_a_spare(Moment now) {
  Link* best = nullptr;
  for (auto& [server, spare] : spares_) {
    if (!spare->session->connected() || spare->is_probing) continue;
    if (!current_) {
      best = spare.get();
    } else if (spare->probed_in != searches_ended_ + 1) {
      probe(*spare);
    } else if (spare->probe_answered && now - *spare->probe_answered >= kZkProbeLead) {
      if (best == nullptr || best->server == last_server_) best = spare.get();
    }
  }
  if (best == nullptr) return false;
  CHECK(best->calls == 0, best->server);
  ++reconnects_;
  if (current_) retired_.push_back(std::move(current_));
  last_server_ = best->server;
  current_ = std::move(spares_.extract(last_server_).mapped());
  return true;
}

void ZkSessions::retire_spares() {
  for (auto& [server, spare] : spares_) retired_.push_back(std::move(spare));
  spares_.clear();
}

// A close waits for the server's answer. Without a new thread it is put off until the end.
void ZkSessions::close_unused_sessions() {
  std::erase_if(closing_, [](const std::future<void>& closed) {
    return closed.wait_for(milliseconds(0)) == std::future_status::ready;
  });
  for (std::unique_ptr<Link>& link : retired_) {
    if (link->calls > 0) continue;
    const auto shared = std::make_shared<std::unique_ptr<Link>>(std::move(link));
    closing_.push_back(std::async([shared] { shared->reset(); }));
  }
  std::erase(retired_, nullptr);
}

}  // namespace varve
