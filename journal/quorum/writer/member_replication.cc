#include "journal/quorum/writer/member_replication.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "journal/directory_member.h"
#include "journal/quorum/election/newer_lineage.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kLasting = std::chrono::seconds(1);  // a connection

}  // namespace

MemberReplication::MemberReplication(Seams seams, ReplicatedLog& log, Member member, TxId joined,
                                     ReplicationOptions options)
    : seams_(seams),
      log_(log),
      member_(std::move(member)),
      options_(options),
      retry_(options.retry_min),
      outage_(seams, fmt::format("journal {}: sending to", log.journal().name), member_.address) {
  progress_.joined = joined;
}

MemberReplication::~MemberReplication() noexcept(false) {}

void MemberReplication::start() {
  if (is_directory(member_)) return;
  tasks_.add(run());
  if (options_.sign_interval.count() > 0)
    signs_ = kj::heap<MemberSigns>(seams_, log_, member_, options_);
}

Task<void> MemberReplication::run() {
  while (true) {
    // A new connection would renew the lease. But a relay may be all that the commit waits for.
    while (log_.silent_behind() && !progress_.relays)
      co_await seams_.clock.after(options_.retry_min);
    const auto began = seams_.clock.now();
    const bool relayed = progress_.relays;
    const Error ended = co_await connect();
    const bool turns_to_relay = progress_.relays && !relayed;
    const bool worked = connected() && session_->has_worked();
    const bool lasted = seams_.clock.now() - began >= kLasting;
    unreachable_ = !connected();
    session_ = nullptr;
    progress_.problem = ended.text();
    // A fence ends the term, which has its own line in the log.
    if (ended.code() != ErrorCode::kFenced && !is_removed_) outage_.note_failure(ended);
    if (unreachable_) log_.on_unreachable();
    // A member without room proves the empty append of each new connection, and refuses the next.
    if (worked && (lasted || ended.code() != ErrorCode::kNoSpace)) retry_ = options_.retry_min;
    if ((worked && lasted) || turns_to_relay) {
      // At once: the member waits only a moment before it lets another writer stand. One that ends
      // each connection soon, as with a full disk, has a pause.
      co_await seams_.clock.after(std::chrono::nanoseconds(0));
      continue;
    }
    const std::chrono::nanoseconds jitter(
        seams_.random.below(static_cast<std::uint64_t>(retry_.count()) / 2 + 1));
    co_await seams_.clock.after(retry_ + jitter);
    retry_ = std::min(2 * retry_, interval_under(log_.lease(), options_.retry_max));
  }
}

// Resolves when the connection has ended, or none came about.
Task<Error> MemberReplication::connect() {
  wire::OpenAppend introduction = log_.introduction();
  introduction.refused_disk = refused_disk_;
  introduction.refusal = refusal_;
  wire::Open open = wire::Open::of(log_.journal(), std::move(introduction));
  auto opened =
      co_await open_or_be_refused(seams_, member_.address, std::move(open), options_.patience);
  if (!opened) co_return opened.error();
  if (const auto* refused = std::get_if<wire::Refusal>(&opened->opened)) {
    note_fence(log_, member_, *refused);
    if (refused->code == ErrorCode::kForeign && log_.is_partner(member_.disk)) {
      const auto copy =
          co_await look_at_any_lineage(seams_, member_.address, log_.journal(), options_.patience);
      if (auto why = copy ? superseded_by(log_.journal(), *copy, member_.address) : std::nullopt)
        log_.on_contradiction(why->text());
    }
    co_return error(refused->code, refused->text);
  }
  const auto* state = std::get_if<wire::CopyState>(&opened->opened);
  if (state == nullptr) co_return error(ErrorCode::kDamaged, "it did not say where its log ends");
  if (state->disk != member_.disk)
    co_return refuse(
        state->disk,
        fmt::format("another disk answers there ({}, expected {}): it is not that member any more; "
                    "`varve journal status` says whose disk it is, and what to do",
                    to_hex(state->disk), to_hex(member_.disk)));
  if (!lost_because_) lost_because_ = why_lost(*state);
  if (lost_because_) co_return refuse(state->disk, *lost_because_);
  unreachable_ = false;
  level_it_reads_ = state->level;
  outage_.note_connection();
  session_ =
      kj::heap<MemberSession>(seams_, log_, member_, progress_, options_, kj::mv(opened->channel));
  auto matched = session_->match(*state);
  if (!matched) co_return matched.error();
  co_return co_await session_->when_over();
}

// The next connection tells the node, whose verdict on itself reaches each tool (protocol R99).
Error MemberReplication::refuse(Uuid disk, const std::string& why) {
  const Error refused = error(ErrorCode::kRefused, why);
  refused_disk_ = disk;
  refusal_ = refused.text();
  return refused;
}

// No honest disk shows either of these.
std::optional<std::string> MemberReplication::why_lost(const wire::CopyState& state) {
  const TxId acknowledged = progress_.acknowledged.txid;
  if (state.tail_certain && state.end().txid < acknowledged)
    return fmt::format(
        "it ends at txid {}, but acknowledged txid {}: an old copy of its disk was put back; "
        "remove it from the members and add it as a new one",
        state.end().txid.value, acknowledged.value);
  if (!boots_.note(state.boot))
    return fmt::format(
        "two nodes answer there in turn, each with a copy of the disk {}: stop one of them, then "
        "remove the member and add it as a new one",
        to_hex(state.disk));
  return std::nullopt;
}

Error MemberReplication::error(ErrorCode code, const std::string& text) const {
  return Error(code, fmt::format("{}: {}", member_.address, text));
}

}  // namespace varve
