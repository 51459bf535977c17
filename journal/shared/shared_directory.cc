#include "journal/shared/shared_directory.h"

#include <fmt/format.h>

#include "base/os_error.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/slots.h"
#include "journal/shared/shared_mount.h"
#include "journal/shared/shared_namespace.h"

namespace varve {

bool deserves_another_look(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kNotFound ||
         is_stale_handle(error);
}

SharedDirectory::SharedDirectory(Seams seams, kj::Own<Directory> home, kj::Own<SharedEpochs> epochs,
                                 VersionFile version)
    : seams_(seams), home_(kj::mv(home)), epochs_(kj::mv(epochs)), version_(version) {
  Configuration configuration;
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
