// Files on a file server. There an open file does not outlive its name: when another machine has
// replaced or removed it, its handle is stale.
//
// Threads:   the event loop's.
// Errors:    a read through a stale handle opens the name again. kNotFound: the file is gone, as if
//            it had been opened a moment later. is_stale_handle(): the caller has used the old file
//            already and must begin again, or the mount gives only stale handles.
// Invariant: all that one File has read, told and written is of one file.
#pragma once

#include <functional>

#include "base/disk.h"
#include "base/task.h"

namespace varve {

// A step that meets stale handles is made this many times before its error counts.
inline constexpr int kStaleAttempts = 8;

// Opens the same name each time. It owns what it needs for that.
using FileOpener = std::function<kj::Promise<Result<kj::Own<File>>>()>;

Task<Result<kj::Own<File>>> open_reopening(FileOpener opener);

}  // namespace varve
