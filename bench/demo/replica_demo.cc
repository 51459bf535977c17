#include "bench/demo/replica_demo.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/result.h"
#include "bench/cluster/cuttable_network.h"
#include "bench/cluster/journal_chores.h"
#include "bench/cluster/pair_chores.h"
#include "bench/cluster/replica_board.h"
#include "bench/cluster/store_server.h"
#include "bench/cluster/wait_until.h"
#include "bench/demo/demo_directory.h"
#include "bench/demo/disturbance_plan.h"
#include "bench/demo/live_display.h"
#include "bench/demo/pair_chaos.h"
#include "bench/demo/reign_judge.h"
#include "bench/demo/replica_host.h"
#include "store/store_address.h"
#include "varve/error.h"

namespace varve {
namespace {

// Does to a replica what the plan says, and brings it back.
//
// Threads: one.
class Disturber {
 public:
  // Both outlive it. `journal`: its URL. On a store the network is null: nobody is cut off.
  Disturber(std::vector<ReplicaHost>& replicas, CuttableNetwork* network, std::string journal)
      : replicas_(replicas), network_(network), journal_(std::move(journal)) {}

  // Returns what was done, in words.
  Result<std::string> begin(Disturbance what, ReplicaHost& replica);
  // Returns when the replica follows again, and how it came back, in words; empty: it was never
  // away.
  Result<std::string> end(Disturbance what, ReplicaHost& replica);

 private:
  std::vector<ReplicaHost>& replicas_;
  CuttableNetwork* network_;
  const std::string journal_;
};

// How long a replica stays stopped or cut off while another one is active.
constexpr std::chrono::seconds kAway{2};

Result<std::string> Disturber::begin(Disturbance what, ReplicaHost& replica) {
  const std::string& name = replica.name();
  switch (what) {
    case Disturbance::kTransfer: {
      const std::string next = replicas_[(replica.number() + 1) % replicas_.size()].name();
      TRY(replica.order("transfer " + next));
      return fmt::format("{} is told to hand over to {}", name, next);
    }
    case Disturbance::kStop:
      replica.pause();
      return fmt::format("{} hangs (SIGSTOP)", name);
    case Disturbance::kCutOff:
      network_->cut_off(replica.number());
      return fmt::format("{} is cut off from the {}", name,
                         replicas_.size() == 2 ? "other one" : "others");
    case Disturbance::kKill:
      replica.kill();
      return fmt::format("{} is killed (SIGKILL)", name);
    case Disturbance::kLoseDisk:
      replica.kill();
      return fmt::format("{} is killed, and its disk is lost", name);
  }
  return "";
}

Result<std::string> Disturber::end(Disturbance what, ReplicaHost& replica) {
  const std::string& name = replica.name();
  switch (what) {
    case Disturbance::kTransfer:
      return "";
    case Disturbance::kStop:
      std::this_thread::sleep_for(kAway);
      replica.go_on();
      return fmt::format("{} continues (SIGCONT), as a standby", name);
    case Disturbance::kCutOff:
      std::this_thread::sleep_for(kAway);
      network_->rejoin();
      if (replicas_.size() == 2) return fmt::format("{} reaches the other one again", name);
      return fmt::format("{} reaches the others again, and is a standby", name);
    case Disturbance::kKill:
      TRY(replica.start());
      TRY(replica.order("follow"));
      return fmt::format("{} is started again, and follows", name);
    case Disturbance::kLoseDisk:
      TRY(replica.erase_disk());  // not before, since the others have the same disk in fact
      TRY(replica.start());
      if (network_ != nullptr) TRY(readmit_node(journal_, network_->address(replica.number())));
      TRY(replica.order("follow"));
      return fmt::format("{} is started with an empty disk, and has everything again", name);
  }
  return "";
}

constexpr std::chrono::seconds kTimeoutMax{120};
constexpr std::chrono::milliseconds kJudgeInterval{100};
constexpr std::chrono::milliseconds kTransferPause{200};
constexpr std::chrono::milliseconds kUntilCut{200};
constexpr int kTransferRetries = 30;
constexpr int kJudgeNice = 10;  // the processors are the replicas'

std::string in_words(std::chrono::nanoseconds time) {
  const double ms = std::chrono::duration<double, std::milli>(time).count();
  return ms < 1000 ? fmt::format("{:.0f} ms", ms) : fmt::format("{:.1f} s", ms / 1000);
}

std::string journal_on(const CuttableNetwork& network, std::size_t replicas) {
  std::vector<std::string> nodes;
  for (std::size_t replica = 0; replica < replicas; ++replica)
    nodes.push_back(network.address(replica));
  return address_of("rm", nodes);
}

struct DemoJournal {
  std::string address;
  CuttableNetwork* network = nullptr;  // of a quorum
  StoreServer* server = nullptr;       // of a store that the demo has started
  const LocalArbiter* arbiter = nullptr;      // of two nodes
  std::vector<ArbiterLine>* lines = nullptr;  // to it, in a chaos
};

// The demo must not write into somebody's journal or archive.
Result<void> expect_unused(const StoreAddress& address) {
  const Error used(ErrorCode::kExists, to_string(address) + " is in use; give the demo a new path");
  if (address.scheme == "file")
    return ::access((address.path + "/parts").c_str(), F_OK) == 0 ? fail(used) : ok();
  ASSIGN_OR_RETURN(const std::shared_ptr<Store> store, open_builtin_store(address));
  const Result<StoreBytes> version = store->get("VERSION", StoreRead::kFresh);
  if (!version && version.error().code() != ErrorCode::kNotFound) return fail(version.error());
  ASSIGN_OR_RETURN(const std::vector<std::string> parts, store->list("parts", ""));
  return version || !parts.empty() ? fail(used) : ok();
}

class ReplicaDemo {
 public:
  // The board, the network and the server outlive it.
  ReplicaDemo(const DemoOptions& options, std::string directory, ReplicaBoard& board,
              DemoJournal journal, Sequence sequence)
      : options_(options),
        directory_(std::move(directory)),
        journal_(std::move(journal)),
        board_(board),
        disturber_(replicas_, journal_.network, journal_.address),
        judge_(board, std::move(sequence)) {
    for (std::uint64_t number = 0; number < board.replicas_used(); ++number)
      replicas_.emplace_back(options_of(number), journal_.network);
  }

