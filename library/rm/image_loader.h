// Builds tables from an image.
//
// Threads: declare() and finish() the owner's; the consumers run between them on any, each chunk
//          once.
#pragma once

#include "library/rm/tables.h"
#include "varve/image.h"
#include "varve/map_section.h"

namespace varve {

class ImageLoader {
 public:
  // The source must have a section of meta; other sections that it lacks are empty. The consumers
  // refer to this loader.
  void declare(ImageSource& source);
  // kDamaged when a key is there twice.
  Result<void> finish(RmTables& tables);
  // For SectionInfo::check. Empty: there is no such section.
  static ChunkConsumer check_of(std::uint32_t section);

 private:
  // Calls take(loader, function that reads a key), if the section is that of a map.
  template <typename Take>
  void with_map(std::uint32_t section, const Take& take);
  Result<void> take_meta(const RecordView& records);

  TxId txid_;
  RmMeta meta_;
  bool meta_found_ = false;
  MapLoader<ApplicationKey> applications_;
  MapLoader<AttemptKey> attempts_;
  MapLoader<TokenKey> tokens_;
  MapLoader<MasterKeyKey> master_keys_;
  MapLoader<ReservationKey> reservations_;
  MapLoader<DocumentKey> documents_;
};

}  // namespace varve
