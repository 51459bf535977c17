#include "library/port/io_port.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>

#include "base/kj_error.h"

namespace varve {
namespace {

// After a failure such as a lack of descriptors, so that the loop does not spin.
constexpr std::chrono::milliseconds kFailedAcceptPause{10};
constexpr std::chrono::milliseconds kLastAnswersPause{1};
// Each connection on its way to a thread has a descriptor that no other bound counts. So a crowd
// waits in the listen queue while each thread has this many.
constexpr unsigned kArrivingMax = 16;
constexpr std::chrono::milliseconds kArrivingPause{1};

}  // namespace

// The connections that the loop has given to one thread.
class IoPort::Arrivals final : public Listener {
 public:
  void add(Accepted accepted, std::shared_ptr<const void> counted) {
    waiting_.emplace_back(kj::mv(accepted), std::move(counted));
    added_.raise();
  }
  kj::Promise<Accepted> accept() override {
    if (waiting_.empty()) return added_.wait().then([this] { return accept(); });
    KJ_DEFER(waiting_.pop_front());
    return kj::mv(waiting_.front().first);
  }
  unsigned port() const override { return 0; }

 private:
  std::deque<std::pair<Accepted, std::shared_ptr<const void>>> waiting_;
  Signal added_;
};

struct IoPort::Thread {
  explicit Thread(std::shared_ptr<IoLink> its_link) : link(std::move(its_link)) {}
  ~Thread() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  void end_connections() {
    tasks.reset();
    part = nullptr;
    arrivals = nullptr;
    listener = nullptr;
    of_all = nullptr;
  }

  bool is_swamped() const { return arriving.use_count() > kArrivingMax; }

  const std::shared_ptr<IoLink> link;
  // Each connection holds a copy from its accept on, so the use count is the thread's load.
  const std::shared_ptr<const void> connections = std::make_shared<char>();
  const std::shared_ptr<const void> arriving = std::make_shared<char>();  // the same
  std::uint64_t answered = 0;  // the loop's: the last question of when_all_have_heard()

