// Finds images as an operator does: by the names on the disks and in the stores.
#pragma once

#include <string>
#include <vector>

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

struct ImageFile {
  Process* owner = nullptr;
  std::string path;
  TxId txid;

  SimDisk& disk() const { return owner->disk(); }
};
using ImageFiles = std::vector<ImageFile>;  // newest first

// A missing folder has none.
ImageFiles images_in(Process& owner, const std::string& folder);
// Those of the replicas, the members and the shared directory.
ImageFiles images_of_site(Stage& stage);
ImageFiles images_on_disk_of(Stage& stage, const Process& process);

// The newest image up to txid `most` in a backup or a store. 0: there is none.
TxId newest_image_at(Stage& stage, const std::string& address, TxId most);
// A command finds this image or a newer one, whichever nodes it reaches. 0: it may find none.
TxId newest_image_of_journal(Stage& stage);
bool journal_keeps_image(Stage& stage, TxId txid);
// For the option --images. Empty: the command finds the images by itself.
std::string folder_of_newest_image(Stage& stage);

}  // namespace varve::sim
