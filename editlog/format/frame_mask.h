// Masks transactions, so that none can pass for the header of a frame.
//
// Recovery finds headers behind damage by their magic number, from sector to sector: where a header
// is torn or rotten, nothing tells how long its frame is. So no sector of a frame but the first may
// begin with kFrameMagic. A body that has such a sector is masked: its header holds a word that is
// XORed onto the first 4 bytes of each of these sectors, in memory, in files and on the wire. Each
// sector rules out one word, so one of the words from 0 up to the number of sectors always works.
// The smallest is taken: it is 0 for nearly every frame, no bytes can be chosen against it, and the
// same transactions give the same bytes everywhere.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace varve {

// The mask that belongs to a body which wears `mask` now. A masked frame is well formed only when
// it is the same one. Precondition, also below: the body is all between header and padding, whole
// words.
std::uint32_t right_mask(Bytes body, std::uint32_t mask);

// Puts the mask on a plain body, or takes it off.
void toggle_mask(MutableBytes body, std::uint32_t mask);

// True where a sector of the frame begins.
bool begins_sector(std::uint64_t offset_in_body);

}  // namespace varve
