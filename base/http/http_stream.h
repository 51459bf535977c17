// The messages of one connection of the pages or of the HTTP interface, as RFC 9112 frames them.
// KJ parses the head. KJ's server is not used, because that server knows no trailers, fails on some
// valid heads, and cannot end a connection in order. Boost.Beast's parser would still need the
// HeadRules: it takes folded lines, a second Host and unknown codings, and refuses a bare LF.
//
// Threads: the event loop's.
// Errors:  a broken connection throws. A read that fails returns kInvalidArgument, kTooLarge, or
//          kBusy when the memory is taken; then only one response may follow.
#pragma once

#include <kj/async-io.h>
#include <kj/compat/http.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/http/http_response.h"
#include "base/task.h"
#include "varve/error.h"

namespace varve {

// Bounds the memory of all requests under way.
//
// Threads: a share belongs to one thread. The shares of several threads may have one sum.
//
// What one request holds of a sum.
class MemoryShare {
 public:
  static constexpr std::size_t kSumMax = 32U << 20;
  // Such a request is always taken, because the number of connections bounds those.
  static constexpr std::size_t kFreeBytes = 4096;

  explicit MemoryShare(std::atomic<std::size_t>& sum) : sum_(sum) {}
  MemoryShare(const MemoryShare&) = delete;
  ~MemoryShare() {
    if (held_ > 0) sum_ -= held_;
  }

  // False: that would be too much, and the share stays as it is.
  [[nodiscard]] bool resize(std::size_t bytes) {
    if (bytes <= kFreeBytes) bytes = 0;
    if (bytes == held_) return true;
    for (std::size_t sum = sum_;;) {
      if (sum - held_ + bytes > kSumMax) return false;
      if (sum_.compare_exchange_weak(sum, sum - held_ + bytes)) break;
    }
    held_ = bytes;
    return true;
  }

 private:
  std::atomic<std::size_t>& sum_;
  std::size_t held_ = 0;
};

Error too_many_bytes_under_way();

struct HttpHead {
  kj::HttpMethod method = kj::HttpMethod::GET;
  std::string path;
  std::string parameters;
  std::optional<std::string> host;
  std::optional<std::string> client;
  std::optional<std::string> number;
  std::optional<std::string> since;
  std::optional<std::string> idempotency_key;
  std::optional<std::string> heartbeats;  // only of a direct peer
  std::optional<std::string> journal;
  std::optional<std::string> lineage;
  std::optional<std::string> user;
  std::optional<std::string> origin;
  std::optional<std::string> doubled;  // the name of one of these headers that has come twice
  bool is_compressed = false;
  bool awaits_continue = false;
  bool is_last = false;
  std::optional<std::uint64_t> body_bytes;  // nullopt: it comes in chunks
};

class HttpStream {
 public:
  explicit HttpStream(kj::Own<kj::AsyncIoStream> stream) : stream_(kj::mv(stream)) {}

  // Resolves when a byte is there. False: the input has ended instead.
  kj::Promise<bool> when_request_begins();
  Task<Result<HttpHead>> read_head(MemoryShare& share);
  // Without a share the body is dropped.
  Task<Result<std::string>> read_body(const HttpHead& head, MemoryShare* share);
  // These two tell whether such a read would end without a wait.
  bool has_head() const { return end_of_head(0) != 0; }
  bool has_body(const HttpHead& head) const {
    return !head.awaits_continue && head.body_bytes && *head.body_bytes <= input_.size();
  }
  // Reads ahead, and resolves if the input ends instead.
  kj::Promise<void> when_input_ends();

  // No request can follow the current one.
  bool is_at_end() const { return is_last_ || is_in_request_; }
  void end_after_response() { is_last_ = true; }
  kj::Promise<void> send(HttpResponse response);
  // An interim response. No other write may begin until it ends.
  kj::Promise<void> send_continue();
  // Ends the output, and drops input until the client closes. Unread input would cause a reset,
  // which may destroy the last response.
  Task<void> finish();

 private:
  kj::Promise<bool> read_more();
  bool take(std::size_t count);
  std::size_t end_of_head(std::size_t from) const;
  Task<Result<std::string>> read_line();
  Task<Result<void>> read_bytes(std::uint64_t count, std::string* into);
  Task<Result<void>> read_chunks(std::string& body, MemoryShare* share);

  kj::Own<kj::AsyncIoStream> stream_;
  // For one read. It grows when a read fills it, because most requests are small, and many wait.
  std::vector<char> room_ = std::vector<char>(512);
  std::string input_;  // received, and not used yet
  bool is_in_request_ = false;
  bool is_last_ = false;
  bool omits_body_ = false;
  std::optional<kj::ForkedPromise<std::size_t>> ahead_;  // a read into room_
};

}  // namespace varve
