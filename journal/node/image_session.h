// A connection on which an image travels, at the node's end: to a reader, or from whoever brings
// one.
//
// Owns:    the connection.
// Threads: the event loop's. The copy and its keeper outlive it.
#pragma once

#include <kj/memory.h>

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/upkeep/image_keeper.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

class ImageSession {
 public:
  // `patience`: with a peer that has stopped in the middle.
  ImageSession(Seams seams, JournalCopy& copy, ImageKeeper& keeper, kj::Own<StreamChannel> channel,
               std::chrono::nanoseconds patience);

  // Until the image is sent, or the reader is gone. It also answers ask_about_start().
  Task<void> serve(wire::OpenReadImage request);
  // Until the image is stored or refused, and the peer was told.
  Task<void> take(wire::OpenWriteImage request);

 private:
  Task<Result<void>> check_start();
  Task<Result<void>> send(File& file, wire::HeldImage image, DigestStream& digest);
  Task<Result<void>> receive(wire::HeldImage image, File* offered);
  Task<void> say_alive();
  kj::Promise<void> when_gone();
  kj::Promise<void> when_told();

  Seams seams_;
  JournalCopy& copy_;
  ImageKeeper& keeper_;
  kj::Own<StreamChannel> channel_;
  std::chrono::nanoseconds patience_;
};

}  // namespace varve
