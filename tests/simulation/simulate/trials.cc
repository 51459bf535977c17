// Stories with a promise that holds only when nothing else is wrong: mostly one of time. Each one
// begins when all has come to rest.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/known_addresses.h"
#include "base/uuid.h"
#include "editlog/verify/log_verifier.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/quorum/rules/pair_rule.h"
#include "library/roles/replica_core.h"
#include "tests/library/accidents.h"
#include "tests/simulation/lost_files.h"
#include "tests/simulation/simulate/clock_trial.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/file_trials.h"
#include "tests/simulation/simulate/health.h"
#include "tests/simulation/simulate/image_trials.h"
#include "tests/simulation/simulate/inspections.h"
#include "tests/simulation/simulate/losses.h"
#include "tests/simulation/simulate/node_trials.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/admin/commands.h"
#include "tools/view/journal_console.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

using LinkFault = std::function<void(const std::string& from, const std::string& to)>;

// A move and a restore may bring another lease than the seed has drawn.
Time lease_in_force(Stage& stage) {
  return stage.leader()->status().lease;
}

std::size_t index_of(Stage& stage, const Host* host) {
  const std::vector<Host*>& hosts = stage.hosts();
  return std::ranges::find(hosts, host) - hosts.begin();
}

std::size_t any_index(Stage& stage) {
  return stage.random().below(stage.hosts().size());
}

void to_host(Stage& stage, std::size_t index, void (*fault)(Stage&, Process&)) {
  fault(stage, stage.host(index));
  fault(stage, *stage.site->members[index]);
}

// For each way from a process on one host to a process on the other.
void each_way(Stage& stage, std::size_t from, std::size_t to, const LinkFault& fault) {
  const auto names = [&stage](std::size_t index) {
    return std::array{stage.host(index).name(), stage.site->members[index]->name()};
  };
  for (const std::string& sender : names(from))
    for (const std::string& receiver : names(to)) fault(sender, receiver);
  stage.until_healed([&stage] { stage.set_links(); });
}

void each_way_from(Stage& stage, std::size_t from, const LinkFault& fault) {
  for (std::size_t to = 0; to < stage.hosts().size(); ++to)
    if (to != from) each_way(stage, from, to, fault);
}

void separate(Stage& stage, std::size_t one, std::size_t other) {
  each_way(stage, one, other, [&stage](const std::string& from, const std::string& to) {
    stage.world.network().block(from, to);
    stage.world.network().block(to, from);
  });
}

// Returns the longest time without a write.
Time keep_writing(Stage& stage, Time time) {
  Time longest{0};
  for (const Time end = stage.now() + time; stage.now() < end; stage.pass(100ms))
    longest = std::max(longest, stage.until_written(1min));
  return longest;
}

void demand_within(Stage& stage, Time took, Time most, const std::string& when) {
  demand(took <= most,
         fmt::format("no write for {} ms {}; at most {} ms", took / 1ms, when, most / 1ms));
  stage.count("pauses within the promise");
}

// --- Any journal with elections ---

bool keep_a_healthy_leader(Stage& stage) {
  const std::uint64_t reigns = stage.history.reigns();
  if (stage.site->has(kNodes) && stage.random().percent(70)) {
    const auto least = std::chrono::ceil<std::chrono::milliseconds>(10 * stage.delay);
    stage.lease = std::max(least, stage.one_of<std::chrono::milliseconds>({300ms, 1s, 2s, 5s}));
    const Result<void> set = run_calmly(stage, "ha set-lease", [&stage](JournalConsole& console) {
      return by_exit_status(console, ha_set_lease(console, stage.site->url(), stage.lease));
    });
    demand(set.has_value(), "without faults, the lease cannot be set");
  }
  keep_writing(stage, 3s);
  demand(stage.history.reigns() == reigns, "a leader is deposed without a fault");
  return true;
}

// A standby without journal nodes polls, and a take-over there takes many requests.
bool take_over_in_time(Stage& stage) {
  const Time lease = lease_in_force(stage);
  Host& old = *stage.leader();
  stage.work();
  stage.pass(stage.up_to(3ms));
  if (stage.site->has(kNodes) && stage.random().percent(30)) break_name_server(stage);
  const auto fault = [&stage] { return stage.random().percent(50) ? kill : put_to_sleep; };
  if (stage.site->has(kThreeNodes) && stage.random().percent(60))
    fault()(stage, *stage.one_of(stage.site->members));
  fault()(stage, old);
  const Time most = stage.site->has(kNodes) ? lease + 1s + 2 * stage.busy_time()
                                            : 2 * lease + 1s + 6 * stage.busy_time();
  demand_within(stage, stage.until_written(1min), most, "after the leader has gone");
  return true;
}

