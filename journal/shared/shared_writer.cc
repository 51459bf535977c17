#include "journal/shared/shared_writer.h"

#include "base/open_names.h"
#include "base/result.h"

namespace varve {

kj::Promise<Result<FramePtr>> SharedWriter::append(FrameBuilder&& transactions, RunOn where) {
  if (reign_->over()) return Result<FramePtr>(fail(*reign_->over()));
  return writer_.append(kj::mv(transactions), where);
}

kj::Promise<Result<FramePtr>> SharedWriter::append_control(FrameKind kind, std::string body) {
  if (reign_->over()) return Result<FramePtr>(fail(*reign_->over()));
  return writer_.append_control(kind, std::move(body));
}

kj::Promise<Result<void>> SharedWriter::close() {
  reign_->end_hold();
  return writer_.close().then([this](Result<void>&& closed) -> kj::Promise<Result<void>> {
    // A successor may have removed the files.
    if (!closed && is_path_lost(closed.error()))
      return reign_->may_commit().then(
          [closed](Result<void>&& alone) { return alone ? closed : kj::mv(alone); });
    if (!closed) return Result<void>(kj::mv(closed));
    return reign_->announce();
  });
}

Task<Result<void>> SharedWriter::begin(std::string epoch_start) {
  auto started = co_await writer_.append_control(FrameKind::kEpochStart, std::move(epoch_start));
  // Only the EpochStart is lost: the reason why the reign is over says more than an unknown
  // outcome.
  if (!started && reign_->over()) co_return fail(*reign_->over());
  if (!started) co_return fail(started.error());
  co_return co_await reign_->announce();
}

}  // namespace varve
