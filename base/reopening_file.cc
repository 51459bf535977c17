#include "base/reopening_file.h"

#include <memory>
#include <utility>

#include "base/os_error.h"
#include "base/result.h"

namespace varve {
namespace {

template <typename T>
bool met_stale_handle(const Result<T>& result) {
  return !result && is_stale_handle(result.error());
}

Task<Result<kj::Own<File>>> open_by_name(FileOpener opener) {
  for (int attempt = 1;; ++attempt) {
    Result<kj::Own<File>> file = co_await opener();
    if (!met_stale_handle(file) || attempt == kStaleAttempts) co_return kj::mv(file);
  }
}

class ReopeningFile final : public File {
 public:
  ReopeningFile(FileOpener opener, kj::Own<File> file)
      : path_(file->path()), handle_(std::make_shared<Handle>(std::move(opener), kj::mv(file))) {}

  const std::string& path() const override { return path_; }
  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return ask<std::size_t>(handle_, [offset, out](File& file) { return file.read(offset, out); });
  }
  kj::Promise<Result<std::uint64_t>> size() override {
    return ask<std::uint64_t>(handle_, [](File& file) { return file.size(); });
  }
  kj::Promise<Result<void>> read_aside(Reading work) override {
    ++handle_->calls;  // the work cannot be done twice
    return ask<void>(handle_,
                     [work = std::move(work)](File& file) { return file.read_aside(work); });
  }

  kj::Promise<Result<void>> write(std::uint64_t offset, std::vector<Bytes> pieces,
                                  RunOn where) override {
    return use().write(offset, std::move(pieces), where);
  }
  kj::Promise<Result<void>> write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                          RunOn where) override {
    return use().write_durably(offset, std::move(pieces), where);
  }
  std::optional<Result<void>> write_durably_now(std::uint64_t offset,
                                                const std::vector<Bytes>& pieces) override {
    return use().write_durably_now(offset, pieces);
  }
  kj::Promise<Result<void>> sync() override { return use().sync(); }
  kj::Promise<Result<void>> truncate(std::uint64_t size) override { return use().truncate(size); }
  kj::Promise<Result<void>> preallocate(std::uint64_t size) override {
    return use().preallocate(size);
  }
  kj::Promise<std::vector<Extent>> extents() override { return use().extents(); }

 private:
  // Shared with the reads under way.
  struct Handle {
    Handle(FileOpener its_opener, kj::Own<File> its_file)
        : opener(std::move(its_opener)), file(kj::mv(its_file)) {}
    ~Handle() noexcept {}

    FileOpener opener;
    kj::Own<File> file;
    std::uint64_t calls = 0;  // begun so far; from the second one on, `file` stays the same
  };

  File& use() {
    ++handle_->calls;
    return *handle_->file;
  }

  template <typename T>
  static Task<Result<T>> ask(std::shared_ptr<Handle> handle,
                             std::function<kj::Promise<Result<T>>(File&)> question) {
    ++handle->calls;
    for (int attempt = 1;; ++attempt) {
      Result<T> answer = co_await question(*handle->file);
      if (!met_stale_handle(answer) || attempt == kStaleAttempts) co_return answer;
      CO_ASSIGN_OR_RETURN(kj::Own<File> again, co_await open_by_name(handle->opener));
      if (handle->calls > 1) co_return answer;
      handle->file = kj::mv(again);
    }
  }

  const std::string path_;
  const std::shared_ptr<Handle> handle_;
};

}  // namespace

Task<Result<kj::Own<File>>> open_reopening(FileOpener opener) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open_by_name(opener));
  co_return kj::Own<File>(kj::heap<ReopeningFile>(std::move(opener), kj::mv(file)));
}

}  // namespace varve