// Protocol R90. The third replica is hot, and needs no archive.
bool take_over_beside_a_stalled_standby(Stage& stage) {
  const Time lease = lease_in_force(stage);
  Host& old = *stage.leader();
  Host& lagging = stage.host(index_of(stage, &old) == 0 ? 1 : 0);
  put_to_sleep(stage, lagging);
  stage.padding = 5000;
  for (int i = 0; i < 40; ++i) stage.until_written(1min);
  stage.padding = 0;
  keep_writing(stage, 2 * lease);
  if (stage.leader() != &old) return false;
  take_away(stage, stage.site->archive());
  lagging.machine().resume();
  stage.pass(2 * lease + 1s);
  if (lagging.runs() && lagging.core().trouble()) stage.count("stalled standbys");
  kill(stage, old);
  const auto another_leads = [&stage] { return stage.leader() != nullptr; };
  const Time killed = stage.now();
  stage.until(another_leads, 1min);
  demand_within(stage, stage.now() - killed, 2 * lease + 1s + 6 * stage.busy_time(),
                "beside a standby that needs the archive");
  return true;
}

// The second checkpoint compares what was made anew.
bool damage_a_memory(Stage& stage) {
  // An earlier checkpoint may have no standby left. Nobody votes on the leader's own image then.
  const auto is_idle = [&] {
    return stage.leader() != nullptr && !stage.leader()->status().checkpoint.running;
  };
  stage.until(is_idle, 30s);
  if (!is_idle()) return false;
  Host& victim = *stage.one_of(stage.hosts());
  stage.say("a bit flips in the memory of " + victim.name());
  victim.state().damage();
  stage.judge.excuse(Rule::kNoFalseAlarm);  // it says so when it is told to lead
  const auto checkpoint = [&stage] {
    if (Host* active = stage.leader()) active->call(active->core().checkpoint());
  };
  checkpoint();
  stage.await(
      "a damaged state stays", [&] { return victim.runs() && !victim.state().is_damaged(); },
      checkpoint);
  stage.settle();
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  checkpoint();
  stage.pass(1s + 2 * stage.busy_time());
  return true;
}

// --- A journal in a store ---

// Rule S28.
bool leave_a_silent_server(Stage& stage) {
  const std::string& address = stage.site->store();
  const SimStore& store = stage.stores.at(address);
  const Time lease = std::max<Time>(lease_in_force(stage), store.traits.lease);
  keep_writing(stage, lease);  // slow answers of earlier faults are forgotten
  const std::uint64_t reigns = stage.history.reigns();
  silence_a_store(stage, address);
  demand_within(stage, keep_writing(stage, 3 * lease),
                lease * 3 / 4 + 40 * store.latency + stage.busy_time(),
                "beside a silent server of the store");
  demand(stage.history.reigns() == reigns, "a silent server of the store deposes the leader");
  return true;
}

// The back ends give kIo for keys that have worked, and for a server that sheds load.
bool wait_out_a_refusal(Stage& stage) {
  const SimStore& store = stage.stores.at(stage.site->store());
  const std::uint64_t reigns = stage.history.reigns();
  take_away(stage, stage.site->store());
  const Time outage = stage.up_to(3 * lease_in_force(stage));
  const bool may_end_term = 2 * (outage + stage.busy_time()) > lease_in_force(stage);  // R159
  stage.pass(outage);
  stage.heal();
  if (may_end_term) return stage.settle(), true;
  demand_within(stage, keep_writing(stage, 1s), 2s + 40 * store.latency + stage.busy_time(),
                "after the store has refused for a while");
  demand(stage.history.reigns() == reigns, "a refusal that passes deposes the leader");
  return true;
}

// --- Three nodes or more, on a bad network. replica-protocol.md has the times. ---

