// Brings the newest good image of a journal into a backup, unless the backup has one that is as
// new. An image that is damaged or gone gets a note, and the next one is tried.
//
// Durable: the image was verified and published when the task resolves.
#pragma once

#include <string>

#include "fsimage/image_directory.h"
#include "journal/journal_identity.h"
#include "tools/journal/journal_console.h"

namespace varve {

Task<Result<void>> back_up_image_of_folder(JournalConsole& console, std::string folder,
                                           JournalIdentity journal, ImageDirectory& backup);
Task<Result<void>> back_up_image_of_nodes(JournalConsole& console, JournalUrl url,
                                          JournalIdentity journal, ImageDirectory& backup);

}  // namespace varve
