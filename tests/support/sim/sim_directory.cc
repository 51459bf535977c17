#include "tests/support/sim/sim_directory.h"

#include "base/check.h"
#include "base/os_error.h"
#include "base/reopening_file.h"
#include "base/result.h"
#include "tests/support/sim/sim_file.h"

namespace varve {

class SimDirectoryLock final : public DirectoryLock {
 public:
  SimDirectoryLock(SimDisk& disk, std::string path)
      : disk_(disk), path_(std::move(path)), generation_(disk.generation_) {
    disk_.locks_.insert(path_);
  }
  ~SimDirectoryLock() noexcept(false) override {
    if (disk_.generation_ == generation_) disk_.locks_.erase(path_);
  }
  KJ_DISALLOW_COPY(SimDirectoryLock);

 private:
  SimDisk& disk_;
  std::string path_;
  std::uint64_t generation_;
};

SimDirectory::SimDirectory(SimDisk& disk, std::string path)
    : disk_(disk), path_(std::move(path)), generation_(disk.generation_) {}

SimNames& SimDirectory::names() {
  SimNames* names = disk_.state_.names(path_);
  CHECK(names != nullptr, path_);
  return *names;
}

std::string SimDirectory::path_of(const std::string& name) const {
  CHECK(!name.empty() && name.find('/') == std::string::npos && name != "." && name != "..", name);
  return path_ + "/" + name;
}

Error SimDirectory::error(const SimDisk::Verdict& verdict, const SimOperation& operation) const {
  if (operation.op == SimOp::kSyncDirectory)
    return os_error_of_write(verdict.error, operation.describe(), path_);
  return os_error(verdict.error, operation.describe());
}

kj::Promise<Result<kj::Own<File>>> SimDirectory::opened(const SimDisk::Verdict& verdict,
                                                        const std::string& name, OpenMode mode) {
  kj::Own<File> file = kj::heap<SimFile>(disk_, path_, name, open_names_, names().find(name), mode);
  return disk_.complete<kj::Own<File>>(verdict, kj::mv(file));
}

kj::Promise<Result<kj::Own<File>>> SimDirectory::open(std::string name, OpenMode mode) {
  if (!disk_.is_nfs()) return open_once(name, mode);
  return open_reopening([same = std::make_shared<SimDirectory>(*this), name = std::move(name),
                         mode] { return same->open_once(name, mode); });
}

kj::Promise<Result<kj::Own<File>>> SimDirectory::open_once(const std::string& name, OpenMode mode) {
  SimOperation operation{.op = SimOp::kOpen, .path = path_of(name)};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error == 0 && disk_.state_.has_directory(operation.path)) verdict.error = EISDIR;
  if (verdict.error == 0 && names().find(name) == 0) verdict.error = ENOENT;
  if (verdict.error == 0 && mode.write && disk_.read_only_) verdict.error = EROFS;
  if (verdict.error != 0)
    return disk_.complete<kj::Own<File>>(verdict, fail(error(verdict, operation)));
  return opened(verdict, name, mode);
}

kj::Promise<Result<kj::Own<File>>> SimDirectory::create(std::string name, OpenMode mode) {
  SimOperation operation{.op = SimOp::kCreate, .path = path_of(name)};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  bool taken = names().find(name) != 0 || disk_.state_.has_directory(operation.path);
  if (verdict.error == 0 && taken) verdict.error = EEXIST;
  if (verdict.error != 0)
    return disk_.complete<kj::Own<File>>(verdict, fail(error(verdict, operation)));
  disk_.state_.create(path_, name);
  return opened(verdict, name, mode);
}

kj::Promise<Result<void>> SimDirectory::rename(std::string from, std::string to) {
  return move(from, to, /*replace=*/true);
}

kj::Promise<Result<void>> SimDirectory::rename_to_new(std::string from, std::string to) {
  return move(from, to, /*replace=*/false);
}