void expect_writes(Stage& stage, Time lease, const std::string& when, unsigned hanging_disks = 0) {
  const auto& log = stage.world.log_lines();
  const auto lines_before = static_cast<std::ptrdiff_t>(log.size());
  const bool is_behind = std::ranges::any_of(stage.site->members, [&stage](const Node* node) {
    return node->copy() != nullptr && node->copy()->log()->end().txid < stage.history.last_txid();
  });
  stage.padding = 5000;
  const Time longest = keep_writing(stage, lease + 1s);
  stage.padding = 0;
  const bool took_back = std::any_of(log.begin() + lines_before, log.end(), [](const auto& line) {
    return line.find("truncated txids") != std::string::npos;
  });
  const int syncs = took_back || is_behind ? 18 : 10;
  const Time most = lease + (1 + hanging_disks) * 1s + 40 * stage.delay + syncs * stage.sync;
  demand_within(stage, longest, most, when);
}

// R69: a leader gives way when a disk keeps it waiting for a lease, and a standby can do without
// that disk. A commit that rolls a segment may queue behind ten syncs.
bool has_slow_disks(const Stage& stage, Time lease) {
  return 10 * stage.sync > lease;
}

// One replica, a majority of the nodes, and the links from it to them are spared.
bool break_all_but_a_majority(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const std::vector<Node*>& nodes = stage.site->members;
  const Host* spared = stage.random().percent(25) ? stage.leader() : stage.one_of(stage.hosts());
  const bool spares_leader = spared == stage.leader();
  const std::uint64_t reigns = stage.history.reigns();
  std::set<std::size_t> majority;
  while (majority.size() <= nodes.size() / 2) majority.insert(any_index(stage));
  stage.say(spared->name() + " is spared");
  const unsigned percent = 20 + static_cast<unsigned>(stage.random().below(70));
  unsigned hanging_disks = 0;
  bool spared_lacks_a_node = false;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Host& host = stage.host(i);
    for (std::size_t j = 0; j < nodes.size(); ++j) {
      if ((&host != spared || !majority.contains(j)) && stage.random().percent(percent)) {
        break_link(stage, host.name(), nodes[j]->name());
        spared_lacks_a_node |= &host == spared;
      }
      if (i < j && stage.random().percent(percent))
        break_link(stage, nodes[i]->name(), nodes[j]->name());
    }
    if (&host != spared && stage.random().percent(25))
      (stage.random().percent(50) ? kill : put_to_sleep)(stage, host);
    if (majority.contains(i) || !stage.random().percent(40)) continue;
    if (stage.random().percent(50)) {
      kill(stage, *nodes[i]);
    } else {
      ++hanging_disks;
      hang_disk(stage, *nodes[i], lease + 4s + 2 * stage.busy_time());
    }
  }
  expect_writes(stage, lease, "although a replica reaches a majority", hanging_disks);
  const bool may_give_way = spared_lacks_a_node && has_slow_disks(stage, lease);
  demand(!spares_leader || may_give_way || stage.history.reigns() == reigns,
         "a healthy leader is deposed");
  return true;
}

// Each host reaches only its two neighbours.
bool kill_the_leader_in_a_ring(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const Host* old = stage.leader();
  const std::size_t hosts = stage.hosts().size();
  if (hosts == 4) return false;  // no host would reach three nodes then
  for (std::size_t a = 0; a < hosts; ++a)
    for (std::size_t b = a + 2; b < hosts - (a == 0 ? 1 : 0); ++b) separate(stage, a, b);
  keep_writing(stage, stage.up_to(2s));
  const bool may_give_way = hosts > 3 && has_slow_disks(stage, lease);
  demand(stage.leader() == old || may_give_way, "a leader is deposed in a ring");
  if (stage.leader() == old) to_host(stage, index_of(stage, old), kill);
  expect_writes(stage, lease, "in a ring");
  return true;
}

bool lose_large_packets_of_the_leader(Stage& stage) {
  const Time lease = lease_in_force(stage);
  each_way_from(stage, index_of(stage, stage.leader()), [&stage](const auto& from, const auto& to) {
    stage.world.network().lose_large(from, to, 1400);
  });
  expect_writes(stage, lease, "after the leader's large packets were lost");
  return true;
}

// Protocol R69.
bool lose_large_packets_of_an_idle_leader(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const Host* old = stage.leader();
  stage.writes = false;
  stage.pass(1s + stage.busy_time());
  each_way_from(stage, index_of(stage, old), [&stage](const auto& from, const auto& to) {
    stage.world.network().lose_large(from, to, 1400);
  });
  const auto is_replaced = [&] { return stage.leader() != nullptr && stage.leader() != old; };
  demand(stage.until(is_replaced, lease + 6s + (2 * stage.busy_time())),
         "an idle leader whose large packets are lost keeps the lead");
  stage.writes = true;
  return true;
}

