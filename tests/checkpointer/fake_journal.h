// A journal for tests of checkpoints, which only notes its purges.
#pragma once

#include <kj/debug.h>

#include <functional>
#include <string>
#include <vector>

#include "journal/journal.h"

namespace varve {

// A log of one segment for each hundred transactions.
class FakeJournal final : public Journal {
 public:
  Uuid namespace_id() const override { return {1, 1}; }
  std::uint64_t lineage() const override { return 0; }
  JournalStatus status() const override { return {}; }
  std::vector<SegmentInfo> segments() const override {
    std::vector<SegmentInfo> all;
    for (std::uint64_t first = 1; first < last_txid; first += 100)
      all.push_back(
          {.name = {TxId{first}, TxId{first + 99}}, .last = TxId{first + 99}, .bytes = 1000});
    return all;
  }
  LogPosition start() const override { return {}; }
  const std::string& configuration() const override { return configuration_; }
  kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim) override {
    KJ_UNIMPLEMENTED("not asked for");
  }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition) override {
    KJ_UNIMPLEMENTED("not asked for");
  }
  kj::Promise<Result<void>> purge(TxId upto) override {
    purges.push_back(upto.value);
    if (on_purge) on_purge();
    return Result<void>();
  }
  // NOLINTNEXTLINE(bugprone-suspicious-semicolon): the macro is a loop
  kj::Promise<Result<Outcome>> outcome(Ticket) override { KJ_UNIMPLEMENTED("not asked for"); }
  kj::Promise<Result<void>> close() override { return Result<void>(); }
  bool is_full() override { return full; }

  bool full = false;
  std::uint64_t last_txid = 10'000;  // of the finished segments
  std::vector<std::uint64_t> purges;
  std::function<void()> on_purge;

 private:
  std::string configuration_;
};

}  // namespace varve
