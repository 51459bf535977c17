// The log in a directory as a source that takes no lock, so its writer goes on.
//
// A frame that can be read need not be durable. So the source ends with the last frame that a later
// header, a finalized segment or the writer's closing mark shows to be committed.
//
// Errors: kNotFound: the writer has renamed or purged a file meanwhile; open the source again.
#pragma once

#include "journal/admin/journal_source.h"
#include "tools/repair/journal_folders.h"

namespace varve {

Task<Result<kj::Own<JournalSource>>> open_live_directory(Disk& disk, JournalFolders folders);

}  // namespace varve