// Protocol R70.
bool lose_many_packets_of_the_leader(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const Host* old = stage.leader();
  SimLink link = stage.good_link();
  link.loss_percent = 40;
  each_way_from(stage, index_of(stage, old), [&](const std::string& from, const std::string& to) {
    stage.world.network().set_link(from, to, link);
    stage.world.network().set_link(to, from, link);
  });
  stage.until_healed([] {}, 4s);
  stage.padding = 5000;
  demand(stage.until([&] { return stage.leader() != nullptr && stage.leader() != old; }, 30s),
         "a leader that loses 40 percent keeps the lead");
  expect_writes(stage, lease, "beside a host that loses 40 percent");
  demand(stage.leader() != old, "a replica that loses 40 percent has won the lead back");
  return true;
}

// --- Accidents ---

// The next writer does not have in its memory what one node misses. So that node must fetch it from
// another one, to which it may never have connected.
bool go_on_without_a_name_server(Stage& stage) {
  if (stage.site->members.size() != 3) return false;
  stage.pass(2s);  // each process has looked up each name, and noted it
  for (const Node* node : stage.site->members) {
    const auto known = KnownAddresses::of(node->machine().network())->all();
    for (const Node* other : stage.site->members)
      demand(other == node || known.contains(other->name()),
             fmt::format("{} has not looked up {} in time", node->name(), other->name()));
  }
  break_name_server(stage);
  const auto commit = [&stage](const std::string& when) {
    demand(stage.until_written(30s) < 30s, "nothing is acknowledged " + when);
  };
  for (std::size_t i = 0; i < 3; ++i) {
    if (stage.random().percent(50)) stage.site->members[i]->kill();
    if (stage.random().percent(50)) stage.host(i).kill();
  }
  demand(stage.until([&] { return std::ranges::all_of(stage.hosts(), &Host::runs); },
                     2s + 4 * stage.busy_time()),
         "a replica does not start without the name server");
  const std::size_t lagging = any_index(stage);
  kill(stage, *stage.site->members[lagging]);
  for (int i = 0; i < 3; ++i) commit("without the name server");
  if (stage.leader() != nullptr) kill(stage, *stage.leader());
  kill(stage, *stage.site->members[(lagging + 1 + stage.random().below(2)) % 3]);
  stage.site->members[lagging]->kept_down = false;
  commit("after a failover without the name server");
  return true;
}

// 0: it is no node, or has no open copy.
TxId end_of_copy(Stage& stage, const Process& process) {
  for (const Node* node : stage.site->members)
    if (node == &process && node->copy() != nullptr) return node->copy()->log()->end().txid;
  return {};
}

// When the files come back with the bytes that they had, all that was acknowledged is there.
bool lose_files_under_processes(Stage& stage) {
  std::vector<std::pair<Process*, std::string>> victims;
  if (stage.site->is_file())
    victims.emplace_back(&stage.host(0), stage.site->folder() + "/journal");
  for (Node* node : stage.site->members)
    if (stage.random().percent(60)) victims.emplace_back(node, Node::kCopy);
  if (victims.empty()) return false;
  stage.judge.excuse(Rule::kNoFalseAlarm);
  std::vector<LostFiles> lost;
  for (const auto& [process, directory] : victims) {
    stage.say(fmt::format("the files of {} are taken away", process->name()));
    process->disk().settle();
    lost.emplace_back(process->disk())
        .take(directory, stage.site->is_file() ? "edits_" : "",
              stage.random().percent(50) ? LostFiles::How::kDeleted : LostFiles::How::kMoved);
  }
  for (int round = 0; round < 4; ++round) {
    stage.work();
    stage.pass(stage.up_to(100ms));
  }
  for (std::size_t i = 0; i < victims.size(); ++i) {
    Process& victim = *victims[i].first;
    const TxId stored = end_of_copy(stage, victim);
    victim.kill();
    victim.disk().settle();
    lost[i].put_back();
    if (stored == TxId()) continue;
    auto directory = stage.world.wait(victim.disk().open_directory(Node::kCopy));
    const auto found = stage.world.wait(verify_log(**directory));
    demand(found && std::max(found->last, found->state.value().start.position.txid) >= stored,
           fmt::format("{} has stored txid {} in a lost file", victim.name(), stored.value));
  }
  stage.settle();
  stage.judge.end_excuse(Rule::kNoFalseAlarm);
  return true;
}

