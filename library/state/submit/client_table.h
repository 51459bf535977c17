// What every replica remembers of the clients that number their transactions: varve/submission.h,
// protocol R43.
//
// Owns:      the last answers of each client that is not forgotten.
// Threads:   the event loop's; a frozen table is any thread's.
// Invariant: the content follows from the log alone. So the bounds are constants.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "library/state/submit/answer_record.h"
#include "library/state/submit/by_client.h"
#include "library/state/submit/idempotency_keys.h"
#include "varve/engine.h"
#include "varve/image.h"
#include "varve/map_section.h"
#include "varve/persistent_map.h"
#include "varve/submission.h"

namespace varve {

inline constexpr std::uint64_t kLargeReplyBytesMax = 64u << 20;  // of all replies together

// Keeps the replies that are too large for the client table. Each such answer has a mark under its
// txid. The data stays only in memory, and the oldest is dropped first. A repeated transaction gets
// the whole reply or kExpired, and never a success without the data (protocol R88).
//
// Owns:    a mark for each such answer in the table, and the data of the newest ones.
// Threads: the event loop's; any thread may read frozen marks.
// Durable: images have the marks, but not the data. Neither is a part of the state's digest.
class LargeReplies {
 public:
  using Frozen = FrozenMap<TxId, Bytes>;

  void put(TxId txid, const std::string& data);
  void erase(TxId txid);
  // Adds the data to an answer from the client table, if the answer has a mark. kExpired: the data
  // is not kept any more.
  Result<Committed> complete(Committed answer) const;

  Frozen freeze() { return marks_.freeze(); }
  // Saves the marks as a section with the id 0. Adds no section if there are no marks.
  static void save(const Frozen& frozen, ImageSink& sink);
  // These three work as StateMachine's functions of the same names.
  void load(ImageSource& source);
  Result<void> finish_load() { return loader_.finish(marks_); }
  void reset();

 private:
  void drop_data(TxId txid);

  PersistentMap<TxId, Bytes> marks_;  // each record is its txid
  MapLoader<TxId> loader_;
  std::map<TxId, std::string> data_;
  std::uint64_t bytes_ = 0;  // the total size of the replies in data_
};

inline constexpr std::size_t kClientsMax = 65'536;
inline constexpr std::uint64_t kAnswersOfAClientMax = 64;
inline constexpr std::uint64_t kAnswerBytesMax = 64u << 20;  // of all clients
inline constexpr std::size_t kRepeatedDataBytesMax = 1024;   // of a reply; see LargeReplies

// In the order of a client's transactions.
struct AnswerKey {
  Uuid client;
  std::uint64_t number = 0;
  auto operator<=>(const AnswerKey&) const = default;
};

// kOutOfOrder for a transaction whose number is above its client's `next` one.
Error out_of_order(const SubmissionId& id, std::uint64_t next);

class ClientTable {
 public:
  // The records of one client's last answers. That of number n is at (n - 1) %
  // kAnswersOfAClientMax.
  struct Ring {
    std::uint64_t last = 0;  // number
    std::vector<std::string> records;
  };
  // In the order of the clients, after a ring with the floor.
  using Frozen = std::shared_ptr<const std::vector<std::shared_ptr<const Ring>>>;

  // What the submitter of a logged transaction hears without the state machine; nullopt: the
  // transaction is its client's next one, and takes effect.
  std::optional<Result<Committed>> answer(const SubmissionId& id, RequestDigest digest = {}) const;
  // The same for a leader, before the transaction is in the log. A lapsed key counts too.
  std::optional<Result<Committed>> answer_unlogged(const SubmissionId& id,
                                                   RequestDigest digest) const;

  // What feature version 6 adds to an answer. Before that version all of it is 0.
  struct Request {
    RequestDigest digest{};
    std::uint64_t wall_us = 0;
  };
  // The transaction has taken effect. Precondition: answer() gave nothing, and no txid was noted
  // that is as high.
  void note(const SubmissionId& id, TxId txid, const Reply& reply, Request request);
  // A record has skipped it: the number is used up all the same.
  void note_skipped(const SubmissionId& id, TxId txid, const std::string& reason, Request request);
  // For each transaction. Forgets a few keys whose time is over.
  void expire_keys(std::uint64_t wall_us);

  // Of the client's last transaction that took effect; 0: the client is not known.
  std::uint64_t last_number(Uuid client) const;
  std::size_t clients() const { return clients_.size(); }
  // Of a client that is younger nothing is forgotten.
  TxId floor() const { return floor_; }

  Frozen freeze();
  // As a section of an image; none when there is nothing to save.
  static void save(const Frozen& frozen, ImageSink& sink);
  IdempotencyKeys& keys() { return keys_; }
  const IdempotencyKeys& keys() const { return keys_; }
  LargeReplies& large_replies() { return large_; }

  // As StateMachine's.
  void load(ImageSource& source);
  Result<void> finish_load();
  void reset();

 private:
  struct Client {
    std::shared_ptr<Ring> ring = std::make_shared<Ring>();
    bool is_frozen = false;  // the ring must be copied before a change
    TxId txid;               // of its last transaction
    std::list<Uuid>::iterator age;
  };

  Result<Committed> repeat_of(Bytes record, RequestDigest digest) const;
  void put(const SubmissionId& id, TxId txid, std::uint32_t flags, const Reply& reply,
           Request request);
  std::string& place_of(Ring& ring, std::uint64_t number);
  void forget(const std::string& record);
  void forget_oldest();

  MapLoader<AnswerKey> loader_;              // between load() and finish_load()
  LargeReplies large_;
  IdempotencyKeys keys_;
  ByClient<Client> clients_;
  std::list<Uuid> by_age_;  // the oldest first
  std::uint64_t bytes_ = 0;
  TxId floor_;
};

}  // namespace varve
