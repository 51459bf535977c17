// Runs seeds of three replicas that forward and two clients, on a quorum or in a store. All five
// submit while processes die, machines sleep or lose their power, the network breaks, and reigns
// are handed over. It checks the promises of docs/programming/clients.md.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/ha/sim_submitters.h"
#include "tests/journal/sim_cluster.h"
#include "tests/simulation/trace_line.h"
#include "tests/simulation/violation.h"
#include "tests/support/seed_program.h"
#include "tests/support/sim_store.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using Time = std::chrono::nanoseconds;

struct ForwardingOptions {
  std::uint64_t seed = 1;
  unsigned steps = 30;
  bool sync_is_noop = false;  // not used: the other simulations show that they find it
  std::function<void(std::string_view)> trace;
};

// What all submitters have submitted and heard.
class SubmissionBook {
 public:
  struct Line {
    std::string text;
    std::size_t life = 0;
    bool may_be_refused = false;
    std::uint64_t submitted_at = 0;  // both by a counter of events
    std::uint64_t told_at = UINT64_MAX;
    std::optional<Result<Committed>> result;
  };

  std::size_t new_life() {
    lives_.emplace_back();
    return lives_.size() - 1;
  }
  Line& add(std::size_t life, std::string_view mark, std::size_t padding) {
    Line& line = lives_.at(life).emplace_back();
    line.text =
        fmt::format("{}{}#{}{}", mark, life, lives_[life].size(), std::string(padding, '.'));
    line.life = life;
    line.may_be_refused = !mark.empty();
    line.submitted_at = ++events_;
    return line;
  }
  // Returns what is wrong; empty: nothing.
  std::string tell(Line& line, Result<Committed> result) {
    if (line.result) return "a completion is called twice";
    line.result = std::move(result);
    line.told_at = ++events_;
    const auto untold = std::ranges::find(lives_[line.life], UINT64_MAX, &Line::told_at);
    if (untold != lives_[line.life].end() && untold->submitted_at < line.submitted_at)
      return "a completion comes before that of an earlier transaction";
    return "";
  }
  bool has_told_all(std::size_t life) const {
    return lives_[life].empty() || lives_[life].back().result.has_value();
  }

  void check(const std::vector<std::string>& state) const {
    std::map<std::string_view, std::size_t> places;
    for (std::size_t place = 0; place < state.size(); ++place)
      require(places.emplace(state[place], place).second, "has taken effect twice", state[place]);
    for (const std::deque<Line>& life : lives_) check_life(life, places);
  }

 private:
  static void require(bool holds, const char* otherwise, const std::string& text) {
    if (!holds) throw Violation{fmt::format("transaction {} {}", text.substr(0, 20), otherwise)};
  }
  static void check_life(const std::deque<Line>& life,
                         const std::map<std::string_view, std::size_t>& places) {
    std::optional<std::size_t> last;
    std::uint64_t hole_until = 0;  // the submitter did not know yet that one is missing
    for (const Line& line : life) {
      const auto place = places.find(line.text);
      const bool is_acknowledged = line.result && line.result->has_value();
      if (place == places.end()) {
        require(!is_acknowledged, "was acknowledged, and is lost", line.text);
        if (!line.may_be_refused) hole_until = std::max(hole_until, line.told_at);
        continue;
      }
      require(!last || *last < place->second, "has overtaken an earlier one", line.text);
      require(line.submitted_at > hole_until, "has taken effect behind a hole", line.text);
      last = place->second;
      if (is_acknowledged)
        require((*line.result)->reply.code == *last + 1, "has another one's answer", line.text);
      else if (line.result)
        require(line.result->error().code() == ErrorCode::kOutcomeUnknown,
                "was refused, and has taken effect", line.text);
    }
  }

  std::deque<std::deque<Line>> lives_;
  std::uint64_t events_ = 0;
};

