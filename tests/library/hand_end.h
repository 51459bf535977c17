// For tests of the protocol of submissions and queries.
#pragma once

#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <variant>

#include "base/bytes.h"
#include "library/wire/submit_wire.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

// One end of a connection, whose messages the test chooses.
class HandEnd {
 public:
  HandEnd(SimWorld& world, kj::Own<kj::AsyncIoStream> stream)
      : world_(world), channel_(kj::mv(stream), "the other end") {}
  ~HandEnd() noexcept {}

  StreamChannel& channel() { return channel_; }
  void send(const submit_wire::Message& message) { submit_wire::send(channel_, message); }
  // The next message of this kind; nullopt: none comes within the time.
  template <typename Kind>
  std::optional<Kind> next(std::chrono::nanoseconds time = std::chrono::milliseconds(500)) {
    kj::Promise<std::optional<Kind>> hearing = hear<Kind>();
    return world_.wait(hearing.exclusiveJoin(
        world_.clock().after(time).then([] { return std::optional<Kind>(); })));
  }

 private:
  template <typename Kind>
  Task<std::optional<Kind>> hear() {
    while (true) {
      const Result<StreamMessage> received = co_await channel_.receive();
      if (!received) co_return std::nullopt;
      const std::string& bytes = heard_.emplace_back(as_text(received->control()));
      const submit_wire::Message message = submit_wire::decode(as_bytes(bytes)).value();
      if (const auto* wanted = std::get_if<Kind>(&message)) co_return *wanted;
    }
  }

  SimWorld& world_;
  StreamChannel channel_;
  std::deque<std::string> heard_;
};

}  // namespace varve
