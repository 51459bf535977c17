// The buffers for the encrypted bytes of one TLS connection.
#pragma once

#include <kj/async-io.h>
#include <openssl/bio.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/real/socket_stream.h"
#include "base/signal.h"
#include "base/task.h"

namespace varve {

// Joins OpenSSL, which must never wait, to a stream of KJ. The reads and writes of that stream
// belong to this object, so a caller that stops waiting loses no part of a record. After one of
// them has failed, each later call for that direction fails too.
class TlsBuffers {
 public:
  explicit TlsBuffers(kj::AsyncIoStream& stream) : stream_(stream) {}
  KJ_DISALLOW_COPY(TlsBuffers);

  // OpenSSL's end of the buffers. It must be freed before them.
  BIO* new_bio() {
    static const BIO_METHOD* const method = new_method();
    BIO* bio = ::BIO_new(method);
    CHECK(bio != nullptr);
    ::BIO_set_data(bio, this);
    ::BIO_set_init(bio, 1);
    return bio;
  }

  bool has_input() const { return unread_.size() > 0; }
  std::string_view input() const {
    return {reinterpret_cast<const char*>(unread_.begin()), unread_.size()};
  }
  bool at_end() const { return at_end_; }
  // Resolves when there is input, or when the stream has ended.
  kj::Promise<void> receive() {
    if (has_input() || at_end_) return kj::READY_NOW;
    if (reader_waits_) return reader_woke_.wait();
    if (!std::exchange(receiving_, true)) received_ = read_stream().fork();
    return received_.addBranch();
  }

  // A reader may use the next four in place of receive(). They need no task and no forked promise.
  bool may_wait_directly() const { return socket_ != nullptr && !receiving_ && !has_input(); }
  kj::Promise<void> begin_direct_wait() {
    reader_waits_ = true;
    return socket_->when_readable();
  }
  void end_direct_wait() {
    reader_waits_ = false;
    reader_woke_.raise();
  }
  void receive_now() {
    if (const std::optional<std::size_t> got = socket_->read_now(room())) note_input(*got);
  }

  // Leaves a used-up input buffer to this thread's next reader. It is in the processor's cache, and
  // the buffers of a thousand connections are not.
  void pass_on_input() {
    if (!may_wait_directly() || input_.size() > kReceiveBytesMin || unread_.end() == input_.end())
      return;
    unread_ = nullptr;
    if (input_.size() == kReceiveBytesMin) spare_input() = kj::mv(input_);
    input_ = nullptr;
  }

  // Comes before a write of that size. A large one gets this thread's large buffer, which
  // send_now() takes away again. So a thousand connections keep no large buffers.
  void prepare_output(std::size_t bytes) {
    if (bytes > kOwnOutputBytes && socket_ != nullptr && output_.empty() &&
        spare_output().capacity() > output_.capacity())
      output_ = std::exchange(spare_output(), {});
  }
  std::size_t room_to_send() { return socket_ == nullptr ? SIZE_MAX : socket_->room_to_write(); }
  // True: no output is left. Otherwise send() must follow.
  bool send_now() {
    if (sending_ || socket_ == nullptr) return false;
    const std::size_t sent = socket_->write_now(output_.data(), output_.size());
    output_.erase(output_.begin(), output_.begin() + static_cast<std::ptrdiff_t>(sent));
    if (output_.capacity() > kOwnOutputBytes) {
      std::vector<char> large = std::exchange(output_, std::vector(output_));
      large.clear();
      if (large.capacity() > spare_output().capacity()) spare_output() = std::move(large);
    }
    return output_.empty();
  }
  std::size_t unsent_bytes() const { return output_.size(); }
  bool sending() const { return sending_; }
  // Resolves when the stream has taken all output. The sending goes on without the promise.
  kj::Promise<void> send() {
    if (!sending_ && output_.empty()) return kj::READY_NOW;
    if (!std::exchange(sending_, true)) sent_ = write_stream().fork();
    return sent_.addBranch();
  }

