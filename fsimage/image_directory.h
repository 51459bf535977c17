// The images of one state in one folder. An image is written under a temporary name, and published
// by a rename to fsimage_<txid>. Operators and cleaning jobs remove files too, so each decision
// begins with a listing of the disk, and each call finds the folder by its path.
//
// Threads:   the event loop's; producers and consumers run on the workers.
// Durable:   save(): when it resolves the image was written, synced, read back and verified,
//            renamed, and its name is durable.
// Errors:    every text names the file and, for damage, the offset.
// Memory:    a save or load holds at most a few chunks for each worker, whatever the size of the
//            state.
// Invariant: only retain() removes an image, and never the last one that the log goes on from.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/turns.h"
#include "varve/image.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

// What an image is an image of.
struct ImagePoint {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  LogPosition position;       // the last txid of a frame, with its epoch and digest
  std::string configuration;  // Configuration (editlog/control.capnp) as of there; opaque here
  SchemaInfo schema;
  Digest state;  // of an image that was saved, see state_digest.h; zero: not known
  std::uint64_t raw_bytes = 0;  // of an image that was saved: its records before compression
};

struct ImageInfo {
  // What a read of the header, the trailer and the table of contents has shown.
  enum class Condition : std::uint8_t {
    kUnread,
    kSound,
    kWasSound,  // the last read failed for a reason outside the file, such as too many open files
    kBad,
  };

  TxId txid;
  std::uint64_t bytes = 0;  // of the file
  std::uint64_t raw_bytes = 0;  // see ImagePoint; 0: not known
  Condition condition = Condition::kUnread;
  // These are known once the image was sound.
  LogPosition position{};
  Digest state{};

  bool is_sound() const { return condition == Condition::kSound; }
  bool is_bad() const { return condition == Condition::kBad; }
};

// Called now and then; returns how long to wait before more is written or read back (0: full
// speed), so that the work on an image gives way to the log. Empty: always full speed.
using Pace = std::function<std::chrono::nanoseconds()>;

struct SaveOptions {
  std::size_t chunk_bytes = 1u << 20;
  Pace pace;
};

// Of a section's name and records, and not of its id.
struct SectionDigest {
  std::string name;
  std::uint64_t digest = 0;
};

struct SavedImage {
  TxId txid;
  std::uint64_t bytes = 0;
  Digest digest;  // of the whole: the same state at the same position gives the same
  Digest state;   // see ImagePoint
  std::vector<SectionDigest> sections{};  // of save(): those with records
  std::uint64_t raw_bytes = 0;            // see ImageInfo
};

struct LoadedImage {
  ImagePoint point;
  std::uint64_t bytes = 0;
  Digest digest;
};

// A piece of an image's file: whole sectors, in memory that is aligned to a sector.
struct ImagePiece {
  Bytes bytes;
  std::shared_ptr<const void> keep;
};
// Gives a file's pieces in order, then an empty one.
using ImagePieces = std::function<kj::Promise<Result<ImagePiece>>()>;

Error no_image_for(TxId log_start);

// No disk has room for this many bytes, so make_room() leaves only the newest image.
inline constexpr std::uint64_t kAllRoom = UINT64_MAX;

class ImagePublisher;
class ImageReader;

class ImageDirectory {
 public:
  // For the folder's owner. Reads the names, and removes what a crash left half written (*.tmp).
  // kForeign when an image belongs to another namespace (pass a nil Uuid to skip that check).
  static Task<Result<kj::Own<ImageDirectory>>> open(Seams seams, kj::Own<Directory> directory,
                                                    Uuid namespace_id);
  // For a reader of a folder that somebody else owns. images() is empty until refresh(). An
  // image of another namespace or lineage is kBad.
  ImageDirectory(Seams seams, std::string path, Uuid namespace_id,
                 std::optional<std::uint64_t> lineage = std::nullopt)
      : seams_(seams), path_(std::move(path)), namespace_id_(namespace_id), lineage_(lineage) {}
  KJ_DISALLOW_COPY(ImageDirectory);

