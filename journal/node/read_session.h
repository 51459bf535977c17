// A reader's connection to one copy, at the node's end. A follower gets committed frames, and more
// as soon as they are committed. Another member gets frames up to one that it names, committed or
// not.
//
// Threads: the event loop's. The copy outlives the session.
// Bounds:  reads on from the log only when the connection has taken the frames before. Ends when
//          the reader takes nothing for `patience`.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/wire/stream_channel.h"

namespace varve {

class ReadSession {
 public:
  ReadSession(Seams seams, JournalCopy& copy, kj::Own<StreamChannel> channel,
              wire::OpenRead request, std::chrono::nanoseconds patience);
  ~ReadSession() noexcept(false);

  // Answers the opening, then sends until the connection ends or everything is sent. Returns the
  // reason of its end.
  Task<Error> run();

 private:
  Task<Error> serve();
  Task<Result<LogPosition>> begin();
  Task<Error> send_all(LogPosition from);
  Task<Result<void>> send_frames(LogPosition from);
  Task<Result<std::vector<FrameView>>> read_next();
  std::unexpected<Error> meet(const Error& error, TxId place);
  void send(const std::vector<FrameView>& frames);
  Task<void> wait_for_more();
  kj::Promise<Error> when_gone();
  bool follows() const { return request_.durable_to.txid.value == 0; }

  Seams seams_;
  JournalCopy& copy_;
  kj::Own<StreamChannel> channel_;
  wire::OpenRead request_;
  std::chrono::nanoseconds patience_;
  std::shared_ptr<LocalLog> log_;  // outlives reader_, also when the copy opens its log again
  kj::Own<FrameReader> reader_;
  LogPosition at_;
  std::uint64_t number_ = 0;
};

}  // namespace varve
