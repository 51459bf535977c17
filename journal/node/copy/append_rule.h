// Which frames a copy takes behind its own, and which of its own it gives up for them (protocol
// R16, R20, R26). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "editlog/format/frame.h"
#include "journal/node/copy/append_request.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Whether an append of `epoch` may store these frames behind a frame of epoch `behind`.
// `needs_segment`: the first frame must open a segment. Errors: kDamaged, kNewerLayout.
// Precondition: the frames chain to the log's end.
Result<void> check_frames(const std::vector<FramePtr>& frames, Epoch behind, Epoch epoch,
                          bool needs_segment);

// Why a log may not be cut behind `to` to store `next` there, for an append of `epoch`; nullopt: it
// may. `branches`: LocalLog::branches(), so the first of them is committed.
std::optional<std::string> cut_defect(const std::vector<LogPosition>& branches, TxId to,
                                      const FrameHeader& next, Epoch epoch);

// The end of the frames that the append itself says are committed; `prev` when it says so of none.
LogPosition committed_part(const AppendRequest& append);

}  // namespace varve
