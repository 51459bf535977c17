// What a state has from the log beside its records: the time of the last transaction, the feature
// version whose rules hold, and from version 6 on the digests of what was applied and replied.
//
// Threads:   the event loop's.
// Durable:   an image has the time in the name of an empty section, which 0.8.0 ignores. From
//            version 6 on a required section has the rest.
// Invariant: the feature version never falls between two loads.
#pragma once

#include <cstdint>
#include <functional>

#include "editlog/format/frame.h"
#include "editlog/format/log_level.h"
#include "varve/image.h"
#include "varve/state_machine.h"

namespace varve {

class ReplayFacts {
 public:
  // The record of the section.
  struct Sums {
    std::uint64_t level = kChecksumLevel - 1;
    std::uint64_t inputs = 0;  // of the transactions, their txids and times, and which were skipped
    std::uint64_t reply_codes = 0;
    std::uint64_t replies = 0;
  };

  explicit ReplayFacts(StateMachine& machine) : machine_(machine) {}

  // As StateMachine's.
  void reset() { set({}); }
  Result<void> load(ImageSource& source);
  void finish_load();
  std::function<void(ImageSink&)> freeze() const;

  const Sums& sums() const { return sums_; }
  std::uint32_t level() const { return static_cast<std::uint32_t>(sums_.level); }
  bool has_old_rules() const { return sums_.level < kChecksumLevel; }
  // Does nothing if that feature version, or a higher one, holds already.
  void raise_level(std::uint32_t level);

  void count_input(const TransactionCursor& transaction, bool is_skipped) {
    if (!has_old_rules())
      sums_.inputs = mixed(sums_.inputs, transaction.digest_of_frame() + transaction.txid().value) +
                     (is_skipped ? 1 : 0);
  }
  void count_reply(TxId txid, const Reply& reply) {
    if (!has_old_rules() && (reply.code != 0 || !reply.data.empty())) add_reply(txid, reply);
  }

 private:
  static std::uint64_t mixed(std::uint64_t sum, std::uint64_t more) {
    const std::uint64_t product = (sum ^ more) * 0x9e3779b97f4a7c15;
    return product ^ (product >> 32U);
  }
  void add_reply(TxId txid, const Reply& reply);
  void set(const Sums& sums);

  StateMachine& machine_;
  Sums sums_;
  std::uint64_t loaded_wall_us_ = 0;
};

}  // namespace varve
