#include "journal/node/node_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/deadline.h"
#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/network.h"
#include "base/peer_address.h"
#include "editlog/format/control.h"
#include "journal/node/append_session.h"
#include "journal/node/image_session.h"
#include "journal/node/read_session.h"
#include "journal/node/replica_session.h"
#include "journal/node/sign_session.h"
#include "journal/node/upkeep/lost_segments.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/oldest_peer.h"
#include "journal/wire/outage_log.h"
#include "journal/writer_name.h"

namespace varve {
namespace {

// Whether a peer is a member of a journal. It is when the journal's configuration has an address on
// the host that the peer's certificate names.
//
// A node shows the same certificate to those that connect to it and when it connects to others. So
// members may read each other's copies without being listed as readers (docs/operating/tls.md).

// The host by which the configuration names the peer; empty: the peer is no member.
// `configuration` is encoded. One that does not decode names no member.
std::string member_host(const std::string& configuration, const PeerIdentity& peer) {
  const auto decoded = decode_configuration(as_bytes(configuration));
  if (!decoded) return {};
  for (const Member& member : decoded->members)
    if (const auto address = parse_host_port(member.address);
        address && peer.has_name(address->host))
      return address->host;
  return {};
}

// Of a connection that has not said yet what it is for. Only writers send frames.
constexpr ChannelLimits kNoFrames{.frames_bytes_max = 0, .control_bytes_max = 128u << 10};
constexpr std::chrono::seconds kMembershipLook{1};
// A disk that hangs must not keep a try from its answer.
constexpr std::chrono::milliseconds kFileCheckTimeout{100};

// Why this writer cannot append to the copy now; nullopt: it can.
std::optional<wire::Refusal> objection_to(const wire::OpenAppend& writer, JournalCopy& copy) {
  // Epoch 0 is a try, which hears what would stop any writer (protocol R92).
  if (writer.epoch.value == 0 && copy.failure()) return wire::Refusal::of(*copy.failure());
  if (writer.epoch.value == 0 && copy.activity().refuses())
    return wire::Refusal{ErrorCode::kNoSpace, "its disk is full", Epoch{0}};
  if (writer.epoch.value == 0 ||
      std::max(writer.writer_name.size(), writer.writer_host.size()) > kWriterNameBytesMax)
    return wire::Refusal{ErrorCode::kInvalidArgument,
                         "a writer has an epoch from 1 and a name and host of at most 255 bytes",
                         Epoch{0}};
  const auto objection = copy.objection(writer.epoch, writer.writer);
  if (objection && objection->code() == ErrorCode::kFenced)
    return wire::Refusal::of(*objection, copy.fence());
  if (copy.failure()) return wire::Refusal::of(*copy.failure());
  return std::nullopt;
}

}  // namespace

NodeService::NodeService(Seams seams, const NodeOptions& options, Uuid boot,
                         HostedJournals& journals, StatusOf status)
    : seams_(seams),
      options_(options),
      journals_(journals),
      refusals_(seams.log),
      node_{options, boot, journals, refusals_, std::move(status), [this] { review_rights(); }},
      limits_(seams.clock, options.connections_max) {}

NodeService::~NodeService() noexcept(false) {}

void NodeService::begin(kj::Own<Listener> listener) {
  listener_ = kj::mv(listener);
  tasks_.add(accept_all());
}

void NodeService::stop() {
  listener_ = nullptr;
  tasks_.clear();
}

Task<void> NodeService::accept_all() {
  bool failing = false;  // each of these states is logged once
  bool full = false;
  while (true) {
    kj::Promise<Accepted> accepting = listener_->accept();
    std::optional<Accepted> accepted;
    try {
      accepted.emplace(co_await kj::mv(accepting));
    } catch (const kj::Exception& exception) {
      if (!failing)
        seams_.log(LogLevel::kWarning,
                   fmt::format("accepting a connection: {}", cause_of(exception)));
    }
    failing = !accepted;
    if (!accepted) {
      ++refused_connections_;
      co_await seams_.clock.after(std::chrono::milliseconds(10));  // out of descriptors, say
    } else {
      const bool admitted = admit(kj::mv(*accepted));
      if (!admitted) ++refused_connections_;
      if (!admitted && !full)
        seams_.log(LogLevel::kWarning, fmt::format("{} connections are open, and none of those in "
                                                   "the way of a new one is idle: it is refused",
                                                   limits_.open()));
      full = !admitted;
    }
  }
}

// The peer's rights are known before its connection takes a place.
bool NodeService::admit(Accepted accepted) {
  using Standing = ConnectionLimits::Standing;
  const PeerIdentity* identity = accepted.identity.get();
  Result<void> user = options_.check_user == nullptr ? ok() : options_.check_user(*accepted.stream);
  if (!user && user.error().code() == ErrorCode::kClosed) return true;
  const PeerRights rights = user ? options_.rights(identity) : PeerRights{false, false, false, ""};
  const std::string member = identity == nullptr || rights.write ? "" : member_name(*identity);
  Standing standing = Standing::kStranger;
  if (rights.any()) standing = Standing::kReader;
  if (rights.write || !member.empty()) standing = Standing::kNeeded;
  std::string peer = rights.name.empty() ? member : rights.name;
  // A refused user must not use up the share of the address that the node's own user has too.
  if (identity == nullptr && user) peer = address_of_peer(*accepted.stream);
  std::string label = peer_label(accepted, rights.name);
  const auto grant = std::make_shared<Grant>(
      Grant{kj::mv(accepted.identity), rights, "", std::move(label), "", std::move(user)});
  kj::Own<kj::AsyncIoStream> stream = limits_.admit(
      kj::mv(accepted.stream), std::move(peer), standing, [this, grant] { return holds(*grant); });
  if (stream.get() == nullptr) return false;
  tasks_.add(serve(kj::heap<StreamChannel>(kj::mv(stream), "a client", kNoFrames), grant));
  return true;
}

bool NodeService::holds(const Grant& grant) const {
  if (journals_.is_leaving(grant.journal)) return false;
  PeerRights now = options_.rights(grant.peer.get());
  if (!grant.member_of.empty()) now.read = now.read || is_member(grant.member_of, grant.peer.get());
  return now.includes(grant.rights);
}

// The members change with the log, and nobody calls review_rights() for that.
Task<void> NodeService::watch_membership(SharedGrant grant) {
  while (holds(*grant)) co_await seams_.clock.after(kMembershipLook);
  review_rights();
}

// The host by which a journal here has this peer as a member; empty: no journal has.
std::string NodeService::member_name(const PeerIdentity& peer) const {
  std::string host;
  for (auto journal = journals_.all().begin(); journal != journals_.all().end() && host.empty();
       ++journal)
    host = member_host(journal->second.copy().log()->configuration().bytes, peer);
  return host;
}

// By the newest configuration in this node's copy.
bool NodeService::is_member(const std::string& journal, const PeerIdentity* peer) const {
  const HostedJournal* found = journals_.find(journal);
  return peer != nullptr && found != nullptr &&
         !member_host(found->copy().log()->configuration().bytes, *peer).empty();
}

Task<void> NodeService::serve(kj::Own<StreamChannel> channel, SharedGrant grant) {
  const PeerIdentity* peer = grant->peer.get();
  PeerRights& rights = grant->rights;
  kj::Promise<Result<StreamMessage>> receiving = channel->receive();
  auto first =
      co_await within(seams_.clock, options_.open_patience, kj::mv(receiving), "a new connection");
  // A candidate that has lost closes its early connections without a word.
  if (!first && first.error().code() == ErrorCode::kClosed && channel->bytes_moved() == 0)
    co_return;
  if (!first || first->head.stream_kind() != StreamKind::kOpen) {
    ++refused_connections_;
    co_return;
  }
  auto open = wire::decode_open(first->control());
  if (!open) {
    ++refused_connections_;
    co_await refuse(kj::mv(channel), wire::Refusal::of(open.error()));
    co_return;
  }
  kj::Promise<void> watching = nullptr;
  if (!rights.read && objection(rights, *open) && is_member(open->journal, peer)) {
    rights.read = true;
    grant->member_of = open->journal;
    watching = watch_membership(grant).eagerlyEvaluate(nullptr);
  }
  // Rights come before all else. A client asks like this whether it may write, before it begins a
  // long work; and a peer without rights does not learn which journals are here.
  if (auto refused = objection(rights, *open)) {
    if (!grant->user) refused = wire::Refusal::of(grant->user.error());
    if (!rights.any()) ++refused_connections_;
    refusals_.note(seams_.clock.now(), grant->label, refused->text);
    co_await refuse(kj::mv(channel), *std::move(refused));
    co_return;
  }
  // A removal waits until no connection names its journal, so it admits no new ones.
  if (journals_.is_leaving(open->journal)) co_return;
  grant->journal = open->journal;
  journals_.add_connection(grant->journal);
  KJ_DEFER(journals_.drop_connection(grant->journal));
  auto journal = journals_.find(*open);
  if (std::holds_alternative<wire::OpenControl>(open->kind)) {
    // A journal that is not here can be formatted on this connection.
    const bool may_come = !journal && journal.error().code() == ErrorCode::kNotFound;
    if (journal || may_come) {
      ControlSession session(seams_, node_, kj::mv(channel), rights, peer, grant->label,
                             std::move(open->journal));
      co_await session.run();
      co_return;
    }
  }
  if (!journal) {
    co_await refuse(kj::mv(channel), wire::Refusal::of(journal.error()));
  } else if (auto* append = std::get_if<wire::OpenAppend>(&open->kind)) {
    co_await serve_append(**journal, kj::mv(channel), std::move(*append));
  } else if (auto* read = std::get_if<wire::OpenRead>(&open->kind)) {
    ReadSession session(seams_, (*journal)->copy(), kj::mv(channel), std::move(*read),
                        options_.session.silence_max);
    auto ended = co_await session.run();
    (void)ended;
  } else if (const auto* signs = std::get_if<wire::OpenSigns>(&open->kind)) {
    co_await serve_signs(**journal, kj::mv(channel), *signs);
  } else if (auto* replica = std::get_if<wire::ReplicaInfo>(&open->kind)) {
    co_await serve_replica(**journal, kj::mv(channel), std::move(*replica), peer);
  } else {
    ImageSession session(seams_, (*journal)->copy(), (*journal)->images(), kj::mv(channel),
                         options_.session.silence_max);
    if (auto* wanted = std::get_if<wire::OpenReadImage>(&open->kind))
      co_await session.serve(*wanted);
    else
      co_await session.take(std::get<wire::OpenWriteImage>(open->kind));
  }
}

Task<void> NodeService::refuse(kj::Own<StreamChannel> channel, wire::Refusal refusal) {
  channel->send(control_head(StreamKind::kOpened), wire::encode(wire::Opened(std::move(refusal))));
  kj::Promise<void> sent = channel->when_unsent_below(0);
  co_await sent.exclusiveJoin(seams_.clock.after(options_.open_patience));
}

Task<void> NodeService::serve_append(HostedJournal& journal, kj::Own<StreamChannel> channel,
                                     wire::OpenAppend open) {
  JournalCopy& copy = journal.copy();
  // An idle copy touches no file, so it would not notice that its files are gone (protocol R124).
  if (open.epoch.value == 0) {
    kj::Promise<Result<void>> checking = check_files_of_copy(seams_.disk, copy.directory());
    const Result<void> whole =
        co_await within(seams_.clock, kFileCheckTimeout, kj::mv(checking), "listing the copy");
    if (!whole && whole.error().code() == ErrorCode::kDamaged) {
      co_await refuse(kj::mv(channel), wire::Refusal::of(whole.error()));
      co_return;
    }
  }
  if (auto refused = objection_to(open, copy)) {
    co_await refuse(kj::mv(channel), *std::move(refused));
    co_return;
  }
  channel->send(control_head(StreamKind::kOpened), wire::encode(wire::Opened(copy.state())));
  channel->set_limits({});
  channel->allow_huge_pages();
  // A writer whose appends are refused connects again and again. That would flood the log.
  const bool repeated = copy.activity().refuses();
  journal.hear_of_members(open.configuration);
  AppendSession session(seams_, copy, journal.images(), journal.lease(), kj::mv(channel),
                        std::move(open), options_.session);
  const HostedJournal::Seat seat(journal, session);
  const Error ended = co_await session.run();
  if (repeated && copy.activity().refuses()) co_return;
  if (is_lost_connection(ended)) co_return;  // the journal logs when that ends a term
  seams_.log(LogLevel::kWarning,
             fmt::format("journal {}: the connection of the leader of epoch {} ended: {}",
                         copy.name(), session.writer().epoch.value, ended.text()));
}

Task<void> NodeService::serve_signs(HostedJournal& journal, kj::Own<StreamChannel> channel,
                                    wire::OpenSigns writer) {
  if (const auto objection = journal.copy().objection(writer.epoch, writer.writer)) {
    co_await refuse(kj::mv(channel), wire::Refusal::of(*objection, journal.copy().fence()));
    co_return;
  }
  SignSession session(seams_, journal, kj::mv(channel), writer);
  co_await session.run();
}

Task<void> NodeService::serve_replica(HostedJournal& journal, kj::Own<StreamChannel> channel,
                                      wire::ReplicaInfo replica, const PeerIdentity* peer) {
  const std::string name = replica.name;
  if (const Result<void> known = check_release_of("the replica " + name, replica.version); !known) {
    co_await refuse(kj::mv(channel), wire::Refusal::of(known.error()));
    co_return;
  }
  if (journal.replicas().has_namesake(replica)) {
    wire::Refusal refusal;
    refusal.code = ErrorCode::kIo;
    refusal.text = fmt::format("an earlier connection of the replica {} is still open", name);
    if (journal.replicas().note_turned_away(replica)) {
      refusals_.note_namesake(seams_.clock.now(), journal.copy().name(), name, channel->peer());
      refusal.code = ErrorCode::kExists;
      refusal.text =
          fmt::format("another replica is named {} already: each needs its own name", name);
    }
    co_await refuse(kj::mv(channel), std::move(refusal));
    co_return;
  }
  const auto would_take = [this, &copy = journal.copy(), peer] {
    return options_.rights(peer).write && !copy.failure() && !copy.activity().refuses();
  };
  ReplicaSession session(seams_, journal, kj::mv(channel), std::move(replica), would_take);
  const Error ended = co_await session.run();
  if (is_lost_connection(ended)) co_return;
  seams_.log(LogLevel::kWarning,
             fmt::format("journal {}: the connection of the replica {} ended: {}",
                         journal.copy().name(), name, ended.text()));
}

}  // namespace varve
