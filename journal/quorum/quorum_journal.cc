#include "journal/quorum/quorum_journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/result.h"
#include "journal/lease_setting.h"
#include "journal/lease_times.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/candidacy.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/wire/node_connection.h"

namespace varve {

Task<Result<kj::Own<QuorumJournal>>> QuorumJournal::open(Seams seams, JournalUrl url,
                                                         QuorumOptions options) {
  JournalIdentity identity;
  identity.name = url.name;
  identity.namespace_id = options.namespace_id;
  identity.lineage = options.lineage;
  auto journal = kj::heap<QuorumJournal>(seams, std::move(identity), std::move(options));
  CO_TRY(co_await journal->members_.open(std::move(url.hosts), url.namespace_id));
  if (const std::optional<StoreAddress>& address = journal->options_.arbiter)
    journal->arbiter_ = std::make_shared<Arbiter>(seams, journal->members_.journal(), *address);
  co_return kj::mv(journal);
}

JournalStatus QuorumJournal::status() const {
  JournalStatus status;
  status.first = start().txid.next();
  // `committed` is a hint that lags behind what is durable.
  status.last = members_.known_durable();
  const std::vector<SegmentInfo> segments = this->segments();
  status.segments = segments.size();
  for (const SegmentInfo& segment : segments) status.bytes += segment.bytes;
  return status;
}

void QuorumJournal::report(Status& status) const {
  if (writer() == nullptr) return;
  status.copies = copies_of(writer()->configuration(), writer()->committed().txid, arbiter_.get());
  status.lease = lease_of(writer()->configuration());
}

std::optional<std::vector<std::string>> QuorumJournal::store_problems() const {
  return arbiter_ == nullptr ? std::nullopt : std::optional(arbiter_->store_problems());
}

bool QuorumJournal::is_store_checked() const {
  return arbiter_ == nullptr || arbiter_->is_store_checked();
}

std::vector<SegmentInfo> QuorumJournal::segments() const {
  return writer() == nullptr ? std::vector<SegmentInfo>() : writer()->segments();
}

Task<Result<kj::Own<JournalWriter>>> QuorumJournal::become_writer(WriterClaim claim) {
  Candidate candidate;
  candidate.journal = members_.journal();
  candidate.addresses = members_.addresses();
  candidate.claim = std::move(claim);
  VoterProbes* probes = candidate.claim.probes;
  // The links have outlived earlier journal objects, and theirs has looked at the ballot.
  if (probes != nullptr && probes->arbiter() != nullptr) arbiter_ = probes->arbiter();
  candidate.arbiter = arbiter_.get();
  candidate.take_connection = [this, probes](const std::string& address) {
    kj::Own<NodeConnection> kept = members_.take_connection(address);
    return kept.get() != nullptr || probes == nullptr ? kj::mv(kept)
                                                      : probes->take_connection(address);
  };
  candidate.on_asking = [this](const std::string& address) {
    early_.prepare(address);
    if (options_.writer.replication.sign_interval.count() > 0) early_.prepare(address);
  };
  // The tail is read on one of these connections, and another one is made meanwhile.
  candidate.network_for_tail = [this](const std::string& address) -> Network& {
    early_.prepare(address);
    return early_;
  };
  KJ_DEFER(early_.close_unused());
  CandidacyOptions candidacy = options_.candidacy;
  // Without force it is one attempt of many, and the process follows the log between them.
  if (!candidate.claim.force)
    candidacy.patience = std::min(candidacy.patience, patience_under(lease_of(configuration())));
  QuorumWriterOptions options = options_.writer;
  options.is_command = candidate.claim.is_command;
  CO_ASSIGN_OR_RETURN(WonReign reign,
                      co_await win_reign(seams_, std::move(candidate), std::move(candidacy)));
  options.probes = probes;
  options.arbiter = arbiter_.get();
  options.on_members = std::bind_front(&MemberDirectory::remember, &members_);
  auto writer = kj::heap<QuorumWriter>(seams_.over(early_), std::move(reign), std::move(options));
  CO_TRY(co_await writer->begin());
  members_.set_writer(writer.get());
  auto forget = kj::defer([this, gone = writer.get()] {
    if (members_.writer() == gone) members_.set_writer(nullptr);
  });
  kj::Own<JournalWriter> reigning = kj::mv(writer);
  co_return reigning.attach(kj::mv(forget));
}

kj::Promise<Result<kj::Own<FrameReader>>> QuorumJournal::read_after(LogPosition after) {
  return Result<kj::Own<FrameReader>>(reader(after));
}

kj::Promise<Result<void>> QuorumJournal::close() {
  return members_.flush().then([] { return ok(); });
}

// A majority says where the log ends. That shows whether the copies that answer then are recent.
Task<Result<void>> QuorumJournal::refresh() {
  CO_ASSIGN_OR_RETURN(const LogPosition end, co_await newest_end());
  std::vector<kj::Promise<void>> looks;
  for (const std::string& address : members_.addresses())
    looks.push_back(members_.look_at(address));
  for (kj::Promise<void>& look : looks) co_await kj::mv(look);
  if (members_.known_durable() >= end.txid) co_return ok();
  co_return fail(ErrorCode::kBusy, fmt::format("journal {}: no member with txid {} answers now",
                                               members_.journal().name, end.txid.value));
}

Task<Result<wire::Answer>> QuorumJournal::ask(std::string address, wire::Request request) {
  wire::Open open = wire::Open::of(members_.journal());
  CO_ASSIGN_OR_RETURN(kj::Own<NodeConnection> connection,
                      co_await NodeConnection::open(seams_, std::move(address), std::move(open),
                                                    options_.read_patience));
  co_return co_await connection->ask(std::move(request));
}

// A member that does not answer keeps more than it must, until the next purge reaches it.
Task<Result<void>> QuorumJournal::purge(TxId upto) {
  if (writer() == nullptr) co_return fail(ErrorCode::kClosed, "purging: only the writer purges");
  wire::PurgeRequest request;
  request.epoch = writer()->epoch();
  request.writer = writer()->writer_id();
  request.upto = upto;
  std::vector<kj::Promise<void>> purges;  // all at once, since each frees its space slowly
  for (const std::string& address : members_.addresses())
    purges.push_back(purge_member(address, request));
  for (kj::Promise<void>& purge : purges) co_await kj::mv(purge);
  if (writer() != nullptr) writer()->note_purged(start().txid);
  co_return ok();
}

Task<void> QuorumJournal::purge_member(std::string address, wire::PurgeRequest request) {
  wire::Open open = wire::Open::of(members_.journal());
  auto connection =
      co_await NodeConnection::open(seams_, address, std::move(open), options_.read_patience);
  const auto asked = seams_.clock.now();
  Result<wire::Answer> purged = wire::Answer(wire::Done{});
  if (connection)
    purged = co_await (*connection)->ask(wire::Request(request));
  else
    purged = fail(connection.error());
  // A node moves its start first. To remove the files may take it longer than we wait.
  if (purged || seams_.clock.now() - asked >= options_.read_patience) {
    co_await members_.look_at(address);  // where its log begins now
    co_return;
  }
  const bool away = purged.error().code() == ErrorCode::kClosed;
  seams_.log(away ? LogLevel::kInfo : LogLevel::kWarning,
             fmt::format("purging up to txid {}: {}; the next purge tries again",
                         request.upto.value, purged.error().text()));
}

// The first member that knows decides: what one of them has seen committed is so on all.
Task<Result<Outcome>> QuorumJournal::outcome(Ticket ticket) {
  std::optional<Error> error;
  for (const std::string& address : members_.addresses()) {
    wire::OutcomeRequest request;
    request.ticket = ticket;
    auto answer = co_await ask(address, request);
    if (!answer) {
      error = answer.error();
      continue;
    }
    const auto* text = std::get_if<std::string>(&*answer);
    if (text != nullptr && *text == "committed") co_return Outcome::kCommitted;
    if (text != nullptr && *text == "never") co_return Outcome::kNever;
    error.reset();
  }
  if (error) co_return fail(*error);
  co_return Outcome::kUnknownYet;
}

}  // namespace varve
