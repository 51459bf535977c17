// All parsers of bytes from disk or wire, each with one entry point. The fuzzers (clang, preset
// `fuzz`) use them, and an ordinary test that gives them golden files and mutants.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "varve/types.h"

namespace varve::fuzz {

struct EntryPoint {
  std::string_view name;
  // Parses `input` twice: unchanged, and with corrected digests, so that the code behind the
  // digests runs too. Returns whether the unchanged input was accepted. Ends the process when a
  // parser does not do what it promises.
  bool (*run)(Bytes input);
};

std::span<const EntryPoint> entry_points();
// Ends the process when no entry point has this name.
const EntryPoint& entry_point(std::string_view name);

bool run_frame(Bytes input);       // one frame
bool run_segment(Bytes input);     // a segment file, in progress or finalized
bool run_slot(Bytes input);        // one slot
bool run_version(Bytes input);     // VERSION
bool run_members(Bytes input);     // members
bool run_stored(Bytes input);      // VERSION, a head or a note, in a store
bool run_control(Bytes input);     // a control transaction
bool run_image(Bytes input);       // an image file
bool run_toc(Bytes input);         // an image's table of contents
bool run_chunk(Bytes input);       // an image's chunk
bool run_schema(Bytes input);      // a compiled schema, which then prints records of other schemas
bool run_record(Bytes input);      // a record, printed with valid schemas
bool run_operations(Bytes input);  // a transaction of the resource manager
bool run_stream(Bytes input);   // messages between journal nodes: heads, control messages, frames
bool run_node(Bytes input);     // the bytes of a connection to a journal node
bool run_answers(Bytes input);  // the answers of a journal node, to all kinds of clients
bool run_submit(Bytes input);   // a connection between a submitter and a replica, at both ends
bool run_http(Bytes input);     // a request to the HTTP interface

}  // namespace varve::fuzz
