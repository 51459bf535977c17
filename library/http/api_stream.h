// A connection of the HTTP interface, with what KJ's server lacks: it notices a client that leaves
// during a request, and it closes without a reset.
#pragma once

#include <kj/async-io.h>

#include <optional>
#include <string>

#include "base/forwarding_stream.h"
#include "base/task.h"

namespace varve {

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // no object is destroyed through a base of KJ
class ApiStream final : public ForwardingStream {
 public:
  using ForwardingStream::ForwardingStream;

  // Reads one byte ahead, and resolves if the input ends instead. Precondition: no read is open.
  kj::Promise<void> when_input_ends() {
    if (!ahead_) ahead_ = inner().tryRead(&byte_ahead_, 1, 1).fork();
    return ahead_->addBranch().then([](std::size_t count) -> kj::Promise<void> {
      if (count == 0) return kj::READY_NOW;
      return kj::NEVER_DONE;
    });
  }

  // Ends the output, and drops input until the client closes. Unread input would cause a reset,
  // which may destroy the last response.
  Task<void> finish(std::string last_output, std::size_t dropped_bytes_max) {
    if (!last_output.empty()) co_await write(last_output.data(), last_output.size());
    shutdownWrite();
    std::string room(16U << 10, '\0');
    for (std::size_t dropped = 0; dropped < dropped_bytes_max; dropped += room.size()) {
      const std::size_t count = co_await tryRead(room.data(), room.size(), room.size());
      if (count < room.size()) break;
    }
  }

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t least, std::size_t most) override {
    if (!ahead_ || most == 0) return inner().tryRead(buffer, least, most);
    return ahead_->addBranch().then([=, this](std::size_t count) -> kj::Promise<std::size_t> {
      ahead_.reset();
      char* const bytes = static_cast<char*>(buffer);
      *bytes = byte_ahead_;
      if (count == 0 || least <= 1) return count;
      return tryRead(bytes + 1, least - 1, most - 1).then([](std::size_t rest) {
        return rest + 1;
      });
    });
  }

 private:
  char byte_ahead_ = 0;
  std::optional<kj::ForkedPromise<std::size_t>> ahead_;
};
#pragma GCC diagnostic pop

}  // namespace varve
