// Which starts of a log and which control frames a node accepts from others. Pure.
#pragma once

#include <optional>
#include <string>

#include "editlog/format/frame.h"
#include "editlog/format/slots.h"

namespace varve {

// Why no log can begin like this; nullopt when a log can.
std::optional<std::string> start_defect(const LogStart& start);
// Why a control frame is not accepted: its transaction does not decode, or its configuration is
// larger than a slot; nullopt when the frame is good, or holds data.
// Precondition: the frame's digests are right.
std::optional<std::string> control_defect(const Frame& frame);

}  // namespace varve
