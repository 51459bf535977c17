// Base classes for the read-only files and directories through which viewers read remote data.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/disk.h"

namespace varve {

template <typename T = void>
kj::Promise<Result<T>> only_readable(const std::string& path) {
  return Result<T>(fail(ErrorCode::kReadOnly, path + " can only be read"));
}

class ReadOnlyFile : public File {
 public:
  using Done = kj::Promise<Result<void>>;

  explicit ReadOnlyFile(std::string path) : path_(std::move(path)) {}

  const std::string& path() const final { return path_; }
  Done write(std::uint64_t, std::vector<Bytes>, RunOn) final { return only_readable(path_); }
  Done write_durably(std::uint64_t, std::vector<Bytes>, RunOn) final {
    return only_readable(path_);
  }
  Done sync() final { return only_readable(path_); }
  Done truncate(std::uint64_t) final { return only_readable(path_); }
  Done preallocate(std::uint64_t) final { return only_readable(path_); }

 private:
  std::string path_;
};

class ReadOnlyDirectory : public Directory {
 public:
  using Done = kj::Promise<Result<void>>;
  using Opened = kj::Promise<Result<kj::Own<File>>>;

  Opened create(std::string, OpenMode) final { return only_readable<kj::Own<File>>(path()); }
  Done rename(std::string, std::string) final { return only_readable(path()); }
  Done rename_to_new(std::string, std::string) final { return only_readable(path()); }
  Done remove(std::string) final { return only_readable(path()); }
  Done sync() final { return only_readable(path()); }
  kj::Promise<Result<kj::Own<DirectoryLock>>> lock() final {
    return only_readable<kj::Own<DirectoryLock>>(path());
  }
  kj::Promise<Result<std::uint64_t>> free_bytes() final { return Result<std::uint64_t>(0); }
};

}  // namespace varve
