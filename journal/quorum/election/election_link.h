// A replica's connection to one member of its journal: tells the member how the replica is, and
// hears whether a writer lives and which other replicas there are. It connects again and again.
// While it is connected, it tries whether the member would take a new connection of a writer. A try
// costs a handshake, so a try that has succeeded is repeated only when there is a reason (R92).
//
// Threads: the event loop's.
// Errors:  each reason why there is no connection is logged once.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_identity.h"
#include "journal/quorum/election/node_probe.h"
#include "journal/wire/outage_log.h"
#include "journal/wire/replica_links.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

// The shortest time between two tries.
inline constexpr std::chrono::seconds kWriterTryInterval{2};

// Whether one member would take a replica's next connection as a writer (protocol R92).
struct WriterTry {
  enum class End : std::uint8_t {
    kPending,  // no try has ended
    kTaken,
    kAway,     // the member may be down for all replicas
    kRefused,  // it runs, and does not take this replica
  };
  End end = End::kPending;
  std::chrono::nanoseconds began{0};
  std::string why{};  // of kAway and kRefused; it names the member
};

class ElectionLink {
 public:
  // `on_news` is called when the member has said something. The journal, the voice and the
  // links outlive this link.
  ElectionLink(Seams seams, const JournalIdentity& journal, std::string address,
               ElectionCallbacks& voice, const ReplicaLinks& links, std::function<void()> on_news,
               NodeProbe::IsStranger is_stranger);
  ~ElectionLink() noexcept(false) {}
  KJ_DISALLOW_COPY(ElectionLink);

  const std::string& address() const { return address_; }
  // What the member said last, if it was within `age`; null: it was not, or there is no connection.
  const wire::RollCall* heard_within(std::chrono::nanoseconds age) const;
  // Says at once how the replica is.
  void tell() { tell_.raise(); }
  NodeProbe& probe() { return probe_; }
  const NodeProbe& probe() const { return probe_; }
  WriterTry writer_try() const;

 private:
  Task<void> run();
  Task<Error> connect();
  Task<Error> receive_all(StreamChannel& channel);
  Task<Error> tell_all(StreamChannel& channel);
  Task<Error> when_silent();
  Task<Error> when_at_stranger();
  Task<Error> keep_trying();
  Task<Result<void>> try_as_writer();
  Result<void> take(StreamChannel& channel, const StreamMessage& message);
  Task<void> answer(StreamChannel& channel, std::uint64_t number, kj::Promise<wire::Answer> work);
  void hear(wire::RollCall call);

  Seams seams_;
  const JournalIdentity& journal_;
  const std::string address_;
  ElectionCallbacks& callbacks_;
  const ReplicaLinks& links_;
  const std::function<void()> on_news_;
  const NodeProbe::IsStranger is_stranger_;
  NodeProbe probe_;
  std::optional<wire::RollCall> heard_;
  std::chrono::nanoseconds heard_at_{0};
  OutageLog outage_;
  WriterTry last_try_;
  Signal heard_news_;
  Signal tell_;
  kj::Own<StreamChannel> channel_;  // null: not connected
  Tasks answers_;                   // on channel_
  Tasks tasks_;                     // destroyed first
};

}  // namespace varve
