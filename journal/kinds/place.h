// A place is what the user names on the command line: a path, or the address of a journal.
#pragma once

#include <string>
#include <string_view>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/view/found_log.h"

namespace varve {

inline bool is_address(std::string_view place) {
  return place.find("://") != std::string_view::npos;
}

// Returns the path of a place on this machine, without trailing slashes.
// Errors: kInvalidArgument: the address is malformed, or names a journal without files.
Result<std::string> path_of_place(std::string place);

// Returns the address of a place. For a directory, the files in it determine the kind. The path
// stays as it was typed, so it may be relative, or name one file. Errors: kInvalidArgument.
Task<Result<JournalUrl>> locate_place(Disk& disk, std::string place);

// Parses what the user typed: a journal's address, or a directory's path. Errors: kInvalidArgument.
Result<JournalUrl> typed_journal(const std::string& text);
// As typed_journal(), but a directory may also be a backup in the layout of a store.
Task<Result<JournalUrl>> typed_copy(Disk& disk, std::string text);

// Like find_segments(), for every kind of place.
Task<Result<FoundLog>> find_log(Seams seams, std::string place);
// Like find_image_files(). An address means the images of that journal.
Task<Result<FoundFiles>> find_images(Seams seams, std::string place);

}  // namespace varve
