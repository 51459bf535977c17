#include "journal/wire/stream_channel.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/flag.h"
#include "base/kj_error.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr std::size_t kAtOnceBytes = 64u << 10;  // sent without waiting for more in the same turn
// A read waits for at most this much, and a write has at most that much. So bytes_moved() rises on
// a slow connection too.
constexpr std::size_t kReadBytesMax = 16u << 10;
constexpr std::size_t kWriteBytesMax = 2u << 20;
constexpr std::byte kZeros[kSectorBytes] = {};

kj::ArrayPtr<const kj::byte> to_kj(Bytes bytes) {
  return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}

// Under TLS 1.3 a client learns only at its first read why the server refuses its certificate.
std::string tls_alert_in(const kj::Exception& error) {
  const std::string cause = cause_of(error);
  const std::size_t alert = cause.find(" alert ");
  return alert == cause.npos ? "" : fmt::format(" (it sent the TLS{})", cause.substr(alert));
}

}  // namespace

StreamChannel::StreamChannel(kj::Own<kj::AsyncIoStream> stream, std::string peer,
                             ChannelLimits limits)
    : stream_(kj::mv(stream)), peer_(std::move(peer)), limits_(limits) {}

StreamChannel::~StreamChannel() noexcept(false) {}

bool StreamChannel::has_message() const {
  if (head_) return have() >= head_->payload_bytes;
  if (have() < kSectorBytes) return false;
  const auto head = load_as<StreamHead>(buffer_.bytes().first(kSectorBytes));
  return have() - kSectorBytes >= head.payload_bytes || head_defect(head).has_value();
}

// A task that returns the message would have a frame of over a KiB. The allocator has no quick path
// for that size, and the frame of one of a thousand connections is not in the cache.
Task<Result<StreamMessage>> StreamChannel::receive() {
  kj::Promise<void> waiting = wait_for_message();
  return Task<Result<StreamMessage>>(waiting.then([this] { return next_message(); }));
}

Task<void> StreamChannel::wait_for_message() {
  const Flag receiving(receiving_);
  while (!has_message() && !end_) {
    std::size_t least = 0;
    try {  // the call itself throws too, when the connection is broken already
      kj::Promise<std::size_t> reading = read_more(least);
      note_input(co_await kj::mv(reading), least);
    } catch (const kj::Exception& error) {
      note_break(error);
    }
  }
}

// `least` gets the number of bytes below which the stream has ended.
kj::Promise<std::size_t> StreamChannel::read_more(std::size_t& least) {
  if (!head_ && have() >= kSectorBytes) {
    if (const Result<void> taken = take_head(); !taken) {
      end_ = taken.error();
      return std::size_t{0};
    }
  }
  const std::uint64_t bytes = head_ ? head_->payload_bytes : kSectorBytes;
  const MutableBytes room = buffer_.room_for(bytes);
  least =
      head_ ? std::min({static_cast<std::size_t>(bytes - have()), room.size(), kReadBytesMax}) : 1;
  return stream_->tryRead(room.data(), least, room.size());
}

void StreamChannel::note_input(std::size_t got, std::size_t least) {
  bytes_moved_ += got;
  bytes_received_ += got;
  buffer_.add(got);
  if (got < least)
    end_.emplace(ErrorCode::kClosed, fmt::format("{} closed the connection{}", peer_,
                                                 have() == 0 ? "" : " in the middle of a message"));
  else if (on_part && !has_message())
    on_part();
}

void StreamChannel::note_break(const kj::Exception& error) {
  end_.emplace(ErrorCode::kClosed,
               fmt::format("the connection to {} broke{}", peer_, tls_alert_in(error)));
}

Result<StreamMessage> StreamChannel::next_message() {
  if (end_) return fail(*std::exchange(end_, std::nullopt));
  if (!head_) TRY(take_head());
  return take_payload();
}

Result<StreamMessage> StreamChannel::take_message() {
  CHECK(!receiving_ && has_message());
  return next_message();
}

Result<void> StreamChannel::take_head() {
  const auto head = load_as<StreamHead>(buffer_.bytes().first(kSectorBytes));
  if (const auto defect = head_defect(head))
    return fail(ErrorCode::kDamaged, fmt::format("from {}: {}", peer_, *defect));
  const std::uint64_t limit =
      head.control_bytes > 0 ? limits_.control_bytes_max : limits_.frames_bytes_max;
  if (head.payload_bytes > limit)
    return fail(ErrorCode::kTooLarge,
                fmt::format("from {}: a message of {} bytes; at most {} are taken", peer_,
                            head.payload_bytes, limit));
  buffer_.take(kSectorBytes);
  head_ = head;
  return ok();
}

Result<StreamMessage> StreamChannel::take_payload() {
  StreamMessage message{*head_, buffer_.take(head_->payload_bytes), buffer_.keep()};
  head_.reset();
  if (message.head.control_bytes > 0 && digest_of(message.control()) != message.head.control)
    return fail(ErrorCode::kDamaged,
                fmt::format("from {}: the control message's checksum does not match", peer_));
  return message;
}

void StreamChannel::send(StreamHead head, std::string control) {
  Outgoing outgoing;
  outgoing.head = head;
  outgoing.control = std::move(control);
  if (!outgoing.control.empty()) {
    CHECK(outgoing.control.size() % 8 == 0, outgoing.control.size());
    const Bytes bytes = as_bytes(outgoing.control);
    outgoing.head.control_bytes = bytes.size();
    outgoing.head.control = digest_of(bytes);
    outgoing.bytes = round_up(bytes.size(), kSectorBytes);
  }
  enqueue(std::move(outgoing));
}

