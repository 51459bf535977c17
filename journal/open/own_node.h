// The journal node in whose directory a replica has its images. The two pass files by hard links,
// so the host keeps each image once (protocol R120).
//
// A link lasts only for one load or one handover, so that the node's purge frees the space.
//
// Threads: the event loop's.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "base/tasks.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "journal/journal_identity.h"

namespace varve {

struct OwnNodeOptions {
  std::string directory;  // of the replica's images
  std::string journal;    // its name
  std::size_t images_kept = 2;
};

class HostImages;

// Makes the node the neighbour of `images`, if their directory has the name kImagesOfService.
void share_with_own_node(Seams seams, HostImages& images, const Journal& journal,
                         OwnNodeOptions options);

class OwnNode {
 public:
  // `journal` must outlive it.
  OwnNode(Seams seams, const Journal& journal, OwnNodeOptions options)
      : seams_(seams), journal_(journal), options_(std::move(options)) {}

  // False: the replica must keep more images than a node does, so it hands none over.
  bool keeps_enough() const;
  // As ImageDirectory::load(), in the node's folder.
  Task<Result<LoadedImage>> load(ImageDirectory& at_node, TxId txid,
                                 std::function<Result<void>(ImageSource&)> declare);
  // True: the node has this very file now.
  Task<Result<bool>> offer(ImageDirectory& own, ImageInfo image);

 private:
  Task<Result<kj::Own<Directory>>> link(std::string path, std::uint32_t number);
  Task<void> cause_check(std::string address, TxId txid);
  JournalIdentity identity() const {
    return {options_.journal, journal_.namespace_id(), journal_.lineage()};
  }

  Seams seams_;
  const Journal& journal_;
  const OwnNodeOptions options_;
  const std::uint32_t offer_link_ = 1 + static_cast<std::uint32_t>(seams_.random.below(UINT32_MAX));
  TxId refused_;  // another offer would not help
  Tasks tasks_;   // destroyed first
};

}  // namespace varve
