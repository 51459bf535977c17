// Wraps a store and its archive, and adds retries and objects of any size. After a lost answer,
// create() sends the same bytes again (S7). If the name is taken, create() reads the object, and
// succeeds if the bytes are its own (S8). A large object is split into parts. The parts are created
// first and a small head last, so the object appears whole or not at all (S16). The rules are in
// docs/internals/store-protocol.md.
//
// Threads: the event loop's. No task or reader may outlive this object.
// Memory:  a transfer has at most 8 MiB in flight, and the store keeps two copies of those bytes.
// Errors:  kIo: the store did not answer within the timeout `patience`, and a write may still take
//          effect. After any other error the object was not created.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/task.h"
#include "fsimage/image_directory.h"
#include "journal/stored/stored_layout.h"
#include "store/store.h"

namespace varve {

// Gives the bytes of an object in order, and then an empty piece. The pieces need no alignment.
using ObjectPieces = ImagePieces;

// True when the error is about an object, and not about its store.
inline bool is_lost_object(const Error& error) {
  return error.code() == ErrorCode::kNotFound || error.code() == ErrorCode::kDamaged;
}

class StoredObjects {
 public:
  StoredObjects(Seams seams, kj::Own<AsyncStore> store, std::chrono::nanoseconds patience);

  // From now on the parts of segments and images lie in `archive`, under names that begin with
  // `owner`.
  void use_archive(kj::Own<AsyncStore> archive, Uuid owner);
  void set_timeout(std::chrono::nanoseconds patience) { timeout_ = patience; }
  // For viewers. On some stores a durable read needs the permission to write. A read that is denied
  // is then repeated as StoreRead::kAny.
  void allow_weak_reads() { weak_reads_ = true; }

  Seams seams() const { return seams_; }
  AsyncStore& store() { return *store_; }
  bool has_archive() const { return archive_.get() != nullptr; }
  // The default election timeout of the archive's kind of store, which indicates how costly its
  // requests are. 0 without an archive.
  std::chrono::milliseconds archive_lease() const;
  // Counts the requests that the store did not answer, and the reconnects of its client. During
  // each such break the store may have been emptied or rolled back. The archive does not count.
  std::uint64_t breaks() const { return unanswered_ + store_->reconnects(); }
  // The address of an object, for people.
  std::string where(std::string_view name) const;
  // An object above this size must be split into parts.
  std::size_t whole_bytes_max() const;

  // --- Small objects. The bytes outlive the task. ---
  // Succeeds when these bytes are durable under the name. kExists: the name has other bytes.
  Task<Result<void>> create(std::string name, Bytes bytes);
  // nullopt: the object does not exist.
  Task<Result<std::optional<StoreBytes>>> get(std::string name, StoreRead read = StoreRead::kFresh);
  // A listing that takes longer than `time_max` counts as failed.
  Task<Result<StoreNames>> list(std::string folder, std::string after = "",
                                std::optional<std::chrono::nanoseconds> time_max = std::nullopt);
  Task<Result<void>> remove(StoreNames names);
  // Creates one name twice, and fails with kRefused if the store accepts both (S1).
  Task<Result<void>> probe();
  // Races creates before the store is put to a new use, and fails with kRefused if the store is
  // unsafe (S27). `address` is this store's address.
  Task<Result<void>> require_fit(StoreAddress address);
  // Repeats a test of the store while the store does not answer.
  Task<Result<void>> until_tested(std::function<kj::Promise<Result<void>>()> test);

  // --- Objects in parts ---
  // Creates the parts of the object of `txid` in `folder`, and reads back the parts of segments and
  // images. The caller adds the positions to the returned head, and then creates the head. `id`
  // determines the parts' names: the same `id` must mean the same bytes, so that a second attempt
  // takes no more space. When the call fails, each of its requests has ended.
  Task<Result<ObjectHead>> put_parts(std::string folder, TxId txid, Digest id, ObjectPieces pieces);
  // The ObjectHead::parts that put_parts() would choose now.
  std::string parts_name(const std::string& folder, TxId txid, Digest id);
  // Creates the head of a segment or an image, and reads it back. A head of the same position that
  // is there already is verified and returned instead.
  Task<Result<ObjectHead>> put_head(std::string name, ObjectHead head);
  // Errors of these three: kNotFound: the head or a part is missing; kDamaged.
  Task<Result<ObjectHead>> get_head(std::string name);
  Task<Result<StoreBytes>> get_part(ObjectHead head, std::uint64_t number);
  Task<Result<void>> verify(ObjectHead head);
  // Returns a text that names a missing part of these objects. Empty: no part is missing.
  // Precondition: either all objects are commits of the tail, or none is.
  Task<Result<std::string>> find_missing_part(std::vector<ObjectHead> heads);
  // Removes the parts of all objects of `folder` whose txid is above `kept` and at most `upto`,
  // whether or not they have a head.
  Task<Result<void>> remove_parts(std::string folder, TxId upto, TxId kept = TxId());
  // Removes the parts of one object. Precondition: no head names these parts, or ever will (S16).
  Task<Result<void>> remove_parts_named(std::string parts);

 private:
  struct PartsPlace {
    AsyncStore& store;
    std::string prefix;
  };
  PartsPlace place_of(const std::string& parts);
  template <typename T>
  Task<Result<T>> until_answered(AsyncStore& store,
                                 std::function<kj::Promise<Result<T>>()> request);
  void note_failure(const AsyncStore& store, const Error& error);
  Task<Result<void>> create_in(AsyncStore& store, std::string name, Bytes bytes);
  Task<Result<std::optional<StoreBytes>>> get_in(AsyncStore& store, std::string name,
                                                 StoreRead read);
  Task<Result<void>> remove_in(AsyncStore& store, StoreNames names);
  Task<Result<ObjectHead>> send_parts(std::string parts, ObjectPieces pieces,
                                      std::deque<Task<Result<void>>>& requests);
  Task<Result<void>> remove_parts_between(PartsPlace place, std::string begin, std::string end);
  Task<Result<void>> put_part(std::string parts, std::uint64_t number, StoreBytes bytes);

  Seams seams_;
  kj::Own<AsyncStore> store_;
  kj::Own<AsyncStore> archive_;
  Uuid owner_;
  std::chrono::nanoseconds timeout_;
  bool weak_reads_ = false;
  std::uint64_t unanswered_ = 0;
  std::uint64_t salt_ = 0;  // changes the names of new parts after a part was found corrupt
};

// Reads the parts of an object in order, and prefetches the next ones. The digest of the whole
// object is checked when the last part arrives. Errors: as get_part(); they are final.
class PartsReader {
 public:
  PartsReader(StoredObjects& objects, ObjectHead head)
      : objects_(objects), head_(std::move(head)) {}

  const ObjectHead& head() const { return head_; }
  std::uint64_t bytes_left() const { return head_.bytes - offset_; }
  // Returns between one and `bytes_max` bytes, which stay valid until the next call.
  Task<Result<Bytes>> next(std::uint64_t bytes_max);
  // Fills all of `out`.
  Task<Result<void>> read(MutableBytes out);

 private:
  StoredObjects& objects_;
  const ObjectHead head_;
  std::deque<Task<Result<StoreBytes>>> ahead_;
  std::uint64_t parts_asked_ = 0;
  std::uint64_t offset_ = 0;
  StoreBytes part_;
  Bytes rest_;  // of part_
  DigestStream digest_;
};

}  // namespace varve
