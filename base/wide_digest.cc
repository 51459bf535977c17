// Compiled with -mavx2. So it must use no inline function that other files have too: the linker
// might take this copy for all of them. Those of xxHash are static.
#include "base/wide_digest.h"

namespace varve {

XXH128_hash_t wide_digest_of(const void* bytes, std::size_t size) {
  return XXH3_128bits(bytes, size);
}

XXH64_hash_t wide_keyed_digest_of(const void* bytes, std::size_t size, XXH64_hash_t key) {
  return XXH3_64bits_withSeed(bytes, size, key);
}

void add_to_wide_digest(XXH3_state_t* state, const void* bytes, std::size_t size) {
  XXH3_128bits_update(state, bytes, size);
}

}  // namespace varve
