// Clients and replicas ask queries, and watch.
//
// Checks: an answer is of the one history, at the txid that it names, and is as fresh as was asked.
//         Only a bad query is refused. In the end each one who asks gets an answer.
//         A watch has at most one request on a connection.
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <string>
#include <variant>

#include "tests/library/sim_submitters.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kWatchesOfSender = 2;

struct AskedQuery {
  const Sender* sender = nullptr;
  bool is_bad = false;
  Freshness wanted;
  TxId due;  // was visible when it was asked
  std::uint64_t setbacks = 0;
};

void check_answer(Stage& stage, const AskedQuery& asked, const Result<Answer>& answer) {
  const std::string& who = asked.sender->name();
  if (!answer) {
    const ErrorCode code = answer.error().code();
    stage.count(fmt::format("queries that failed: {}", to_string(code)));
    // Rule U8: most names of the address lead to other clusters, as after a restore.
    const bool is_replaced = code == ErrorCode::kRefused &&
                             2 * stage.names_astray_for(*asked.sender) > stage.site->members.size();
    if (code != ErrorCode::kBusy && code != ErrorCode::kClosed && !asked.is_bad && !is_replaced)
      stage.judge.broken(
          fmt::format("a query of {} has failed for no reason: {}", who, answer.error().text()));
    return;
  }
  stage.count("answered queries");
  if (asked.is_bad) return stage.judge.broken(who + " has an answer to a bad query");
  if (stage.history.setbacks() != asked.setbacks) return;
  const StateMark shown{answer->reply.code, std::stoull(answer->reply.data)};
  if (!stage.history.may_show(answer->txid, shown))
    stage.judge.broken(fmt::format("{} has an answer of another state than that of txid {}", who,
                                   answer->txid.value));
  const std::string& data = answer->reply.data;
  stage.history.verdicts.shown("an answer to " + who, answer->txid,
                               std::stoull(data.substr(data.find(' '))));
  const auto* at_least = std::get_if<AtLeast>(&asked.wanted);
  if (at_least == nullptr)
    stage.history.gave_latest("a query of " + who, asked.due, answer->txid);
  else if (answer->txid < at_least->txid)
    stage.judge.broken(fmt::format("{} has asked for txid {}, and has an answer of txid {}", who,
                                   at_least->txid.value, answer->txid.value));
}

void ask_query(Stage& stage, Sender& sender, bool is_bad, Freshness wanted,
               const std::function<void()>& when_answered = nullptr) {
  const AskedQuery asked{&sender, is_bad, wanted, stage.history.visible(),
                         stage.history.setbacks()};
  sender.ask({is_bad ? "throw" : "mark", wanted,
              [&stage, asked, when_answered](const Result<Answer>& answer) {
                check_answer(stage, asked, answer);
                if (answer && when_answered) when_answered();
              }});
}

Task<void> ask_some_queries(Stage& stage, Sender& sender) {
  for (int round = 0; round < 3; ++round) {
    co_await sender.machine().clock().after(stage.up_to(1s));
    const std::chrono::milliseconds within(stage.random().below(2000));
    ask_query(stage, sender, stage.random().percent(10), Latest{within});
    ask_query(stage, sender, stage.random().percent(10), AtLeast{stage.history.visible(), within});
  }
}

// A setback ends it, because the log may no longer reach its txid.
Task<void> keep_watching(Stage& stage, Sender& sender) {
  const auto last = std::make_shared<std::optional<Answer>>();
  sender.watched = last;
  AskedQuery asked{&sender, false, Latest(), stage.history.visible(), stage.history.setbacks()};
  SimWatches watches(sender.machine().clock(), sender.changes());
  const QueryCompletion hear = [&](const Result<Answer>& answer) {
    check_answer(stage, asked, answer);
    if (!answer) return;
    stage.count("answers of watches");
    *last = *answer;
    asked.wanted = AtLeast{answer->txid};
  };
  watches.add("mark", hear);
  watches.add("quiet", nullptr);  // no answer ends its requests, so a forgotten request would stay
  while (stage.history.setbacks() == asked.setbacks) co_await sender.machine().clock().after(1s);
}

}  // namespace

void begin_watches(Stage& stage) {
  for (Sender* sender : stage.senders())
    if (sender->is_awake() && sender->watched.expired())
      sender->call(keep_watching(stage, *sender));
}

void a_watch_has_one_request(Stage& stage) {
  for (const Host* host : stage.hosts())
    if (host->runs() && host->watches_of_connection_max() > kWatchesOfSender)
      stage.judge.broken(fmt::format("{} has had {} requests for the {} watches of a connection",
                                     host->name(), host->watches_of_connection_max(),
                                     kWatchesOfSender));
}

void watchers_have_the_newest_answer(Stage& stage) {
  const bool wrote = std::exchange(stage.writes, false);
  for (const Sender* sender : stage.senders())
    stage.await("the watch of " + sender->name() + " lacks the newest answer", [&] {
      const auto last = sender->watched.lock();
      return last == nullptr ||
             (*last && stage.leader() != nullptr &&
              (*last)->reply.code == stage.leader()->state().mark().transactions);
    });
  stage.writes = wrote;
}

void ask_queries(Stage& stage) {
  for (Sender* sender : stage.senders())
    if (sender->is_awake()) sender->call(ask_some_queries(stage, *sender));
}

void queries_are_answered(Stage& stage) {
  if (!stage.has("queries")) return;
  for (Sender* sender : stage.senders()) {
    const auto answered = std::make_shared<bool>(false);
    const auto ask = [&] {
      if (sender->is_awake())
        ask_query(stage, *sender, false, Latest{5s}, [answered] { *answered = true; });
    };
    ask();
    stage.await("a query of " + sender->name() + " gets no answer", [&] { return *answered; }, ask);
  }
}

}  // namespace varve::sim