  const std::string& path() const { return path_; }
  // The last listing and this object's changes since, newest first.
  const std::vector<ImageInfo>& images() const { return images_; }
  // Lists the disk. A missing folder has no images.
  Task<Result<void>> refresh();
  // The image is kBad until it is replaced, or passes verify().
  void distrust(TxId txid, const Error& why);
  // Called when a listed image has gone or has turned bad, unless this object has removed it.
  void on_loss(std::function<void(TxId, const Error&)> tell) { on_loss_ = std::move(tell); }

  // --- Adding, one image at a time. It replaces an image of the same txid. ---
  // `declare` is called once, on the loop. A failure leaves no file.
  Task<Result<SavedImage>> save(ImagePoint point, std::function<void(ImageSink&)> declare,
                                SaveOptions options);
  // Takes in the file of an image that was saved elsewhere.
  // kDamaged: the pieces are not a whole image of `position`; kForeign: it is another journal's.
  // An error of `pieces` is passed on.
  Task<Result<SavedImage>> receive(LogPosition position, ImagePieces pieces, Pace pace);
  // As receive(), for a file on the same file system. That file gets a second name, and no copy.
  // `state`: the digest that it must have, else kDamaged; zero: any.
  Task<Result<SavedImage>> adopt(LogPosition position, Digest state, std::string path, Pace pace);

  // --- Reading ---
  // The file can be read to its end also when retain() removes the image meanwhile.
  Task<Result<kj::Own<File>>> open_file(TxId txid, OpenMode mode = {.direct = true});
  // Reads only the header and the table of contents: what the image is of.
  Task<Result<ImagePoint>> peek(TxId txid);
  // Verifies and loads: `declare` is called on the loop with the verified table of contents and
  // declares the consumers.
  Task<Result<LoadedImage>> load(TxId txid, std::function<Result<void>(ImageSource&)> declare);
  // Reads the whole image past the page cache and checks every byte, as after save().
  Task<Result<void>> verify(TxId txid, Pace pace);

  // --- Removing ---
  // Renames an image to fsimage_<txid>.damaged, which Varve neither loads nor deletes.
  Task<Result<void>> set_aside(TxId txid);
  // Lists the disk, and removes each image for which the host has `keep` sound ones that are no
  // older. One of these must be at or above `log_start`. `neighbour` is another folder of this
  // host, or null. Returns the images that remain.
  Task<Result<std::vector<ImageInfo>>> retain(std::size_t keep, TxId log_start = {},
                                              const ImageDirectory* neighbour = nullptr);
  // Retains fewer and fewer images until `bytes` are free. Returns the free bytes.
  Task<Result<std::uint64_t>> make_room(std::uint64_t bytes, TxId log_start);
  Task<Result<std::uint64_t>> free_bytes();

 private:
  using Writing = std::function<Task<Result<SavedImage>>(ImagePublisher&, bool replaces)>;

  Task<Result<void>> take_over(Directory& folder);
  Task<Result<void>> list();
  Task<Result<ImageInfo>> inspect(TxId txid);
  void note(TxId txid, const Result<ImageInfo>& found);
  Task<Result<SavedImage>> add(LogPosition position, Writing write);
  Task<Result<kj::Own<Directory>>> folder_to_write();
  Task<Result<kj::Own<ImageReader>>> open_image(TxId txid, OpenMode mode);
  Result<void> check_namespace(Uuid found, const std::string& path) const;
  Result<void> check_saving(const ImagePoint& point, const SaveOptions& options) const;
  const ImageInfo* find(TxId txid) const;
  void forget(TxId txid);
  void remember(ImageInfo image);
  std::string path_of(TxId txid) const;
  void warn(const Error& error) const;

  Seams seams_;
  const std::string path_;
  const Uuid namespace_id_;
  const std::optional<std::uint64_t> lineage_;
  bool is_owner_ = false;
  std::vector<ImageInfo> images_;  // newest first
  std::set<TxId> distrusted_;
  std::function<void(TxId, const Error&)> on_loss_;
  std::map<TxId, std::weak_ptr<const TxId>> lent_;  // expired: the file is closed again
  std::optional<TxId> adding_;
  Turns names_;  // of listings, and of changes that a listing must not overtake
};

}  // namespace varve
