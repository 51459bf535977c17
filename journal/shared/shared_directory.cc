#include "journal/shared/shared_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/os_error.h"
#include "base/result.h"
#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/log_level.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/slots.h"
#include "editlog/format/version_file.h"
#include "journal/shared/shared_epochs.h"
#include "journal/shared/shared_mount.h"

namespace varve {
namespace {

// Which journal a shared directory holds. Its VERSION file says so; the first process there writes
// it, also when several start at once.

constexpr int kFormatAttempts = 20;
constexpr std::uint64_t kFormatPauseMsMax = 100;

Task<Result<void>> check_kind(Directory& home) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await home.list());
  const DirectorySurvey found = survey(names);
  if (!found.slots && found.segments.empty()) co_return ok();
  co_return fail(
      ErrorCode::kForeign,
      fmt::format(
          "opening the shared journal {}: it holds the log of a file: journal; use file://{}, or "
          "another directory",
          home.path(), home.path()));
}

// Several processes may be here at once: all of them write the same bytes, each to a temporary file
// of its own.
Task<Result<void>> publish(Directory& home, VersionFile version, Epoch epoch) {
  std::string temporary = fmt::format("{}.{}{}", kVersionFile, epoch.value, kTemporarySuffix);
  co_return co_await replace_text(home, std::string(kVersionFile), std::move(temporary),
                                  encode_version(version));
}

VersionFile version_of(const SharedEpochRecord& record) {
  return {.namespace_id = record.namespace_id,
          .disk_id = record.namespace_id,
          .lineage = record.lineage};
}

// One attempt. nullopt: a higher epoch has come up meanwhile, and its process decides.
Task<Result<std::optional<VersionFile>>> decide(Seams seams, Directory& home,
                                                SharedEpochs& epochs) {
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> before, co_await epochs.list());
  SharedEpochRecord record;
  record.epoch = Epoch{before.empty() ? 1 : before.back().value + 1};
  auto claimed = co_await epochs.claim(record.epoch);
  if (!claimed && claimed.error().code() == ErrorCode::kExists)
    co_return std::optional<VersionFile>();
  if (!claimed) co_return fail(claimed.error());
  CO_ASSIGN_OR_RETURN(const std::vector<SharedEpochRecord> earlier, co_await epochs.read_all());
  record.namespace_id = seams.random.uuid();
  for (const SharedEpochRecord& other : earlier) {
    if (other.epoch > record.epoch) break;
    record.namespace_id = other.namespace_id;
    record.lineage = other.lineage;
  }
  record.writer = seams.random.uuid();
  CO_TRY(co_await (*claimed)->store(record));
  CO_ASSIGN_OR_RETURN(const std::optional<Epoch> newer, co_await epochs.newer_than(record.epoch));
  if (newer) co_return std::optional<VersionFile>();
  const VersionFile version = version_of(record);
  CO_TRY(co_await publish(home, version, record.epoch));
  seams.log(LogLevel::kInfo, fmt::format("{}: new shared journal", home.path()));
  co_return std::optional<VersionFile>(version);
}

// Reads VERSION, and writes it first when there is none. The process that writes it takes an epoch
// for that, so that later ones continue its decision as a new writer continues the log
// (docs/internals/shared-protocol.md).
// Errors: kForeign, kDamaged, kNewerLayout: nothing was changed. kBusy: other processes are
// formatting the directory all the time.
Task<Result<VersionFile>> shared_namespace(Seams seams, Directory& home, SharedEpochs& epochs) {
  CO_TRY(co_await check_kind(home));
  for (int attempt = 0; attempt < kFormatAttempts; ++attempt) {
    auto version = co_await read_version(home);
    if (version || version.error().code() != ErrorCode::kNotFound) co_return version;
    const std::chrono::nanoseconds began = seams.clock.now();
    CO_ASSIGN_OR_RETURN(const std::optional<VersionFile> decided,
                        co_await decide(seams, home, epochs));
    if (decided) co_return *decided;
    // One process needs the time of a whole attempt for itself, however slow the server is.
    const std::uint64_t took_ms = (seams.clock.now() - began) / std::chrono::milliseconds(1);
    const std::uint64_t pause_ms_max = std::max(kFormatPauseMsMax, 8 * took_ms);
    const std::chrono::milliseconds pause(seams.random.below(pause_ms_max));
    co_await seams.clock.after(pause);
  }
  co_return fail(ErrorCode::kBusy, fmt::format("opening the shared journal {}: other processes are "
                                               "formatting it all the time; start again",
                                               home.path()));
}

}  // namespace

bool deserves_another_look(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kNotFound ||
         is_stale_handle(error);
}

SharedDirectory::SharedDirectory(Seams seams, kj::Own<Directory> home, kj::Own<SharedEpochs> epochs,
                                 VersionFile version)
    : seams_(seams), home_(kj::mv(home)), epochs_(kj::mv(epochs)), version_(version) {
  Configuration configuration;
  configuration.level = kLoopLevel;
  configuration.members.push_back(Member{version_.disk_id, "", MemberRole::kVoter});
  configuration_ = encode(configuration);
}

Task<Result<kj::Own<SharedDirectory>>> SharedDirectory::open(Seams seams, std::string path) {
  auto home = co_await seams.disk.create_directory(path);
  if (!home) co_return fail(home.error());
  CO_TRY(co_await refuse_new_journal_on_unfit_mount(**home));
  auto directory = co_await seams.disk.create_directory(path + "/epochs");
  if (!directory) co_return fail(directory.error());
  auto epochs = kj::heap<SharedEpochs>(kj::mv(*directory));
  auto version = co_await shared_namespace(seams, **home, *epochs);
  if (!version) co_return fail(version.error());
  // A restore, a recovery or a move may have been killed between its rename of VERSION and its
  // sync.
  CO_TRY(co_await (*home)->sync());
  co_return kj::heap<SharedDirectory>(seams, kj::mv(*home), kj::mv(epochs), *version);
}

Task<Result<kj::Own<SharedDirectory>>> SharedDirectory::open_existing(Seams seams,
                                                                      std::string path) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> home, co_await seams.disk.open_directory(path));
  auto directory = co_await seams.disk.open_directory(path + "/epochs");
  if (!directory && directory.error().code() == ErrorCode::kNotFound)
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("{} holds no shared journal: it has no directory \"epochs\"", path));
  if (!directory) co_return fail(directory.error());
  CO_ASSIGN_OR_RETURN(const VersionFile version, co_await read_version(*home));
  auto epochs = kj::heap<SharedEpochs>(kj::mv(*directory));
  co_return kj::heap<SharedDirectory>(seams, kj::mv(home), kj::mv(epochs), version);
}

LogPosition SharedDirectory::origin() const {
  return {TxId{0}, Epoch{0}, digest_of_new_start(namespace_id(), lineage(), configuration_)};
}

kj::Promise<Result<kj::Own<Directory>>> SharedDirectory::open_log(Epoch epoch) {
  return seams_.disk.open_directory(log_path(epoch));
}

kj::Promise<Result<kj::Own<Directory>>> SharedDirectory::create_log(Epoch epoch) {
  return seams_.disk.create_directory(log_path(epoch));
}

}  // namespace varve
