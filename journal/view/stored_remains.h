// All that is left in a store of a backup or a journal, or in an archive alone. Each frame and each
// image proves itself, so this needs no VERSION, no head and no unbroken log. It changes nothing.
//
// Threads: the event loop's. Readers and folders keep this object alive.
// Memory:  the names of all objects, and the bytes of those that were read last.
// Errors:  a missing or damaged object is none. kBusy: the store does not answer.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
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
  // `store_id`: in hex, of one of the journals that share an archive; may be empty.
  // Errors: kNotFound: nothing of a journal is there; kRefused: several journals are.
  static Task<Result<std::shared_ptr<StoredRemains>>> open(Seams seams, JournalUrl url,
                                                           std::string store_id);
  ~StoredRemains() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  const std::string& address() const { return store_->store().address(); }
  const JournalIdentity& journal() const { return journal_; }
  const std::optional<StoredVersion>& version() const { return version_; }
  // The tail was in another store, so the journal went on behind what is here.
  bool is_archive_alone() const { return archive_alone_; }
  // The log has reached this txid, by the names, the note and the frames that were seen.
  TxId named() const { return named_; }

  // Ascending: behind these txids a commit or a segment begins, or an image stands.
  std::vector<TxId> entries() const;
  // Gives frames while each begins at the next txid. It compares no digests.
  kj::Own<FrameReader> read_after(TxId after);
  // Several uploads may have left the image of one txid. Rank 0 has the first of each, and so on.
  FoundFiles images(std::size_t rank);

 private:
  class ObjectFile;
  class ImageFolder;
  class Reader;

  // A commit, or the parts of a segment or an image.
  struct Object {
    std::string name;          // of parts: up to their number
    std::uint64_t parts = 0;   // by the highest number; 0: it is a commit
    std::uint64_t lowest = 0;  // number that is listed
    std::optional<TxId> last;  // of its good frames; nullopt: it was not read to its end
  };
  using Objects = std::map<TxId, std::map<std::string, Object>>;  // by the txid in the name
  using Loaded = std::shared_ptr<const StoreBytes>;               // empty: it is missing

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
  std::string owner_;                       // with which the names of the parts begin
  std::optional<StoredVersion> version_;
  JournalIdentity journal_;
  bool archive_alone_ = false;
  TxId named_;
  Objects commits_;
  Objects segments_;
  Objects images_;
  bool has_vanished_ = false;  // a listed object; it may be in a new segment by now
  std::deque<std::pair<std::string, Loaded>> loaded_;  // oldest first
  std::uint64_t loaded_bytes_ = 0;
};

}  // namespace varve
