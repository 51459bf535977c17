// Tells residue from the field of a newer schema, outside apply() (protocol U18). One schema alone
// cannot do that: a program may have switched a union, or may have copied a newer record. So the
// builder of a message notes what its own schema takes for residue, and the receiver compares that
// with its schema. The process keeps the notes under the messages' digests, because a program hands
// a message on as plain bytes.
//
// Threads: any.
// Bound:   the process keeps the notes of at least its last 65,536 messages with residue. An older
//          message has no note, as one of Varve 0.9.0.
#pragma once

#include <capnp/common.h>
#include <kj/array.h>

#include <cstdint>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

class MessageShape;

// The digest of a message without what its builder takes for residue.
enum class ResidueNote : std::uint64_t { kNone };

// For each new message. `builders` is the shape that has built it.
void note_residue(Bytes message, const MessageShape& builders);
// kNone: the message has no residue, or this process has not built it.
ResidueNote residue_note_of(Bytes message);

// The message without its residue. kRefused: `own` takes other bytes for residue than the builder.
// Precondition: `note` is not kNone.
Result<kj::Array<capnp::word>> without_noted_residue(Bytes message, ResidueNote note,
                                                     const MessageShape& own);

}  // namespace varve