// Until nothing is under way, and all that run have all.
void await_silence(Stage& stage) {
  stage.await("the writes do not end", [&stage] {
    const auto is_level = [&stage](const Host* host) {
      return !host->runs() ||
             (host->has_heard_all() && host->state().mark() == stage.history.end());
    };
    const auto has_all = [&](const Node* node) {
      return node->has_committed(stage.history.last_txid());
    };
    return std::ranges::all_of(stage.hosts(), is_level) &&
           std::ranges::all_of(stage.site->members, has_all);
  });
  stage.pass(100ms + stage.busy_time());
}

// It must say that it is unfit, and keep its state as an image.
void await_that_it_gives_up(Stage& stage, const Host& ahead) {
  stage.await(ahead.name() + " has a state that the log has lost, and does not say so", [&] {
    return !ahead.runs() || stage.history.has(ahead.state().mark()) || ahead.core().unfit();
  });
  if (!ahead.runs() || stage.history.has(ahead.state().mark())) return;
  const std::string image =
      fmt::format("{}/unlogged/fsimage_{:019}", ahead.images(), ahead.core().applied().value);
  stage.await(ahead.name() + " does not keep its state as an image",
              [&] { return ahead.disk().exists(image); });
  stage.count("lost states that are kept");
}

// The disks of all nodes go back to a snapshot, while replicas run (protocol R39). The history
// checks that none of them leads with what is lost. Then the operator removes their images.
bool put_all_disks_back(Stage& stage) {
  if (stage.site->has(kArbiter)) return false;
  stage.writes = false;
  for (Sender* sender : stage.senders())
    if (sender->name().starts_with("client")) kill(stage, *sender);
  stage.pass(100ms + 2 * stage.busy_time());
  await_silence(stage);
  const StateMark kept = stage.history.end();
  std::vector<SimDiskState> snapshots;
  for (const Node* node : stage.site->members) snapshots.push_back(node->disk().snapshot());
  if (Host* absent = stage.one_of(stage.hosts()); !absent->leads()) kill(stage, *absent);
  // Often so little is lost that the next reign begins at the txid where the lost state ends.
  do {
    stage.await("nobody leads", [&stage] { return stage.leader() != nullptr; });
    stage.leader()->submit();
    await_silence(stage);
  } while (stage.history.end() == kept || stage.random().percent(40));

  const std::array excused{Rule::kNoFalseAlarm, Rule::kGoodImages, Rule::kOneHold};
  for (const Rule rule : excused) stage.judge.excuse(rule);
  for (Node* node : stage.site->members) cut_power(stage, *node);
  stage.pass(stage.busy_time() + 10ms + stage.up_to(2500ms));
  stage.say("all disks go back");
  stage.history.go_back_to(kept);
  for (std::size_t i = 0; i < snapshots.size(); ++i)
    stage.site->members[i]->disk().restore(snapshots[i]);
  stage.heal();
  const auto all_are_fit_to_lead = [&stage] {
    return stage.leader() != nullptr && std::ranges::all_of(stage.hosts(), [&](const Host* host) {
             return !host->leads() || stage.history.has(host->state().mark());
           });
  };
  // A standby that is ahead finds it out as a candidate (R98), or when the log reaches it.
  stage.until(all_are_fit_to_lead, stage.lease + 3s + 4 * stage.busy_time());
  stage.writes = true;
  for (const Host* host : stage.hosts()) await_that_it_gives_up(stage, *host);
  stage.stop_programs();
  for (Host* host : stage.hosts()) host->lose_images();
  for (const Rule rule : excused) stage.judge.end_excuse(rule);
  stage.begin_new_history();
  stage.writes = true;
  stage.start_programs();
  stage.settle();
  return true;
}

