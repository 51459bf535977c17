#include "tests/simulation/simulate/workers.h"

#include <fmt/format.h>

#include <map>
#include <memory>

#include "library/records/map_set.h"
#include "library/state/apply/timer_set.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kWorkerLease{3000};

struct TimerStory {
  Time kept_until{0};  // by an acknowledged renewal
  std::optional<Time> expired_at;
  TxId expiry;
};

// A restore, or a fault beyond Varve's promises, may undo an expiry. Each story begins anew then.
TimerStory& story_of(Stage& stage, const std::string& key) {
  using Stories = std::map<std::string, TimerStory>;
  std::shared_ptr<void>& all = stage.memory["workers"];
  if (all == nullptr) all = std::make_shared<Stories>();
  return (*static_cast<Stories*>(all.get()))[fmt::format(
      "{} {} {} {}", key, stage.site->address(), stage.image_folder, stage.history.setbacks())];
}

void check_lease(Stage& stage, const std::string& key, const TimerStory& story) {
  if (story.expired_at && *story.expired_at < story.kept_until)
    stage.judge.broken(
        fmt::format("the lease {} has expired {} ms before the end of an acknowledged renewal", key,
                    (story.kept_until - *story.expired_at) / 1ms),
        Rule::kOneHold);
}

std::vector<std::string> timer_keys(const Host* host, const char* set) {
  std::vector<std::string> keys;
  if (host == nullptr) return keys;
  for (const auto timer : detail::TimerSet::find(host->state(), set)->records())
    if (timer.isLeaseMs() || timer.getDeadlineUs() < host->machine().clock().wall_us() + 2'000'000)
      keys.emplace_back(timer.getKey());
  return keys;
}

void send_heartbeat(Stage& stage, Sender& sender, const std::string& key) {
  // The leader's clock may run one percent fast.
  const auto hear = [&stage, key, &story = story_of(stage, key),
                     until =
                         stage.now() + (kWorkerLease * 99 / 100)](const Result<Answer>& answer) {
    if (!answer) return;
    stage.count(answer->reply.code == 1 ? "renewed leases" : "workers that returned too late");
    if (answer->reply.code == 1) story.kept_until = std::max<Time>(story.kept_until, until);
    check_lease(stage, key, story);
  };
  sender.ask({key, Latest(), hear, true});
}

Task<void> be_worker(Stage& stage, Sender& sender, std::string key) {
  for (std::uint64_t beats = stage.random().below(8); beats > 0; --beats) {
    send_heartbeat(stage, sender, key);
    const Time pause =
        stage.random().percent(20) ? kWorkerLease - 50ms + stage.up_to(100ms) : stage.up_to(1s);
    co_await sender.machine().clock().after(pause);
  }
}

}  // namespace

Roster::Roster(Stage& stage, StateMachine& program)
    : RecordMaps({}),
      stage_(stage),
      program_(program),
      leases_(program, *this, "leases", std::bind_front(&Roster::on_expiry, this)),
      deadlines_(program, *this, "deadlines", std::bind_front(&Roster::on_expiry, this)),
      heartbeats_(program, [this](Call& call, Bytes key) {
        return Reply{leases_.renew(call, as_text(key)) ? 1U : 0U};
      }) {}

void Roster::after_transaction(StateMark mark) {
  if (leases_.size() < 3) leases_.set_lease(fmt::format("w{:x}", mark.hash), kWorkerLease);
  if (deadlines_.size() < 2 && mark.transactions % 8 == 0)
    deadlines_.set_at(fmt::format("d{:x}", mark.hash), transaction_time(program_) + 2s);
  detail::MapSet::of(*this).reclaim();
}

void Roster::on_expiry(const std::string& key) {
  TimerStory& story = story_of(stage_, key);
  const TxId txid = detail::MachineHooks::of(program_).txid;
  if (!story.expired_at) {
    story.expired_at = stage_.now();
    story.expiry = txid;
    stage_.count(key.front() == 'w' ? "expired leases" : "expired deadlines");
  }
  if (story.expiry != txid)
    stage_.judge.broken(fmt::format("the timer {} expires at txids {} and {}", key,
                                    story.expiry.value, txid.value));
  check_lease(stage_, key, story);
}

void send_heartbeats(Stage& stage) {
  for (const std::string& key : timer_keys(stage.leader(), "leases")) {
    Sender* sender = stage.one_of(stage.senders());
    if (!sender->may_submit()) sender = stage.leader();
    if (stage.random().percent(50)) sender->call(be_worker(stage, *sender, key));
  }
}

void due_timers_expire(Stage& stage) {
  if (!stage.has("workers")) return;
  const bool wrote = std::exchange(stage.writes, false);
  stage.await("a timer that is due does not expire", [&] {
    return stage.leader() != nullptr && timer_keys(stage.leader(), "leases").empty() &&
           timer_keys(stage.leader(), "deadlines").empty();
  });
  stage.writes = wrote;
}

// A standby refuses the workers for three times their lease. Without forwarding it has no callers,
// and the leader refuses them.
bool turn_callers_away(Stage& stage) {
  if (!stage.has("workers")) return false;
  Host* refuser = stage.leader();
  for (Host* host : stage.hosts())
    if (!host->leads() && host->may_submit()) refuser = host;
  stage.count(refuser->leads() ? "refusals at a leader" : "refusals at a standby");
  const auto refuse_for = [&](Time time) {
    for (const Time end = stage.now() + time; stage.now() < end; stage.pass(500ms))
      refuser->http.load.turn_away();
  };
  refuse_for(8s + stage.busy_time());  // the standby may have to replace a dead connection
  const std::vector<std::string> leases = timer_keys(stage.leader(), "leases");
  refuse_for(3 * kWorkerLease);
  for (const std::string& key : leases)
    demand(!story_of(stage, key).expired_at,
           "the lease " + key + " ends while callers are refused");
  return true;
}

// A slice of 32 such transactions would outlast the election timeout.
bool apply_slowly(Stage& stage) {
  const std::uint64_t reigns = stage.history.reigns();
  const bool wrote = std::exchange(stage.writes, false);
  Host& leader = *stage.leader();
  stage.programs.apply_time = leader.status().lease / 25;
  const auto left = std::make_shared<int>(64);
  for (int i = *left; i > 0; --i) leader.submit(Fitness::kFit, 0, [left] { --*left; });
  stage.until([&left] { return *left == 0; }, 100 * stage.programs.apply_time);
  stage.pass(2 * std::exchange(stage.programs.apply_time, {}));
  stage.writes = wrote;
  demand(stage.history.reigns() == reigns, "a slow apply() causes an election");
  return true;
}

}  // namespace varve::sim
