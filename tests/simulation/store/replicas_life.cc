// Whole replicas on a store: they elect by themselves, make images, and start from the store alone.
#include <algorithm>
#include <array>

#include "tests/ha/sim_replica.h"
#include "tests/simulation/store/store_stage.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class StoredReplicas {
 public:
  explicit StoredReplicas(StoreStage& stage) : stage_(stage) {
    stage.on_look = [this] { watch_holds(); };
  }

  void live() {
    for (std::size_t i = 0; i < hosts_.size(); ++i) start(i);
    stage_.run_with_faults([this] {
      for (std::size_t i = 0; i < hosts_.size(); ++i) step(i);
    });
    const std::size_t goal = acknowledged_.size() + 3;
    stage_.run_until(
        [&] {
          for (std::size_t i = 0; i < hosts_.size(); ++i) step(i);
          return acknowledged_.size() >= goal;
        },
        "no replica commits without faults");
    for (Host& host : hosts_) await_all_acknowledged(host);
    for (Host& host : hosts_) kill(host);
    ++hosts_.front().disk;
    stage_.run_for(SimStoreFaults().delay_max);
    stage_.archive().faults.away = true;  // that is no damage
    start(0);
    stage_.archive().faults.away = false;
    kill(hosts_.front());
    start(0);
    await_all_acknowledged(hosts_.front());
    stage_.run_for(0s);
  }

 private:
  struct Host {
    std::unique_ptr<SimReplica> replica;  // null: it is down
    int disk = 0;                         // a new number is an empty directory of images
    std::shared_ptr<const ReignHold> hold;
    Tasks calls;
  };

  void start(std::size_t index) {
    Host& host = hosts_.at(index);
    const std::string& name = stage_.machine(index).name();
    host.replica = std::make_unique<SimReplica>(stage_.world(), stage_.url(), name,
                                                fmt::format("/rm/images{}", host.disk));
    SimReplica& replica = *host.replica;
    replica.election.stands = true;
    replica.options.writer_name = name;
    replica.options.quorum_patience = 3s;
    replica.options.segment_transactions_max = 6;
    replica.options.checkpoint_transactions = 20;
    replica.options.extra_transactions_kept = 0;
    replica.options.images_kept = 1 + stage_.random().below(2);
    replica.on_reply = std::bind_front(&StoredReplicas::on_reply, this);
    const Result<void> started = replica.start();
    stage_.note(started ? "starts" : "failed starts", started ? name : started.error().text());
    if (started) return;
    stage_.require(started.error().code() != ErrorCode::kDamaged,
                   "false alarm: " + started.error().text());
    host.replica = nullptr;
  }

  static void kill(Host& host) {
    host.calls.clear();
    host.replica = nullptr;
  }

  void step(std::size_t index) {
    Host& host = hosts_.at(index);
    SimRandom& random = stage_.random();
    if (stage_.machine(index).clock().is_suspended()) return;
    if (host.replica == nullptr) {
      if (stage_.is_calm() || random.percent(30)) start(index);
      return;
    }
    SimReplica& replica = *host.replica;
    if (replica.leads())
      for (auto count = random.below(6); count > 0; --count)
        replica.submit(stage_.new_transaction());
    if (random.percent(20)) host.calls.add(read_latest(replica));
    if (!stage_.is_calm() && random.percent(5)) disturb(host);
  }

  void disturb(Host& host) {
    SimReplica& replica = *host.replica;
    if (stage_.random().percent(40)) {
      stage_.note("kills", replica.election.name);
      kill(host);
      if (stage_.random().percent(50)) ++host.disk;
    } else if (replica.leads()) {
      const std::string& to = stage_.machine(stage_.random().below(hosts_.size())).name();
      stage_.note("transfers", to);
      host.calls.add(kj::Promise<Result<void>>(replica.elections().transfer_to(to)).ignoreResult());
    } else if (stage_.random().percent(50)) {
      stage_.note("take-overs by force", replica.election.name);
      host.calls.add(kj::Promise<Result<Epoch>>(replica.core().lead()).ignoreResult());
    }
  }

  void on_reply(const std::string& transaction, const Result<Committed>& result) {
    if (!result) {
      if (result.error().code() != ErrorCode::kOutcomeUnknown) refused_.insert(transaction);
      return;
    }
    stage_.note("acknowledged by replicas", std::to_string(result->txid.value));
    newest_ = std::max(newest_, result->txid);
    stage_.require(acknowledged_.emplace(result->reply.code - 1, transaction).second,
                   "two transactions are acknowledged at one place");
  }

  Task<void> read_latest(SimReplica& replica) {
    const TxId known = newest_;
    const Result<TxId> latest = co_await replica.core().latest(10s);
    if (!latest) {
      stage_.require(latest.error().code() != ErrorCode::kDamaged,
                     "false alarm: " + latest.error().text());
      co_return;
    }
    stage_.note("latest views");
    stage_.require(*latest >= known, replica.election.name + " has a stale latest view");
  }

  void watch_holds() {
    for (std::size_t i = 0; i < hosts_.size(); ++i) {
      Host& host = hosts_.at(i);
      if (!host.replica || !host.replica->hold || host.replica->hold == host.hold) continue;
      host.hold = host.replica->hold;
      stage_.note("reigns of replicas", stage_.machine(i).name());
      stage_.holds().add(stage_.machine(i).name(), host.hold, stage_.machine(i).clock());
    }
  }

  void await_all_acknowledged(Host& host) {
    stage_.run_until(
        [&] {
          return host.replica != nullptr && host.replica->core().applied() >= newest_ &&
                 host.replica->state().size() > acknowledged_.rbegin()->first;
        },
        "a replica does not get all that was acknowledged");
    const std::vector<std::string>& state = host.replica->state();
    for (const auto& [place, transaction] : acknowledged_)
      stage_.require(state.at(place) == transaction, "an acknowledged transaction is lost");
    std::set<std::string> seen = refused_;
    for (const std::string& transaction : state)
      stage_.require(seen.insert(transaction).second,
                     "a transaction is applied twice, or though it was refused");
  }

  StoreStage& stage_;
  std::map<std::size_t, std::string> acknowledged_;  // by their places in the state
  std::set<std::string> refused_;
  TxId newest_;
  std::array<Host, StoreStage::kMachines> hosts_;
};

}  // namespace

void simulate_stored_replicas(StoreStage& stage) {
  StoredReplicas(stage).live();
}

}  // namespace varve