// A bare majority acknowledges a write. One of its nodes then gets a copy of its older files, and
// starts with the minority that lacks the write (protocol R143). The history notices a loss.
bool put_a_node_back(Stage& stage) {
  // With an even number of members, that node and the minority are no majority.
  if (stage.site->members.size() % 2 == 0) return false;
  std::vector<Node*> holders = stage.site->members;
  Node& victim = *stage.one_of(holders);
  std::erase(holders, &victim);
  victim.kill();
  DirectoryAccidents files(victim.disk(), Node::kCopy);
  const Accidents::Contents copy = files.contents();
  stage.settle();
  const auto stop_for_good = [&stage](Node& node) {
    node.kill();
    stage.keep_down(node);
  };
  while (2 * holders.size() > stage.site->members.size() - 1) {
    stop_for_good(*holders.back());
    holders.pop_back();
  }
  stage.await_write("without a minority of the nodes");
  stage.stop_programs();
  stage.heal();
  for (Node* node : holders) stop_for_good(*node);
  victim.kill();
  stage.say(victim.name() + " is put back from a copy of its files");
  victim.disk().settle();
  files.put_back(copy);
  stage.start_programs();
  stage.pass(stage.lease + 3s + (4 * stage.busy_time()));
  stage.heal();
  stage.await_write("after a node was put back");
  stage.settle();
  stage.await(victim.name() + " still takes its files for a copy", [&victim] {
    return victim.copy() != nullptr && !victim.copy()->restored().is_pending();
  });
  return true;
}

bool rot_a_tail(Stage& stage) {
  const Time lease = lease_in_force(stage);
  Node& node = *stage.one_of(stage.site->members);
  node.kill();
  SimDisk& disk = node.disk();
  for (const std::string& name : disk.list(Node::kCopy)) {
    const std::string path = fmt::format("{}/{}", Node::kCopy, name);
    if (!name.starts_with("edits_inprogress_") || name.find('.') != std::string::npos) continue;
    const std::vector<std::byte> bytes = disk.read_all(path);
    const std::size_t found = as_text(bytes).rfind(stage.history.last_text());
    if (found == std::string_view::npos) continue;
    stage.say(fmt::format("a bit flips in {} of {}", path, node.name()));
    disk.flip_bits(path, found);
    demand_within(stage, keep_writing(stage, lease + 1s), 2 * lease + 3s + 4 * stage.busy_time(),
                  "after a tail has rotted");
    stage.settle();
    return true;
  }
  return false;
}

// --- A pair and its arbiter ---

Time busy_time_of_a_pair(Stage& stage) {
  return stage.busy_time() + 8 * stage.stores.at(stage.site->arbiter()).latency + 60ms;
}

void break_a_part_of(Stage& stage, std::size_t index) {
  SimNetwork& network = stage.world.network();
  const std::uint64_t how = stage.random().below(7);
  stage.say(fmt::format("fault {} of host {}", how, index + 1));
  if (how == 0) kill(stage, *stage.site->members[index]);
  if (how == 1) kill(stage, stage.host(index));
  if (how == 2) hang_disk(stage, *stage.site->members[index], 8s);
  if (how == 3) each_way_from(stage, index, [&](auto& a, auto& b) { network.block(a, b); });
  if (how == 4) each_way_from(stage, index, [&](auto& a, auto& b) { network.cut(a, b); });
  if (how == 5)
    each_way_from(stage, index, [&](auto& a, auto& b) { network.lose_large(a, b, 1400); });
  if (how == 6) separate(stage, 0, 1);
}

void restart_the_survivor(Stage& stage, std::size_t index, Time lease) {
  const Node& node = *stage.site->members[index];
  const auto is_alone = [&node] {
    return node.configuration().alone_since > TxId() &&
           node.has_committed(node.configuration().txid);
  };
  demand(stage.until(is_alone, 3s), "the survivor does not become the sole voter");
  take_away(stage, stage.site->arbiter());
  const auto end = stage.random().percent(50) ? &Process::kill : &Process::lose_power;
  (stage.host(index).*end)();
  (stage.site->members[index]->*end)();
  stage.await("the survivor does not start", [&] { return stage.host(index).runs(); });
  demand_within(stage, stage.until_written(1min), lease + 2s + 2 * busy_time_of_a_pair(stage),
                "after the survivor's restart without the arbiter");
}

