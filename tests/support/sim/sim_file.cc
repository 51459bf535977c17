#include "tests/support/sim/sim_file.h"

#include <algorithm>

#include "base/check.h"
#include "base/os_error.h"
#include "base/result.h"

namespace varve {

namespace {

std::uint64_t total_bytes(const std::vector<Bytes>& pieces) {
  std::uint64_t total = 0;
  for (Bytes piece : pieces) total += piece.size();
  return total;
}

std::vector<Bytes> first_bytes(const std::vector<Bytes>& pieces, std::uint64_t bytes) {
  std::vector<Bytes> first;
  for (Bytes piece : pieces) {
    first.push_back(piece.first(std::min<std::uint64_t>(piece.size(), bytes)));
    bytes -= first.back().size();
  }
  return first;
}

}  // namespace

SimFile::SimFile(SimDisk& disk, const std::string& directory, const std::string& name,
                 std::shared_ptr<OpenNames> open_names, SimInodeNumber inode, OpenMode mode)
    : disk_(disk),
      directory_(directory),
      path_(directory + "/" + name),
      open_names_(std::move(open_names)),
      name_(mode.write ? open_names_->enter(name) : nullptr),
      inode_(inode),
      mode_(mode),
      generation_(disk.generation_) {}

SimDisk::Verdict SimFile::begin(const SimOperation& operation) {
  SimDisk::Verdict verdict = disk_.begin(operation, generation_);
  if (!verdict.never && verdict.error == 0 && is_stale()) verdict.error = ESTALE;
  return verdict;
}

// A client of NFS keeps an open file that it has removed itself.
bool SimFile::is_stale() const {
  if (!disk_.is_nfs() || (name_ && open_names_->name_of(name_).empty())) return false;
  return std::ranges::none_of(disk_.state_.names(directory_)->seen(),
                              [this](const auto& entry) { return entry.second == inode_; });
}

Error SimFile::error(const SimDisk::Verdict& verdict, const SimOperation& operation) const {
  if (operation.changes_disk())
    return os_error_of_write(verdict.error, operation.describe(), path_);
  return os_error(verdict.error, operation.describe());
}

Result<void> SimFile::verify_place() {
  const std::string name = name_ ? open_names_->name_of(name_) : std::string();
  if (name.empty() || disk_.state_.names(directory_)->find(name) == inode_) return ok();
  return fail(path_lost(directory_ + "/" + name));
}

void SimFile::check_writable() const {
  CHECK(mode_.write, path_);
}

void SimFile::check_alignment(std::uint64_t offset, const std::vector<Bytes>& pieces) const {
  if (!mode_.direct) return;
  CHECK(offset % kSectorBytes == 0, path_, offset);
  for (Bytes piece : pieces)
    CHECK(piece.size() % kSectorBytes == 0 &&
              reinterpret_cast<std::uintptr_t>(piece.data()) % kSectorBytes == 0,
          path_, offset, piece.size());
}

kj::Promise<Result<std::size_t>> SimFile::read(std::uint64_t offset, MutableBytes out) {
  SimOperation operation{.op = SimOp::kRead, .path = path_, .offset = offset, .bytes = out.size()};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0)
    return disk_.complete<std::size_t>(verdict, fail(error(verdict, operation)));
  return disk_.complete<std::size_t>(verdict, inode().seen().read(offset, out));
}

void SimFile::put(SimDisk::Verdict& verdict, std::uint64_t offset,
                  const std::vector<Bytes>& pieces) {
  if (verdict.error == EROFS || verdict.error == EINVAL) return;
  std::uint64_t bytes = total_bytes(pieces);
  std::uint64_t fitting = verdict.error == 0 ? bytes : std::min(bytes, verdict.bytes_done);
  std::uint64_t space_end = inode().reserved_bytes() + round_down(disk_.free_bytes(), kPageBytes);
  if (offset + fitting > space_end) {
    fitting = space_end > offset ? space_end - offset : 0;
    verdict.error = ENOSPC;
  }
  inode().write(offset, first_bytes(pieces, fitting), disk_.state_.next_unit());
}

