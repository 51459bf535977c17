#include "journal/kinds/journal_kind.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/result.h"
#include "journal/lease_times.h"

namespace varve {
namespace {

constexpr std::array kKindRows = {
    KindRow{"file", JournalUrl::Kind::kFile, file_kind},
    KindRow{"shared", JournalUrl::Kind::kShared, shared_kind},
    KindRow{"quorum", JournalUrl::Kind::kQuorum, quorum_kind},
    KindRow{"store", JournalUrl::Kind::kStored, stored_kind},  // also zk, s3 and hdfs
};

Task<Result<void>> read_sole_copy(const RemoteLog& place, LogVerification& log,
                                  const VerifyProgress& progress) {
  kj::Own<FrameReader> reader = place.read(place, TxId());
  while (true) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader->next());
    if (frames.empty()) co_return ok();
    for (const FrameView& frame : frames) {
      if (frame.header->rolls()) ++log.segments;
      ++log.frames;
      log.transactions += frame.header->transactions;
      log.bytes += frame.header->frame_bytes();
      log.last = frame.header->last();
    }
    if (progress) progress(place.copies.front().node, log.bytes);
  }
}

}  // namespace

std::span<const KindRow> journal_kinds() {
  return kKindRows;
}

const JournalKind& kind_of(const JournalUrl& url) {
  const auto row = std::ranges::find(kKindRows, url.kind, &KindRow::parsed);
  CHECK(row != kKindRows.end(), static_cast<int>(url.kind));
  return row->kind();
}

Task<Result<void>> JournalKind::format(Seams, JournalUrl, std::chrono::milliseconds) const {
  co_return fail(ErrorCode::kInvalidArgument, "this kind of journal is formatted on its nodes");
}

Task<Result<VerifiedJournal>> JournalKind::verify(Seams seams, JournalUrl url,
                                                  VerifyProgress progress) const {
  CO_ASSIGN_OR_RETURN(const FoundLog log, co_await find_log(seams, url));
  CHECK(log.remote.has_value());
  RemoteLog place = *log.remote;
  VerifiedJournal verified{.missing = place.missing};
  for (const RemoteLog::Copy& copy : log.remote->copies) {
    place.copies.assign(1, copy);
    VerifiedCopy& one = verified.copies.emplace_back();
    one.place = copy.node;
    one.log.last = copy.start.txid;
    const Result<void> read = co_await read_sole_copy(place, one.log, progress);
    if (!read) one.unreadable = read.error();
  }
  co_return verified;
}

Task<Result<LogVerification>> JournalKind::verify_files(Seams, JournalUrl, VerifyProgress) const {
  co_return fail(ErrorCode::kInvalidArgument, "this kind of journal has no files on this machine");
}

LocalLogOptions log_options(const Options& o) {
  return {.segment_bytes = round_up(o.segment_bytes_max, kPageBytes),
          .disk_reserve_bytes = o.disk_reserve_bytes,
          .mark_delay = o.mark_delay,
          .direct_io = o.direct_io};
}

RollPolicy roll_policy(const Options& o) {
  return {.transactions_max = o.segment_transactions_max, .age_max = o.segment_age_max};
}

QuorumOptions quorum_options(const Options& o) {
  QuorumOptions options;
  options.writer.segment_bytes = round_up(o.segment_bytes_max, kPageBytes);
  options.writer.roll = roll_policy(o);
  options.writer.lease = o.election_timeout;
  options.open_patience = o.quorum_patience;
  options.candidacy.patience = o.quorum_patience;
  options.writer.replication.sign_interval = kSignInterval;
  options.writer.replication.silence_max = kLease;
  // A node that comes back waits one election timeout for the writer, so the writer must reconnect
  // sooner than that.
  options.writer.replication.patience = kLease / 2;
  options.writer.replication.retry_max = kLease / 4;
  return options;
}

Task<Result<kj::Own<ImageDirectory>>> open_own_images(Seams seams, std::string path,
                                                      Uuid namespace_id) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await seams.disk.create_directory(path));
  co_return co_await ImageDirectory::open(seams, kj::mv(directory), namespace_id);
}

}  // namespace varve
