// Brings the newest good image of a journal into a backup, unless the backup has one that is as
// new and whole. An image that is damaged or gone gets a note, and the next one is tried.
//
// Durable: the image was verified and published when the task resolves.
#pragma once

#include <string>

#include "journal/journal_identity.h"
#include "journal/kinds/journal_kind.h"
#include "tools/view/journal_console.h"

namespace varve {

// The images are those in `folder`, and those that the journal at `url` keeps. With a folder, no
// other machine is asked.
Task<Result<void>> back_up_image(JournalConsole& console, JournalUrl url, std::string folder,
                                 JournalIdentity journal, const ImageIntake& backup);

}  // namespace varve
