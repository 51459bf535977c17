#include "store/directory_store.h"

#include <fmt/format.h>

#include <charconv>
#include <set>

#include "base/os_error.h"
#include "base/reopening_file.h"
#include "base/result.h"
#include "base/task.h"

namespace varve {
namespace {

// An object is first written as ".draft-<wall clock in microseconds>-<random>".
constexpr std::string_view kDraftPrefix = ".draft-";
// The writer of an older draft is taken for dead. If it lives, its call ends with kIo.
constexpr std::uint64_t kDraftAgeMaxUs = 3'600'000'000;

std::string folder_part(const std::string& name) {
  const std::size_t slash = name.find('/');
  return slash == std::string::npos ? "" : name.substr(0, slash);
}

std::string file_part(const std::string& name) {
  return name.substr(name.find('/') + 1);
}

template <typename T>
bool names_no_file(const Result<T>& result) {
  return !result && result.error().code() == ErrorCode::kNotFound;
}

class DirectoryStore final : public AsyncStore {
 public:
  DirectoryStore(Seams seams, std::string path) : seams_(seams), path_(std::move(path)) {}

  const std::string& address() const override { return path_; }
  StoreTraits traits() const override {
    return {.lease = std::chrono::seconds(10), .poll_interval = std::chrono::milliseconds(50)};
  }

  kj::Promise<Result<void>> create(std::string name, Bytes bytes) override {
    return put(std::move(name), StoreBytes(bytes.begin(), bytes.end()), Put::kCreate);
  }
  kj::Promise<Result<void>> overwrite(std::string name, Bytes bytes) override {
    return put(std::move(name), StoreBytes(bytes.begin(), bytes.end()), Put::kOverwrite);
  }
  kj::Promise<Result<StoreBytes>> get(std::string name, StoreRead read) override {
    return read_file(std::move(name), read);
  }
  kj::Promise<Result<StoreNames>> list(std::string folder, std::string after) override {
    return list_files(std::move(folder), std::move(after));
  }
  kj::Promise<Result<void>> remove(std::string name) override {
    return remove_file(std::move(name));
  }
  kj::Promise<void> changed(std::string /*name*/) override {
    return seams_.clock.after(traits().poll_interval);
  }

 private:
  enum class Put : std::uint8_t { kCreate, kOverwrite };

  std::string path_of(const std::string& folder) const {
    return folder.empty() ? path_ : path_ + "/" + folder;
  }

  Task<Result<kj::Own<Directory>>> open_to_write(std::string folder) {
    if (made_.contains(folder)) {
      auto opened = co_await seams_.disk.open_directory(path_of(folder));
      if (!names_no_file(opened)) co_return kj::mv(opened);
    }
    if (!folder.empty()) CO_TRY(co_await seams_.disk.create_directory(path_));
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                        co_await seams_.disk.create_directory(path_of(folder)));
    CO_TRY(co_await remove_old_drafts(*directory));
    made_.insert(folder);
    co_return kj::mv(directory);
  }

  Task<Result<void>> remove_old_drafts(Directory& directory) const {
    CO_ASSIGN_OR_RETURN(const StoreNames names, co_await directory.list());
    for (const std::string& name : names) {
      if (!name.starts_with(kDraftPrefix)) continue;
      std::uint64_t made_us = 0;
      std::from_chars(name.data() + kDraftPrefix.size(), name.data() + name.size(), made_us);
      if (made_us + kDraftAgeMaxUs > seams_.clock.wall_us()) continue;
      const Result<void> removed = co_await directory.remove(name);
      if (!names_no_file(removed)) CO_TRY(removed);
    }
    co_return ok();
  }

  static Task<Result<void>> write_draft(Directory& directory, std::string draft, Bytes bytes,
                                        Put how) {
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.create(draft));
    const std::vector<Bytes> pieces(1, bytes);
    if (!bytes.empty()) CO_TRY(co_await file->write(0, pieces));
    if (how == Put::kCreate) CO_TRY(co_await file->sync());
    co_return ok();
  }

