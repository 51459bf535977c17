// The images of one state in one directory: fsimage_<txid>, saved beside and published by rename,
// kept in a small number.
//
// Threads:   the event loop's; producers and consumers run on the workers.
// Durable:   save(): when it resolves the image was written, synced, read back and verified,
//            renamed, and its name is durable.
// Errors:    every text names the file and, for damage, the offset.
// Memory:    a save or load holds at most a few chunks for each worker, whatever the size of the
//            state.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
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
  TxId txid;
  std::uint64_t bytes = 0;  // of the file
  std::uint64_t raw_bytes = 0;  // see ImagePoint; 0: not known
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

class ImageDirectory {
 public:
  // Reads the names, removes what a crash left half written (*.tmp). kForeign when an image in it
  // belongs to another namespace (pass a nil Uuid to skip that check).
  static Task<Result<kj::Own<ImageDirectory>>> open(Seams seams, kj::Own<Directory> directory,
                                                    Uuid namespace_id);
  virtual ~ImageDirectory() noexcept(false) {}

  // Published images, newest first.
  virtual const std::vector<ImageInfo>& images() const = 0;

  // Writes fsimage_<txid>. `declare` is called once, on the loop. One save at a time. Publishing
  // over an existing image of the same txid replaces it. After a failure nothing is left but a
  // *.tmp that is removed.
  virtual kj::Promise<Result<SavedImage>> save(ImagePoint point,
                                               std::function<void(ImageSink&)> declare,
                                               SaveOptions options) = 0;

  // Takes in the file of an image that was saved elsewhere and publishes it as save() does.
  // kDamaged: the pieces are not a whole image of `position`; kForeign: it is another journal's.
  // An error of `pieces` is passed on.
  virtual kj::Promise<Result<SavedImage>> receive(LogPosition position, ImagePieces pieces,
                                                  Pace pace) = 0;

  // As receive(), for a file on the same file system. That file gets a second name, and no copy.
  // `state`: the digest that it must have, else kDamaged; zero: any.
  virtual kj::Promise<Result<SavedImage>> adopt(LogPosition, Digest /*state*/, std::string path,
                                                Pace) {
    return Result<SavedImage>(fail(ErrorCode::kReadOnly, "cannot adopt " + std::move(path)));
  }

  // Removes the name of an image that somebody else keeps.
  virtual kj::Promise<Result<void>> drop(TxId) { return Result<void>(); }

  // Brings images() up to date, where it lists images that somebody else adds and removes.
  virtual kj::Promise<void> refresh() { return kj::READY_NOW; }

  // Opens a published file past the page cache, to be sent elsewhere as it stands. It can be read
  // to its end also when retain() removes the image meanwhile.
  virtual kj::Promise<Result<kj::Own<File>>> open_file(TxId txid) = 0;

  // Brings an image of a txid from `least` to `most` from elsewhere. False: there is none, or
  // images are in this directory only. Errors: those of receive(), and of whoever was asked.
  virtual kj::Promise<Result<bool>> fetch(TxId least, TxId most) = 0;

  // The images that fetch() could bring, newest first. A place that does not answer has none.
  virtual kj::Promise<std::vector<ImageInfo>> held_elsewhere() { return std::vector<ImageInfo>(); }

  // Resolves when a node or the store has the newest image, or a newer one.
  virtual kj::Promise<Result<void>> deliver() { return Result<void>(); }

  // Why the newest image has not reached the nodes or the store; empty: no attempt has failed.
  virtual std::string unsent() const { return {}; }

  // Reads only the header and the table of contents: what the image is of.
  virtual kj::Promise<Result<ImagePoint>> peek(TxId txid) = 0;

  // Verifies and loads: `declare` is called on the loop with the verified table of contents and
  // declares the consumers.
  virtual kj::Promise<Result<LoadedImage>> load(
      TxId txid, std::function<Result<void>(ImageSource&)> declare) = 0;

  // Reads the whole image past the page cache and checks every byte, as after save().
  virtual kj::Promise<Result<void>> verify(TxId txid, Pace pace) = 0;

  // Looks at the newest image that a new process would get. Reads it if it has at most
  // `read_bytes_max` and no node checks it, and then resolves with true.
  // kNotFound: there is none at or above `least`. kDamaged: it is corrupt.
  virtual kj::Promise<Result<bool>> probe(TxId /*least*/, std::uint64_t /*read_bytes_max*/, Pace) {
    return Result<bool>(false);
  }

  // Moves a damaged image aside, to fsimage_<txid>.damaged: never loaded again, never deleted by
  // Varve.
  virtual kj::Promise<Result<void>> set_aside(TxId txid) = 0;

  // Removes the oldest images until `keep` are left; returns those that remain, newest first.
  virtual kj::Promise<Result<std::vector<ImageInfo>>> retain(std::size_t keep) = 0;
};

}  // namespace varve