  // The thread's own.
  kj::Own<Listener> of_all;  // null: this thread does not accept for the others
  kj::Own<Listener> listener;
  Arrivals* arrivals = nullptr;  // within `listener`
  kj::Own<Part> part;
  std::optional<Tasks> tasks;
};

IoPort::IoPort(IoThreads& threads, kj::Own<Listener> listener, Options options)
    : threads_(threads), options_(std::move(options)) {
  for (unsigned number = 0; number < threads.count(); ++number)
    all_.push_back(std::make_unique<Thread>(std::make_shared<IoLink>(threads, number)));
  if (all_.size() == 1) {
    open(*all_.front(), kj::mv(listener));
    return;
  }
  all_.at(options_.accepting_thread)->of_all = kj::mv(listener);
  for (const std::unique_ptr<Thread>& thread : all_)
    thread->link->to_thread([this, &thread = *thread] {
      auto arrivals = kj::heap<Arrivals>();
      thread.arrivals = arrivals.get();
      open(thread, kj::mv(arrivals));
    });
  tasks_.add(begin_dealing());
}

// Each thread must have its Arrivals before another thread gives it a connection.
Task<void> IoPort::begin_dealing() {
  co_await when_all_have_heard();
  Thread& dealer = *all_.at(options_.accepting_thread);
  dealer.link->to_thread([this, &dealer] {
    dealer.tasks->add(accept_all(
        *dealer.of_all, dealer.link->clock(), [this](Accepted accepted) { deal(kj::mv(accepted)); },
        true));
  });
}

IoPort::~IoPort() noexcept(false) {
  for (const std::unique_ptr<Thread>& thread : all_) thread->link->close_at_loop();
  for (const std::unique_ptr<Thread>& thread : all_)
    threads_.run_and_wait(thread->link->thread(), [&thread] {
      thread->end_connections();
      thread->link->close_at_thread();
    });
}

void IoPort::open(Thread& thread, kj::Own<Listener> plain) {
  Clock& clock = thread.link->clock();
  thread.listener = threads_.with_handshakes(thread.link->thread(), kj::mv(plain),
                                             {options_.is_http, options_.failed_handshakes});
  if (options_.pool != nullptr) thread.listener->borrow_from(*options_.pool);
  thread.part = options_.make_part(thread.link);
  thread.tasks.emplace().add(accept_all(*thread.listener, clock, [&thread](Accepted accepted) {
    thread.part->serve(kj::mv(accepted));
  }));
  // A caller waits from the moment at which its bytes arrive, on whichever thread (R107).
  if (options_.measures_load) thread.tasks->add(options_.load.watch(clock, *thread.listener));
}

Task<void> IoPort::accept_all(Listener& listener, Clock& clock, std::function<void(Accepted)> take,
                              bool deals) {
  const auto is_swamped = [](const auto& thread) { return thread->is_swamped(); };
  while (true) {
    while (deals &&
           (all_.front()->is_swamped() || std::all_of(all_.begin() + 1, all_.end(), is_swamped)))
      co_await clock.after(kArrivingPause);
    kj::Promise<void> taking =
        listener.accept().then([&take](Accepted&& accepted) { take(kj::mv(accepted)); });
    kj::Promise<void> ended = taking.catch_([this, &clock](kj::Exception&& cause) {
      if (options_.on_failed_accept) options_.on_failed_accept(cause_of(cause));
      options_.load.turn_away();
      return clock.after(kFailedAcceptPause);
    });
    co_await kj::mv(ended);
  }
}

void IoPort::deal(Accepted accepted) {
  const auto load_of = [](const std::unique_ptr<Thread>& thread) {
    return static_cast<unsigned>(thread->connections.use_count() - 1);
  };
  const auto rank_of = [&load_of](const std::unique_ptr<Thread>& thread) {
    return std::pair(thread->is_swamped(), load_of(thread));
  };
  const bool stays = !options_.is_http && load_of(all_.front()) < threads_.connections_of_loop();
  Thread& thread =
      stays ? *all_.front() : **std::ranges::min_element(all_.begin() + 1, all_.end(), {}, rank_of);
  thread.link->post_to_thread([&thread, link = thread.link, counted = thread.connections,
                               arriving = thread.arriving,
                               arrive = threads_.move_to(thread.link->thread(), kj::mv(accepted))] {
    if (link->is_closed_at_thread()) return;  // the port may be gone
    Accepted arrived = arrive();
    arrived.stream = arrived.stream.attach(kj::cp(counted));
    if (thread.arrivals != nullptr) thread.arrivals->add(kj::mv(arrived), arriving);
  });
}

void IoPort::tell_parts(const std::function<void(Part&)>& work) {
  for (const std::unique_ptr<Thread>& thread : all_)
    thread->link->to_thread([&thread = *thread, work] {
      if (thread.part.get() != nullptr) work(*thread.part);
    });
}

Task<void> IoPort::when_all_have_heard() {
  const std::uint64_t question = ++questions_;
  for (const std::unique_ptr<Thread>& thread : all_)
    thread->link->to_thread([this, &thread = *thread, question] {
      thread.link->to_loop([this, &thread, question] {
        thread.answered = question;
        heard_.raise();
      });
    });
  for (const std::unique_ptr<Thread>& thread : all_)
    while (thread->answered < question) co_await heard_.wait();
}

Task<void> IoPort::stop() {
  tasks_.clear();
  co_await when_all_have_heard();
  co_await threads_.clock(IoThreads::kLoop).after(kLastAnswersPause);
  for (const std::unique_ptr<Thread>& thread : all_)
    thread->link->to_thread([&thread = *thread] { thread.end_connections(); });
  co_await when_all_have_heard();
}

}  // namespace varve