 private:
  using Piece = kj::ArrayPtr<const kj::byte>;

  static constexpr std::size_t kOwnOutputBytes = 4096;
  // The input buffer grows with what arrives at once.
  static constexpr std::size_t kHandshakeBytes = 2048;
  static constexpr std::size_t kReceiveBytesMin = std::size_t{32} << 10;
  static constexpr std::size_t kReceiveBytesMax = std::size_t{512} << 10;

  static kj::Array<kj::byte>& spare_input() {
    thread_local kj::Array<kj::byte> spare;
    return spare;
  }

  static std::vector<char>& spare_output() {
    thread_local std::vector<char> spare;
    return spare;
  }

  static BIO_METHOD* new_method() {
    BIO_METHOD* method = ::BIO_meth_new(BIO_TYPE_SOURCE_SINK, "varve");
    CHECK(method != nullptr);
    ::BIO_meth_set_read_ex(method, give_input);
    ::BIO_meth_set_write_ex(method, take_output);
    ::BIO_meth_set_ctrl(
        method, [](BIO*, int order, long, void*) -> long { return order == BIO_CTRL_FLUSH; });
    return method;
  }

  static int give_input(BIO* bio, char* out, std::size_t most, std::size_t* given) {
    Piece& unread = static_cast<TlsBuffers*>(::BIO_get_data(bio))->unread_;
    *given = std::min(most, unread.size());
    BIO_clear_retry_flags(bio);
    if (*given == 0) {
      BIO_set_retry_read(bio);
      return 0;
    }
    std::copy_n(unread.begin(), *given, reinterpret_cast<kj::byte*>(out));
    unread = unread.slice(*given, unread.size());
    return 1;
  }

  static int take_output(BIO* bio, const char* bytes, std::size_t size, std::size_t* taken) {
    std::vector<char>& output = static_cast<TlsBuffers*>(::BIO_get_data(bio))->output_;
    output.insert(output.end(), bytes, bytes + size);
    *taken = size;
    return 1;
  }

  kj::ArrayPtr<kj::byte> room() {
    if (input_ == nullptr)
      input_ = spare_input() == nullptr ? kj::heapArray<kj::byte>(kReceiveBytesMin)
                                        : kj::mv(spare_input());
    if (unread_.end() == input_.end() && input_.size() < kReceiveBytesMax) {  // it was full
      input_ = kj::heapArray<kj::byte>(std::max(2 * input_.size(), kReceiveBytesMin));
      unread_ = nullptr;
    }
    return input_;
  }

  void note_input(std::size_t got) {
    unread_ = Piece(input_.begin(), got);
    at_end_ = got == 0;
  }

  Task<void> read_stream() {
    kj::ArrayPtr<kj::byte> into = room();
    note_input(co_await stream_.tryRead(into.begin(), 1, into.size()));
    receiving_ = false;
  }

  Task<void> write_stream() {
    while (!output_.empty()) {
      std::vector<char> leaving = std::exchange(output_, {});
      co_await stream_.write(leaving.data(), leaving.size());
      leaving.clear();
      if (output_.empty() && (socket_ == nullptr || leaving.capacity() <= kOwnOutputBytes))
        output_ = std::move(leaving);  // its memory is used again
    }
    sending_ = false;
  }

  kj::AsyncIoStream& stream_;
  DirectSocket* const socket_ = dynamic_cast<DirectSocket*>(&stream_);  // may be null
  bool reader_waits_ = false;
  Signal reader_woke_;
  kj::Array<kj::byte> input_ = kj::heapArray<kj::byte>(kHandshakeBytes);
  Piece unread_;  // in input_
  std::vector<char> output_;
  bool at_end_ = false;
  bool receiving_ = false;
  bool sending_ = false;
  // Last: they use the other members.
  kj::ForkedPromise<void> received_ = nullptr;
  kj::ForkedPromise<void> sent_ = nullptr;
};

}  // namespace varve
