// Questions that a node passes on to a peer that had connected for something else: to the writer,
// who changes the members, or to the active replica, who gives up its reign.
//
// Owns:    the promises of their answers.
// Threads: the event loop's.
// Errors:  kClosed when the connection ends before the answer.
#pragma once

#include <kj/async.h>

#include <cstdint>
#include <map>
#include <string>

#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

class PassedQuestions {
 public:
  // `peer` is for the error's text. The channel outlives it.
  PassedQuestions(StreamChannel& channel, std::string peer)
      : channel_(channel), peer_(std::move(peer)) {}
  ~PassedQuestions() noexcept(false);
  KJ_DISALLOW_COPY(PassedQuestions);

  kj::Promise<Result<wire::Answer>> ask(wire::Request request);
  // A message of the kind kAnswer has come.
  Result<void> take(const StreamMessage& message);

 private:
  StreamChannel& channel_;
  const std::string peer_;
  std::uint64_t number_ = 0;
  std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Result<wire::Answer>>>> waiting_;
};

}  // namespace varve
