#include "journal/local/local_journal.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/digest.h"
#include "base/mounted_directory.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/log_level.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"
#include "journal/local/local_writer.h"
#include "journal/log_membership.h"
#include "journal/outcome.h"
#include "journal/segment_schema.h"

namespace varve {
namespace {

// The start of a new namespace whose only member, a voter, is this disk.
SlotState new_log(Random& random) {
  SlotState state;
  state.namespace_id = random.uuid();
  state.disk_id = random.uuid();
  Configuration configuration;
  configuration.level = kLoopLevel;
  configuration.members.push_back(Member{state.disk_id, "", MemberRole::kVoter});
  state.start.configuration = encode(configuration);
  state.start.position.digest =
      digest_of_new_start(state.namespace_id, state.lineage, state.start.configuration);
  state.mark = state.start.position;
  return state;
}

}  // namespace

LocalJournal::LocalJournal(Seams seams, kj::Own<LocalLog> log, RollPolicy roll,
                           std::string configuration)
    : seams_(seams), log_(kj::mv(log)), roll_(roll), configuration_(std::move(configuration)) {}

LocalJournal::~LocalJournal() noexcept(false) {}

Task<Result<kj::Own<LocalJournal>>> LocalJournal::open(Seams seams, std::string path,
                                                       LocalLogOptions options, RollPolicy roll) {
  auto directory = co_await seams.disk.create_directory(path);
  if (!directory) co_return fail(directory.error());
  if (const std::optional<std::string> type = network_file_system_of(**directory))
    co_return fail(ErrorCode::kRefused,
                   fmt::format("{} lies in a file system of type {}, where the lock of a file:// "
                               "journal does not keep out a writer on another machine: move the "
                               "directory to a local disk, or use a shared:// journal",
                               path, *type));
  auto formatted = co_await LocalLog::is_formatted(**directory);
  if (!formatted) co_return fail(formatted.error());
  if (!*formatted) {
    auto done = co_await LocalLog::format(**directory, new_log(seams.random));
    if (!done) co_return fail(done.error().within("formatting a new journal"));
    seams.log(LogLevel::kInfo, fmt::format("{}: new journal", path));
  }
  auto log = co_await LocalLog::open(seams, kj::mv(*directory), options);
  if (!log) co_return fail(log.error());
  if ((*log)->removed() && is_closed((*log)->configuration().bytes))
    co_return fail(closed_journal(path));
  if (!names_own_disk(**log))
    co_return fail(ErrorCode::kRefused,
                   fmt::format("{} is a copy of a journal that lives elsewhere, not the journal "
                               "itself: open that one, or finish moving it "
                               "here with `varve journal format --from`",
                               path));
  // With one voter, everything durable is committed.
  (*log)->set_committed((*log)->end());
  std::string configuration = (*log)->configuration().bytes;
  co_return kj::heap<LocalJournal>(seams, kj::mv(*log), roll, std::move(configuration));
}

JournalStatus LocalJournal::status() const {
  return {.first = log_->start().position.txid.next(),
          .last = log_->committed().txid,
          .segments = log_->segments().size(),
          .bytes = log_->disk_bytes(),
          .torn_bytes_cut = log_->recovery().torn_bytes_cut};
}

Task<Result<kj::Own<JournalWriter>>> LocalJournal::become_writer(WriterClaim claim) {
  const Epoch epoch{std::max(log_->promised().value, log_->end().epoch.value) + 1};
  const Uuid writer_id = seams_.random.uuid();
  auto promised = co_await log_->promise(epoch, writer_id);
  if (!promised)
    co_return fail(promised.error().within(fmt::format("promising epoch {}", epoch.value)));

  auto configuration = decode_configuration(as_bytes(configuration_));
  if (!configuration) co_return fail(configuration.error());
  const SegmentStart segment_start{claim.schema.compiled, claim.schema.transaction_type,
                                   claim.schema.name, *configuration};
  auto writer = kj::heap<LocalWriter>(seams_, *log_, roll_, epoch, encode(segment_start));
  CO_ASSIGN_OR_RETURN(const bool other_schema, co_await has_other_schema(*log_, segment_start));
  if (other_schema) writer->set_schema(claim.schema);
  std::string epoch_start =
      encode(EpochStart{writer_id, std::move(claim.name), std::move(claim.host)});
  auto started = co_await writer->append_control(FrameKind::kEpochStart, std::move(epoch_start));
  if (!started)
    co_return fail(started.error().within(fmt::format("starting epoch {}", epoch.value)));
  co_return kj::Own<JournalWriter>(kj::mv(writer));
}

kj::Promise<Result<kj::Own<FrameReader>>> LocalJournal::read_after(LogPosition after) {
  return read_local_log(*log_, after);
}

Task<Result<void>> LocalJournal::purge(TxId upto) {
  // A reader of the files, such as a backup, must see that the image's last frame is committed.
  CO_TRY(co_await log_->write_mark());
  CO_TRY(co_await log_->purge(upto));
  co_return ok();
}

kj::Promise<Result<Outcome>> LocalJournal::outcome(Ticket ticket) {
  return outcome_in(*log_, ticket);
}

}  // namespace varve
