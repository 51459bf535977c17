#include "library/replica/options.h"

#include <fmt/format.h>

#include <memory>
#include <mutex>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/real/build_id.h"
#include "base/real/host_name.h"
#include "base/real/memory_facts.h"
#include "base/result.h"
#include "journal/background_work.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/journal_url.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_registry.h"
#include "journal/member_addresses.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/writer_name.h"
#include "library/config/option_checks.h"
#include "library/config/option_table.h"
#include "library/roles/leader.h"

namespace varve {
namespace {

Result<void> check_writer_name(const std::string& name) {
  if (name.size() <= kWriterNameBytesMax) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("option writer_name has {} bytes; it may have {}", name.size(),
                          kWriterNameBytesMax));
}

// A round that hangs reports no error.
BackgroundWork backup_work(const Status::Backup& backup, std::chrono::milliseconds interval) {
  std::string overdue;
  if (backup.age > 2 * interval + std::chrono::minutes(5))
    overdue = fmt::format("no round has been completed for {} minutes",
                          backup.age / std::chrono::minutes(1));
  return work_of(BackgroundWork::Kind::kBackup, true, backup.running && backup.txid != TxId(),
                 {backup.last_error, overdue});
}

Result<void> check_arbiter(const Options& options) {
  if (options.arbiter.empty()) return ok();
  const Result<StoreAddress> address = parse_arbiter_address(options.arbiter);
  if (!address) return fail(address.error().within("option arbiter"));
  const Result<JournalUrl> url = parse_journal_url(options.journal);
  if (!url || kind_of(*url).traits().has_nodes) return ok();
  return fail(ErrorCode::kInvalidArgument,
              "option arbiter is set, and the journal has no nodes; only a quorum:// journal can "
              "have an arbiter");
}

}  // namespace

Result<void> check_options(const Options& o) {
  TRY(check_tls("tls", o.tls));
  TRY(check_writer_name(o.writer_name));
  TRY(check_arbiter(o));
  return check_ranges({.engine = o});
}

Result<std::string> image_path(const Options& options) {
  if (!options.image_directory.empty()) {
    if (options.image_directory.front() == '/') return options.image_directory;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("option image_directory is \"{}\"; it must be an absolute path",
                            options.image_directory));
  }
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(options.journal));
  if (!kind_of(url).traits().own_directory)
    return fail(ErrorCode::kInvalidArgument,
                "option image_directory is missing; only a file: journal has a default for it");
  return images_beside(url.path);
}

LogSink one_line_at_a_time(LogSink log) {
  const auto mutex = std::make_shared<std::mutex>();
  return [log = std::move(log), mutex](LogLevel level, std::string_view line) {
    const std::lock_guard lock(*mutex);
    log(level, line);
  };
}

LeaderConfig leader_config(const Options& o, const JournalUrl& url, BackupStatus backup) {
  LeaderConfig config;
  config.host = host_name();
  config.writer_name = o.writer_name.empty() ? config.host : o.writer_name;
  config.checkpoint = checkpoint_policy(o);
  config.image_chunk_bytes = o.image_chunk_bytes;
  config.skip = o.skip_transaction;
  const Result<JournalUrl> target = parse_backup_address(o.backup);
  config.purge_gate = [url, own = target ? to_string(target->store) : ""](Seams seams,
                                                                          const Journal& journal) {
    const auto members = [&journal] { return member_addresses(journal.configuration()); };
    return kj::heap<PurgeGate>(
        seams, open_backup_registry(seams, url, journal.namespace_id(), journal.lineage(), members),
        own);
  };
  if (!o.backup.empty())
    config.backup = [backup = std::move(backup), interval = o.backup_interval] {
      const Status::Backup now = backup ? backup() : Status::Backup();
      BackgroundWork work = backup_work(now, interval);
      if (now.txid != TxId()) work.age = std::chrono::floor<std::chrono::seconds>(now.age);
      return work;
    };
  if (const auto images = image_path(o)) config.unlogged_directory = *images + "/unlogged";
  config.notes.build = o.build.empty() ? build_id() : keyed_digest_of(as_bytes(o.build), 0);
  config.notes.memory_limit_mib = memory_facts().limit_mib;
  config.notes.memory_kills = memory_facts().kills;
  config.notes.accepts_changed_replay = o.accept_changed_replay;
  if (const auto images = image_path(o); images && o.apply_notes)
    config.notes.path = *images + "/" + kApplyNotesName;
  config.has_own_directory = kind_of(url).traits().own_directory;
  if (kind_of(url).traits().far_away) {
    // While one frame is under way, its bytes and syncs cost less than the round trip of a second
    // small one.
    config.ahead_bytes = 64u << 10;
    config.apply.soon_transactions = SIZE_MAX;
    config.apply.soon_for = std::chrono::microseconds(200);
  }
  return config;
}

CheckpointPolicy checkpoint_policy(const Options& o) {
  CheckpointPolicy policy;
  policy.transactions = o.checkpoint_transactions;
  policy.log_bytes = o.checkpoint_log_bytes;
  policy.interval = o.checkpoint_interval;
  policy.waits_for_growth = o.checkpoint_waits_for_growth;
  policy.images_kept = o.images_kept;
  policy.extra_transactions = o.extra_transactions_kept;
  policy.extra_segments = o.extra_segments_kept;
  policy.extra_bytes = o.extra_bytes_kept;
  return policy;
}

SubmitQueueOptions queue_options(const Options& o) {
  return {.transaction_bytes_max = o.transaction_bytes_max,
          .frame_bytes_max = o.frame_bytes_max,
          .queue_bytes_max = o.queue_bytes_max};
}

}  // namespace varve
