#include "base/real/real_directory.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/kj_error.h"
#include "base/real/disk_executor.h"
#include "base/real/posix_file.h"
#include "base/reopening_file.h"
#include "base/result.h"

namespace varve {
namespace {

// An open file: PosixFile's calls, made on the disk threads or at once on the loop.
class RealFile final : public File {
 public:
  RealFile(DiskExecutor& executor, std::shared_ptr<PosixFile> file)
      : executor_(executor), file_(std::move(file)) {}

  const std::string& path() const override { return file_->path(); }
  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override;
  kj::Promise<Result<void>> write(std::uint64_t offset, std::vector<Bytes> pieces,
                                  RunOn where) override;
  kj::Promise<Result<void>> write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                          RunOn where) override;
  std::optional<Result<void>> write_durably_now(std::uint64_t offset,
                                                const std::vector<Bytes>& pieces) override {
    return file_->write_durably(offset, pieces);
  }
  kj::Promise<Result<void>> sync() override;
  kj::Promise<Result<void>> truncate(std::uint64_t size) override;
  kj::Promise<Result<void>> preallocate(std::uint64_t size) override;
  kj::Promise<Result<std::uint64_t>> size() override;
  kj::Promise<std::vector<Extent>> extents() override;
  kj::Promise<Result<void>> read_aside(Reading work) override;

 private:
  kj::Promise<Result<std::size_t>> read_by_copy(std::uint64_t offset, MutableBytes out);

  DiskExecutor& executor_;
  std::shared_ptr<PosixFile> file_;  // shared with calls under way
};

// To copy this much from the page cache takes less time than to wake a thread.
constexpr std::size_t kInlineReadBytesMax = 64u << 10;

// Each call blocks its thread.
class BlockingFile final : public File {
 public:
  explicit BlockingFile(PosixFile& file) : file_(file) {}

  const std::string& path() const override { return file_.path(); }
  // Only when the bytes are awaited. Then they are still in the processor's cache when they are
  // used.
  kj::Promise<Result<std::size_t>> read(std::uint64_t offset, MutableBytes out) override {
    return kj::evalLater([this, offset, out] { return file_.read(offset, out); });
  }
  kj::Promise<Result<void>> write(std::uint64_t offset, std::vector<Bytes> pieces, RunOn) override {
    return file_.write(offset, pieces);
  }
  kj::Promise<Result<void>> write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                          RunOn) override {
    return file_.write_durably(offset, pieces);
  }
  kj::Promise<Result<void>> sync() override { return file_.sync(); }
  kj::Promise<Result<void>> truncate(std::uint64_t size) override { return file_.truncate(size); }
  kj::Promise<Result<void>> preallocate(std::uint64_t size) override {
    return file_.preallocate(size);
  }
  kj::Promise<Result<std::uint64_t>> size() override { return file_.size(); }

 private:
  PosixFile& file_;
};

kj::Promise<Result<std::size_t>> RealFile::read(std::uint64_t offset, MutableBytes out) {
  if (executor_.reads_may_be_left()) return read_by_copy(offset, out);
  if (out.size() <= kInlineReadBytesMax) {
    if (const std::optional<std::size_t> got = file_->read_cached(offset, out))
      return executor_.run(RunOn::kInline, [got] { return Result<std::size_t>(*got); });
  }
  return executor_.run(RunOn::kDiskThread,
                       [file = file_, offset, out] { return file->read(offset, out); });
}

kj::Promise<Result<std::size_t>> RealFile::read_by_copy(std::uint64_t offset, MutableBytes out) {
  auto memory = std::make_shared<AlignedBuffer>(std::max<std::size_t>(out.size(), 1));
  auto reading = executor_.run_alone([file = file_, offset, memory, bytes = out.size()] {
    return file->read(offset, memory->span(0, bytes));
  });
  return reading.then([memory, out](Result<std::size_t>&& got) {
    if (got && *got > 0) std::memcpy(out.data(), memory->data(), *got);
    return kj::mv(got);
  });
}

kj::Promise<Result<void>> RealFile::write(std::uint64_t offset, std::vector<Bytes> pieces,
                                          RunOn where) {
  return executor_.run(where, [file = file_, offset, pieces = std::move(pieces)] {
    return file->write(offset, pieces);
  });
}

kj::Promise<Result<void>> RealFile::write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                                  RunOn where) {
  return executor_.run(where, [file = file_, offset, pieces = std::move(pieces)] {
    return file->write_durably(offset, pieces);
  });
}

kj::Promise<Result<void>> RealFile::sync() {
  return executor_.run(RunOn::kDiskThread, [file = file_] { return file->sync(); });
}

kj::Promise<Result<void>> RealFile::truncate(std::uint64_t size) {
  return executor_.run(RunOn::kDiskThread, [file = file_, size] { return file->truncate(size); });
}

kj::Promise<Result<void>> RealFile::preallocate(std::uint64_t size) {
  return executor_.run(RunOn::kDiskThread,
                       [file = file_, size] { return file->preallocate(size); });
}

kj::Promise<Result<std::uint64_t>> RealFile::size() {
  return executor_.run(RunOn::kInline, [file = file_] { return file->size(); });
}

