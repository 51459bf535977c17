#include "base/real/socket_stream.h"

#include <fcntl.h>
#include <kj/debug.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>

#include "base/kj_error.h"
#include "base/real/behind_ready.h"
#include "base/real/eintr.h"
#include "base/task.h"

namespace varve {
namespace {

using Piece = kj::ArrayPtr<const kj::byte>;

[[noreturn]] void throw_broken(int error_number) {
  kj::throwFatalException(disconnected(std::generic_category().message(error_number)));
}

// KJ's own stream writes without MSG_NOSIGNAL, so a closed peer would end the process.
void block_sigpipe_on_this_thread() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

// The bytes of a write that the kernel has not taken yet.
class Unsent {
 public:
  explicit Unsent(kj::ArrayPtr<const Piece> pieces) : later_(pieces) {}
  explicit Unsent(Piece piece) : first_(piece) {}

  // False: the socket is full, and a rest is left.
  bool send_to(int socket) {
    constexpr std::size_t kPiecesAtOnce = 256;
    std::array<iovec, kPiecesAtOnce> vector;
    for (skip(0); first_.size() > 0;) {
      msghdr message{};
      message.msg_iov = vector.data();
      message.msg_iovlen = std::min(1 + later_.size(), vector.size());
      for (std::size_t i = 0; i < message.msg_iovlen; ++i) {
        const Piece piece = i == 0 ? first_ : later_[i - 1];
        vector[i] = {const_cast<kj::byte*>(piece.begin()), piece.size()};
      }
      const ssize_t sent = retry_eintr([&] { return ::sendmsg(socket, &message, MSG_NOSIGNAL); });
      if (sent < 0 && errno == EAGAIN) return false;
      if (sent < 0) throw_broken(errno);
      skip(static_cast<std::size_t>(sent));
    }
    return true;
  }

 private:
  // Also skips empty pieces.
  void skip(std::size_t bytes) {
    while (bytes >= first_.size() && later_.size() > 0) {
      bytes -= first_.size();
      first_ = later_[0];
      later_ = later_.slice(1, later_.size());
    }
    first_ = first_.slice(bytes, first_.size());
  }

  Piece first_;
  kj::ArrayPtr<const Piece> later_;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::Own knows the whole type
class SocketStream final : public kj::AsyncIoStream, public DirectSocket {
 public:
  SocketStream(kj::UnixEventPort& port, kj::AutoCloseFd socket)
      : socket_(kj::mv(socket)),
        observer_(port, socket_, kj::UnixEventPort::FdObserver::OBSERVE_READ_WRITE) {}

  kj::Promise<std::size_t> tryRead(void* out, std::size_t least, std::size_t most) override {
    return receive(static_cast<kj::byte*>(out), least, most);
  }
  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    return send(Unsent(Piece(static_cast<const kj::byte*>(bytes), size)));
  }
  kj::Promise<void> write(kj::ArrayPtr<const Piece> pieces) override {
    return send(Unsent(pieces));
  }
  kj::Promise<void> whenWriteDisconnected() override {
    if (!hung_up_) hung_up_ = observer_.whenWriteDisconnected().fork();
    return hung_up_->addBranch();
  }

  void shutdownWrite() override { KJ_SYSCALL(::shutdown(socket_, SHUT_WR)); }
  void abortRead() override { KJ_SYSCALL(::shutdown(socket_, SHUT_RD)); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    KJ_SYSCALL(::getsockopt(socket_, level, option, value, length));
  }
  void setsockopt(int level, int option, const void* value, kj::uint length) override {
    KJ_SYSCALL(::setsockopt(socket_, level, option, value, length));
  }
  void getsockname(sockaddr* address, kj::uint* length) override {
    KJ_SYSCALL(::getsockname(socket_, address, length));
  }
  void getpeername(sockaddr* address, kj::uint* length) override {
    KJ_SYSCALL(::getpeername(socket_, address, length));
  }
  kj::Maybe<int> getFd() const override { return socket_.get(); }

  kj::Promise<void> when_readable() override {
    if (!readable_) return kj::READY_NOW;
    return *std::exchange(readable_, std::nullopt);
  }
  std::optional<std::size_t> read_now(kj::ArrayPtr<kj::byte> room) override {
    const ssize_t got = retry_eintr([&] { return ::recv(socket_, room.begin(), room.size(), 0); });
    if (got == 0) return 0;
    if (got < 0 && errno != EAGAIN) throw_broken(errno);
    // The kernel tells of the end only once. It may have done so together with these bytes.
    const bool may_be_at_end = observer_.atEndHint().orDefault(false);
    if (got < 0 || (static_cast<std::size_t>(got) < room.size() && !may_be_at_end))
      readable_ = behind_ready(observer_.whenBecomesReadable());
    return got < 0 ? std::nullopt : std::optional(static_cast<std::size_t>(got));
  }
  std::size_t write_now(const void* bytes, std::size_t size) override {
    return static_cast<std::size_t>(
        std::max<ssize_t>(::send(socket_, bytes, size, MSG_NOSIGNAL), 0));
  }
  std::size_t room_to_write() override {
    std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
    socklen_t length = sizeof memory;
    if (::getsockopt(socket_, SOL_SOCKET, SO_MEMINFO, memory.data(), &length) != 0) return SIZE_MAX;
    const std::size_t size = memory[SK_MEMINFO_SNDBUF];
    const std::size_t room = size - std::min<std::size_t>(size, memory[SK_MEMINFO_WMEM_QUEUED]);
    return room - (room / 16);  // the kernel counts its own structures too
  }

 private:
  Task<std::size_t> receive(kj::byte* out, std::size_t least, std::size_t most) {
    std::size_t done = 0;
    do {
      if (readable_) co_await when_readable();
      const std::optional<std::size_t> got = read_now(kj::arrayPtr(out + done, most - done));
      if (got == 0U) break;
      done += got.value_or(0);
    } while (done < least);
    co_return done;
  }

  kj::Promise<void> send(Unsent unsent) {
    if (unsent.send_to(socket_)) return kj::READY_NOW;
    return behind_ready(observer_.whenBecomesWritable()).then([this, unsent] {
      return send(unsent);
    });
  }

  kj::AutoCloseFd socket_;
  kj::UnixEventPort::FdObserver observer_;
  // Set when a read has emptied the socket. It resolves when more has come since then.
  std::optional<kj::Promise<void>> readable_;
  std::optional<kj::ForkedPromise<void>> hung_up_;
};
#pragma GCC diagnostic pop

}  // namespace

kj::Own<kj::AsyncIoStream> socket_stream_of(kj::UnixEventPort& port, kj::AutoCloseFd socket) {
  return kj::heap<SocketStream>(port, kj::mv(socket));
}

kj::Own<kj::AsyncIoStream> as_socket_stream(kj::UnixEventPort& port,
                                            kj::Own<kj::AsyncIoStream> stream) {
  const int socket = ::fcntl(stream->getFd().orDefault(-1), F_DUPFD_CLOEXEC, 0);
  if (socket < 0) {
    if (stream->getFd() != nullptr) block_sigpipe_on_this_thread();
    return stream;
  }
  return socket_stream_of(port, kj::AutoCloseFd(socket));
}

}  // namespace varve
