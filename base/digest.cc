#include "base/digest.h"

#include <fmt/format.h>

#include "base/wide_digest.h"

namespace varve {

namespace {

Digest from_xxh(XXH128_hash_t hash) {
  return Digest{.low = hash.low64, .high = hash.high64};
}

bool is_for_avx2([[maybe_unused]] Bytes bytes) {
#ifdef __x86_64__
  constexpr std::size_t kBytesMin = 1024;
  return bytes.size() >= kBytesMin && __builtin_cpu_supports("avx2");
#else
  return false;
#endif
}

}  // namespace

struct DigestStream::State {
  XXH3_state_t xxh;
};

Digest digest_of(Bytes bytes) {
  if (is_for_avx2(bytes)) return from_xxh(wide_digest_of(bytes.data(), bytes.size()));
  return from_xxh(XXH3_128bits(bytes.data(), bytes.size()));
}

std::uint64_t keyed_digest_of(Bytes bytes, std::uint64_t key) {
  if (is_for_avx2(bytes)) return wide_keyed_digest_of(bytes.data(), bytes.size(), key);
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), key);
}

DigestStream::DigestStream() : state_(std::make_unique<State>()) {
  reset();
}
DigestStream::~DigestStream() = default;
DigestStream::DigestStream(DigestStream&&) noexcept = default;
DigestStream& DigestStream::operator=(DigestStream&&) noexcept = default;

void DigestStream::reset() {
  XXH3_128bits_reset(&state_->xxh);
}
void DigestStream::add(Bytes bytes) {
  if (is_for_avx2(bytes)) return add_to_wide_digest(&state_->xxh, bytes.data(), bytes.size());
  XXH3_128bits_update(&state_->xxh, bytes.data(), bytes.size());
}
Digest DigestStream::finish() const {
  return from_xxh(XXH3_128bits_digest(&state_->xxh));
}

std::string to_hex(Digest digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

}  // namespace varve
