// The images that stand beside one copy of a log, in the folder `images` of its directory (protocol
// R40 and R41).
//
// Owns:      the folder.
// Threads:   the event loop's.
// Durable:   what take_in() resolved with: read back from the disk under its final name.
// Errors:    without a folder that can be opened there are no images, and open() is tried again.
//            None of them is an error of the log.
// Invariant: at most kImagesKept images and one that comes; the last one is never removed.
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "fsimage/image_directory.h"
#include "journal/node/copy/node_status.h"
#include "journal/wire/image_stream.h"
#include "journal/wire/wire.h"

namespace varve {

// While an image comes, the free space is looked at again after this many bytes.
inline constexpr std::uint64_t kRoomStepBytes = 64u << 20;

class CopyImages {
 public:
  // `copy`: the copy's directory. `counts` outlives this. `reserve_bytes` and `lend_reserve` are
  // the log's. That function may be empty.
  CopyImages(Seams seams, std::string copy, Uuid namespace_id, std::uint64_t reserve_bytes,
             CopyCounts& counts, std::function<kj::Promise<void>()> lend_reserve = {});
  KJ_DISALLOW_COPY(CopyImages);

  // Finds what a last life left. Harmless when it is open.
  Task<Result<void>> open();
  // Lists the disk, if the folder is open. An image that is gone or cut short counts no more.
  Task<Result<void>> refresh();

  // Those that count, newest first.
  std::vector<wire::HeldImage> all() const;
  // Txid 0: there is none.
  TxId newest() const;
  // Up to where a log that begins at `log_start` may be purged: the oldest image that such a log
  // goes on from.
  TxId purge_limit(TxId log_start) const;
  bool holds(const LogPosition& position) const;
  // Whether this is the last image that has come, and the digest that of its whole file.
  bool has_come_with(TxId txid, Digest file) const { return last_come_ == std::pair(txid, file); }
  const wire::IncomingImage& incoming() const { return incoming_; }

  // Stores the file of an image, one at a time, and removes older ones that it makes unnecessary.
  // `log_start`: where the log begins by now. Errors: kNoSpace; kDamaged: what came is not that
  // image; those of `pieces`.
  Task<Result<void>> take_in(wire::HeldImage image, ImagePieces pieces, Pace pace,
                             std::function<TxId()> log_start);
  // Where a replica on this host has its images, if there is one (protocol R120).
  std::string folder_of_replica() const;

  // Opens a file that the replica on this disk offers (protocol R120).
  Task<Result<kj::Own<File>>> open_offered(std::uint32_t link);
  // As take_in(), without a copy. The file replaces an image of the same position and state.
  // Precondition: open() has succeeded.
  Task<Result<void>> adopt(LogPosition position, File& offered, Pace pace,
                           std::function<TxId()> log_start);

  // For an image of `bytes` that is still to be written. Errors: kNoSpace.
  Task<Result<void>> make_room(std::uint64_t bytes, TxId log_start);
  Task<Result<void>> keep_only_newest(TxId log_start);

  // The file, to be sent as it stands. A slow reader holds up neither newer images nor a purge: the
  // image may be removed meanwhile, and its file can be read to its end all the same.
  Task<Result<kj::Own<File>>> open_file(TxId txid);

  // The replicas say that it is the image of no right state: it is set aside, and its log is kept.
  Task<void> dispute(TxId txid);

  // Reads every byte of all. A damaged one is set aside. Neither it nor one that cannot be read
  // counts any more.
  Task<void> scrub(Pace pace);

 private:
  // An image that comes.
  struct Arrival {
    ImagePieces pieces;
    std::function<TxId()> log_start;
    std::uint64_t bytes_left = 0;
    std::uint64_t bytes_since_look = 0;  // at the free space
    DigestStream file{};
  };
  Task<void> count_new(TxId txid, Digest file, TxId log_start);
  Task<Result<ImagePiece>> next_piece(Arrival& arrival);
  Task<Result<void>> free_space(std::uint64_t bytes, TxId log_start);
  bool counts(TxId txid) const;
  void note_loss(TxId txid, const Error& why);
  Task<void> set_corrupt_aside();

  Seams seams_;
  const std::string path_;
  const Uuid namespace_id_;
  const std::uint64_t left_free_bytes_;
  CopyCounts& counts_;
  const std::function<kj::Promise<void>()> lend_reserve_;
  kj::Own<ImageDirectory> directory_;
  std::set<TxId> corrupt_;  // still to be set aside
  wire::IncomingImage incoming_;
  std::pair<TxId, Digest> last_come_;
  Turns turns_;  // of what changes the folder
};

}  // namespace varve
