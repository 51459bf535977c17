#include "base/real/batching_stream.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace varve {
namespace {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::Own knows the whole type
class BatchingStream final : public kj::AsyncIoStream {
 public:
  using Piece = kj::ArrayPtr<const kj::byte>;

  explicit BatchingStream(kj::Own<kj::AsyncIoStream> stream) : stream_(kj::mv(stream)) {}
  // The socket gets as many of the held bytes as it takes at once.
  ~BatchingStream() {
    if (idle_write_ && !idle_write_began_)
      std::ignore = kj::evalNow([this] { return write_held(); });
  }
  KJ_DISALLOW_COPY(BatchingStream);

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t least, std::size_t most) override {
    auto* out = static_cast<kj::byte*>(buffer);
    const std::size_t had = take(out, most);
    if (had >= least) return had;
    if (most - had >= kBatchBytes)
      return stream_->tryRead(out + had, least - had, most - had).then([had](std::size_t got) {
        return had + got;
      });
    return stream_->tryRead(input_.begin(), least - had, input_.size())
        .then([this, out, had, most](std::size_t got) {
          unread_ = Piece(input_.begin(), got);
          return had + take(out + had, most - had);
        });
  }

  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    only_piece_ = Piece(static_cast<const kj::byte*>(bytes), size);
    return write(kj::arrayPtr(&only_piece_, 1));
  }

  kj::Promise<void> write(kj::ArrayPtr<const Piece> pieces) override {
    auto earlier = std::exchange(idle_write_, std::nullopt);
    if (earlier && std::exchange(idle_write_began_, false))
      return earlier->then([this, pieces] { return write(pieces); });
    std::size_t size = 0;
    for (const Piece piece : pieces) size += piece.size();
    if (size < kTlsBufferBytes && held_.empty()) return stream_->write(pieces);
    for (const Piece piece : pieces) held_.insert(held_.end(), piece.begin(), piece.end());
    if (size < kTlsBufferBytes || held_.size() >= kBatchBytes) return write_held();
    idle_write_ = earlier ? kj::mv(*earlier) : write_when_idle();
    return kj::READY_NOW;
  }

  void shutdownWrite() override {
    if (!idle_write_) return stream_->shutdownWrite();
    idle_write_ = idle_write_->then([this] { stream_->shutdownWrite(); }).eagerlyEvaluate(nullptr);
  }

  kj::Promise<void> whenWriteDisconnected() override { return stream_->whenWriteDisconnected(); }
  void abortRead() override { stream_->abortRead(); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    stream_->getsockopt(level, option, value, length);
  }
  void setsockopt(int level, int option, const void* value, kj::uint length) override {
    stream_->setsockopt(level, option, value, length);
  }
  void getsockname(sockaddr* address, kj::uint* length) override {
    stream_->getsockname(address, length);
  }
  void getpeername(sockaddr* address, kj::uint* length) override {
    stream_->getpeername(address, length);
  }

 private:
  static constexpr std::size_t kTlsBufferBytes = 8 << 10;
  static constexpr std::size_t kBatchBytes = 128 << 10;

  std::size_t take(kj::byte* out, std::size_t most) {
    const std::size_t size = std::min(most, unread_.size());
    std::copy_n(unread_.begin(), size, out);
    unread_ = unread_.slice(size, unread_.size());
    return size;
  }

  kj::Promise<void> write_held() {
    return stream_->write(held_.data(), held_.size()).then([this] { held_.clear(); });
  }

  kj::Promise<void> write_when_idle() {
    kj::Promise<void> written = kj::evalLast([this] {
      idle_write_began_ = true;
      return write_held();
    });
    return written.eagerlyEvaluate(nullptr);
  }

  kj::Own<kj::AsyncIoStream> stream_;
  kj::Array<kj::byte> input_ = kj::heapArray<kj::byte>(kBatchBytes);
  Piece unread_;  // in input_
  Piece only_piece_;
  std::vector<kj::byte> held_;
  bool idle_write_began_ = false;
  std::optional<kj::Promise<void>> idle_write_;  // last: it uses the other members
};
#pragma GCC diagnostic pop

}  // namespace

kj::Own<kj::AsyncIoStream> as_batching_stream(kj::Own<kj::AsyncIoStream> stream) {
  return kj::heap<BatchingStream>(kj::mv(stream));
}

}  // namespace varve