kj::Promise<std::vector<Extent>> RealFile::extents() {
  using Extents = std::vector<Extent>;
  return executor_.run(RunOn::kDiskThread, [file = file_] { return file->extents(); })
      .then([](Result<Extents>&& found) { return std::move(found).value_or(Extents()); });
}

kj::Promise<Result<void>> RealFile::read_aside(Reading work) {
  return executor_.run_untimed([file = file_, work = std::move(work)] {
    kj::EventLoop loop;
    kj::WaitScope scope(loop);
    BlockingFile blocking(*file);
    const auto as_error = [&file](kj::Exception&& thrown) -> Result<void> {
      return fail(ErrorCode::kIo, "reading " + file->path() + ": " + cause_of(thrown));
    };
    return work(blocking).catch_(kj::cp(as_error)).wait(scope);
  });
}

}  // namespace

namespace {

class RealDirectoryLock final : public DirectoryLock {
 public:
  explicit RealDirectoryLock(int fd) : fd_(fd) {}

 private:
  kj::AutoCloseFd fd_;
};

kj::Promise<Result<kj::Own<File>>> open_real_file(DiskExecutor& executor,
                                                  std::shared_ptr<PosixDirectory> directory,
                                                  std::string name, OpenMode mode, bool create) {
  auto opening = executor.run(
      RunOn::kDiskThread, [directory = std::move(directory), name = std::move(name), mode, create] {
        return directory->open_file(name, mode, create);
      });
  return opening.then(
      [&executor](Result<std::shared_ptr<PosixFile>> opened) -> Result<kj::Own<File>> {
        if (!opened) return fail(std::move(opened.error()));
        return kj::Own<File>(kj::heap<RealFile>(executor, std::move(*opened)));
      });
}

}  // namespace

kj::Promise<Result<kj::Own<File>>> RealDirectory::open(std::string name, OpenMode mode) {
  if (directory_->has_block_device())
    return open_real_file(executor_, directory_, std::move(name), mode, false);
  return open_reopening([&executor = executor_, directory = directory_, name = std::move(name),
                         mode] { return open_real_file(executor, directory, name, mode, false); });
}
kj::Promise<Result<kj::Own<File>>> RealDirectory::create(std::string name, OpenMode mode) {
  return open_real_file(executor_, directory_, std::move(name), mode, true);
}

kj::Promise<Result<void>> RealDirectory::rename(std::string from, std::string to) {
  return executor_.run(RunOn::kDiskThread,
                       [directory = directory_, from = std::move(from), to = std::move(to)] {
                         return directory->rename(from, to);
                       });
}

kj::Promise<Result<void>> RealDirectory::rename_to_new(std::string from, std::string to) {
  return executor_.run(RunOn::kDiskThread,
                       [directory = directory_, from = std::move(from), to = std::move(to)] {
                         return directory->rename_to_new(from, to);
                       });
}

kj::Promise<Result<void>> RealDirectory::link(std::string from, std::string to) {
  return executor_.run(RunOn::kDiskThread,
                       [directory = directory_, from = std::move(from), to = std::move(to)] {
                         return directory->link(from, to);
                       });
}

kj::Promise<bool> RealDirectory::may_have_other_names(std::string name) {
  const auto ask = [directory = directory_, name = std::move(name)] {
    return Result<bool>(directory->may_have_other_names(name));
  };
  return executor_.run(RunOn::kDiskThread, ask).then([](Result<bool>&& may) {
    return may.value_or(true);
  });
}

kj::Promise<Result<FileIdentity>> RealDirectory::identity_of(std::string name) {
  return executor_.run(RunOn::kDiskThread, [directory = directory_, name = std::move(name)] {
    return directory->identity_of(name);
  });
}

kj::Promise<Result<void>> RealDirectory::remove(std::string name) {
  return executor_.run(RunOn::kDiskThread, [directory = directory_, name = std::move(name)] {
    return directory->remove(name);
  });
}

kj::Promise<Result<std::vector<std::string>>> RealDirectory::list() {
  return executor_.run(RunOn::kDiskThread, [directory = directory_] { return directory->list(); });
}

kj::Promise<Result<void>> RealDirectory::sync() {
  return executor_.run(RunOn::kDiskThread, [directory = directory_] { return directory->sync(); });
}

kj::Promise<Result<kj::Own<DirectoryLock>>> RealDirectory::lock() {
  auto locking =
      executor_.run(RunOn::kDiskThread, [directory = directory_] { return directory->lock(); });
  return locking.then([](Result<int> locked) -> Result<kj::Own<DirectoryLock>> {
    if (!locked) return fail(std::move(locked.error()));
    return kj::Own<DirectoryLock>(kj::heap<RealDirectoryLock>(*locked));
  });
}

kj::Promise<Result<std::uint64_t>> RealDirectory::free_bytes() {
  return executor_.run(RunOn::kDiskThread,
                       [directory = directory_] { return directory->free_bytes(); });
}

kj::Promise<std::optional<MountEntry>> RealDirectory::mount() {
  using Found = Result<std::optional<MountEntry>>;
  return executor_
      .run(RunOn::kDiskThread, [directory = directory_] { return Found(directory->mount()); })
      .then([](Found&& found) { return std::move(found).value_or(std::nullopt); });
}

}  // namespace varve