kj::Promise<Result<void>> SimDirectory::move(const std::string& from, const std::string& to,
                                             bool replace) {
  SimOperation operation{.op = SimOp::kRename, .path = path_of(from), .to = path_of(to)};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error == 0 && disk_.state_.has_directory(operation.path)) {
    if (disk_.state_.has_directory(operation.to) || names().find(to) != 0) {
      verdict.error = EEXIST;
      return disk_.complete<void>(verdict, fail(error(verdict, operation)));
    }
    disk_.state_.rename_directory(operation.path, operation.to);
    return disk_.complete<void>(verdict, ok());
  }
  if (verdict.error == 0 && names().find(from) == 0) verdict.error = ENOENT;
  if (verdict.error == 0 && !replace && names().find(to) != 0) verdict.error = EEXIST;
  if (verdict.error == 0 && disk_.state_.has_directory(operation.to))
    verdict.error = replace ? EISDIR : EEXIST;
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  if (disk_.state_.find(operation.path) == disk_.state_.find(operation.to))
    return disk_.complete<void>(verdict, ok());  // POSIX keeps both names
  names().rename(from, to, disk_.state_.next_unit());
  open_names_->renamed(from, to);
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<Result<void>> SimDirectory::link(std::string from, std::string to) {
  SimOperation operation{.op = SimOp::kCreate, .path = path_of(to)};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error == 0 && !disk_.exists(from)) verdict.error = ENOENT;
  if (verdict.error == 0 && names().find(to) != 0) verdict.error = EEXIST;
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  disk_.state_.link(from, path_, to);
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<bool> SimDirectory::may_have_other_names(std::string name) {
  return disk_.state_.names_of_file(path_of(name)) != 1;
}

// The simulated disk uses no inode number twice, so it needs no birth time.
kj::Promise<Result<FileIdentity>> SimDirectory::identity_of(std::string name) {
  if (disk_.crashed_ || generation_ != disk_.generation_) return kj::NEVER_DONE;
  const SimInodeNumber inode = names().find(name);
  if (inode == 0) return Result<FileIdentity>(fail(ErrorCode::kNotFound, "no " + path_of(name)));
  return Result<FileIdentity>(FileIdentity{.inode = inode});
}

kj::Promise<Result<void>> SimDirectory::remove(std::string name) {
  SimOperation operation{.op = SimOp::kRemove, .path = path_of(name)};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error == 0 && disk_.state_.has_directory(operation.path)) verdict.error = EISDIR;
  if (verdict.error == 0 && names().find(name) == 0) verdict.error = ENOENT;
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  names().remove(name, disk_.state_.next_unit());
  open_names_->removed(name);
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<Result<std::vector<std::string>>> SimDirectory::list() {
  SimOperation operation{.op = SimOp::kList, .path = path_};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0)
    return disk_.complete<std::vector<std::string>>(verdict, fail(error(verdict, operation)));
  return disk_.complete<std::vector<std::string>>(verdict, disk_.state_.list(path_));
}

kj::Promise<Result<void>> SimDirectory::sync() {
  SimOperation operation{.op = SimOp::kSyncDirectory, .path = path_};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  std::uint64_t upto = disk_.state_.next_unit();
  if (verdict.error != 0) {
    names().fail_sync(upto);
    return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  }
  return disk_.complete_with(verdict,
                             [&disk = disk_, path = path_, numbers = names().begin_sync(upto)] {
                               if (!disk.sync_is_noop_) disk.state_.names(path)->end_sync(numbers);
                             });
}

kj::Promise<Result<kj::Own<DirectoryLock>>> SimDirectory::lock() {
  SimOperation operation{.op = SimOp::kLock, .path = path_};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0)
    return disk_.complete<kj::Own<DirectoryLock>>(verdict, fail(error(verdict, operation)));
  if (disk_.locks_.contains(operation.path))
    return disk_.complete<kj::Own<DirectoryLock>>(
        verdict, fail(ErrorCode::kLocked,
                      operation.describe() + ": another process holds it; stop that one first"));
  kj::Own<DirectoryLock> held = kj::heap<SimDirectoryLock>(disk_, operation.path);
  return disk_.complete<kj::Own<DirectoryLock>>(verdict, kj::mv(held));
}

kj::Promise<Result<std::uint64_t>> SimDirectory::free_bytes() {
  SimOperation operation{.op = SimOp::kFreeBytes, .path = path_};
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0)
    return disk_.complete<std::uint64_t>(verdict, fail(error(verdict, operation)));
  return disk_.complete<std::uint64_t>(verdict, disk_.free_bytes());
}

}  // namespace varve
