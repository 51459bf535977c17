// The record of all submissions to one resource manager, across all lives of its process. Each
// recovered state is compared with it.
//
// Invariant: a submission is acknowledged at most once. One that was refused, or that a later reign
//            did not find, stays lost. Submissions are completed in their order. When one is lost,
//            later ones are in the log only if their submitter knew of the loss.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/crash/digest_ledger.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

class SubmissionRecord {
 public:
  enum class Fate : std::uint8_t { kPending, kUnknown, kAcknowledged, kNever };

  struct Submission {
    Digest digest;
    std::uint64_t bytes = 0;
    Fate fate = Fate::kPending;
    bool completed = false;
    TxId txid;                     // of kAcknowledged
    std::optional<Ticket> ticket;  // of those that were reported as unknown in the last reign
    std::uint64_t began = 0;       // counted in events
    std::uint64_t told = UINT64_MAX;
    bool by_refused = false;
  };

  // `by_refused`: the completion of a refused one submits it, so its submitter knows of the
  // refusal.
  std::size_t submit(Bytes transaction, bool by_refused = false);
  // The engine has completed submission `index`. Returns what is wrong with that; empty: nothing.
  std::string complete(std::size_t index, const Result<TxId>& result);
  // The completion has returned.
  void told(std::size_t index) { submissions_[index].told = ++events_; }

  // Compares the state that a new reign has recovered with the record. Everything acknowledged must
  // be there at its txid, in the order of submission, and nothing that was refused, lost or never
  // submitted. Returns what is wrong; empty: nothing. From then on all submissions in the state
  // count as acknowledged, and all others as lost.
  std::string reconcile(const std::vector<DigestLedger::Entry>& state);

  // The submissions whose outcome was unknown at the end of the last reign.
  const std::vector<std::size_t>& asked_about() const { return asked_about_; }
  const Submission& operator[](std::size_t index) const { return submissions_[index]; }

  std::size_t size() const { return submissions_.size(); }
  std::size_t acknowledged() const { return acknowledged_; }
  std::size_t open() const { return submissions_.size() - completed_; }
  std::size_t refused_for_space() const { return refused_for_space_; }
  void drop_open();  // the process is dead, and will complete none of them

 private:
  std::string find(const DigestLedger::Entry& entry, std::size_t& from);
  std::string find_hole() const;
  std::string describe(std::size_t index) const;

  std::vector<Submission> submissions_;
  std::vector<std::size_t> asked_about_;
  std::size_t completed_ = 0;
  std::size_t next_completed_ = 0;
  std::uint64_t events_ = 0;
  std::size_t acknowledged_ = 0;
  std::size_t refused_for_space_ = 0;
  std::size_t reconciled_ = 0;  // submissions of earlier reigns, whose fates are final
  TxId last_acknowledged_;      // in this reign
};

}  // namespace varve