bool lose_one_of_two(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const Time busy = busy_time_of_a_pair(stage);
  const std::size_t index = any_index(stage);
  const std::uint64_t how = stage.random().below(4);
  if (how >= 2) {
    break_a_part_of(stage, index);
    demand_within(stage, keep_writing(stage, lease + 1s), 2 * lease + 3s + 2 * busy,
                  "after one fault of a pair");
    return true;
  }
  to_host(stage, index, how == 0 ? kill : stage.random().percent(50) ? cut_power : put_to_sleep);
  demand_within(stage, stage.until_written(1min), how == 0 ? busy + 30ms : lease + busy + 140ms,
                how == 0 ? "after a kill" : "after a silent death");
  keep_writing(stage, stage.up_to(1s));
  if (stage.random().percent(50)) restart_the_survivor(stage, 1 - index, lease);
  return true;
}

// Protocol R53. The requests of the leader's machine arrive, and nothing arrives there.
bool make_the_leader_deaf(Stage& stage) {
  const Time lease = lease_in_force(stage);
  const Host* deaf = stage.leader();
  const std::size_t index = index_of(stage, deaf);
  stage.say(deaf->name() + " receives nothing");
  each_way(stage, 1 - index, index, [&](auto& a, auto& b) { stage.world.network().block(a, b); });
  SimStore& arbiter = stage.stores.at(stage.site->arbiter());
  const SimStore::Hook usual = arbiter.after;
  arbiter.after = [deaf, usual](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.sender != &deaf->machine().clock()) return usual(call);
    return Result<void>(fail(ErrorCode::kIo, "no answer"));
  };
  stage.until_healed([&arbiter, usual] { arbiter.after = usual; });
  demand_within(stage, keep_writing(stage, lease + 1s),
                2 * lease + 3s + 2 * busy_time_of_a_pair(stage), "beside a deaf leader");
  return true;
}

bool lose_the_arbiter(Stage& stage) {
  const std::uint64_t reigns = stage.history.reigns();
  if (stage.has("doubled-verdicts") || stage.random().percent(50))
    take_away(stage, stage.site->arbiter());
  else
    stage.stores.at(stage.site->arbiter()).objects.clear();
  demand_within(stage, keep_writing(stage, 11s), busy_time_of_a_pair(stage),
                "although both copies work");
  demand(stage.history.reigns() == reigns, "a leader is deposed although both copies work");
  return true;
}

// The node has just stored a record of the members, and the other one perhaps has not.
void wait_for_a_record(Stage& stage, const Node& node) {
  if (node.copy() == nullptr) return;
  const TxId before = node.copy()->log()->configuration().txid;
  for (const Time end = stage.now() + 1s; stage.now() < end; stage.pass(stage.delay + stage.sync))
    if (node.copy() == nullptr || node.copy()->log()->configuration().txid != before)
      return stage.count("faults right at a record");
}

bool could_go_alone(Stage& stage, const Node& node) {
  const Configuration own = node.configuration();
  if (voting_disks(own) == std::vector{node.disk_id()}) return true;
  for (const auto& [name, bytes] : stage.stores.at(stage.site->arbiter()).objects)
    if (name.ends_with(to_hex(own.ballot) + ".verdict") &&
        uuid_from_hex(as_text(bytes)) != node.disk_id())
      return false;
  return may_win(own, node.disk_id());
}

// While nobody disturbs the arbiter or the members, one of the copies can always go on alone.
bool lose_the_loser_after_a_storm(Stage& stage) {
  const Time lease = lease_in_force(stage);
  for (auto left = 3 + stage.random().below(6); left > 0; --left) {
    const std::size_t index = any_index(stage);
    const std::uint64_t what = stage.random().below(10);
    if (what < 5) stage.heal();
    if (what < 3) wait_for_a_record(stage, *stage.site->members[any_index(stage)]);
    if (what == 9 && stage.host(index).is_awake()) stage.host(index).lead();
    if (what != 4 && what != 9) {
      if (stage.random().percent(50))
        break_a_part_of(stage, index);
      else
        to_host(stage, index, stage.one_of<decltype(&kill)>({kill, cut_power, put_to_sleep}));
    }
    stage.pass(stage.up_to(stage.one_of<Time>({5ms, 300ms, lease + 700ms})));
  }
  stage.stop_programs();
  stage.heal();
  const std::vector<Node*>& nodes = stage.site->members;
  for (Node* node : nodes) node->kill();
  stage.await("a node does not start", [&] { return nodes[0]->copy() && nodes[1]->copy(); });
  stage.pass(100ms + stage.busy_time());
  std::size_t winner = any_index(stage);
  if (!could_go_alone(stage, *nodes[winner])) winner = 1 - winner;
  demand(could_go_alone(stage, *nodes[winner]), "neither copy can go on without the other");
  to_host(stage, 1 - winner, stage.random().percent(50) ? kill : cut_power);
  stage.start_programs();
  stage.await("the winner does not start", [&] { return stage.host(winner).runs(); });
  demand_within(stage, stage.until_written(1min), lease + 3s + 2 * busy_time_of_a_pair(stage),
                "without the loser");
  return true;
}