void StreamChannel::send(StreamHead head, std::string first, Bytes rest,
                         std::shared_ptr<const void> keep) {
  const auto own = std::make_shared<const std::string>(std::move(first));
  const std::size_t bytes = own->size() + rest.size();
  head.control_bytes = round_up(bytes, 8);
  DigestStream digest;
  for (const Bytes piece : {as_bytes(*own), rest, Bytes(kZeros, head.control_bytes - bytes)})
    digest.add(piece);
  head.control = digest.finish();
  std::vector<Bytes> pieces{as_bytes(*own), rest};
  if (const std::size_t padding = round_up(bytes, kSectorBytes) - bytes; padding > 0)
    pieces.emplace_back(kZeros, padding);
  send_bytes(head, std::move(pieces), {own, std::move(keep)});
}

void StreamChannel::send(StreamHead head, std::vector<FramePtr> frames) {
  std::vector<Bytes> pieces;
  std::vector<std::shared_ptr<const void>> keep;
  for (FramePtr& frame : frames) {
    pieces.push_back(frame->bytes());
    keep.push_back(std::move(frame));
  }
  send_bytes(head, std::move(pieces), std::move(keep));
}

void StreamChannel::send_bytes(StreamHead head, std::vector<Bytes> pieces,
                               std::vector<std::shared_ptr<const void>> keep) {
  Outgoing outgoing;
  outgoing.head = head;
  for (Bytes piece : pieces) outgoing.bytes += piece.size();
  outgoing.pieces = std::move(pieces);
  outgoing.keep = std::move(keep);
  enqueue(std::move(outgoing));
}

void StreamChannel::enqueue(Outgoing&& outgoing) {
  if (broken_) return;
  outgoing.head.payload_bytes = outgoing.bytes;
  outgoing.head.self = outgoing.head.compute_self();
  unsent_bytes_ += kSectorBytes + outgoing.bytes;
  queue_.push_back(std::move(outgoing));
  if (writing_ || gathering_) return;
  if (unsent_bytes_ >= kAtOnceBytes) return flush();
  if (std::exchange(flush_planned_, true)) return;
  tasks_.add(kj::evalLast([this] {
    flush_planned_ = false;
    flush();
  }));
}

void StreamChannel::flush() {
  if (writing_ || queue_.empty()) return;
  writing_ = true;
  batch_.swap(queue_);
  pieces_.clear();
  std::uint64_t bytes = 0;
  for (const Outgoing& outgoing : batch_) {
    pieces_.push_back(to_kj(bytes_of(outgoing.head)));
    for (Bytes piece : outgoing.pieces) pieces_.push_back(to_kj(piece));
    if (!outgoing.control.empty()) {
      pieces_.push_back(to_kj(as_bytes(outgoing.control)));
      if (const std::size_t padding = outgoing.bytes - outgoing.control.size(); padding > 0)
        pieces_.push_back(to_kj(Bytes(kZeros, padding)));
    }
    bytes += kSectorBytes + outgoing.bytes;
  }
  const auto on_broken = [this, bytes](const kj::Exception&) {
    broken_ = true;
    on_written(bytes);
  };
  // No coroutine: its frame is too large for the allocator's quick path.
  try {  // as in receive()
    kj::Promise<void> writing = bytes > kWriteBytesMax
                                    ? write_in_steps()
                                    : stream_->write(kj::arrayPtr(pieces_.data(), pieces_.size()));
    tasks_.add(writing.then([this, bytes] { on_written(bytes); }, kj::cp(on_broken)));
  } catch (const kj::Exception& error) {
    on_broken(error);
  }
}

Task<void> StreamChannel::write_in_steps() {
  std::vector<kj::ArrayPtr<const kj::byte>> step;
  for (auto piece = pieces_.begin(); piece != pieces_.end();) {
    step.clear();
    std::size_t room = kWriteBytesMax;
    while (room > 0 && piece != pieces_.end()) {
      const std::size_t size = std::min(piece->size(), room);
      step.push_back(piece->slice(0, size));
      room -= size;
      *piece = piece->slice(size, piece->size());
      if (piece->size() == 0) ++piece;
    }
    kj::Promise<void> writing = stream_->write(kj::arrayPtr(step.data(), step.size()));
    co_await kj::mv(writing);
    bytes_in_steps_ += kWriteBytesMax - room;
  }
}

void StreamChannel::on_written(std::uint64_t bytes) {
  bytes_in_steps_ = 0;
  batch_.clear();
  if (broken_) queue_.clear();
  unsent_bytes_ = broken_ ? 0 : unsent_bytes_ - bytes;
  bytes_moved_ += bytes;
  writing_ = false;
  tell_waiting();
  flush();
}

kj::Promise<void> StreamChannel::when_unsent_below(std::uint64_t bytes) {
  if (broken_ || unsent_bytes_ <= bytes) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting_.push_back({bytes, kj::mv(paf.fulfiller)});
  return kj::mv(paf.promise);
}

void StreamChannel::tell_waiting() {
  std::erase_if(waiting_, [this](Waiting& waiting) {
    if (!broken_ && unsent_bytes_ > waiting.bytes) return false;
    waiting.fulfiller->fulfill();
    return true;
  });
}

}  // namespace varve