  Task<Result<void>> put(std::string name, StoreBytes bytes, Put how) {
    CO_TRY(check_object_name(name));
    if (bytes.size() > traits().object_bytes_max)
      co_return fail(ErrorCode::kTooLarge,
                     fmt::format("{}/{} would have {} bytes; an object has at most {}", path_, name,
                                 bytes.size(), traits().object_bytes_max));
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await open_to_write(folder_part(name)));
    const std::string draft =
        fmt::format("{}{}-{:016x}", kDraftPrefix, seams_.clock.wall_us(), seams_.random.next());
    Result<void> done = co_await write_draft(*directory, draft, bytes, how);
    if (done && how == Put::kCreate) {
      done = co_await directory->rename_to_new(draft, file_part(name));
    } else if (done) {
      done = co_await directory->rename(draft, file_part(name));
    }
    if (!done) {
      // A draft that stays here goes with remove_old_drafts().
      [[maybe_unused]] const Result<void> removed = co_await directory->remove(draft);
      // The drafts of a dead writer may hold the space. The next write looks for them again.
      if (done.error().code() == ErrorCode::kNoSpace) made_.erase(folder_part(name));
      if (!names_no_file(done)) co_return done;
    } else if (how == Put::kCreate) {
      done = co_await directory->sync();
    }
    if (!done) co_return fail(done.error().with_code(ErrorCode::kIo));
    co_return ok();
  }

  // Another machine may replace the file between the question for its size and the read.
  Task<Result<StoreBytes>> read_file(std::string name, StoreRead read) {
    for (int attempt = 1;; ++attempt) {
      Result<StoreBytes> bytes = co_await read_file_once(name, read);
      if (bytes || !is_stale_handle(bytes.error()) || attempt == kStaleAttempts) co_return bytes;
    }
  }

  Task<Result<StoreBytes>> read_file_once(std::string name, StoreRead read) {
    CO_TRY(check_object_name(name));
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                        co_await seams_.disk.open_directory(path_of(folder_part(name))));
    const OpenMode mode;
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory->open(file_part(name), mode));
    CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await file->size());
    if (size > traits().object_bytes_max) {
      co_return fail(ErrorCode::kDamaged,
                     fmt::format("{} has {} bytes; an object has at most {}", file->path(), size,
                                 traits().object_bytes_max));
    }
    StoreBytes bytes(size);
    if (size > 0) {
      CO_ASSIGN_OR_RETURN(const std::size_t filled, co_await file->read(0, bytes));
      bytes.resize(filled);
    }
    // The writer has synced the content, but may have died before it synced the name.
    if (read != StoreRead::kAny) CO_TRY(co_await directory->sync());
    co_return bytes;
  }

  Task<Result<StoreNames>> list_files(std::string folder, std::string after) {
    CO_TRY(check_folder_name(folder));
    auto directory = co_await seams_.disk.open_directory(path_of(folder));
    if (names_no_file(directory)) co_return StoreNames();
    if (!directory) co_return fail(directory.error());
    CO_ASSIGN_OR_RETURN(StoreNames names, co_await (*directory)->list());
    std::erase_if(names,
                  [&](const std::string& name) { return name.starts_with('.') || name <= after; });
    co_return names;
  }

  Task<Result<void>> remove_file(std::string name) {
    CO_TRY(check_object_name(name));
    auto directory = co_await seams_.disk.open_directory(path_of(folder_part(name)));
    if (names_no_file(directory)) co_return ok();
    if (!directory) co_return fail(directory.error());
    const Result<void> removed = co_await (*directory)->remove(file_part(name));
    if (!names_no_file(removed)) CO_TRY(removed);
    co_return co_await (*directory)->sync();
  }

  Seams seams_;
  std::string path_;
  std::set<std::string> made_;  // folders whose names are known to be durable
};

}  // namespace

kj::Own<AsyncStore> directory_store(Seams seams, std::string path) {
  return kj::heap<DirectoryStore>(seams, std::move(path));
}

}  // namespace varve