  Result<bool> run();

 private:
  DemoReplicaOptions options_of(std::uint64_t number) const;
  Result<void> wait(const char* what, const std::function<bool()>& condition) const {
    return wait_until(what, condition, kTimeoutMax, directory_ + "/rm*.log");
  }

  std::span<const ReplicaRecord> records() const {
    return {board_.replicas.data(), replicas_.size()};
  }

  Result<void> start_all();
  Result<void> work(LiveDisplay& display);
  Result<void> follow_the_plan(LiveDisplay& display);
  Result<void> heal_pair(LiveDisplay& display);
  Result<void> split_pair(LiveDisplay& display);
  Result<void> disturb(Disturbance what, LiveDisplay& display);
  Result<void> kill_server(LiveDisplay& display);
  void write_image(LiveDisplay& display);
  Result<void> note_last_states();
  Result<void> stop_all();
  bool judge_last_states();

  const DemoOptions options_;
  const std::string directory_;
  const DemoJournal journal_;
  ReplicaBoard& board_;
  std::vector<ReplicaHost> replicas_;
  Disturber disturber_;
  ReignJudge judge_;
  std::vector<std::chrono::nanoseconds> fail_overs_;
  Uuid ballot_;  // of two nodes, when they last had one
};

DemoReplicaOptions ReplicaDemo::options_of(std::uint64_t number) const {
  DemoReplicaOptions options;
  options.name = fmt::format("rm{}", number + 1);
  options.number = number;
  options.directory = directory_ + "/" + options.name;
  options.board = directory_ + "/board";
  options.journal = journal_.address;
  options.trace = options_.trace;
  options.transactions = options_.transactions;
  options.window = options_.window;
  options.seed = options_.seed;
  options.rate = options_.rate;
  if (journal_.arbiter != nullptr) options.arbiter = journal_.arbiter->address;
  if (journal_.lines != nullptr) options.arbiter = (*journal_.lines)[number].address;
  return options;
}

Result<void> ReplicaDemo::start_all() {
  for (ReplicaHost& replica : replicas_) TRY(replica.start());
  if (journal_.network != nullptr) TRY(format_journal(journal_.address));
  for (ReplicaHost& replica : replicas_) TRY(replica.order("follow"));
  return wait("a replica was active", [this] { return board_.newest_reign() != nullptr; });
}

Result<void> ReplicaDemo::work(LiveDisplay& display) {
  if (journal_.lines != nullptr) {
    PairChaos chaos(
        {replicas_, *journal_.network, *journal_.lines, *journal_.arbiter->server, board_, display},
        directory_ + "/rm*.log", options_.seed);
    TRY(chaos.run(std::chrono::seconds(options_.chaos_s)));
  } else {
    TRY(follow_the_plan(display));
  }
  board_.is_over = true;
  return wait("all transactions were acknowledged",
              [this] { return board_.newest_reign()->is_over.load(); });
}

Result<void> ReplicaDemo::follow_the_plan(LiveDisplay& display) {
  const auto reached = [this](std::uint64_t position) {
    return [this, position] {
      return board_.newest_reign()->counters.acknowledged >= position && board_.all_follow();
    };
  };
  for (const PlannedDisturbance& planned :
       plan_disturbances(options_.kills, options_.transactions, options_.seed)) {
    TRY(heal_pair(display));
    TRY(wait("all replicas followed", reached(planned.at)));
    TRY(disturb(planned.what, display));
    if (planned.what == Disturbance::kTransfer) write_image(display);
  }
  TRY(heal_pair(display));
  return wait("all replicas followed", reached(options_.transactions));
}

Result<void> ReplicaDemo::heal_pair(LiveDisplay& display) {
  if (journal_.arbiter == nullptr) return ok();
  ASSIGN_OR_RETURN(const Uuid ballot, wait_for_two_copies(journal_.address, kTimeoutMax));
  if (std::exchange(ballot_, ballot) != ballot)
    display.say("both nodes have the log and vote: either machine may fail");
  return ok();
}

// Both sides live and ask the arbiter. Mostly the active one is the first.
Result<void> ReplicaDemo::split_pair(LiveDisplay& display) {
  ReplicaHost& replica = replicas_[board_.newest_reign()->replica];
  const auto began = std::chrono::steady_clock::now();
  ASSIGN_OR_RETURN(const std::string done, disturber_.begin(Disturbance::kCutOff, replica));
  std::this_thread::sleep_for(kUntilCut);
  const WorkMark mark = board_.mark();
  TRY(wait("one replica continued alone", [&] { return board_.has_gone_on_since(mark); }));
  display.say(fmt::format("{}: the arbiter lets {} continue alone after {}", done,
                          replicas_[board_.newest_reign()->replica].name(),
                          in_words(std::chrono::steady_clock::now() - began)));
  ASSIGN_OR_RETURN(const std::string back, disturber_.end(Disturbance::kCutOff, replica));
  display.say(back);
  return ok();
}

Result<void> ReplicaDemo::kill_server(LiveDisplay& display) {
  journal_.server->kill();
  display.say("the store's server is killed (SIGKILL)");
  TRY(journal_.server->start_again());
  const std::uint64_t before = board_.newest_reign()->counters.acknowledged;
  TRY(wait("the work continued",
           [&] { return board_.newest_reign()->counters.acknowledged > before; }));
  display.say(fmt::format("the server is started again, and {} continues",
                          replicas_[board_.newest_reign()->replica].name()));
  return ok();
}

Result<void> ReplicaDemo::disturb(Disturbance what, LiveDisplay& display) {
  if (what == Disturbance::kCutOff && journal_.server != nullptr) return kill_server(display);
  if (what == Disturbance::kCutOff && journal_.arbiter != nullptr) return split_pair(display);
  if (what == Disturbance::kCutOff && journal_.network == nullptr) what = Disturbance::kStop;
  ReplicaHost& replica = replicas_[board_.newest_reign()->replica];
  auto began = std::chrono::steady_clock::now().time_since_epoch();
  Result<std::string> done = disturber_.begin(what, replica);
  // On a store the leader knows its standby only from notes, which are some seconds old.
  for (int again = 0; !done && journal_.network == nullptr && again < kTransferRetries; ++again) {
    std::this_thread::sleep_for(kTransferPause);
    began = std::chrono::steady_clock::now().time_since_epoch();
    done = disturber_.begin(what, replica);
  }
  if (!done && what != Disturbance::kTransfer) return fail(done.error());
  if (!done) {
    display.say(done.error().text());  // it does no harm that an order is refused
    return ok();
  }
  TRY(wait("another replica was active",
           [&] { return board_.newest_reign()->replica != replica.number(); }));
  const ReignRecord& next = *board_.newest_reign();
  const std::chrono::nanoseconds took = std::chrono::nanoseconds(next.first_ns) - began;
  fail_overs_.push_back(took);
  display.say(fmt::format("{}: {} takes over after {}", *done, replicas_[next.replica].name(),
                          in_words(took)));
  ASSIGN_OR_RETURN(const std::string back, disturber_.end(what, replica));
  if (!back.empty()) display.say(back);
  return ok();
}

void ReplicaDemo::write_image(LiveDisplay& display) {
  ReplicaHost& active = replicas_[board_.newest_reign()->replica];
  const Result<void> written = active.order("checkpoint");
  if (!written) return display.say(written.error().text());
  std::string text = active.name() + " writes an image of the whole state";
  const std::uint64_t first = board_.replicas[active.number()].first_in_log;
  if (first > 1) text += fmt::format(", and the log before transaction {} is removed", first);
  display.say(text);
}

// Of all replicas at the same transaction.
Result<void> ReplicaDemo::note_last_states() {
  std::uint64_t txid = 0;
  while (true) {
    for (ReplicaHost& replica : replicas_) TRY(replica.order(fmt::format("note {}", txid)));
    const auto applied = [](const ReplicaRecord& record) { return record.applied.load(); };
    const auto [first, last] = std::ranges::minmax_element(records(), {}, applied);
    // A replica that was behind may have caught up only after it noted its state.
    if (first->applied == txid && last->applied == txid) return ok();
    txid = last->applied;
  }
}

Result<void> ReplicaDemo::stop_all() {
  ReplicaHost& active = replicas_[board_.newest_reign()->replica];
  for (ReplicaHost& replica : replicas_)
    if (&replica != &active) TRY(replica.order("close"));
  TRY(active.order("close"));
  for (ReplicaHost& replica : replicas_) TRY(replica.stop());
  return ok();
}

// Prints the result.
bool ReplicaDemo::judge_last_states() {
  const Digest hash = board_.replicas.front().last.hash();
  bool equal = true;
  for (const ReplicaRecord& record : records()) {
    judge_.judge_last(record.last);
    equal = equal && record.last.hash() == hash;
  }
  fmt::print("The {} copies of the state are {} at transaction {}: checksum {:016x}{:016x}.\n",
             replicas_.size() == 2 ? "two" : "three", equal ? "equal" : "NOT EQUAL",
             board_.replicas.front().applied.load(), hash.high, hash.low);
  const std::uint64_t lost = judge_.lost();
  if (journal_.network != nullptr) print_sizes(directory_);
  const std::uint64_t overlaps = board_.overlapping_holds();
  const auto has_held = [](const ReignRecord& reign) { return reign.held_first_ns != 0; };
  fmt::print("Reign::holds() was true in {} terms, and {} of them overlapped with a newer one.\n",
             std::ranges::count_if(board_.reigns, has_held), overlaps);
  fmt::print("\nlost {}, wrong {}\n\n", lost, judge_.wrong());
  return equal && lost == 0 && judge_.wrong() == 0 && overlaps == 0;
}

Result<bool> ReplicaDemo::run() {
  const auto began = std::chrono::steady_clock::now();
  TRY(start_all());
  {
    std::jthread judging([this](const std::stop_token& stop) {
      ::setpriority(PRIO_PROCESS, 0, kJudgeNice);  // of this thread
      for (; !stop.stop_requested(); std::this_thread::sleep_for(kJudgeInterval))
        judge_.judge_new_reigns();
    });
    LiveDisplay display(board_);
    TRY(work(display));
  }
  TRY(note_last_states());
  TRY(stop_all());
  const std::chrono::duration<double> seconds = std::chrono::steady_clock::now() - began;
  fmt::print("\n{} transactions in {:.0f} s.\n",
             board_.newest_reign()->counters.acknowledged.load(), seconds.count());
  if (!fail_overs_.empty()) {
    std::ranges::sort(fail_overs_);
    const std::size_t half = fail_overs_.size() / 2;
    const auto median = (fail_overs_[half] + fail_overs_[fail_overs_.size() - 1 - half]) / 2;
    fmt::print("Another replica took over {} times: median {}, longest {}.\n", fail_overs_.size(),
               in_words(median), in_words(fail_overs_.back()));
  }
  return judge_last_states();
}

}  // namespace

Result<bool> run_replica_demo(const DemoOptions& options) {
  ASSIGN_OR_RETURN(Sequence sequence, Sequence::open(options.trace, UINT64_MAX, options.seed));
  ASSIGN_OR_RETURN(const std::string directory, make_demo_directory(options.keep));
  ASSIGN_OR_RETURN(SharedMemory<ReplicaBoard> board,
                   SharedMemory<ReplicaBoard>::create(directory + "/board"));
  ASSIGN_OR_RETURN(std::unique_ptr<CuttableNetwork> network,
                   CuttableNetwork::start(ReplicaBoard::kReplicas));
  fmt::print(
      "Varve demo: three resource managers, rm1 to rm3, keep the state of a cluster. One of them\n"
      "is active and takes transactions. The others follow, and have the same state in memory.\n"
      "There is no other server. Again and again the active one is disturbed, and another one\n"
      "takes over: at once when it is killed, and after two seconds when it is silent. The demo\n"
      "measures the time until the next transaction is acknowledged. It compares the state with\n"
      "all transactions that were acknowledged before.\n"
      "The files are in {}\n\n",
      directory);
  std::fflush(stdout);
  ReplicaDemo demo(options, directory, *board,
                   {journal_on(*network, ReplicaBoard::kReplicas), network.get()},
                   std::move(sequence));
  ASSIGN_OR_RETURN(const bool fine, demo.run());
  show_files(directory, "rm1/node/rm", "rm1/node/rm/images");
  return fine;
}

Result<bool> run_pair_demo(const DemoOptions& options) {
  const bool is_chaos = options.chaos_s > 0;
  if (is_chaos && options.arbiter == "directory")
    return fail(ErrorCode::kInvalidArgument, "--chaos needs ZooKeeper as the arbiter");
  ASSIGN_OR_RETURN(Sequence sequence, Sequence::open(options.trace, UINT64_MAX, options.seed));
  ASSIGN_OR_RETURN(const std::string directory, make_demo_directory(options.keep));
  ASSIGN_OR_RETURN(const LocalArbiter arbiter,
                   LocalArbiter::start(is_chaos ? "zk" : options.arbiter, directory + "/arbiter"));
  ASSIGN_OR_RETURN(SharedMemory<ReplicaBoard> board,
                   SharedMemory<ReplicaBoard>::create(directory + "/board"));
  board->replicas_unused = ReplicaBoard::kReplicas - 2;
  ASSIGN_OR_RETURN(std::unique_ptr<CuttableNetwork> network, CuttableNetwork::start(2));
  std::vector<ArbiterLine> lines;
  while (is_chaos && lines.size() < 2) {
    ASSIGN_OR_RETURN(ArbiterLine line, ArbiterLine::open(arbiter.address));
    lines.push_back(std::move(line));
  }
  fmt::print(
      "Varve demo: two resource managers, rm1 and rm2, keep the state of a cluster. Each has the\n"
      "whole log on its own disk. Again and again one is disturbed, and the other one continues\n"
      "alone. An arbiter decides which one, and holds no transaction:\n{}\n"
      "The demo compares the state with all transactions that were acknowledged before.\n"
      "The files are in {}\n\n",
      arbiter.address, directory);
  std::fflush(stdout);
  const DemoJournal journal{journal_on(*network, 2), network.get(), nullptr, &arbiter,
                            is_chaos ? &lines : nullptr};
  ReplicaDemo demo(options, directory, *board, journal, std::move(sequence));
  ASSIGN_OR_RETURN(const bool fine, demo.run());
  show_files(directory, "rm1/node/rm", "rm1/node/rm/images");
  return fine;
}

Result<bool> run_store_demo(const DemoOptions& options) {
  ASSIGN_OR_RETURN(Sequence sequence, Sequence::open(options.trace, UINT64_MAX, options.seed));
  const bool is_users = has_store_scheme(options.journal);
  if (is_users) {
    ASSIGN_OR_RETURN(const ArchivedStoreAddress place,
                     parse_archived_store_address(options.journal));
    TRY(expect_unused(place.store));
    if (place.archive) TRY(expect_unused(*place.archive));
  }
  ASSIGN_OR_RETURN(const std::string directory, make_demo_directory(options.keep));
  std::unique_ptr<StoreServer> server;
  if (!is_users) {
    ASSIGN_OR_RETURN(server, StoreServer::start(options.journal, directory + "/server"));
  }
  const std::string address = is_users ? options.journal : server->address("rm");
  ASSIGN_OR_RETURN(SharedMemory<ReplicaBoard> board,
                   SharedMemory<ReplicaBoard>::create(directory + "/board"));
  board->replicas_unused = ReplicaBoard::kReplicas - 2;
  fmt::print(
      "Varve demo: two resource managers, rm1 and rm2, keep the state of a cluster on\n{}\n"
      "The log and the images are in that store. Again and again the active one is disturbed, and\n"
      "the other one takes over when the election timeout has run out. The demo compares its state "
      "with all\n"
      "transactions that were acknowledged before.\n"
      "The local files are in {}\n\n",
      address, directory);
  std::fflush(stdout);
  ReplicaDemo demo(options, directory, *board, {address, nullptr, server.get()},
                   std::move(sequence));
  ASSIGN_OR_RETURN(const bool fine, demo.run());
  if (is_users) show_store(address);
  return fine;
}

}  // namespace varve