kj::Promise<Result<void>> SimFile::write(std::uint64_t offset, std::vector<Bytes> pieces, RunOn) {
  check_writable();
  SimOperation operation{
      .op = SimOp::kWrite, .path = path_, .offset = offset, .bytes = total_bytes(pieces)};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  put(verdict, offset, pieces);
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<Result<void>> SimFile::write_durably(std::uint64_t offset, std::vector<Bytes> pieces,
                                                 RunOn where) {
  check_alignment(offset, pieces);
  std::uint64_t first_unit = disk_.state_.next_unit();
  kj::Promise<Result<void>> written = write(offset, std::move(pieces), where);
  kj::Promise<Result<void>> synced =
      sync_after(kj::mv(written), first_unit, disk_.state_.next_unit());
  if (where != RunOn::kInline || !disk_.latency_.inline_blocks || !disk_.blocking_) return synced;
  disk_.blocking_(true);
  return synced.attach(kj::defer([&disk = disk_] { disk.blocking_(false); }));
}

// The same two operations, in no time. A plain call cannot hang. So after a crash it declines, and
// the caller hangs in write_durably().
std::optional<Result<void>> SimFile::write_durably_now(std::uint64_t offset,
                                                       const std::vector<Bytes>& pieces) {
  check_writable();
  check_alignment(offset, pieces);
  if (!disk_.takes_plain_call()) return std::nullopt;
  const std::uint64_t from = disk_.state_.next_unit();
  const SimOperation write{
      .op = SimOp::kWrite, .path = path_, .offset = offset, .bytes = total_bytes(pieces)};
  SimDisk::Verdict verdict = begin(write);
  if (verdict.never) return std::nullopt;
  put(verdict, offset, pieces);
  if (verdict.error != 0) return Result<void>(fail(error(verdict, write)));
  const std::uint64_t upto = disk_.state_.next_unit();
  const SimOperation sync{.op = SimOp::kSync, .path = path_};
  verdict = begin(sync);
  if (verdict.never) return std::nullopt;
  if (verdict.error != 0) {
    inode().fail_sync(upto);
    return Result<void>(fail(error(verdict, sync)));
  }
  if (!disk_.sync_is_noop_) inode().sync_only(from, upto);
  return verify_place();
}

Task<Result<void>> SimFile::sync_after(kj::Promise<Result<void>> written, std::uint64_t from,
                                       std::uint64_t upto) {
  CO_TRY(co_await kj::mv(written));
  co_return co_await sync_range(from, upto);
}

kj::Promise<Result<void>> SimFile::sync() {
  return sync_range(0, disk_.state_.next_unit());
}

kj::Promise<Result<void>> SimFile::sync_range(std::uint64_t from, std::uint64_t upto) {
  SimOperation operation{.op = SimOp::kSync, .path = path_};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0) {
    inode().fail_sync(upto);
    return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  }
  if (Result<void> found = verify_place(); !found)
    return disk_.complete<void>(verdict, std::move(found));
  return disk_.complete_with(verdict, [&disk = disk_, number = inode_, from, upto] {
    if (disk.sync_is_noop_) return;
    SimInode& inode = disk.state_.inode(number);
    if (from == 0)
      inode.sync(upto);
    else
      inode.sync_only(from, upto);
  });
}

kj::Promise<Result<void>> SimFile::truncate(std::uint64_t size) {
  check_writable();
  SimOperation operation{.op = SimOp::kTruncate, .path = path_, .bytes = size};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  inode().truncate(size, disk_.state_.next_unit());
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<Result<void>> SimFile::preallocate(std::uint64_t size) {
  check_writable();
  SimOperation operation{.op = SimOp::kPreallocate, .path = path_, .bytes = size};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error == 0 &&
      size > inode().reserved_bytes() + round_down(disk_.free_bytes(), kPageBytes))
    verdict.error = ENOSPC;
  if (verdict.error != 0) return disk_.complete<void>(verdict, fail(error(verdict, operation)));
  inode().preallocate(size, disk_.state_.next_unit());
  return disk_.complete<void>(verdict, ok());
}

kj::Promise<Result<std::uint64_t>> SimFile::size() {
  SimOperation operation{.op = SimOp::kSize, .path = path_};
  SimDisk::Verdict verdict = begin(operation);
  if (verdict.never) return kj::NEVER_DONE;
  if (verdict.error != 0)
    return disk_.complete<std::uint64_t>(verdict, fail(error(verdict, operation)));
  return disk_.complete<std::uint64_t>(verdict, inode().seen().size());
}

// Each half of the file is one extent. Their places on the device differ from file to file.
kj::Promise<std::vector<Extent>> SimFile::extents() {
  const std::uint64_t half = round_down(inode().seen().size() / 2, kPageBytes);
  return std::vector<Extent>{{0, inode_ * kPageBytes}, {half, half + 3 * inode_ * kPageBytes}};
}

}  // namespace varve
