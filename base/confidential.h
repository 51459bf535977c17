// Marks the part of a message that may quote the log: a key, a record, or an exception of the
// program. That part begins at the mark, and lasts to the end of the text. So the mark survives
// Error::within(), the wire and truncation, and no key can end that part early.
//
// Each way to a peer that may not read the log passes its texts through withheld() (Q13).
#pragma once

#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

std::string confidential(std::string_view text);
// For an error that the program has returned, with a code of its choice.
Error error_of_program(const Error& error);
// For an error of Varve's work on an image, which runs the program's code. An error of the disk
// stays as it is.
Error confidential(const Error& error);
bool is_confidential(std::string_view text);

// Replaces the confidential part with a pointer to the host's log.
std::string withheld(std::string text);
// The same for each line, and for each string of a JSON text.
std::string withheld_in_lines(std::string_view lines);
std::string withheld_in_json(std::string_view json);

// Removes only the marks, for a reader who passes the text on to nobody.
Error revealed(const Error& error);

}  // namespace varve
