#include "journal/view/kind_status.h"

#include "base/result.h"
#include "journal/shared/shared_reader.h"
#include "journal/stored/stored_writer.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

// The EpochStart at the beginning of an epoch names its writer. In the epoch's log, that frame
// comes after the frames that were copied from the previous epoch.
Task<Result<EpochStart>> newest_writer_of(SharedDirectory& shared, const SharedView& view) {
  SharedReader::After after;
  after.txid = view.older.empty() ? view.start.txid : view.older.back().last.txid;
  SharedReader reader(shared, nullptr, after);
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
    if (frames.empty()) co_return EpochStart();
    for (const FrameView& frame : frames) {
      if (Epoch{frame.header->epoch} != view.epoch ||
          frame.header->frame_kind() == FrameKind::kSegmentStart)
        continue;
      TransactionCursor transactions = frame.transactions();
      if (frame.header->frame_kind() != FrameKind::kEpochStart || !transactions.next())
        co_return EpochStart();
      co_return decode_epoch_start(transactions.bytes());
    }
  }
}

std::vector<EpochRow> epoch_rows(const SharedView& view, const std::vector<Epoch>& epochs,
                                 const std::vector<SharedEpochRecord>& records) {
  std::vector<EpochRow> all;
  for (const Epoch epoch : epochs) {
    EpochRow row;
    row.epoch = epoch;
    row.state = epoch == view.epoch ? "newest" : epoch < view.epoch ? "over" : "taken";
    for (const SharedEpochRecord& record : records)
      if (record.epoch == epoch) row.committed = record.committed.txid;
    for (const SharedSegment& segment : view.older)
      if (segment.epoch == epoch) ++row.segments, row.bytes += segment.bytes;
    for (std::size_t i = view.older.size(); epoch == view.epoch && i < view.segments.size(); ++i)
      ++row.segments, row.bytes += view.segments[i].bytes;
    all.push_back(row);
  }
  return all;
}

Task<Result<SharedStatus>> survey_shared(Seams seams, std::string path) {
  SharedStatus status;
  status.path = path;
  CO_ASSIGN_OR_RETURN(kj::Own<SharedDirectory> shared,
                      co_await SharedDirectory::open_existing(seams, std::move(path)));
  status.namespace_id = shared->namespace_id();
  status.lineage = shared->lineage();
  CO_ASSIGN_OR_RETURN(status.view, co_await view_shared(*shared));
  CO_TRY(check_home(*shared, status.view.configuration.bytes));
  CO_ASSIGN_OR_RETURN(status.committed, co_await known_committed(*shared));
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await shared->epochs().list());
  CO_ASSIGN_OR_RETURN(const std::vector<SharedEpochRecord> records,
                      co_await shared->epochs().read_all());
  status.epochs = epoch_rows(status.view, epochs, records);
  if (status.view.epoch.value == 0) co_return kj::mv(status);
  auto writer = co_await newest_writer_of(*shared, status.view);
  if (writer) status.writer = std::move(*writer);
  co_return kj::mv(status);
}

Task<Result<StoredStatus>> survey_store(Seams seams, JournalUrl url) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  CO_TRY(co_await log->measure());
  StoredStatus status{.version = log->version(), .log = log->status(), .epoch = log->tip().epoch};
  CO_ASSIGN_OR_RETURN(const StoreNames claims, co_await log->objects().list(kEpochsFolder));
  status.reigns = claims.size();
  CO_ASSIGN_OR_RETURN(status.images, co_await log->images().list());
  if (status.version.backup) {
    CO_ASSIGN_OR_RETURN(status.note, co_await read_backup_note(log->objects()));
    CO_ASSIGN_OR_RETURN(status.rule, co_await read_backup_rule(log->objects()));
    status.objection = Error(ErrorCode::kRefused, "it is a backup");
  } else if (const Result<void> home = check_stored_home(*log); !home) {
    status.objection = home.error();
  }
  co_return status;
}

}  // namespace

Task<KindStatus> status_of_shared(Seams seams, std::string path) {
  const Result<SharedStatus> found = co_await survey_shared(seams, path);
  if (!found) co_return KindStatus{path, found.error()};
  co_return KindStatus{path, *found};
}

Task<KindStatus> status_of_stored(Seams seams, JournalUrl url) {
  const Result<StoredStatus> found = co_await survey_store(seams, url);
  if (!found) co_return KindStatus{to_string(url.store), found.error()};
  co_return KindStatus{to_string(url.store), *found};
}

}  // namespace varve
