// A client's connection to a journal node. After its opening it takes one question after the other,
// or becomes a stream of frames.
//
// Threads: the event loop's.
// Errors:  kClosed: no node listens there, or the connection broke; kIo: no answer in time; else
//          the code of the node's refusal.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

struct OpenedConnection {
  kj::Own<StreamChannel> channel;
  wire::Opened opened;  // not a Refusal
};

// Connects to `address` (host:port), sends `open` and waits for the answer: at most `patience` for
// all of it. A refusal is an error; its text names the node.
Task<Result<OpenedConnection>> open_connection(Seams seams, std::string address, wire::Open open,
                                               std::chrono::nanoseconds patience);
// The same, but a refusal is a value in `opened`.
Task<Result<OpenedConnection>> open_or_be_refused(Seams seams, std::string address, wire::Open open,
                                                  std::chrono::nanoseconds patience);

// The head of a control message of this kind.
StreamHead control_head(StreamKind kind, std::uint64_t number = 0);

// Questions and answers on a control connection.
class NodeConnection {
 public:
  static Task<Result<kj::Own<NodeConnection>>> open(Seams seams, std::string address,
                                                    wire::Open open,
                                                    std::chrono::nanoseconds patience);
  NodeConnection(Seams seams, OpenedConnection connection, std::chrono::nanoseconds patience);

  const std::string& address() const { return channel_->peer(); }
  const wire::Opened& opened() const { return opened_; }

  // A refusal is an error with its code. After kClosed or kIo the connection is of no more use.
  kj::Promise<Result<wire::Answer>> ask(wire::Request request);
  // The same, but a refusal is a value.
  kj::Promise<Result<wire::Answer>> ask_for_answer(wire::Request request);
  Task<Result<wire::Segments>> list_segments();

 private:
  Task<Result<wire::Answer>> do_ask(wire::Request request);

  Seams seams_;
  kj::Own<StreamChannel> channel_;
  wire::Opened opened_;
  std::chrono::nanoseconds patience_;
  Turns turns_;
  std::uint64_t number_ = 0;
};

// Asks a node for the state of its copy on `connection`, which it opens first if that is null.
// After an error `connection` is null. So it is after the answer of another node than the member at
// that address, because only a new connection follows a changed name (R162).
Task<Result<wire::CopyState>> ask_for_state(Seams seams, std::string address,
                                            JournalIdentity journal,
                                            kj::Own<NodeConnection>& connection,
                                            std::chrono::nanoseconds patience);

// A number that changes when this process gets other certificates, and when its own expires.
std::uint64_t certificate_state(Seams seams);

}  // namespace varve
