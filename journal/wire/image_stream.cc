#include "journal/wire/image_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/deadline.h"
#include "base/result.h"
#include "fsimage/give_way.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/stall_guard.h"
#include "journal/wire/wire.h"

namespace varve {
namespace {

// The channel counts progress after each batch, so a large batch on a slow link looks like a stall.
constexpr std::uint64_t kUnsentImageBytesMax = 2 * kImagePieceBytes;

}  // namespace

Task<Result<void>> send_file(Clock& clock, StreamChannel& channel, File& file, std::uint64_t bytes,
                             Pace pace, DigestStream* digest, bool only_ends) {
  static_assert(kImageEndBytes % kGiveWayBytes == 0);
  std::uint64_t sent = 0;
  while (sent < bytes) {
    const std::chrono::nanoseconds rest = pace ? pace() : std::chrono::nanoseconds::zero();
    if (rest > std::chrono::nanoseconds::zero()) co_await clock.after(rest);
    const auto wanted =
        static_cast<std::size_t>(std::min<std::uint64_t>(bytes - sent, kGiveWayBytes));
    auto buffer = std::make_shared<AlignedBuffer>(wanted);
    CO_ASSIGN_OR_RETURN(const std::size_t got, co_await file.read(sent, buffer->span(0, wanted)));
    if (got < wanted)
      co_return fail(ErrorCode::kDamaged,
                     fmt::format("sending {}: it ends at offset {}, expected {}", file.path(),
                                 sent + got, bytes));
    for (std::size_t at = 0; at < wanted; at += kImagePieceBytes) {
      co_await channel.when_unsent_below(kUnsentImageBytesMax);
      const Bytes piece = std::as_const(*buffer).span(at, std::min(wanted - at, kImagePieceBytes));
      if (digest != nullptr) digest->add(piece);
      channel.send_bytes(control_head(StreamKind::kImage), {piece}, {buffer});
    }
    sent += wanted;
    if (only_ends && sent == kImageEndBytes) sent = bytes - kImageEndBytes;
  }
  co_await channel.when_unsent_below(0);
  co_return ok();
}

Task<Result<ImagePiece>> ImageStream::next() {
  ImagePiece piece;
  if (left_ == 0) co_return piece;
  while (true) {
    kj::Promise<Result<StreamMessage>> receiving = channel_.receive();
    std::string doing = fmt::format("receiving an image from {}", channel_.peer());
    CO_ASSIGN_OR_RETURN(
        StreamMessage message,
        co_await unless_silent(clock_, channel_, patience_, kj::mv(receiving), std::move(doing)));
    if (message.head.stream_kind() == StreamKind::kRefused) {
      CO_ASSIGN_OR_RETURN(const wire::Refusal refusal, wire::decode_refusal(message.control()));
      co_return fail(refusal.error().within(channel_.peer()));
    }
    if (message.head.stream_kind() != StreamKind::kImage || message.head.control_bytes > 0 ||
        message.payload.size() > left_)
      co_return fail(
          ErrorCode::kDamaged,
          fmt::format("{} sent something else than the image's next piece", channel_.peer()));
    if (message.payload.empty()) continue;  // a sign of life
    left_ -= message.payload.size();
    piece.bytes = message.payload;
    piece.keep = std::move(message.keep);
    co_return piece;
  }
}

}  // namespace varve
