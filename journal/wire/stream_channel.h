// Messages (stream_head.h) over one connection.
//
// Owns:    the stream; the receiving buffer, whose memory received messages share: frames are not
//          copied between socket and disk.
// Threads: the event loop's.
// Errors:  receive(): kClosed when the peer has closed or the connection broke; kDamaged, kTooLarge
//          for bytes that are no message. After an error the channel is of no more use. Sending
//          never fails: when the peer is gone, receive() says so.
// Bounds:  no length is believed before the head's digest holds and it is within ChannelLimits;
//          memory grows only as bytes arrive.
#pragma once

#include <kj/async-io.h>
#include <kj/vector.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/frame.h"
#include "journal/wire/receive_buffer.h"
#include "journal/wire/stream_head.h"
#include "varve/error.h"

namespace varve {

struct ChannelLimits {
  std::uint64_t frames_bytes_max = kBodyBytesLimit + 2 * kBlockBytesMax;  // of one message's frames
  std::uint64_t control_bytes_max = 1u << 20;
};

struct StreamMessage {
  StreamHead head;
  Bytes payload;  // whole sectors, aligned to a sector
  std::shared_ptr<const void> keep;

  Bytes control() const { return payload.first(head.control_bytes); }
};

class StreamChannel {
 public:
  // `peer` is for error texts.
  StreamChannel(kj::Own<kj::AsyncIoStream> stream, std::string peer, ChannelLimits limits = {});
  ~StreamChannel() noexcept(false);
  KJ_DISALLOW_COPY(StreamChannel);

  const std::string& peer() const { return peer_; }

  // For the messages that are received from now on.
  void set_limits(ChannelLimits limits) { limits_ = limits; }
  // For a connection whose frames go to a disk.
  void allow_huge_pages() { buffer_.allow_huge_pages(); }

  // The next message. One call at a time.
  Task<Result<StreamMessage>> receive();
  // True when receive() would give a message without waiting.
  bool has_message() const;
  // receive() as a plain call. Precondition: has_message().
  Result<StreamMessage> take_message();
  // True when a part of a message has come, and receive() waits for the rest.
  bool is_in_message() const { return receiving_ && (head_ || have() > 0); }
  // Bytes received, and sent bytes that the system has taken, since the beginning.
  std::uint64_t bytes_moved() const { return bytes_moved_ + bytes_in_steps_; }
  // Only these show that the peer lives: the system takes bytes for a dead peer too.
  std::uint64_t bytes_received() const { return bytes_received_; }
  // Is called when more of a message has come, but not its end. It may be empty.
  std::function<void()> on_part;

  // Queued; what is queued in one turn of the loop goes out with one system call, but a large
  // message at once. `number`, `kind`, `epoch`, the position and so on are the caller's; payload
  // and digest fields are filled in here.
  void send(StreamHead head, std::string control = {});
  // The control part is `first`, `rest`, and zeros up to a whole word. `keep` owns `rest`.
  void send(StreamHead head, std::string first, Bytes rest, std::shared_ptr<const void> keep);
  void send(StreamHead head, std::vector<FramePtr> frames);
  void send_bytes(StreamHead head, std::vector<Bytes> pieces,
                  std::vector<std::shared_ptr<const void>> keep);
  // What `sends` queues goes out when it returns, with one system call, and not at the end of the
  // turn.
  template <typename Sends>
  void send_at_once(Sends sends) {
    gathering_ = true;
    sends();
    gathering_ = false;
    flush();
  }
  // Bytes queued and not yet taken by the system.
  std::uint64_t unsent_bytes() const { return unsent_bytes_; }
  // Resolves when at most `bytes` are unsent, or the connection is broken.
  kj::Promise<void> when_unsent_below(std::uint64_t bytes);

 private:
  struct Outgoing {
    StreamHead head;
    std::vector<Bytes> pieces;
    std::vector<std::shared_ptr<const void>> keep;
    std::string control;
    std::uint64_t bytes = 0;
  };
  struct Waiting {
    std::uint64_t bytes;
    kj::Own<kj::PromiseFulfiller<void>> fulfiller;
  };

  Task<void> wait_for_message();
  kj::Promise<std::size_t> read_more(std::size_t& least);
  void note_input(std::size_t got, std::size_t least);
  void note_break(const kj::Exception& error);
  Result<StreamMessage> next_message();
  Result<void> take_head();
  Result<StreamMessage> take_payload();
  std::size_t have() const { return buffer_.bytes().size(); }
  void enqueue(Outgoing&& outgoing);
  void flush();
  Task<void> write_in_steps();
  void on_written(std::uint64_t bytes);
  void tell_waiting();

  kj::Own<kj::AsyncIoStream> stream_;
  std::string peer_;
  ChannelLimits limits_;
  ReceiveBuffer buffer_;
  bool receiving_ = false;
  std::optional<StreamHead> head_;  // of the message whose payload comes next
  std::optional<Error> end_;        // what receive() is about to return
  std::uint64_t bytes_moved_ = 0;
  std::uint64_t bytes_in_steps_ = 0;  // of batch_, which the system has taken so far
  std::uint64_t bytes_received_ = 0;
  std::vector<Outgoing> queue_;
  std::vector<Outgoing> batch_;  // being written
  std::vector<kj::ArrayPtr<const kj::byte>> pieces_;  // of batch_
  std::uint64_t unsent_bytes_ = 0;
  bool gathering_ = false;  // in send_at_once()
  bool flush_planned_ = false;
  bool writing_ = false;
  bool broken_ = false;  // for sending
  std::vector<Waiting> waiting_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
