// How many copies a quorum has, and whether it would survive the next failure.
#pragma once

#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "journal/quorum/redundancy.h"

namespace varve {

// One line for two nodes with an arbiter, and nothing for other journals.
void print_redundancy(TextSink& out, const Redundancy& journal);

// Fields of the object that is open, for each quorum.
void write_redundancy(JsonWriter& json, const Redundancy& journal);

}  // namespace varve
