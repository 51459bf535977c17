// Writes one image beside the published ones, from a state or from the pieces of another's file,
// and gives it its name once every byte of it was read back.
//
// Steps: fsimage_<txid>.tmp created, written and synced; opened afresh and verified; renamed to
// fsimage_<txid>; directory synced.
// Threads: the event loop's.
// Errors:  before the rename the .tmp is removed. When the directory cannot be synced behind the
//          rename, the new name is removed again, unless it replaced one: both files are good
//          images.
#pragma once

#include <kj/memory.h>

#include "base/seams.h"
#include "base/task.h"
#include "fsimage/give_way.h"
#include "fsimage/image_directory.h"
#include "fsimage/image_scan.h"
#include "fsimage/section_plan.h"

namespace varve {

// What the pieces of a file must be an image of.
struct ReceivedImage {
  Uuid namespace_id;  // nil: any
  LogPosition position;
  Digest state{};  // zero: any
};

// Waits before each piece as long as `pace` says.
GiveWay give_way_at(Clock& clock, Pace pace);

class ImagePublisher {
 public:
  // `directory` must outlive it.
  ImagePublisher(Seams seams, Directory& directory);

  // `plan` must outlive the task. `replaces`: an image of this txid is published already.
  Task<Result<SavedImage>> publish(ImagePoint point, SectionPlan& plan, SaveOptions options,
                                   bool replaces);
  // `pieces`: see ImageDirectory::receive().
  Task<Result<SavedImage>> receive(ReceivedImage image, ImagePieces pieces, Pace pace,
                                   bool replaces);
  // `path`: see ImageDirectory::adopt().
  Task<Result<SavedImage>> adopt(ReceivedImage image, std::string path, Pace pace, bool replaces);

 private:
  Task<Result<SavedImage>> publish_copy(ReceivedImage image, Result<void> written, GiveWay give_way,
                                        bool replaces);
  Task<Result<kj::Own<File>>> create(std::string name);
  Task<Result<SavedImage>> write(std::string name, const ImagePoint& point, SectionPlan& plan,
                                 SaveOptions options);
  Task<Result<void>> write_pieces(std::string name, ImagePieces pieces, GiveWay give_way);
  // `plan`: of a new image; null for a copy.
  Task<Result<LoadedImage>> read_back(std::string name, GiveWay give_way,
                                      const SectionPlan* plan = nullptr);
  Task<Result<void>> finish(TxId txid, Result<void> written, bool replaces);
  Task<Result<void>> publish_name(TxId txid, bool replaces);
  Task<void> discard(std::string name);

  Seams seams_;
  Directory& directory_;
};

}  // namespace varve
