#include "journal/stored/stored_opening.h"

#include <fmt/format.h>

#include <utility>

#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/frame_chain.h"
#include "editlog/format/log_level.h"
#include "editlog/format/removal_mark.h"
#include "journal/lease_setting.h"
#include "store/store_address.h"

namespace varve {
namespace {

// The object in an archive that records that this journal uses the archive.
std::string archive_mark_object(Uuid store_id) {
  return object_in("journals", to_hex(store_id));
}

Task<Result<void>> open_archive_of(StoredObjects& objects, StoredPlace place,
                                   StoredVersion version) {
  const Seams seams = objects.seams();
  const std::string named = place.archive ? to_string(*place.archive) : version.archive;
  CO_ASSIGN_OR_RETURN(const StoreAddress archive, parse_recorded_store_address(named));
  if (named != version.archive) {  // the archive's hosts may have new names
    CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, archive));
    StoredObjects other(seams, kj::mv(store), place.patience);
    CO_ASSIGN_OR_RETURN(const auto mark, co_await other.get(archive_mark_object(version.store_id)));
    if (!mark)
      co_return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("the journal {} has {}, and not {}: correct the address, or move "
                      "the journal with `varve journal format --from`",
                      objects.store().address(),
                      version.archive.empty() ? "no archive" : "the archive " + version.archive,
                      named));
  }
  Result<kj::Own<AsyncStore>> store = co_await open_store(seams, archive);
  if (!store && !place.archive)
    co_return fail(store.error().within(
        "the journal's address has no archive=, so its recorded archive counts"));
  if (!store) co_return fail(store.error());
  objects.use_archive(kj::mv(*store), version.store_id);
  co_return ok();
}

// Succeeds without creating VERSION if the store already has a log, or another process is quicker.
Task<Result<void>> create_stored_version(StoredObjects& objects, StoredPlace place,
                                         StoredVersion version) {
  const Seams seams = objects.seams();
  if (version.lease.count() == 0) version.lease = objects.store().traits().lease;
  CO_TRY(check_lease(version.lease));
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await objects.list(kTailFolder));
  CO_ASSIGN_OR_RETURN(const StoreNames segments, co_await objects.list(kSegmentsFolder));
  if (!tail.empty() || !segments.empty()) co_return ok();
  version.archive = place.archive ? to_string(*place.archive) : "";
  const std::string record = encode(version);
  // A new journal needs a store that passes the test of racing creates (S27).
  CO_TRY(co_await objects.require_fit(place.store));
  if (place.archive) {
    CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, *place.archive));
    StoredObjects archive(seams, kj::mv(store), place.patience);
    CO_TRY(co_await archive.require_fit(*place.archive));
    CO_TRY(co_await archive.create(archive_mark_object(version.store_id), as_bytes(record)));
  }
  Result<void> made = co_await objects.create(kVersionObject, as_bytes(record));
  if (made) seams.log(LogLevel::kInfo, objects.store().address() + ": new journal");
  co_return !made && made.error().code() == ErrorCode::kExists ? ok() : made;
}

}  // namespace

StoredVersion new_stored_version(Random& random) {
  StoredVersion version;
  version.namespace_id = random.uuid();
  version.store_id = random.uuid();
  Configuration configuration;
  configuration.level = kLoopLevel;
  configuration.members.push_back({version.store_id, "", MemberRole::kVoter});
  version.start.configuration = encode(configuration);
  version.start.position.digest =
      digest_of_new_start(version.namespace_id, version.lineage, version.start.configuration);
  return version;
}

Task<Result<StoredVersion>> read_stored_version(StoredObjects& objects, StoredPlace place) {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await objects.get(kVersionObject));
  if (!bytes)
    co_return fail(Error(ErrorCode::kNotFound, objects.store().address() + " holds no journal",
                         ErrorCause::kNoJournal));
  if (as_text(*bytes).starts_with(kRemovalMark))
    co_return fail(ErrorCode::kRefused,
                   objects.store().address() + " is closed and removed: use another address");
  CO_ASSIGN_OR_RETURN(StoredVersion version,
                      decode_stored_version(*bytes, objects.where(kVersionObject)));
  if (place.archive || !version.archive.empty())
    CO_TRY(co_await open_archive_of(objects, place, version));
  co_return version;
}

// When several processes create the journal at once, all of them use the one VERSION that won.
Task<Result<StoredVersion>> read_or_make_stored_version(StoredObjects& objects, StoredPlace place,
                                                        std::optional<StoredVersion> fresh) {
  Result<StoredVersion> found = co_await read_stored_version(objects, place);
  if (!found && (found.error().code() != ErrorCode::kNotFound || !fresh)) co_return found;
  // Each open for writing tests that the store refuses a second create of one name (S1).
  CO_TRY(co_await objects.probe());
  if (found || !fresh) co_return found;
  CO_TRY(co_await create_stored_version(objects, place, *fresh));
  found = co_await read_stored_version(objects, place);
  if (found || found.error().code() != ErrorCode::kNotFound) co_return found;
  co_return fail(ErrorCode::kDamaged, objects.store().address() +
                                          " holds a log, but no VERSION: put it back from a copy");
}

Result<void> WatchedStores::watch(Seams seams, const StoredPlace& place,
                                  const StoredVersion& version) {
  stores_.emplace_back(seams, place.store).watch();
  if (place.archive) {
    stores_.emplace_back(seams, *place.archive).watch();
  } else if (!version.archive.empty()) {
    ASSIGN_OR_RETURN(const StoreAddress archive, parse_recorded_store_address(version.archive));
    stores_.emplace_back(seams, archive).watch();
  }
  return ok();
}

// Commits go on while the archive is away. So only an answer of the archive can refuse them, and
// the writer asks verdict() before each append.
Task<Result<void>> WatchedStores::require_safe(Clock& clock,
                                               std::chrono::nanoseconds archive_timeout) {
  for (StoreFitness& store : stores_) {
    if (&store == &stores_.front()) {
      CO_TRY(co_await store.require());
    } else {
      kj::Promise<Result<void>> examining = store.examine();
      co_await examining.ignoreResult().exclusiveJoin(clock.after(archive_timeout));
    }
  }
  co_return verdict();
}

Result<void> WatchedStores::verdict() const {
  for (const StoreFitness& store : stores_) TRY(store.verdict());
  return ok();
}

std::vector<std::string> WatchedStores::problems() const {
  std::vector<std::string> all;
  for (const StoreFitness& store : stores_)
    for (std::string& problem : store.problems()) all.push_back(std::move(problem));
  return all;
}

}  // namespace varve
