// An image's file over one connection, as it stands on the disk: pieces of whole sectors, in order.
// It proves itself when it is whole, so the receiver reads it back before it counts.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "base/digest.h"
#include "base/disk.h"
#include "base/task.h"
#include "fsimage/image_directory.h"
#include "journal/wire/stream_channel.h"

namespace varve {

// The first and the last so many bytes of an image have its header and its table of contents,
// unless the image has tens of gigabytes. A reader may ask for only these ends of a larger file.
inline constexpr std::uint64_t kImageEndBytes = 1U << 20;

inline constexpr std::size_t kImagesKept = 2;  // by a node
// What one message brings at most.
inline constexpr std::size_t kImagePieceBytes = 128u << 10;
inline constexpr ChannelLimits kImageLimits{.frames_bytes_max = kImagePieceBytes,
                                            .control_bytes_max = 128u << 10};

// Sends the first `bytes` bytes of `file`. Resolves when all was handed to the system. A peer that
// is gone is no error here: the caller listens to the channel meanwhile. kDamaged: the file has
// become shorter. `digest` gets the bytes too.
Task<Result<void>> send_file(Clock& clock, StreamChannel& channel, File& file, std::uint64_t bytes,
                             Pace pace, DigestStream* digest = nullptr, bool only_ends = false);

class ImageStream {
 public:
  // `bytes` are to come. An error when nothing comes for `patience`. The channel outlives it.
  ImageStream(Clock& clock, StreamChannel& channel, std::uint64_t bytes,
              std::chrono::nanoseconds patience)
      : clock_(clock), channel_(channel), left_(bytes), patience_(patience) {}

  // What comes. This outlives the pieces.
  ImagePieces pieces() {
    return [this]() -> kj::Promise<Result<ImagePiece>> { return next(); };
  }

 private:
  Task<Result<ImagePiece>> next();

  Clock& clock_;
  StreamChannel& channel_;
  std::uint64_t left_;
  std::chrono::nanoseconds patience_;
};

}  // namespace varve
