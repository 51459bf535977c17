#include "journal/heartbeats/heartbeat_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "journal/heartbeats/heartbeat_object.h"

namespace varve {
namespace {

// A store lists no name that begins with a dot, so no reader sees these files. There is one each
// for an operator's request, for a pause, and for two replicas that start on a full disk.
constexpr std::array kSpareFiles = {".spare-1", ".spare-2", ".spare-3", ".spare-4"};
constexpr std::uint64_t kSpareFileBytes = 16U << 10;

bool failed_with(const Result<void>& done, ErrorCode code) {
  return !done && done.error().code() == code;
}

std::string file_of_object(const std::string& name) {
  return name.substr(name.find('/') + 1);
}

// Only replicas make spare files, so those files never belong to an operator.
bool is_written_by_replica(const std::string& name) {
  return name != kOperatorRequestObject && name != kPauseObject;
}

// Pads the text to the size of the file. A truncation would give blocks away that a later, longer
// text needs.
Task<Result<void>> write_in_place(Directory& folder, std::string name, std::string text) {
  const OpenMode mode{.write = true};
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder.open(std::move(name), mode));
  CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await file->size());
  if (size > kSpareFileBytes && size > text.size())
    CO_TRY(co_await file->truncate(kSpareFileBytes));
  const std::string padded = pad_object(std::move(text), std::min(size, kSpareFileBytes));
  std::vector<Bytes> pieces(1, as_bytes(padded));
  co_return co_await file->write(0, std::move(pieces));
}

// Returns false if no spare file is missing, or if `file` is gone.
Task<bool> turn_into_spare(Directory& folder, std::string file) {
  const Result<std::vector<std::string>> names = co_await folder.list();
  if (!names) co_return false;
  for (const char* spare : kSpareFiles) {
    if (std::ranges::count(*names, spare) > 0) continue;
    const Result<void> renamed = co_await folder.rename_to_new(file, spare);
    if (renamed) co_return true;
  }
  co_return false;
}

}  // namespace

HeartbeatFiles::HeartbeatFiles(Seams seams, AsyncStore& store, bool has_one_process)
    : seams_(seams),
      store_(store),
      folder_path_(fmt::format("{}/{}", store.address(), kNotesFolder)),
      has_one_process_(has_one_process) {}

Task<Result<void>> HeartbeatFiles::overwrite(std::string name, std::string text) {
  if (has_one_process_) return write_locally(std::move(name), std::move(text));
  return write_shared(std::move(name), std::move(text));
}

// Always writes in place. A new file for each heartbeat would keep the file system's own journal
// busy, on the disk that syncs the commits.
Task<Result<void>> HeartbeatFiles::write_locally(std::string name, std::string text) {
  if (is_written_by_replica(name) && !has_spares_) {
    if (!has_cleared_folder_) CO_TRY(co_await clear_folder());
    has_cleared_folder_ = true;
    has_spares_ = (co_await make_spares()).has_value();
  }
  Result<void> done = co_await write_without_space(std::move(name), std::move(text));
  if (!done) has_spares_ = false;  // somebody may have removed the folder
  co_return done;
}

// Prefers a new file and a rename, which other machines see at once and never torn.
Task<Result<void>> HeartbeatFiles::write_shared(std::string name, std::string text) {
  Result<void> done = co_await store_.overwrite(name, as_bytes(text));
  lack_of_space_.reset();
  if (done && is_written_by_replica(name) && !has_spares_)
    has_spares_ = (co_await make_spares()).has_value();
  if (!failed_with(done, ErrorCode::kNoSpace)) co_return done;
  has_spares_ = false;  // other processes may take some now
  const Result<void> rewritten = co_await write_without_space(std::move(name), std::move(text));
  if (!rewritten) co_return done;
  lack_of_space_ = done.error();
  co_return ok();
}

Task<Result<void>> HeartbeatFiles::write_without_space(std::string name, std::string text) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(folder_path_));
  Result<void> done = co_await write_in_place(*folder, file_of_object(name), text);
  if (!failed_with(done, ErrorCode::kNotFound) && !failed_with(done, ErrorCode::kNoSpace))
    co_return done;
  has_spares_ = false;
  co_return co_await write_to_spare(*folder, file_of_object(name), std::move(text));
}

// The first rename takes the spare file away from other processes. The file gets the object's name
// only after the write, because it may still hold an old request.
Task<Result<void>> HeartbeatFiles::write_to_spare(Directory& folder, std::string file,
                                                  std::string text) {
  const std::string taken = ".taken-" + file;
  Result<void> done =
      fail(ErrorCode::kNoSpace,
           fmt::format("writing {}/{}: no spare file is left; free space on this file system",
                       folder_path_, file));
  for (const char* spare : kSpareFiles) {
    const Result<void> renamed = co_await folder.rename(spare, taken);
    if (failed_with(renamed, ErrorCode::kNotFound)) continue;
    CO_TRY(renamed);
    done = co_await write_in_place(folder, taken, text);
    if (done) co_return co_await folder.rename(taken, file);
    // This spare file is too small, or its preallocation has failed.
    CO_TRY(co_await folder.remove(taken));
  }
  co_return done;
}

Task<Result<void>> HeartbeatFiles::remove(std::string name) {
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(folder_path_);
  if (folder) {
    const bool is_spare = co_await turn_into_spare(**folder, file_of_object(name));
    if (is_spare) co_return co_await (*folder)->sync();
  }
  co_return co_await store_.remove(std::move(name));
}

// This process holds the directory's lock, so each object in the folder is of an earlier process.
Task<Result<void>> HeartbeatFiles::clear_folder() {
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(folder_path_);
  if (!folder && folder.error().code() == ErrorCode::kNotFound) co_return ok();
  if (!folder) co_return fail(folder.error());
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await (*folder)->list());
  for (const std::string& name : names) {
    if (std::ranges::count(kSpareFiles, name) > 0) continue;
    const bool is_spare = co_await turn_into_spare(**folder, name);
    // A file that cannot be removed must not cost this process its heartbeats.
    if (!is_spare) static_cast<void>(co_await (*folder)->remove(name));
  }
  co_return ok();
}

// Never creates the journal's directory: the operator may have moved that away.
Task<Result<void>> HeartbeatFiles::make_spares() {
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(folder_path_);
  if (!folder) folder = co_await seams_.disk.create_directory(folder_path_);
  if (!folder) co_return fail(folder.error());
  const OpenMode mode{.write = true};
  for (const char* spare : kSpareFiles) {
    Result<kj::Own<File>> file = co_await (*folder)->open(spare, mode);
    if (!file) file = co_await (*folder)->create(spare, mode);
    if (!file) co_return fail(file.error());
    CO_TRY(co_await (*file)->preallocate(kSpareFileBytes));
  }
  co_return ok();
}

}  // namespace varve
