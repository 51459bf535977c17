#include "journal/wire/wire_fields.h"

#include <kj/debug.h>

#include <algorithm>

namespace varve::wire {
namespace {

constexpr std::chrono::microseconds kHoldRestMax = std::chrono::seconds(10);

}  // namespace

void put(schema::Id::Builder out, Uuid id) {
  out.setLow(id.low);
  out.setHigh(id.high);
}

void put(schema::Id::Builder out, Digest digest) {
  out.setLow(digest.low);
  out.setHigh(digest.high);
}

void put(schema::Position::Builder out, const LogPosition& position) {
  out.setTxid(position.txid.value);
  out.setEpoch(position.epoch.value);
  put(out.initDigest(), position.digest);
}

void put(capnp::List<schema::Position>::Builder out, const std::vector<LogPosition>& positions) {
  for (unsigned i = 0; i < out.size(); ++i) put(out[i], positions[i]);
}

capnp::Text::Reader text_of(const std::string& text) {
  return {text.c_str(), text.size()};
}

capnp::Data::Reader data_of(const std::string& bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}

void put(schema::Refusal::Builder out, const Refusal& refusal) {
  out.setCode(static_cast<std::uint16_t>(refusal.code));
  out.setText(text_of(refusal.text));
  out.setPromised(refusal.promised.value);
}

void put(schema::CopyState::Builder out, const CopyState& state) {
  put(out.initNamespaceId(), state.namespace_id);
  out.setLineage(state.lineage);
  put(out.initDisk(), state.disk);
  put(out.initBoot(), state.boot);
  out.setPromised(state.promised.value);
  put(out.initPromisedTo(), state.promised_to);
  put(out.initStart(), state.start.position);
  out.setStartConfiguration(data_of(state.start.configuration));
  put(out.initCommitted(), state.committed);
  put(out.initBranches(static_cast<unsigned>(state.branches.size())), state.branches);
  out.setTailCertain(state.tail_certain);
  out.setConfigurationTxid(state.configuration.txid.value);
  out.setConfiguration(data_of(state.configuration.bytes));
  out.setRemoved(state.removed);
  out.setHoled(state.holed);
  out.setNodeName(text_of(state.node_name));
  out.setWriterAlive(text_of(state.writer_alive));
  out.setHoldRestUs(static_cast<std::uint64_t>(state.hold_rest.count()));
  out.setLevel(state.level);
  out.setIncoming(state.incoming.value);
  out.setImageBytes(state.image.bytes);
  out.setImageBytesCome(state.image.bytes_come);
  out.setImageSteps(state.image.steps);
  out.setIsAfterOldestPeer(state.is_after_oldest_peer);
}

Uuid get(schema::Id::Reader in) {
  return {in.getLow(), in.getHigh()};
}

Digest get_digest(schema::Id::Reader in) {
  return {in.getLow(), in.getHigh()};
}

LogPosition get(schema::Position::Reader in) {
  return {TxId{in.getTxid()}, Epoch{in.getEpoch()}, get_digest(in.getDigest())};
}

std::string get(capnp::Text::Reader in) {
  return {in.begin(), in.size()};
}

std::string get(capnp::Data::Reader in) {
  return {reinterpret_cast<const char*>(in.begin()), in.size()};
}

std::vector<LogPosition> get(capnp::List<schema::Position>::Reader in) {
  KJ_REQUIRE(in.size() <= kPositionsMax, "too many positions");
  std::vector<LogPosition> positions;
  for (auto position : in) positions.push_back(get(position));
  return positions;
}

Refusal get(schema::Refusal::Reader in) {
  Refusal refusal;
  // A code of a later version is a refusal all the same.
  refusal.code = in.getCode() <= static_cast<std::uint16_t>(ErrorCode::kOutOfOrder)
                     ? static_cast<ErrorCode>(in.getCode())
                     : ErrorCode::kRefused;
  refusal.text = get(in.getText());
  refusal.promised = Epoch{in.getPromised()};
  return refusal;
}

CopyState get(schema::CopyState::Reader in) {
  CopyState state;
  state.namespace_id = get(in.getNamespaceId());
  state.lineage = in.getLineage();
  state.disk = get(in.getDisk());
  state.boot = get(in.getBoot());
  state.promised = Epoch{in.getPromised()};
  state.promised_to = get(in.getPromisedTo());
  state.start.position = get(in.getStart());
  state.start.configuration = get(in.getStartConfiguration());
  state.committed = get(in.getCommitted());
  state.branches = get(in.getBranches());
  state.tail_certain = in.getTailCertain();
  state.configuration.txid = TxId{in.getConfigurationTxid()};
  state.configuration.bytes = get(in.getConfiguration());
  state.removed = in.getRemoved();
  state.holed = in.getHoled();
  state.node_name = get(in.getNodeName());
  state.writer_alive = get(in.getWriterAlive());
  // Nobody may hold for longer than kHoldRestMax, so a longer rest is none that a node tells.
  state.hold_rest =
      std::chrono::microseconds(std::min<std::uint64_t>(in.getHoldRestUs(), kHoldRestMax.count()));
  state.level = in.getLevel();
  state.incoming = TxId{in.getIncoming()};
  state.image = {in.getImageBytes(), in.getImageBytesCome(), in.getImageSteps()};
  state.is_after_oldest_peer = in.getIsAfterOldestPeer();
  return state;
}

void put(schema::Segments::Builder out, const Segments& segments) {
  const std::span newest =
      std::span(segments.all).last(std::min(segments.all.size(), kSegmentsMax));
  auto list = out.initAll(static_cast<unsigned>(newest.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    list[i].setFirst(newest[i].name.first.value);
    list[i].setLast(newest[i].last.value);
    list[i].setBytes(newest[i].bytes);
    list[i].setFinalized(newest[i].name.last.has_value());
  }
  if (!segments.growing) return;
  out.setGrowing(true);
  out.setSpace(segments.growing->space);
  put(out.initSchema(), segments.growing->schema);
}

Segments get(schema::Segments::Reader in) {
  Segments segments;
  for (auto segment : in.getAll()) {
    SegmentInfo info;
    info.name.first = TxId{segment.getFirst()};
    info.last = TxId{segment.getLast()};
    if (segment.getFinalized()) info.name.last = info.last;
    info.bytes = segment.getBytes();
    segments.all.push_back(info);
  }
  if (in.getGrowing()) {
    segments.growing = GrowingSegment{in.getSpace(), get_digest(in.getSchema())};
  }
  return segments;
}

void put(schema::Image::Builder out, const HeldImage& image) {
  put(out.initPosition(), image.position);
  out.setBytes(image.bytes);
  put(out.initState(), image.state);
  out.setRawBytes(image.raw_bytes);
  out.setOnlyEnds(image.only_ends);
}
HeldImage get(schema::Image::Reader in) {
  HeldImage image;
  image.position = get(in.getPosition());
  image.bytes = in.getBytes();
  image.state = get_digest(in.getState());
  image.raw_bytes = in.getRawBytes();
  image.only_ends = in.getOnlyEnds();
  return image;
}

namespace {

void put_arbiter(schema::ArbiterView::Builder out, const ArbiterView& view) {
  out.setState(static_cast<std::uint8_t>(view.state));
  out.setAddress(text_of(view.address));
  put(out.initBallot(), view.ballot);
  put(out.initWinner(), view.winner);
  out.setProblem(text_of(view.problem));
}
ArbiterView get_arbiter(schema::ArbiterView::Reader in) {
  ArbiterView view;
  // Nobody can count on an arbiter in a state that this version does not know.
  view.state = in.getState() <= static_cast<std::uint8_t>(ArbiterState::kDecided)
                   ? static_cast<ArbiterState>(in.getState())
                   : ArbiterState::kAway;
  view.address = get(in.getAddress()).substr(0, kReplicaProblemMax);
  view.ballot = get(in.getBallot());
  view.winner = get(in.getWinner());
  view.problem = get(in.getProblem()).substr(0, kReplicaProblemMax);
  return view;
}

void put_background(schema::Replica::Builder replica, const std::vector<BackgroundWork>& all) {
  auto out = replica.initBackground(static_cast<unsigned>(all.size()));
  for (unsigned i = 0; i < out.size(); ++i) {
    out[i].setKind(static_cast<std::uint8_t>(all[i].kind));
    out[i].setState(static_cast<std::uint8_t>(all[i].state));
    out[i].setImageIsLost(all[i].image_is_lost);
    if (all[i].age) out[i].setAgePlusOneS(static_cast<std::uint32_t>(all[i].age->count() + 1));
    if (!all[i].problem.empty())
      out[i].setProblem(text_of(all[i].problem.substr(0, kReplicaProblemMax)));
  }
}
// At most one entry of each kind. What this version does not know counts as not told.
std::vector<BackgroundWork> get_background(capnp::List<schema::BackgroundWork>::Reader in) {
  std::vector<BackgroundWork> all;
  for (const auto work : in) {
    const auto kind = static_cast<BackgroundWork::Kind>(work.getKind());
    const auto state = static_cast<BackgroundWork::State>(work.getState());
    if (kind > BackgroundWork::Kind::kStoreCheck || state > BackgroundWork::State::kFailing)
      continue;
    if (std::ranges::count(all, kind, &BackgroundWork::kind) > 0) continue;
    all.push_back({kind, state, get(work.getProblem()).substr(0, kReplicaProblemMax)});
    all.back().image_is_lost = work.getImageIsLost();
    if (const std::uint32_t age = work.getAgePlusOneS(); age > 0)
      all.back().age = std::chrono::seconds(age - 1);
  }
  return all;
}

void put_ids(capnp::List<schema::Id>::Builder out, const std::vector<Uuid>& ids) {
  for (unsigned i = 0; i < out.size(); ++i) put(out[i], ids[i]);
}
std::vector<Uuid> get_ids(capnp::List<schema::Id>::Reader in) {
  std::vector<Uuid> ids;
  for (unsigned i = 0; i < in.size() && i < kReplicasMax; ++i) ids.push_back(get(in[i]));
  return ids;
}

void put_readiness(schema::Readiness::Builder out, const Readiness& readiness) {
  out.setAsWriter(static_cast<std::uint8_t>(readiness.as_writer));
  auto voters =
      out.initVoters(static_cast<unsigned>(std::min(readiness.voters.size(), kTriedVotersMax)));
  for (unsigned i = 0; i < voters.size(); ++i) {
    put(voters[i].initDisk(), readiness.voters[i].disk);
    voters[i].setTriedUs(readiness.voters[i].tried_us);
  }
  out.setListens(readiness.listens);
  out.setCertificateEndS(readiness.certificate_end_s);
  out.setArbiterTriedUs(readiness.arbiter_tried_us);
  out.setClients(readiness.clients);
  if (const auto count = static_cast<unsigned>(readiness.reached.size()); count > 0)
    put_ids(out.initReached(count), readiness.reached);
  if (const auto count = static_cast<unsigned>(readiness.unreached.size()); count > 0)
    put_ids(out.initUnreached(count), readiness.unreached);
  out.setHasOrder(readiness.has_order);
  if (!readiness.wait_cause.empty())
    out.setWaitCause(text_of(readiness.wait_cause.substr(0, kReplicaTextMax)));
  if (!readiness.lease_delay.empty())
    out.setLeaseDelay(text_of(readiness.lease_delay.substr(0, kReplicaProblemMax)));
}
Readiness get_readiness(schema::Readiness::Reader in) {
  using AsWriter = Readiness::AsWriter;
  Readiness readiness;
  const auto as_writer = static_cast<AsWriter>(in.getAsWriter());
  const bool is_known = as_writer == AsWriter::kTaken || as_writer == AsWriter::kRefused;
  readiness.as_writer = is_known ? as_writer : AsWriter::kPending;
  if (in.getVoters().size() <= kTriedVotersMax)
    for (const auto voter : in.getVoters())
      readiness.voters.push_back({get(voter.getDisk()), voter.getTriedUs()});
  readiness.listens = in.getListens();
  readiness.certificate_end_s = in.getCertificateEndS();
  readiness.arbiter_tried_us = in.getArbiterTriedUs();
  readiness.clients = in.getClients();
  readiness.reached = get_ids(in.getReached());
  readiness.unreached = get_ids(in.getUnreached());
  readiness.has_order = in.getHasOrder();
  readiness.wait_cause = get(in.getWaitCause()).substr(0, kReplicaTextMax);
  readiness.lease_delay = get(in.getLeaseDelay()).substr(0, kReplicaProblemMax);
  return readiness;
}

void put_health(schema::Health::Builder out, const ReplicaHealth& health) {
  auto disks = out.initDisks(static_cast<unsigned>(health.disks.size()));
  for (unsigned i = 0; i < disks.size(); ++i) {
    const ReplicaDisk& disk = health.disks[i];
    disks[i].setUse(static_cast<std::uint8_t>(disk.use));
    disks[i].setPath(text_of(disk.path.substr(0, kReplicaTextMax)));
    disks[i].setFreeBytes(disk.free_bytes);
    disks[i].setTotalBytes(disk.total_bytes);
    disks[i].setNeededBytes(disk.needed_bytes);
  }
  out.setMemoryBytes(health.memory_bytes);
  out.setMemoryLimitBytes(health.memory_limit_bytes);
  if (!health.write_problem.empty())
    out.setWriteProblem(text_of(health.write_problem.substr(0, kReplicaProblemMax)));
  if (!health.client_problem.empty())
    out.setClientProblem(text_of(health.client_problem.substr(0, kReplicaProblemMax)));
}
ReplicaHealth get_health(schema::Health::Reader in) {
  ReplicaHealth health;
  for (const auto disk : in.getDisks()) {
    const auto use = static_cast<ReplicaDisk::Use>(disk.getUse());
    const bool is_repeated = std::ranges::count(health.disks, use, &ReplicaDisk::use) > 0;
    if (use > ReplicaDisk::Use::kImages || is_repeated) continue;
    health.disks.push_back({use, get(disk.getPath()).substr(0, kReplicaTextMax),
                            disk.getFreeBytes(), disk.getTotalBytes(), disk.getNeededBytes()});
  }
  health.client_problem = get(in.getClientProblem()).substr(0, kReplicaProblemMax);
  health.memory_bytes = in.getMemoryBytes();
  health.memory_limit_bytes = in.getMemoryLimitBytes();
  health.write_problem = get(in.getWriteProblem()).substr(0, kReplicaProblemMax);
  return health;
}

}  // namespace

void put(schema::Replica::Builder out, const ReplicaInfo& replica) {
  put(out.initId(), replica.id);
  out.setName(text_of(replica.name));
  out.setAddress(text_of(replica.address));
  out.setRole(static_cast<std::uint8_t>(replica.role));
  out.setEpoch(replica.epoch.value);
  out.setApplied(replica.applied.value);
  out.setPriority(replica.priority);
  out.setVersion(text_of(replica.version));
  out.setSinceWallUs(replica.since_wall_us);
  out.setProblem(text_of(replica.problem));
  // An absent id reads as zero. A short report fits into one packet, and passes a wrong MTU (R69).
  if (!replica.successor.is_nil()) put(out.initSuccessor(), replica.successor);
  out.setReleased(replica.released);
  out.setChecked(replica.checked.txid.value);
  if (replica.checked.state != Digest()) put(out.initCheckedState(), replica.checked.state);
  out.setMadeAnew(replica.checked.made_anew);
  out.setBeingChecked(replica.checked.pending.value);
  out.setLevel(replica.level);
  out.setRoundTripUs(static_cast<std::uint32_t>(replica.reach.usual.count()));
  out.setRoundTripMaxUs(static_cast<std::uint32_t>(replica.reach.worst.count()));
  out.setVotersReached(replica.reach.voters);
  out.setToldUs(replica.told_us);
  if (const std::vector<std::uint64_t>& sections = replica.checked.sections; !sections.empty())
    out.setCheckedSections(kj::arrayPtr(sections.data(), sections.size()));
  if (replica.arbiter.state != ArbiterState::kNone) put_arbiter(out.initArbiter(), replica.arbiter);
  if (!replica.background.empty()) put_background(out, replica.background);
  out.setIsEngine(replica.is_engine);
  put_readiness(out.initReadiness(), replica.readiness);
  if (replica.health.is_told()) put_health(out.initHealth(), replica.health);
  if (!replica.program.is_told()) return;
  auto program = out.initProgram();
  program.setOldest(replica.program.oldest);
  program.setNewest(replica.program.newest);
  program.setVersion(replica.program.version);
  program.setSchema(replica.program.schema);
  program.setSchemaInForce(replica.program.schema_in_force);
  program.setCanClearResidue(replica.program.can_clear_residue);
  program.setBuild(replica.program.build);
  program.setFailedAt(replica.program.failed_at.value);
  program.setNeedsImage(replica.program.needs_image);
  program.setNeedsVote(replica.program.needs_vote);
  const std::vector<std::string>& warnings = replica.program.warnings;
  if (warnings.empty()) return;
  auto texts = program.initWarnings(static_cast<unsigned>(std::min(warnings.size(), kWarningsMax)));
  for (unsigned i = 0; i < texts.size(); ++i)
    texts.set(i, warnings[i].substr(0, kWarningBytesMax).c_str());
}
ReplicaInfo get(schema::Replica::Reader in) {
  ReplicaInfo replica;
  replica.id = get(in.getId());
  replica.name = get(in.getName()).substr(0, kReplicaTextMax);
  replica.address = get(in.getAddress()).substr(0, kReplicaTextMax);
  // One of a role that this version does not know is none that could lead.
  replica.role = in.getRole() <= static_cast<std::uint8_t>(ReplicaRole::kUnfit)
                     ? static_cast<ReplicaRole>(in.getRole())
                     : ReplicaRole::kUnfit;
  replica.epoch = Epoch{in.getEpoch()};
  replica.applied = TxId{in.getApplied()};
  replica.priority = in.getPriority();
  replica.version = get(in.getVersion()).substr(0, kReplicaTextMax);
  replica.since_wall_us = in.getSinceWallUs();
  replica.problem = get(in.getProblem()).substr(0, kReplicaProblemMax);
  replica.successor = get(in.getSuccessor());
  replica.released = in.getReleased();
  replica.checked = {TxId{in.getChecked()}, get_digest(in.getCheckedState()), in.getMadeAnew(),
                     TxId{in.getBeingChecked()}};
  if (in.getCheckedSections().size() <= kCheckedSectionsMax)
    for (const std::uint64_t section : in.getCheckedSections())
      replica.checked.sections.push_back(section);
  replica.level = in.getLevel();
  replica.reach = {std::chrono::microseconds(in.getRoundTripUs()),
                   std::chrono::microseconds(in.getRoundTripMaxUs()), in.getVotersReached()};
  replica.told_us = in.getToldUs();
  if (in.hasArbiter()) replica.arbiter = get_arbiter(in.getArbiter());
  replica.background = get_background(in.getBackground());
  replica.is_engine = in.getIsEngine();
  replica.readiness = get_readiness(in.getReadiness());
  replica.health = get_health(in.getHealth());
  if (const auto program = in.getProgram(); program.getNewest() > 0)
    replica.program = {program.getOldest(),        program.getNewest(),
                       program.getVersion(),       program.getSchema(),
                       program.getSchemaInForce(), program.getCanClearResidue()};
  replica.program.build = in.getProgram().getBuild();
  replica.program.failed_at = TxId{in.getProgram().getFailedAt()};
  replica.program.needs_image = in.getProgram().getNeedsImage();
  replica.program.needs_vote = in.getProgram().getNeedsVote();
  const auto texts = in.getProgram().getWarnings();
  for (unsigned i = 0; replica.program.is_told() && i < texts.size() && i < kWarningsMax; ++i)
    replica.program.warnings.push_back(std::string(texts[i].cStr()).substr(0, kWarningBytesMax));
  return replica;
}

namespace {

void put_all(capnp::List<schema::Replica>::Builder out, const std::vector<ReplicaInfo>& replicas) {
  for (unsigned i = 0; i < out.size(); ++i) put(out[i], replicas[i]);
}
unsigned count_of(const std::vector<ReplicaInfo>& replicas) {
  return static_cast<unsigned>(std::min(replicas.size(), kReplicasMax));
}
std::vector<ReplicaInfo> get_all(capnp::List<schema::Replica>::Reader in) {
  std::vector<ReplicaInfo> replicas;
  for (auto replica : in)
    if (replicas.size() < kReplicasMax) replicas.push_back(get(replica));
  return replicas;
}

}  // namespace

void put(schema::RollCall::Builder out, const RollCall& call) {
  put(out.initCopy(), call.copy);
  put_all(out.initReplicas(count_of(call.replicas)), call.replicas);
  put_all(out.initGone(count_of(call.gone)), call.gone);
  out.setTryNumber(call.try_number);
  out.setLacksImage(call.lacks_image);
  if (!call.share_problem.empty()) out.setShareProblem(text_of(call.share_problem));
  if (call.verdict) out.setVerdict(text_of(call.verdict->substr(0, kReplicaProblemMax)));
}
RollCall get(schema::RollCall::Reader in) {
  RollCall call;
  call.copy = get(in.getCopy());
  call.replicas = get_all(in.getReplicas());
  call.gone = get_all(in.getGone());
  call.try_number = in.getTryNumber();
  call.lacks_image = in.getLacksImage();
  call.share_problem = get(in.getShareProblem()).substr(0, kReplicaProblemMax);
  if (in.hasVerdict()) call.verdict = get(in.getVerdict()).substr(0, kReplicaProblemMax);
  return call;
}

}  // namespace varve::wire
