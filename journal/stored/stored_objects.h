// A store and its archive, with retries and with objects of any size (rules S7, S8 and S16 of
// docs/internals/store-protocol.md).
//
// Threads: the event loop's. No task or reader may outlive this.
// Memory:  a transfer has at most 8 MiB under way, and the store has two copies of them.
// Errors:  kIo: the store did not answer for the whole patience, and a write may still take effect.
//          After any other error the object was not created.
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

// Gives the bytes of an object in order, and then an empty piece. They need no alignment.
using ObjectPieces = ImagePieces;

// True when the error is about an object, and not about its store.
inline bool is_lost_object(const Error& error) {
  return error.code() == ErrorCode::kNotFound || error.code() == ErrorCode::kDamaged;
}

class StoredObjects {
 public:
  StoredObjects(Seams seams, kj::Own<AsyncStore> store, std::chrono::nanoseconds patience);

  // The parts of segments and images lie there, under names that begin with `owner`.
  void use_archive(kj::Own<AsyncStore> archive, Uuid owner);
  void set_patience(std::chrono::nanoseconds patience) { patience_ = patience; }
  // For viewers. On some stores a durable read needs the right to write: without it, any read does.
  void allow_weak_reads() { weak_reads_ = true; }

  Seams seams() const { return seams_; }
  AsyncStore& store() { return *store_; }
  bool has_archive() const { return archive_.get() != nullptr; }
  // The usual lease of the archive's kind of store, which tells how costly its requests are.
  std::chrono::milliseconds archive_lease() const;
  // Rises when a request gets no answer from the store, or the store's client connects again. The
  // store may have been emptied or put back meanwhile. The archive does not count.
  std::uint64_t breaks() const { return unanswered_ + store_->reconnects(); }
  // The address of an object, for people.
  std::string where(std::string_view name) const;
  // A larger object needs parts.
  std::size_t whole_bytes_max() const;

  // --- Small objects. The bytes outlive the task. ---
  // Succeeds when these bytes are durable under the name. kExists: other bytes are.
  Task<Result<void>> create(std::string name, Bytes bytes);
  // nullopt: there is none.
  Task<Result<std::optional<StoreBytes>>> get(std::string name, StoreRead read = StoreRead::kFresh);
  // A listing that takes longer than `time_max` counts as failed.
  Task<Result<StoreNames>> list(std::string folder, std::string after = "",
                                std::optional<std::chrono::nanoseconds> time_max = std::nullopt);
  Task<Result<void>> remove(StoreNames names);
  // Rule S1.
  Task<Result<void>> probe();
  // Rule S27, for a new use of the store. It has that address.
  Task<Result<void>> require_fit(StoreAddress address);

  // --- Objects in parts ---
  // Creates the parts of the object of `txid` in `folder`. Those of segments and images are read
  // back. The caller adds the positions to the head, and creates it. The same `id` must mean the
  // same bytes, so that a second attempt takes no more space.
  Task<Result<ObjectHead>> put_parts(std::string folder, TxId txid, Digest id, ObjectPieces pieces);
  // Creates the head of a segment or an image, and reads it back. A head of the same position that
  // is there already is verified and returned instead.
  Task<Result<ObjectHead>> put_head(std::string name, ObjectHead head);
  // Errors of these three: kNotFound: the head or a part is missing; kDamaged.
  Task<Result<ObjectHead>> get_head(std::string name);
  Task<Result<StoreBytes>> get_part(ObjectHead head, std::uint64_t number);
  Task<Result<void>> verify(ObjectHead head);
  // Says which part of these objects is missing. Empty: none is. Precondition: all are commits, or
  // none is.
  Task<Result<std::string>> find_missing_part(std::vector<ObjectHead> heads);
  // Removes the parts of all objects of `folder` up to a txid and above `kept`, with or without a
  // head.
  Task<Result<void>> remove_parts(std::string folder, TxId upto, TxId kept = TxId());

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
  Task<Result<void>> put_part(std::string parts, std::uint64_t number, StoreBytes bytes);

  Seams seams_;
  kj::Own<AsyncStore> store_;
  kj::Own<AsyncStore> archive_;
  Uuid owner_;
  std::chrono::nanoseconds patience_;
  bool weak_reads_ = false;
  std::uint64_t unanswered_ = 0;
  std::uint64_t salt_ = 0;  // changes the names of new parts after one was found damaged
};

// Reads an object in parts from its beginning, some parts ahead. The digest of the whole is checked
// when the last part arrives. Errors: as get_part(); they are final.
class PartsReader {
 public:
  PartsReader(StoredObjects& objects, ObjectHead head)
      : objects_(objects), head_(std::move(head)) {}

  const ObjectHead& head() const { return head_; }
  std::uint64_t bytes_left() const { return head_.bytes - offset_; }
  // At least one byte and at most `bytes_max`. They live until the next call.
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
