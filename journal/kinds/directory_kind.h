// The common base of the kinds file:// and shared://, which keep their files in a directory that
// this machine can open.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "journal/kinds/journal_kind.h"

namespace varve {

class DirectoryKind : public JournalKind {
 public:
  Task<Result<void>> format(Seams seams, JournalUrl url,
                            std::chrono::milliseconds lease) const override;
  Task<Result<OpenedJournal>> open_any(Seams seams, JournalUrl url, const Options& options,
                                       std::string images) const override;
  // Looks for the images in the journal's directory first, and then next to that directory.
  Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const override;
  Task<Result<VerifiedJournal>> verify(Seams seams, JournalUrl url,
                                       VerifyProgress progress) const override;

  // The checks of a start, without its changes. The first reads no segment. The second is
  // OpenedJournal::check_start for one attempt, and returns the errors of a start as they are.
  virtual Task<Result<void>> check_identity(Seams seams, std::string path) const = 0;
  virtual Task<Result<TxId>> check_start(Seams seams, std::string path, ImagePoint state) const = 0;

 protected:
  ~DirectoryKind() = default;

 private:
  virtual Task<Result<kj::Own<Journal>>> open_journal(Seams seams, std::string path,
                                                      const Options& options) const = 0;
};

// A snapshot of the facts about a journal in a directory. The journal's writer is not stopped.
class DescribedJournal final : public JournalSource {
 public:
  struct Facts {
    JournalIdentity journal;
    LogStart start;
    LogPosition committed;
    TxId highest_txid;
    Epoch highest_epoch;
    std::function<kj::Promise<Result<kj::Own<FrameReader>>>(LogPosition)> read_after;
    std::optional<Error> departure;
  };
  explicit DescribedJournal(Facts facts) : facts_(std::move(facts)) {}

  Uuid namespace_id() const override { return facts_.journal.namespace_id; }
  std::uint64_t lineage() const override { return facts_.journal.lineage; }
  const LogStart& start() const override { return facts_.start; }
  LogPosition end() const override { return facts_.committed; }
  TxId highest_txid() const override { return facts_.highest_txid; }
  Epoch highest_epoch() const override { return facts_.highest_epoch; }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return facts_.read_after(after);
  }
  std::optional<Error> departure() const override { return facts_.departure; }
  std::optional<Error> lost() const override { return std::nullopt; }
  LocalLog* log() override { return nullptr; }

 private:
  const Facts facts_;
};

}  // namespace varve
