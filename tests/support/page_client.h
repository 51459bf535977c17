// Asks a real server for a page.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/real/real_seams.h"

namespace varve::testing {

// The length of the whole answer, as its head tells it.
inline std::size_t length_of_answer(std::string_view begun) {
  constexpr std::string_view kLength = "Content-Length: ";
  const std::size_t head = begun.find("\r\n\r\n");
  const std::size_t length = begun.find(kLength);
  if (head == begun.npos || length == begun.npos) return begun.size() + 1;
  return head + 4 + std::stoul(std::string(begun.substr(length + kLength.size(), 10)));
}

// The answer with its head. When nothing more comes for `patience`, it is what has come until then.
inline std::string fetch_page(RealSeams& real, std::string address, const std::string& path,
                              std::chrono::nanoseconds patience,
                              const std::string& host = "localhost") {
  const Seams seams = real.seams();
  std::string text(1u << 20, '\0');
  std::size_t length = 0;
  auto stream = real.mailbox().run_until(seams.network.connect(std::move(address)));
  const std::string request = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n";
  real.mailbox().run_until(stream->write(request.data(), request.size()));
  for (std::size_t more = 1; more > 0 && length < length_of_answer({text.data(), length});
       length += more) {
    more = 0;
    auto reading = stream->tryRead(text.data() + length, 1, text.size() - length)
                       .then([&more](std::size_t got) { more = got; });
    real.mailbox().run_until(reading.exclusiveJoin(seams.clock.after(patience)));
  }
  return text.substr(0, length);
}

}  // namespace varve::testing