class ForwardingSeed {
 public:
  ForwardingSeed(const ForwardingOptions& options, SeedProgram::Counts& counts)
      : options_(options), counts_(counts), cluster_(options.seed, 3, kHosts), stores_(world()) {
    for (std::size_t i = 0; i < kHosts; ++i) stores_.attach(machine(i));
    SimLink link;
    link.delay = {50us, 100us + up_to(random().percent(30) ? 40ms : 2ms)};
    link.split_percent = 5;
    world().network().set_link(link);
  }
  ~ForwardingSeed() noexcept {}

  void live() {
    begin_journal();
    for (unsigned step = 0; step < options_.steps; ++step) {
      for (std::size_t i = 0; i < kHosts; ++i) work(i);
      // Faults meet transactions that are under way.
      run_for(up_to(random().percent(50) ? 3ms : 60ms));
      if (random().percent(50)) disturb();
      run_for(up_to(random().percent(15) ? 4s : 200ms));
      if (random().percent(20)) mend();
    }
    mend();
    store().faults = {};
    settle();
  }

 private:
  static constexpr std::size_t kServers = 3;
  static constexpr std::size_t kHosts = 5;
  static constexpr Time kLongPatience = 1h;

  struct Host {
    std::unique_ptr<SimSubmitter> process;  // null: it is down
    SimServer* server = nullptr;            // null: it is down, or a client
    std::size_t life = 0;
    Time patience{0};
    bool has_failed = false;  // to start
    Tasks calls;
  };

  SimWorld& world() { return cluster_.world(); }
  SimRandom& random() { return world().random(); }
  SimStore& store() { return stores_.at("store://main/rm"); }
  SimMachine& machine(std::size_t host) { return world().machine(fmt::format("rm{}", host + 1)); }
  bool has_nodes() const { return options_.seed % 4 != 0; }
  Time up_to(Time most) { return Time(random().below(most.count())); }
  bool runs(const Host& host) const {
    return host.process != nullptr && (host.server == nullptr || host.server->runs());
  }

  void note(const std::string& event, const std::string& detail = "") {
    ++counts_[event];
    if (!options_.trace) return;
    while (traced_ < world().log_lines().size())
      options_.trace("  log: " + world().log_lines()[traced_++]);
    options_.trace(trace_line(world().clock(), event + " " + detail));
  }
  // For completions, which must not throw.
  void require(bool holds, const std::string& otherwise) {
    if (!holds && violation_.empty()) violation_ = otherwise;
  }
  void run_for(Time time) {
    world().run_for(time);
    if (!violation_.empty()) throw Violation{violation_};
  }

  void begin_journal() {
    if (has_nodes()) {
      cluster_.start_all();
      cluster_.format();
      journal_ = cluster_.url();
    } else {
      journal_ = *parse_journal_url("store://main/rm");
      store().traits.lease = 2s;
      store().latency = 1ms + up_to(10ms);
    }
    for (std::size_t i = 0; i < kHosts; ++i) start(i);
    run_for(has_nodes() ? 500ms : 4s);
    store().faults = SimStoreFaults::all();
  }

  void start(std::size_t index) {
    Host& host = hosts_.at(index);
    if (machine(index).is_off()) machine(index).power_on(random());
    host.life = book_.new_life();
    host.patience = random().percent(25) ? 20ms + up_to(3s) : kLongPatience;
    if (index >= kServers) {
      host.process = std::make_unique<SimClient>(machine(index), journal_, host.patience);
      return;
    }
    auto server = std::make_unique<SimServer>(machine(index), journal_);
    server->roles.forward_patience = std::chrono::ceil<std::chrono::milliseconds>(host.patience);
    server->options.checkpoint_transactions = 400;
    server->options.queue_bytes_max = random().percent(30) ? 4096 : 8u << 20;
    // The replicas do not agree on what is fit, as in the middle of an upgrade.
    const bool is_picky = random().percent(50);
    if (is_picky) server->options.transaction_bytes_max = 1000;
    server->ledger.validator = [is_picky](Bytes transaction) -> Result<void> {
      const char mark = as_text(transaction).front();
      if (mark == '!' || (mark == '?' && is_picky)) return fail(ErrorCode::kRefused, "unfit");
      return ok();
    };
    host.server = server.get();
    host.process = std::move(server);
    host.calls.add(kj::Promise<Result<void>>(host.server->start()).then([&host](Result<void>&& is) {
      host.has_failed = !is;
    }));
  }
  static void end(Host& host) {
    host.calls.clear();
    host.server = nullptr;
    host.process = nullptr;
    host.has_failed = false;
  }

