// Brings the newest good image of a journal into a backup, unless the backup has one that is as
// new and whole. An image that is damaged or gone gets a note, and the next one is tried.
//
// Durable: the image was verified and published when the task resolves.
#pragma once

#include <functional>
#include <string>

#include "fsimage/image_directory.h"
#include "journal/journal_identity.h"
#include "tools/view/journal_console.h"

namespace varve {

struct BackupImages {
  ImageDirectory& directory;
  // Fails when the backup's log has another frame at this position.
  std::function<kj::Promise<Result<void>>(LogPosition)> check;
};

Task<Result<void>> back_up_image_of_folder(JournalConsole& console, std::string folder,
                                           JournalIdentity journal, const BackupImages& backup);
Task<Result<void>> back_up_image_of_nodes(JournalConsole& console, JournalUrl url,
                                          JournalIdentity journal, const BackupImages& backup);

}  // namespace varve