constexpr Traits kPairWithArbiter = kTwoNodes | kArbiter;

constexpr auto kTrials = std::to_array<Event>({
    {"healthy-leader-stays", 4, kElections, keep_a_healthy_leader},
    {"take-over-in-time", 4, kElections, take_over_in_time},
    {"standby-needs-the-archive", 8, kStore | kArchive, take_over_beside_a_stalled_standby},
    {"damaged-memory", 4, kElections | kThreeReplicas, damage_a_memory},
    {"memory-returns", 8, 0, wait_out_a_lack_of_memory},
    {"only-a-majority-works", 8, kThreeNodes, break_all_but_a_majority},
    {"leader-dies-in-a-ring", 5, kThreeNodes, kill_the_leader_in_a_ring},
    {"leader-loses-large-packets", 4, kThreeNodes, lose_large_packets_of_the_leader},
    {"leader-loses-many-packets", 8, kThreeNodes, lose_many_packets_of_the_leader},
    {"hundred-clients", 2, kThreeNodes, serve_a_crowd, "clients"},
    {"clients-dial-at-once", 2, kThreeNodes, dial_all_at_once, "clients"},
    {"callers-turned-away", 8, kThreeNodes, turn_callers_away, "workers"},
    {"slow-apply", 4, kThreeNodes, apply_slowly},
    {"idle-leader-loses-large-packets", 4, kThreeNodes, lose_large_packets_of_an_idle_leader},
    {"no-name-server", 6, kThreeNodes, go_on_without_a_name_server},
    {"names-are-mended", 3, kNodes, mend_the_names_amid_a_start},
    {"files-vanish", 4, 0, lose_files_under_processes},
    {"file-rots", 12, kOwnDirectory, rot_a_file},
    {"shortage-passes", 8, kOwnDirectory, wait_out_a_shortage},
    {"writers-depose-each-other", 8, kFileServer, let_writers_depose_each_other},
    {"disks-go-back", 6, kThreeNodes, put_all_disks_back},
    {"node-is-put-back", 6, kThreeNodes, put_a_node_back},
    {"tail-rots", 4, kNodes, rot_a_tail},
    {"one-of-two-fails", 8, kPairWithArbiter, lose_one_of_two},
    {"leader-is-deaf", 6, kPairWithArbiter, make_the_leader_deaf},
    {"arbiter-is-lost", 6, kPairWithArbiter, lose_the_arbiter},
    {"loser-is-lost", 8, kPairWithArbiter, lose_the_loser_after_a_storm},
    {"silent-server-is-left", 6, kStore, leave_a_silent_server},
    {"refusal-passes", 4, kStore, wait_out_a_refusal},
    {"store-loses-data", 10, kStore, lose_data_of_the_journal},
    {"archive-loses-data", 10, kStore | kArchive, lose_data_of_the_archive},
    {"backup-loses-data", 8, 0, lose_data_of_the_backup, "running-backup"},
    {"only-the-archive-is-left", 6, kStore | kArchive, keep_only_the_archive},
    {"status-of-a-store", 3, kStore, ask_for_the_status},
    {"status-of-a-shared-directory", 3, kFileServer, ask_for_the_status},
    {"viewer-reads-from-nodes", 4, kNodes, view_the_log_of_nodes},
    {"nodes-are-flooded", 2, kThreeNodes, flood_the_nodes},
    {"finished-segment-rots", 6, kThreeNodes, rot_a_finished_segment},
    {"needed-images-lost", 10, 0, lose_needed_images},
    {"files-vanish-before-a-stop", 8, 0, lose_files_before_a_stop},
    {"room-for-two-images", 5, 0, leave_room_for_two_images},
    {"wall-clocks-step", 6, 0, step_the_wall_clocks},
    {"short-terms", 3, 0, keep_terms_short},
    {"health-is-tried", 24, kElections, take_the_tools_at_their_word, "clients"},
});

}  // namespace

std::span<const Event> trials() {
  return kTrials;
}

}  // namespace varve::sim
