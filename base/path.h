// Paths, by Boost.Filesystem. Its 1.74 has rules that surprise a reader who knows the standard
// library, and the functions here hide those rules:
//   "a" / "/b" is "a/b".                               Use resolved() for a path that a user gave.
//   lexically_normal() keeps "." in "./a" and "a/.".   Use normal_path().
//   exists() sets its error code for a missing file.   Use path_exists() or path_is_missing().
//   absolute() and canonical() fail if the working     Use absolute_path() and real_path().
//   directory is deleted, even for an absolute path.
// Durable work on files does not belong here: it goes through the seam in disk.h.
#pragma once

#include <boost/filesystem/directory.hpp>
#include <boost/filesystem/operations.hpp>
#include <boost/filesystem/path.hpp>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

using Path = boost::filesystem::path;
using PathError = boost::system::error_code;

// `path` itself if it is absolute, and otherwise `path` below `folder`.
Path resolved(const Path& folder, const Path& path);
// Has no needless ".", ".." or slash. The function follows no link.
Path normal_path(const Path& path);
Result<Path> absolute_path(const Path& path);
// Follows each link. The file must exist.
Result<Path> real_path(const Path& path);

// Both are false when the system refuses to look, as for a lack of permission.
bool path_exists(const Path& path);
bool path_is_missing(const Path& path);
// `path` if that exists, and otherwise the nearest directory above it that exists.
Path nearest_existing(Path path);
// A pipe can be read only once, and opening it again may wait for ever.
bool is_pipe_or_device(const Path& path);

// Makes a new directory below TMPDIR, which only its owner can enter. The caller removes it.
Result<std::string> make_temporary_directory(std::string_view prefix);

}  // namespace varve
