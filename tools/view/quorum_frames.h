// Reads the committed frames of a QuorumPlace. When a node fails, another one goes on.
#pragma once

#include <kj/memory.h>

#include "editlog/segment/frame_reader.h"
#include "tools/view/quorum_place.h"

namespace varve {

// Gives the frames from `first` up to place.committed(). A node sends frames only behind one whose
// digest the reader knows, so those before `first` travel too.
// Errors of next(): no copy gives the next frame; the text says what each node said.
kj::Own<FrameReader> read_quorum(Seams seams, QuorumPlace place, TxId first);

}  // namespace varve
