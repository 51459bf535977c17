// The difference between two states, as StateMirror.java reads it.
#pragma once

#include <string>
#include <vector>

#include "library/rm/tables.h"

namespace varve::hadoop {

// Lists the records that are gone, and those that are new. A changed record is gone and then new.
// `before` is null for an empty state. The list comes in pieces, because a Java array is bounded.
std::vector<std::string> state_changes(const RmView* before, const RmView& after);

}  // namespace varve::hadoop
