// A journal on a quorum of journal nodes.
//
// Owns:      what is known of its members.
// Threads:   the event loop's.
// Errors:    what no majority answers fails with kIo and says who did not answer, and why.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/journal_url.h"
#include "journal/quorum/election/early_connections.h"
#include "journal/quorum/reader/end_question.h"
#include "journal/quorum/reader/member_directory.h"
#include "journal/quorum/reader/quorum_options.h"
#include "journal/quorum/reader/quorum_reader.h"
#include "journal/quorum/writer/quorum_writer.h"

namespace varve {

class QuorumJournal final : public Journal {
 public:
  // A majority of the members answers (MemberDirectory::open()). Precondition: url is a quorum's.
  static Task<Result<kj::Own<QuorumJournal>>> open(Seams seams, JournalUrl url,
                                                   QuorumOptions options);
  QuorumJournal(Seams seams, JournalIdentity identity, QuorumOptions options)
      : seams_(seams),
        options_(std::move(options)),
        early_(seams.clock, seams.network),
        members_(seams, std::move(identity), options_),
        end_question_(seams, members_.journal(), options_.read_patience) {}
  ~QuorumJournal() noexcept(false) override {}

  Uuid namespace_id() const override { return members_.journal().namespace_id; }
  std::uint64_t lineage() const override { return members_.journal().lineage; }
  JournalStatus status() const override;
  std::vector<SegmentInfo> segments() const override;
  LogPosition start() const override { return members_.start(); }
  const std::string& configuration() const override { return members_.configuration(); }
  void report(Status& status) const override;
  std::optional<std::vector<std::string>> store_problems() const override;
  bool is_store_checked() const override;

  kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim claim) override;
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override;
  Task<Result<void>> purge(TxId upto) override;
  bool is_full() override { return writer() != nullptr && writer()->want_of_room(); }
  kj::Promise<void> lend_reserve() override { return purge(TxId{0}).ignoreResult(); }
  Task<Result<Outcome>> outcome(Ticket ticket) override;
  kj::Promise<Result<LogPosition>> newest_end() override {
    return end_question_.ask(members_.addresses());
  }
  kj::Promise<Result<void>> close() override;
  Task<Result<void>> refresh() override;

  // The journal outlives the reader.
  kj::Own<QuorumReader> reader(LogPosition after) {
    return kj::heap<QuorumReader>(members_, after);
  }
  MemberDirectory& members() { return members_; }
  const MemberDirectory& members() const { return members_; }
  // nullptr when no writer of this journal object reigns.
  QuorumWriter* writer() const { return members_.writer(); }
  // Null when the options name none.
  const std::shared_ptr<Arbiter>& arbiter() const { return arbiter_; }

 private:
  Task<void> purge_member(std::string address, wire::PurgeRequest request);
  Task<Result<wire::Answer>> ask(std::string address, wire::Request request);

  Seams seams_;
  const QuorumOptions options_;
  std::shared_ptr<Arbiter> arbiter_;
  EarlyConnections early_;  // the network of the writer
  MemberDirectory members_;
  EndQuestion end_question_;
};

}  // namespace varve