  void work(std::size_t index) {
    Host& host = hosts_.at(index);
    if (host.has_failed) end(host);
    if (host.process == nullptr && random().percent(40)) start(index);
    if (!runs(host) || machine(index).clock().is_suspended()) return;
    for (auto count = random().below(random().percent(6) ? 150 : 5); count > 0; --count) {
      const std::uint64_t kind = random().below(1000);
      if (kind < 2)
        submit(host, "+", submit_wire::kPieceBytes + random().below(1000));
      else if (kind < 20)
        submit(host, "+", 2000);
      else
        submit(host, kind < 40 ? "!" : kind < 80 ? "?" : "", 0);
    }
  }
  void submit(Host& host, std::string_view mark, std::size_t padding) {
    SubmissionBook::Line& line = book_.add(host.life, mark, padding);
    host.process->submit(line.text, [this, &host, &line](const Result<Committed>& result) {
      const std::string wrong = book_.tell(line, result);
      require(wrong.empty(), wrong);
      hear(host, line, result);
    });
  }
  void hear(Host& host, const SubmissionBook::Line& line, const Result<Committed>& result) {
    const std::string text = line.text.substr(0, 20);
    if (result) {
      note(host.server == nullptr ? "acknowledged to clients"
           : host.server->leads() ? "acknowledged at the active replica"
                                  : "acknowledged at standbys",
           text);
      if (line.text.size() > submit_wire::kPieceBytes) note("acknowledged in pieces", text);
      newest_ = std::max(newest_, result->txid);
      return require(host.process->shows(result->txid), "the view does not show " + text);
    }
    const ErrorCode code = result.error().code();
    note(fmt::format("failed: {}", to_string(code)), text + " " + result.error().text());
    const bool is_alone = code == ErrorCode::kRefused || code == ErrorCode::kTooLarge;
    const bool is_given_up = code == ErrorCode::kOutcomeUnknown || code == ErrorCode::kBusy;
    require(is_alone ? line.may_be_refused : is_given_up && host.patience < kLongPatience,
            fmt::format("{} has failed for no reason: {}", text, result.error().text()));
  }

