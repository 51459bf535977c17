// A node is down, and its name leads to a host of another cluster, whose journal has the same name.
// No client, replica or command may change that cluster (rules R125 and U8).
#include <memory>
#include <string>

#include "journal/admin/quorum_format.h"
#include "journal/node/journal_node.h"
#include "tests/library/sim_submitters.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

using namespace std::chrono_literals;

namespace {

// One node and one replica on one machine. Such a cluster needs nobody else to commit, so each
// request that goes astray takes effect.
class OtherCluster {
 public:
  OtherCluster(Stage& stage, const std::string& name)
      : stage_(stage), machine_(stage.world.add_machine(name)) {
    stage.world.network().set_link(name, name, {});
    stage.world.network().set_handshake_time(name, kHandshakeTime);
    NodeOptions options;
    options.name = name;
    options.directory = Node::kDirectory;
    options.listen = name + ":8485";
    options.log.segment_bytes = 64U << 10U;
    options.log.disk_reserve_bytes = 0;
    node_ = stage.world.wait(JournalNode::start(machine_.seams(), options)).value();
    const JournalUrl url = quorum_url({options.listen}, Node::kJournal);
    demand(stage.world.wait(format_quorum(machine_.seams(), url, {}, 5s)).has_value(),
           "the other cluster is not formatted");
    replica_ = std::make_unique<SimServer>(machine_, url);
    demand(stage.world.wait(replica_->start()).has_value(), "the other cluster does not start");
    demand(stage.world.wait(replica_->replica().core().lead()).has_value(),
           "the other cluster has no leader");
    first_ = node_->copy(Node::kJournal)->state();
  }
  ~OtherCluster() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(OtherCluster);

  void check_is_untouched() {
    const wire::CopyState state = node_->copy(Node::kJournal)->state();
    if (!replica_->ledger.entries().empty())
      stage_.judge.broken("a client has written to another cluster");
    if (state.promised != first_.promised || state.configuration.txid != first_.configuration.txid)
      stage_.judge.broken("a command or a replica has changed another cluster");
  }

 private:
  Stage& stage_;
  SimMachine& machine_;
  kj::Own<JournalNode> node_;
  std::unique_ptr<SimServer> replica_;
  wire::CopyState first_;  // in the only term of its own leader
};

void replace_by_another_cluster(Stage& stage, Node& node) {
  const std::string other = stage.new_name("other");
  stage.say(node.name() + " is down, and its name leads to " + other);
  const auto cluster = std::make_shared<OtherCluster>(stage, other);
  stage.lead_astray(node.name(), other);
  node.kill();
  stage.keep_down(node);
  // Each process finds the right address at its next look-up, when the other cluster has ended.
  stage.until_healed([cluster] { cluster->check_is_untouched(); });
}

}  // namespace

bool lead_a_name_to_another_cluster(Stage& stage) {
  Node& node = *stage.one_of(stage.site->members);
  if (stage.name_server.astray.contains(node.name())) return false;
  replace_by_another_cluster(stage, node);
  // Only a process that starts now has to find out which journal is meant.
  stage.one_of(stage.senders())->kill();
  return true;
}

// A replica starts while all names lead to other clusters. The names are mended when the last of
// the wrong answers is on its way. That start may fail, and a later start succeeds.
bool mend_the_names_amid_a_start(Stage& stage) {
  Host& host = *stage.one_of(stage.hosts());
  if (!host.knows_its_journal()) return false;
  for (Node* node : stage.site->members) replace_by_another_cluster(stage, *node);
  host.kill();
  host.start();
  while (host.is_starting() && stage.now() < host.started_at() + 10s) stage.pass(stage.delay / 4);
  demand(!host.runs(), host.name() + " starts, and all names lead to other clusters");
  const Time took = stage.now() - host.started_at();
  host.kill();
  host.start();
  stage.pass(took - stage.up_to(std::min(stage.delay, took)));
  stage.settle();
  return true;
}

}  // namespace varve::sim
