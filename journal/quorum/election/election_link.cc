#include "journal/quorum/election/election_link.h"

#include <fmt/format.h>

#include <utility>

#include "base/backoff.h"
#include "base/patience.h"
#include "base/result.h"
#include "base/tick.h"
#include "journal/lease_times.h"
#include "journal/quorum/election/candidacy.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kRetryMin = std::chrono::milliseconds(20);
constexpr std::chrono::nanoseconds kRetryMax = std::chrono::seconds(1);
constexpr std::uint64_t kUntoldBytesMax = 64u << 10;
// Some causes of a refusal reach neither end, such as a new rule of a firewall.
constexpr std::chrono::nanoseconds kWriterTryAgeMax = std::chrono::minutes(10);

}  // namespace

ElectionLink::ElectionLink(Seams seams, const JournalIdentity& journal, std::string address,
                           ElectionCallbacks& voice, const ReplicaLinks& links,
                           std::function<void()> on_news, NodeProbe::IsStranger is_stranger)
    : seams_(seams),
      journal_(journal),
      address_(std::move(address)),
      callbacks_(voice),
      links_(links),
      on_news_(std::move(on_news)),
      is_stranger_(std::move(is_stranger)),
      probe_(seams, journal, address_, is_stranger_),
      outage_(seams, fmt::format("journal {}: the link for elections to", journal.name), address_) {
  tasks_.add(run());
}

const wire::RollCall* ElectionLink::heard_within(std::chrono::nanoseconds age) const {
  return heard_ && seams_.clock.now() - heard_at_ <= age ? &*heard_ : nullptr;
}

WriterTry ElectionLink::writer_try() const {
  if (last_try_.end == WriterTry::End::kTaken && probe_.usual() == wire::Reach::kNever)
    return {WriterTry::End::kAway, last_try_.began, address_ + " answers no large message"};
  return last_try_;
}

Task<void> ElectionLink::run() {
  Backoff retry(seams_.random, kRetryMin, kRetryMax);
  while (true) {
    const Error ended = co_await connect();
    if (heard_) {
      retry.reset();
      probe_.hurry();
      last_try_ = {};
    } else {
      const bool is_away = is_lost_connection(ended);
      last_try_ = {is_away ? WriterTry::End::kAway : WriterTry::End::kRefused, {}, ended.text()};
    }
    answers_.clear();
    channel_ = nullptr;
    heard_.reset();
    outage_.note_failure(ended);
    on_news_();
    co_await seams_.clock.after(retry.next());
  }
}

// Resolves when the connection has ended, or none came about.
Task<Error> ElectionLink::connect() {
  wire::Open open = wire::Open::of(journal_, callbacks_.self());
  const std::chrono::nanoseconds timeout = patience_under(links_.lease());
  auto opened = co_await open_connection(seams_, address_, std::move(open), timeout);
  if (!opened) co_return opened.error();
  auto* state = std::get_if<wire::CopyState>(&opened->opened);
  if (state == nullptr)
    co_return Error(ErrorCode::kDamaged,
                    fmt::format("{} did not say where its log ends", address_));
  outage_.note_connection();
  channel_ = kj::mv(opened->channel);
  probe_.hurry();
  last_try_ = {};
  hear({std::move(*state), {}});
  kj::Promise<Error> receiving = receive_all(*channel_);
  kj::Promise<Error> telling = tell_all(*channel_);
  kj::Promise<Error> silence = when_silent();
  kj::Promise<Error> trying = keep_trying();
  kj::Promise<Error> astray = when_at_stranger();
  co_return co_await receiving.exclusiveJoin(kj::mv(telling))
      .exclusiveJoin(kj::mv(silence))
      .exclusiveJoin(kj::mv(trying))
      .exclusiveJoin(kj::mv(astray));
}

// Each new connection has the name looked up again. The link listens for a moment first, because
// this node may tell of a newer configuration in which it is the member (R162).
Task<Error> ElectionLink::when_at_stranger() {
  do {
    while (!is_stranger_(heard_->copy)) co_await heard_news_.wait();
    co_await seams_.clock.after(kRetryMax);
  } while (!is_stranger_(heard_->copy));
  co_return Error(ErrorCode::kIo, address_ + " has another disk than the member");
}