  std::size_t victim() {
    const bool seeks_leader = random().percent(60);
    for (std::size_t i = 0; i < kServers && seeks_leader; ++i)
      if (hosts_[i].server != nullptr && hosts_[i].server->leads()) return i;
    return random().below(kHosts);
  }
  void disturb() {
    const std::size_t index = victim();
    Host& host = hosts_.at(index);
    const std::string name = machine(index).name();
    const std::string other = machine((index + 1 + random().below(kHosts - 1)) % kHosts).name();
    const std::uint64_t what = random().below(100);
    if (what < 30 && host.process != nullptr) {
      note(what < 20 ? "kills" : "losses of power", name);
      if (what >= 20) machine(index).power_off();
      end(host);
    } else if (what < 38 && runs(host)) {
      note("sleeps", name);
      machine(index).suspend();
    } else if (what < 46) {
      note("cut connections", name + " " + other);
      world().network().cut(name, other);
      if (random().percent(50)) world().network().heal(name, other);
    } else if (what < 56) {
      note("lost answers", name + " to " + other);
      world().network().block(name, other);
    } else if (what < 66) {
      note("late transactions", other + " to " + name);
      world().network().stall(other, name);
    } else if (what < 76) {
      cut_off(name, random().percent(50));
    } else if (what < 82 && has_nodes()) {
      const auto node = static_cast<unsigned>(1 + random().below(3));
      note("kills of nodes", SimCluster::name_of(node));
      cluster_.kill(node);
    } else if (host.server != nullptr && runs(host)) {
      change_reign(host);
    }
  }
  // `still_heard`: it goes on to tell the submitters that it leads.
  void cut_off(const std::string& name, bool still_heard) {
    note(still_heard ? "cuts from the nodes" : "cuts from all", name);
    std::set<std::string> others = {"n1", "n2", "n3"};
    for (std::size_t i = 0; i < kHosts && !still_heard; ++i) others.insert(machine(i).name());
    others.erase(name);
    world().network().partition({{name}, others});
  }
  void change_reign(Host& host) {
    ReplicaCore& core = host.server->replica().core();
    note(host.server->leads() ? "steps down" : "take-overs by force");
    if (host.server->leads())
      host.calls.add(kj::Promise<Result<void>>(core.step_down()).ignoreResult());
    else
      host.calls.add(kj::Promise<Result<Epoch>>(core.lead()).ignoreResult());
  }
  void mend() {
    note("healings");
    world().network().heal_all();
    for (std::size_t i = 0; i < kHosts; ++i) machine(i).resume();
    for (unsigned node = 1; node <= 3 && has_nodes(); ++node)
      if (!cluster_.runs(node)) cluster_.start(node);
  }

  void run_until(const std::function<bool(Host&)>& reached, const char* otherwise) {
    const Time until = world().clock().now() + 2min;
    while (!std::ranges::all_of(hosts_, [&](Host& host) { return runs(host) && reached(host); })) {
      require(world().clock().now() < until, otherwise);
      for (std::size_t i = 0; i < kHosts; ++i) {
        if (hosts_[i].has_failed) end(hosts_[i]);
        if (hosts_[i].process == nullptr) start(i);
      }
      run_for(200ms);
    }
  }
  void settle() {
    run_until([](Host&) { return true; }, "a replica does not start without faults");
    for (Host& host : hosts_) submit(host, "", 0);
    run_until([this](Host& host) { return book_.has_told_all(host.life); },
              "a transaction gets no answer without faults");
    run_until([this](Host& host) { return host.server == nullptr || host.server->shows(newest_); },
              "a replica does not get all that was acknowledged");
    for (std::size_t i = 0; i < kServers; ++i) book_.check(hosts_[i].server->ledger.entries());
  }

  const ForwardingOptions& options_;
  SeedProgram::Counts& counts_;
  SimCluster cluster_;
  SimStores stores_;
  JournalUrl journal_;
  SubmissionBook book_;
  TxId newest_;
  std::string violation_;
  std::size_t traced_ = 0;
  std::array<Host, kHosts> hosts_;
};

std::string failure_of_seed(const ForwardingOptions& options, SeedProgram::Counts& counts) {
  try {
    ForwardingSeed(options, counts).live();
    return "";
  } catch (const Violation& violation) {
    return violation.text;
  } catch (const kj::Exception& exception) {
    return exception.getDescription().cStr();
  }
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  varve::SeedProgram program("Runs seeds of replicas that forward, and of their clients",
                             varve::ForwardingOptions().steps);
  program.parse(argc, argv);
  for (std::uint64_t seed = program.first(); seed <= program.last(); ++seed) {
    varve::SeedProgram::Counts counts;
    program.end(varve::failure_of_seed(program.begin<varve::ForwardingOptions>(seed), counts));
    program.count(counts);
  }
  for (const auto& [event, count] : program.counts()) fmt::print("{:>10} {}\n", count, event);
  fmt::print("{} seeds, {} failed\n", program.seeds(), program.failed());
  return program.failed() == 0 ? 0 : 1;
}
