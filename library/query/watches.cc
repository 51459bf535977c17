#include "library/query/watches.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/confidential.h"
#include "base/digest.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kWatchRetryPause{100};

std::unexpected<Error> watch_is_closed() {
  return fail(ErrorCode::kClosed, "the watch has ended with its client or replica");
}

}  // namespace

SeenAnswer SeenAnswer::of(const Answer& answer) {
  return {answer.txid, keyed_digest_of(as_bytes(answer.reply.data), answer.reply.code) | 1U};
}

Result<std::shared_ptr<SharedAnswer>> share_for_watches(Result<Answer> answer) {
  if (!answer) return fail(answer.error());
  auto shared = std::make_shared<SharedAnswer>(*std::move(answer));
  shared->tag = SeenAnswer::of(shared->answer).tag;
  return shared;
}

struct Watches::One {
  // The user's function may drop the watch.
  void tell(Result<std::shared_ptr<SharedAnswer>> answer) {
    const std::scoped_lock lock(mutex);
    if (!is_dropped) on_answer(std::move(answer));
  }

  std::recursive_mutex mutex;
  bool is_dropped = false;  // under mutex
  SharedCompletion on_answer;
  std::string question;
  std::string caller;
  SeenAnswer seen;
  std::uint64_t number = 0;
  std::uint64_t wait = 0;  // at the source
  bool is_busy = false;
};

struct Watches::Door {
  // False: it is shut.
  bool pass(std::function<void()> work) {
    const std::scoped_lock lock(mutex);
    if (post) post(std::move(work));
    return post != nullptr;
  }
  void shut() {
    const std::scoped_lock lock(mutex);
    post = nullptr;
  }

  std::mutex mutex;
  std::function<void(std::function<void()>)> post;  // only the loop changes it, under mutex
};

Watches::Watches(Clock& clock, std::function<void(std::function<void()>)> post,
                 std::function<ChangeSource*()> source)
    : clock_(clock), door_(std::make_shared<Door>()), source_(std::move(source)) {
  door_->post = std::move(post);
}

Watches::~Watches() noexcept {
  if (door_->post) door_->shut();
}

QueryWatch Watches::start(Bytes question, QueryCompletion on_answer, SeenAnswer seen,
                          std::string caller) {
  auto copy = [on_answer = std::move(on_answer)](Result<std::shared_ptr<SharedAnswer>> shared) {
    if (!shared) shared = fail(revealed(shared.error()));
    if (on_answer) on_answer(shared.transform([](const auto& one) { return one->answer; }));
  };
  return start_shared(question, std::move(copy), seen, std::move(caller));
}

QueryWatch Watches::start_shared(Bytes question, SharedCompletion on_answer, SeenAnswer seen,
                                 std::string caller) {
  const auto watch = std::make_shared<One>();
  watch->on_answer = std::move(on_answer);
  watch->question = as_text(question);
  watch->seen = seen;
  watch->caller = std::move(caller);
  const bool is_open = door_->pass([this, door = door_, watch] {
    if (!door->post) return watch->tell(watch_is_closed());
    all_.emplace(watch->number = ++started_, watch);
    ask(watch);
  });
  if (!is_open) watch->tell(watch_is_closed());
  const auto drop = [this, door = door_, watch](void*) {
    {
      const std::scoped_lock lock(watch->mutex);
      watch->is_dropped = true;
    }
    door->pass([this, door, watch] {
      if (door->post) end(*watch);
    });
  };
  return {std::shared_ptr<void>(watch.get(), drop)};
}

// Each request names the txid of the last answer, so no replica gives an older one (W2). A restored
// journal may never reach that txid, so after a failure the watch asks for the latest state.
void Watches::ask(const std::shared_ptr<One>& watch, std::uint64_t follows) {
  if (!all_.contains(watch->number)) return;
  if (watch->question.size() > kQuestionBytesMax)
    return take(watch,
                fail(ErrorCode::kTooLarge, fmt::format("a question of {} bytes; the limit is {}",
                                                       watch->question.size(), kQuestionBytesMax)));
  ChangeSource* const source = source_();
  if (source == nullptr) return take(watch, watch_is_closed());
  const Freshness wanted = watch->seen.txid.value == 0 || watch->is_busy
                               ? Freshness(Latest())
                               : AtLeast{watch->seen.txid};
  watch->wait = source->add({watch->question, wanted, watch->seen.tag,
                             std::bind_front(&Watches::take, this, watch), watch->caller, follows});
}

void Watches::take(const std::shared_ptr<One>& watch,
                   Result<std::shared_ptr<SharedAnswer>> answer) {
  const std::uint64_t answered = std::exchange(watch->wait, 0);
  const TxId txid = answer ? (*answer)->answer.txid : TxId();
  if (answer && txid < watch->seen.txid)
    answer = fail(ErrorCode::kRefused,
                  fmt::format("the watch has seen txid {}, and the journal ends at txid {}: it was "
                              "restored or recovered; begin a new watch",
                              watch->seen.txid.value, txid.value));
  if (answer) {
    watch->seen = {txid, (*answer)->tag};
    watch->is_busy = false;
    watch->tell(std::move(answer));
    return ask(watch, answered);
  }
  const ErrorCode code = answer.error().code();
  if (code != ErrorCode::kBusy) {
    end(*watch);
    return watch->tell(
        fail(answer.error().with_code(code == ErrorCode::kNoSpace ? ErrorCode::kRefused : code)));
  }
  if (!std::exchange(watch->is_busy, true)) watch->tell(std::move(answer));
  pauses_.add(clock_.after(kWatchRetryPause).then([this, watch] { ask(watch); }));
}

void Watches::end(One& watch) {
  if (watch.wait != 0)
    if (ChangeSource* source = source_()) source->remove(std::exchange(watch.wait, 0));
  all_.erase(watch.number);
}

void Watches::close() {
  door_->shut();
  pauses_.clear();
  for (const auto& [number, watch] : std::exchange(all_, {})) {
    end(*watch);
    watch->tell(watch_is_closed());
  }
}

}  // namespace varve
