#include "journal/node/disk_probe.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr const char* kDiskProbeFile = ".probe";  // cannot collide with a journal's name

}  // namespace

void DiskProbe::measure() {
  if (!is_stopped_ && !std::exchange(is_running_, true)) tasks_.add(run());
}

void DiskProbe::write(std::chrono::nanoseconds pause) {
  // After a failure, probe at least every kPause, so that even a caller with a long pause soon sees
  // that the disk works again.
  if (!problem_.empty()) pause = std::min<std::chrono::nanoseconds>(pause, kPause);
  if (clock_.now() - written_at_ < pause) return;
  written_at_ = clock_.now();
  write_is_due_ = true;
  measure();
}

kj::Promise<void> DiskProbe::when_done(std::chrono::nanoseconds timeout) {
  if (!is_running_) return kj::READY_NOW;
  return done_.wait().exclusiveJoin(clock_.after(timeout));
}

void DiskProbe::stop() {
  is_stopped_ = true;
  tasks_.clear();
  is_running_ = false;
  done_.raise();
}

Task<void> DiskProbe::run() {
  do {
    const Result<std::uint64_t> free = co_await root_.free_bytes();
    free_bytes_ = free.value_or(0);
    if (!std::exchange(write_is_due_, false)) break;
    const Result<void> written = co_await write_file();
    problem_ = written ? "" : written.error().text();
  } while (write_is_due_);
  is_running_ = false;
  done_.raise();
}

Task<Result<void>> DiskProbe::write_file() {
  const OpenMode mode{.write = true};
  Result<kj::Own<File>> file = co_await root_.create(kDiskProbeFile, mode);
  if (!file && file.error().code() == ErrorCode::kExists) {
    Result<kj::Own<File>> left = co_await root_.open(kDiskProbeFile, mode);
    file = kj::mv(left);
  }
  if (!file) co_return fail(file.error());
  const std::string sector(kSectorBytes, '\n');
  std::vector<Bytes> pieces(1, as_bytes(sector));
  const Result<void> written = co_await (*file)->write_durably(0, std::move(pieces));
  *file = nullptr;
  const Result<void> removed = co_await root_.remove(kDiskProbeFile);
  co_return written ? removed : written;
}

}  // namespace varve
