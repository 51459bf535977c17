#include "journal/backup/move/journal_ends.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"

namespace varve {
namespace {

using EndKind = JournalUrl::Kind;

// The addresses that the members of a new home get.
std::vector<std::string> member_addresses_at(const JournalUrl& url) {
  if (url.kind == EndKind::kQuorum) return url.hosts;
  return {url.kind == EndKind::kStored ? to_string(url.store) : ""};
}

// How the record of R47 names a new home.
std::string departure_for(const JournalUrl& url, const std::string& host) {
  if (kind_of(url).traits().has_files) return directory_address(host, url.path);
  if (url.kind == EndKind::kStored) return departure_address(to_string(url.store));
  return departure_address(fmt::format("quorum://{}/{}", fmt::join(url.hosts, ","), url.name));
}

}  // namespace

Result<void> check_ends(const JournalUrl& from, const JournalUrl& to) {
  if (from.kind != to.kind || (from.kind == EndKind::kStored && from.store != to.store))
    return ok();
  return fail(ErrorCode::kInvalidArgument,
              "a journal moves to another kind of journal, or to another store; rename a "
              "directory instead, or change nodes with `varve journal replace`");
}

Task<Result<AcknowledgedLog>> open_source(Seams seams, JournalUrl url,
                                          const TransferOptions& options, WorkWatcher& watcher) {
  if (url.kind != EndKind::kFile) co_return co_await describe_acknowledged(seams, url, watcher);
  AcknowledgedLog found;
  CO_ASSIGN_OR_RETURN(found.source, co_await open_directory_source(seams, url.path, options.log));
  found.shortfall = shortfall_of(*found.source->log(), url.path);
  co_return kj::mv(found);
}

Task<Result<kj::Own<OldHome>>> open_old_home(const Move& move) {
  if (move.from.kind == EndKind::kFile)
    return open_directory_home(move, member_addresses_at(move.to));
  if (move.from.kind == EndKind::kShared) return open_shared_home(move);
  return open_remote_home(move, departure_for(move.to, move.options.host));
}

Task<Result<kj::Own<JournalTarget>>> open_target(Seams seams, JournalUrl url, CopiedHistory history,
                                                 const TransferOptions& options,
                                                 WorkWatcher& watcher) {
  if (url.kind == EndKind::kFile)
    return open_directory_target(seams, url.path, std::move(history), options.log);
  if (url.kind == EndKind::kShared)
    return open_shared_target(seams, url.path, std::move(history), options.log);
  if (url.kind == EndKind::kStored)
    return open_stored_target(seams, std::move(url), std::move(history), watcher);
  return open_quorum_target(seams, std::move(url), std::move(history), options.node_patience,
                            watcher);
}

Task<Result<Vacancy>> look_at_target(Seams seams, JournalUrl url) {
  if (url.kind == EndKind::kStored) return look_at_stored_target(seams, std::move(url));
  return look_at_quorum_target(seams, std::move(url));
}

Result<JournalUrl> parse_backup_address(std::string_view text) {
  if (has_store_scheme(text)) return parse_journal_url(text);
  JournalUrl url;
  url.kind = EndKind::kStored;
  ASSIGN_OR_RETURN(url.store, parse_store_address(text));
  return url;
}

}  // namespace varve
