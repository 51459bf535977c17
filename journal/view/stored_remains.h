// Reads whatever is left of a backup or a journal in a store, or in an archive whose store is lost.
// open() lists the commits, and the parts of segments and images. Readers then scan those objects
// for valid frames, and read missing parts as zeros. Each frame and each image has its own
// checksums, so no VERSION, no head of a segment or an image, and no unbroken log is needed.
// Nothing in the store is changed.
//
// Threads: the event loop's. Readers and folders keep this object alive.
// Memory:  the names of all objects, and the bytes of the objects that were read last.
// Errors:  a missing or corrupt object is not an error. kBusy: the store does not answer.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "editlog/segment/frame_reader.h"
#include "journal/journal_identity.h"
#include "journal/journal_url.h"
#include "journal/stored/stored_objects.h"
#include "journal/view/found_files.h"

namespace varve {

class StoredRemains : public std::enable_shared_from_this<StoredRemains> {
 public:
  // `store_id` chooses among several journals that share an archive. It is in hex, and may be
  // empty.
  // Errors: kNotFound: the store has nothing of a journal; kRefused: the archive has journals, and
  // `store_id` does not single out one of them.
  static Task<Result<std::shared_ptr<StoredRemains>>> open(Seams seams, JournalUrl url,
                                                           std::string store_id);
  ~StoredRemains() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  const std::string& address() const { return store_->store().address(); }
  const JournalIdentity& journal() const { return journal_; }
  const std::optional<StoredVersion>& version() const { return version_; }
  // True if only an archive was found. The tail was in another store, so the journal had later
  // transactions than those here.
  bool is_archive_alone() const { return archive_alone_; }
  // The highest txid that the log is known to have reached, according to the object names, the note
  // BACKUP and the frames seen so far.
  TxId named() const { return named_; }

  // The txids from which reading can start, in ascending order: the txid before each commit and
  // each segment, and the txid of each image. A reader that stops at a lost frame adds the txid
  // before the next good frame of that object.
  std::set<TxId> entries() const;
  // Reads frames until the first gap in the txids. Does not check that their digests form a chain.
  kj::Own<FrameReader> read_after(TxId after);
  // Several uploads may have left an image of the same txid. Rank 0 returns the first upload of
  // each image, rank 1 the second, and so on.
  FoundFiles images(std::size_t rank);

 private:
  class ObjectFile;
  class ImageFolder;
  class Reader;

  // A commit, or the parts of a segment or an image.
  struct Object {
    std::string name;          // for parts: their common prefix, without the part number
    std::uint64_t parts = 0;   // the highest listed part number plus one; 0: a commit
    std::uint64_t lowest = 0;  // the lowest listed part number
    std::optional<TxId> last;  // the end of its valid frames; nullopt: not read to its end yet
  };
  using Objects = std::map<TxId, std::map<std::string, Object>>;  // by the txid in the name
  using Loaded = std::shared_ptr<const StoreBytes>;               // empty: the object is missing

  Task<Result<void>> find_version(const JournalUrl& url, const std::string& store_id);
  Task<Result<void>> choose_in_archive(const StoreNames& journals, const std::string& store_id);
  Task<Result<void>> list_all();
  Task<Result<void>> list_parts();
  Task<Result<void>> find_identity();
  Task<Result<kj::Own<File>>> open_object(TxId txid, Object object);
  Task<Result<Loaded>> load(StoredObjects& from, StoreNames names);
  StoredObjects& home_of_parts() { return archive_ ? *archive_ : *store_; }

  std::shared_ptr<StoredObjects> store_;
  std::shared_ptr<StoredObjects> archive_;  // null: the parts are in store_
  std::string owner_;                       // the prefix of this journal's part names
  std::optional<StoredVersion> version_;
  JournalIdentity journal_;
  bool archive_alone_ = false;
  TxId named_;
  std::set<TxId> behind_losses_;  // see entries()
  Objects commits_;
  Objects segments_;
  Objects images_;
  // A listed object was missing when it was read. Its frames may have been packed into a new
  // segment, so the parts must be listed again.
  bool has_vanished_ = false;
  std::deque<std::pair<std::string, Loaded>> loaded_;  // oldest first
  std::uint64_t loaded_bytes_ = 0;
};

}  // namespace varve
