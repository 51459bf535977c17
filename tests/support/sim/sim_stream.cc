#include "tests/support/sim/sim_stream.h"

#include <netinet/in.h>

#include <algorithm>
#include <cstring>

namespace varve {

SimStream::~SimStream() noexcept(false) {
  out_.close_writer();
  in_.close_reader();
}

void SimStream::getpeername(sockaddr* address, unsigned* length) {
  std::uint32_t number = 2166136261u;  // FNV-1a
  for (const char c : in_.route().from())
    number = (number ^ static_cast<unsigned char>(c)) * 16777619u;
  sockaddr_in peer{};
  peer.sin_family = AF_INET;
  peer.sin_addr.s_addr = htonl(10u << 24 | (number & 0xffffffu));
  std::memcpy(address, &peer, std::min<std::size_t>(*length, sizeof peer));
  *length = sizeof peer;
}

kj::Promise<std::size_t> SimStream::tryRead(void* buffer, std::size_t min_bytes,
                                            std::size_t max_bytes) {
  return in_.read(buffer, min_bytes, max_bytes);
}

kj::Promise<void> SimStream::write(const void* buffer, std::size_t size) {
  return out_.write(std::string(static_cast<const char*>(buffer), size));
}

kj::Promise<void> SimStream::write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) {
  std::string bytes;
  for (auto piece : pieces)
    bytes.append(reinterpret_cast<const char*>(piece.begin()), piece.size());
  return out_.write(std::move(bytes));
}

}  // namespace varve
