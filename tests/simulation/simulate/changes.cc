// Clients and replicas follow the changes of the state. A reader keeps its cursor when its process
// ends, as a mirror in a database does.
//
// Checks: each batch continues the last one without a gap or a repeat, and leads to the state of
// its
//         txid. No batch shows a transaction that is skipped. In the end each reader has the newest
//         state.
#include <fmt/format.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "library/roles/replica_core.h"
#include "library/wire/state_wire.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {
namespace {

using namespace std::chrono_literals;

struct Mirror {
  std::string cursor;
  TxId txid;
  StateMark mark;
  Verdicts::Effects effects = 0;
  std::uint64_t setbacks = 0;  // of the history, when the copy began
  std::weak_ptr<void> reader;  // the task that follows
};

Mirror& mirror_of(Stage& stage, const Sender& sender) {
  std::shared_ptr<void>& memory = stage.memory["changes"];
  if (!memory) memory = std::make_shared<std::map<std::string, Mirror>>();
  return (*std::static_pointer_cast<std::map<std::string, Mirror>>(memory))[sender.name()];
}

void take_batch(Stage& stage, const std::string& who, const ChangeBatch& batch, Mirror& mirror) {
  // After a disaster an old replica may still answer for what the log has lost.
  const bool is_checked = mirror.setbacks == stage.history.setbacks();
  const auto check = [&](bool holds, std::string_view what) {
    if (!holds && is_checked)
      stage.judge.broken(
          fmt::format("the changes that {} gets behind txid {} {}", who, mirror.txid.value, what));
  };
  check(batch.starts_over == mirror.cursor.empty(), "start over unasked");
  for (const TransactionChanges& transaction : batch.transactions) {
    check(transaction.is_copy || transaction.txid > mirror.txid, "repeat a transaction");
    for (const Change& change : transaction.changes) {
      if (change.key == Tally::kEffectsKey) {
        mirror.effects = load_as<Verdicts::Effects>(as_bytes(change.record));
        continue;
      }
      const auto mark = load_as<StateMark>(as_bytes(change.record));
      check(transaction.is_copy || mark.transactions == mirror.mark.transactions + 1, "have a gap");
      mirror.mark = mark;
      stage.count(transaction.is_copy ? "copies that readers got" : "changes that readers got");
    }
    mirror.txid = transaction.txid;
  }
  check(batch.is_exact && batch.txid >= mirror.txid, "end with a wrong cursor");
  check(stage.history.may_show(batch.txid, mirror.mark), "lead to another state");
  if (is_checked) stage.history.verdicts.shown("the mirror of " + who, batch.txid, mirror.effects);
  mirror.txid = batch.txid;
  mirror.cursor = batch.cursor;
}

Task<void> keep_mirroring(Stage& stage, Sender& sender, Mirror& mirror) {
  const std::shared_ptr<void> life = std::make_shared<bool>();
  mirror.reader = life;
  while (true) {
    if (mirror.cursor.empty()) mirror.setbacks = stage.history.setbacks();
    auto asked = kj::newPromiseAndFulfiller<Result<Answer>>();
    const auto told = std::make_shared<decltype(asked.fulfiller)>(kj::mv(asked.fulfiller));
    sender.ask(
        {.question = state_wire::encode(
             {.kind = state_wire::Question::Kind::kChanges, .token = mirror.cursor, .wait = 1s}),
         .wanted = AtLeast{},
         .done = [told](Result<Answer> answer) { (*told)->fulfill(std::move(answer)); },
         .is_of_state = true});
    const Result<Answer> answer = co_await kj::mv(asked.promise);
    if (answer) {
      take_batch(stage, sender.name(), state_wire::decode_changes(answer->reply.data).value(),
                 mirror);
    } else if (const ErrorCode code = answer.error().code(); code == ErrorCode::kExpired) {
      stage.count("readers that started over");
      mirror.cursor.clear();
    } else if (code != ErrorCode::kBusy && code != ErrorCode::kClosed &&
               code != ErrorCode::kForeign) {
      stage.judge.broken(
          fmt::format("{} gets no changes: {}", sender.name(), answer.error().text()));
    }
    // Some readers fall out of a small ring.
    co_await sender.machine().clock().after(stage.up_to(stage.random().percent(3) ? 8s : 400ms));
  }
}

}  // namespace

void size_the_ring(Stage& stage, Launch& launch) {
  if (stage.random().percent(50)) launch.roles.changes_bytes_max = 2048;
}

void begin_mirrors(Stage& stage) {
  for (Sender* sender : stage.senders())
    if (Mirror& mirror = mirror_of(stage, *sender); sender->is_awake() && mirror.reader.expired())
      sender->call(keep_mirroring(stage, *sender, mirror));
}

void mirrors_have_the_newest_state(Stage& stage) {
  if (!stage.has("changes")) return;
  const bool wrote = std::exchange(stage.writes, false);
  for (const Sender* sender : stage.senders()) {
    Mirror& mirror = mirror_of(stage, *sender);
    stage.await("the mirror of " + sender->name() + " lacks the newest state", [&] {
      if (mirror.reader.expired()) return true;
      if (stage.leader() == nullptr || mirror.cursor.empty()) return false;
      return mirror.mark == stage.leader()->state().mark();
    });
  }
  stage.writes = wrote;
}

}  // namespace varve::sim
