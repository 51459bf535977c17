#include "tests/simulation/simulate/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/result.h"
#include "journal/node/journal_node.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {
namespace {

constexpr Traits kElected = kStandbys | kElections;
constexpr Traits kQuorum = kElected | kNodes | kThreeNodes | kThreeReplicas;
constexpr Traits kPair = kElected | kNodes | kTwoNodes;

// A kind with few traits fits few aims, so it needs more weight for the same share of the seeds.
constexpr auto kKinds = std::to_array<Kind>({
    {"file", 20, "file", 0, 1, kOwnDirectory},
    {"shared", 8, "shared", 0, 3, kFileServer | kStandbys | kThreeReplicas},
    {"shared-elect", 5, "shared", 0, 3, kFileServer | kElected | kThreeReplicas},
    {"quorum-3", 3, "quorum", 3, 3, kQuorum},
    {"quorum-5", 1, "quorum", 5, 5, kQuorum},
    {"pair", 2, "quorum", 2, 2, kPair},
    {"pair-arbiter", 3, "quorum", 2, 2, kPair | kArbiter},
    {"store", 8, "store", 0, 3, kStore | kElected | kThreeReplicas},
    {"store-archive", 8, "store", 0, 3, kStore | kArchive | kElected | kThreeReplicas},
});

}  // namespace

std::span<const Kind> kinds() {
  return kKinds;
}

// --- Node ---

Node::Node(Stage& stage, const std::string& name) : Process(stage, name) {
  disk().add_directory(kDirectory);
}

Node::~Node() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

Task<Result<void>> Node::open() {
  NodeOptions options;
  options.name = name();
  options.directory = kDirectory;
  options.listen = address();
  options.log.segment_bytes = stage().segment_bytes();
  options.log.disk_reserve_bytes = 0;
  stage().world.network().show_names_to(address());
  options.rights = [this](const PeerIdentity* peer) {
    const auto is_peer = [peer](const std::string& host) { return peer->has_name(host); };
    return PeerRights{.write = peer == nullptr || std::ranges::none_of(no_writers, is_peer)};
  };
  CO_ASSIGN_OR_RETURN(node_, co_await JournalNode::start(seams(), options));
  co_return ok();
}

void Node::drop() {
  node_ = nullptr;
}

JournalCopy* Node::copy() const {
  return runs() ? const_cast<JournalNode&>(*node_).copy(kJournal) : nullptr;
}

Configuration Node::configuration() const {
  return decode_configuration(as_bytes(copy()->log()->configuration().bytes)).value();
}

Uuid Node::disk_id() const {
  return copy()->log()->disk_id();
}

bool Node::has_committed(TxId txid) const {
  if (copy() == nullptr) return false;
  const wire::CopyState state = copy()->state();
  return state.committed.txid >= txid && state.tail_certain && !state.holed;
}

// --- Site ---

Site::Site(Stage& stage, const Kind& kind) : first_kind_(&kind) {
  const std::string name = stage.new_name("site");
  for (unsigned i = 0; i < kind.nodes; ++i) members.push_back(&stage.new_node());
  if (has(kStore)) store_ = stage.new_store("main");
  if (has(kArchive)) archive_ = stage.new_store("archive");
  if ((kind.traits & kArbiter) != 0) arbiter_ = stage.new_store("arbiter");
  if (has(kStore) && stage.plan.is_on("tight-store"))
    stage.stores.at(store_).traits.budget_bytes = archive_.empty() ? 4'000'000 : 1'000'000;
  if (has(kStore) || has(kNodes)) return;
  const Process& keeper = is_file() ? stage.host(0) : static_cast<Process&>(stage.file_server());
  folder_ = fmt::format("/{}/{}", keeper.name(), name);
  keeper.machine().disk().add_directory(folder_);
}

const Kind& Site::kind() const {
  static const Kind* const three = find_kind("quorum-3");
  static const Kind* const five = find_kind("quorum-5");
  static const Kind* const pair = find_kind("pair");
  static const Kind* const pair_with_arbiter = find_kind("pair-arbiter");
  const std::size_t nodes = members.size();
  if (nodes == 0) return *first_kind_;
  if (nodes > 2) return nodes == 3 ? *three : *five;
  return arbiter_.empty() ? *pair : *pair_with_arbiter;
}

bool Site::has(Traits needs) const {
  const Traits own = kind().traits | (arbiter_.empty() ? 0U : Traits{kArbiter});
  return (own & needs) == needs;
}

std::string Site::address() const {
  if (has(kStore)) return archive_.empty() ? store_ : store_ + "?archive=" + archive_;
  if (!has(kNodes))
    return fmt::format("{}://{}/journal{}", first_kind_->scheme, folder_,
                       has(kElections) ? "?elect=yes" : "");
  std::string hosts;
  for (const Node* node : members) hosts += (hosts.empty() ? "" : ",") + node->address();
  return fmt::format("quorum://{}/{}", hosts, Node::kJournal);
}

}  // namespace varve::sim
