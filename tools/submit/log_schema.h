// Finds the schema of a program's transactions in its log, which needs no leader.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "tools/submit/request_reader.h"

namespace varve {

// Gives `reader` the schema of the program's newest segment. kNotFound: the log has no frame yet.
Task<Result<void>> read_log_schema(Seams seams, std::string journal, RequestReader& reader);

}  // namespace varve
