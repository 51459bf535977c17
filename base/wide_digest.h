// XXH3 with AVX2, which is twice as fast on long inputs and gives the same digests. Only digest.cc
// calls it, and only on a processor that has these instructions.
#pragma once

#include <cstddef>

// Inlines all of xxHash, so that small frames pay for no call into a library.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace varve {

XXH128_hash_t wide_digest_of(const void* bytes, std::size_t size);
XXH64_hash_t wide_keyed_digest_of(const void* bytes, std::size_t size, XXH64_hash_t key);
void add_to_wide_digest(XXH3_state_t* state, const void* bytes, std::size_t size);

}  // namespace varve
