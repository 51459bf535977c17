// Makes KJ's HTTP server close a connection when its client expects that, or sends a wrong head.
#pragma once

#include <kj/async-io.h>
#include <kj/compat/http.h>

#include <cctype>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/forwarding_stream.h"
#include "journal/health/head_rules.h"

namespace varve {

inline bool asks_to_close(const kj::HttpHeaders& headers) {
  std::string options;
  KJ_IF_MAYBE (value, headers.get(kj::HttpHeaderId::CONNECTION)) options = value->cStr();
  for (char& c : options) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return options.find("close") != std::string::npos;
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // as in page_service.h

// A client's connection. KJ ignores a request's version and "Connection: close", and waits for the
// next request. This stream then tells KJ that the client has ended, so KJ closes it.
class ClientStream final : public ForwardingStream {
 public:
  using ForwardingStream::ForwardingStream;

  // Returns what is wrong with the head of this request, or of an earlier one.
  HeadRules::Fault note_request(const kj::HttpHeaders& headers) {
    const HeadRules::Fault fault = ++requests_ > good_heads_ ? fault_ : std::nullopt;
    ended_ = ended_ || fault || line_end_.ends_with(kOldVersion) || asks_to_close(headers);
    return fault;
  }

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t least, std::size_t most) override {
    if (ended_) return std::size_t{0};
    return inner().tryRead(buffer, least, most).then([this, buffer](std::size_t count) {
      note_bytes({static_cast<const char*>(buffer), count});
      check_heads({static_cast<const char*>(buffer), count});
      return count;
    });
  }

 private:
  static constexpr std::string_view kOldVersion = "HTTP/1.0";

  void note_bytes(std::string_view bytes) {
    for (const char c : bytes) {
      if (has_first_line_) return;
      has_first_line_ = c == '\n' && !line_end_.empty();
      if (c != '\r' && c != '\n') line_end_ += c;
      if (line_end_.size() > kOldVersion.size()) line_end_.erase(0, 1);
    }
  }

  // No page takes a body, so all bytes belong to heads. KJ may read several heads at once, and
  // limits their size.
  void check_heads(std::string_view bytes) {
    for (const char c : bytes) {
      if (fault_) return;
      if (c != '\n') {
        line_ += c;
        continue;
      }
      if (!line_.empty() && line_ != "\r") {
        fault_ = rules_.take_line(line_);
      } else if (rules_.has_begun()) {
        ++good_heads_;
        rules_ = {};
      }
      line_.clear();
    }
  }

  HeadRules rules_;
  HeadRules::Fault fault_;  // of the head after the good ones
  std::string line_;
  std::uint64_t good_heads_ = 0;
  std::uint64_t requests_ = 0;
  std::string line_end_;  // the last characters of the first line
  bool has_first_line_ = false;
  bool ended_ = false;
};

#pragma GCC diagnostic pop

}  // namespace varve