// It ends only with the link's connection.
Task<Error> ElectionLink::keep_trying() {
  const auto reasons = [this] { return std::pair(heard_->try_number, certificate_state(seams_)); };
  co_await heard_news_.wait();  // the first roll call has the number
  while (true) {
    const std::chrono::nanoseconds began = seams_.clock.now();
    const auto tried_for = reasons();
    const Result<void> taken = co_await try_as_writer();
    if (taken)
      last_try_ = {WriterTry::End::kTaken, began};
    else
      last_try_ = {WriterTry::End::kRefused, began, taken.error().text()};
    tell();
    co_await seams_.clock.after(kWriterTryInterval);
    while (taken && reasons() == tried_for && seams_.clock.now() < began + kWriterTryAgeMax)
      co_await heard_news_.wait();
  }
}

// A node looks at the certificate, at its free connections, at the rights and at
// the journal. Only then does it refuse epoch 0 as an invalid argument, and it changes nothing.
Task<Result<void>> ElectionLink::try_as_writer() {
  wire::Open open = wire::Open::of(journal_, wire::OpenAppend());
  const std::chrono::nanoseconds patience =
      patience_under(links_.lease(), CandidacyOptions().node_patience);
  const Result<OpenedConnection> opened =
      co_await open_connection(seams_, address_, std::move(open), patience);
  if (opened || opened.error().code() == ErrorCode::kInvalidArgument) co_return ok();
  co_return fail(opened.error());
}

Task<Error> ElectionLink::receive_all(StreamChannel& channel) {
  while (true) {
    auto message = co_await channel.receive();
    if (!message) co_return message.error();
    auto taken = take(channel, *message);
    if (!taken) co_return taken.error();
  }
}

Result<void> ElectionLink::take(StreamChannel& channel, const StreamMessage& message) {
  if (message.head.stream_kind() == StreamKind::kRollCall) {
    ASSIGN_OR_RETURN(wire::RollCall call, wire::decode_roll_call(message.control()));
    hear(std::move(call));
    return ok();
  }
  if (message.head.stream_kind() == StreamKind::kRequest) {
    ASSIGN_OR_RETURN(wire::Request request, wire::decode_request(message.control()));
    if (auto* transfer = std::get_if<wire::TransferRequest>(&request)) {
      answers_.add(
          answer(channel, message.head.number, callbacks_.transfer(std::move(transfer->to))));
      return ok();
    }
    if (const auto* order = std::get_if<wire::ReplicaOrder>(&request)) {
      answers_.add(answer(channel, message.head.number, callbacks_.obey(*order)));
      return ok();
    }
  }
  return fail(ErrorCode::kDamaged,
              fmt::format("{} sent a replica a message of kind {}", address_, message.head.kind));
}

Task<void> ElectionLink::answer(StreamChannel& channel, std::uint64_t number,
                                kj::Promise<wire::Answer> work) {
  wire::Answer answer = co_await kj::mv(work);
  channel.send(control_head(StreamKind::kAnswer, number), wire::encode(answer));
}

void ElectionLink::hear(wire::RollCall call) {
  heard_ = std::move(call);
  heard_at_ = seams_.clock.now();
  heard_news_.raise();
  on_news_();
}

Task<Error> ElectionLink::tell_all(StreamChannel& channel) {
  while (true) {
    co_await tell_.wait().exclusiveJoin(
        at_tick_within(seams_.clock, report_interval(links_.lease())));
    channel.send(control_head(StreamKind::kReplica), wire::encode(callbacks_.self()));
    co_await channel.when_unsent_below(kUntoldBytesMax);
  }
}

// A node tells something at each report_interval().
Task<Error> ElectionLink::when_silent() {
  std::chrono::nanoseconds before{0};
  do {
    before = heard_at_;
    co_await run_out(seams_.clock, kLease);
  } while (heard_at_ != before);
  co_return Error(ErrorCode::kIo,
                  fmt::format("{} has said nothing for a whole election timeout", address_));
}

}  // namespace varve
