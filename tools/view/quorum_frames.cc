#include "tools/view/quorum_frames.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "journal/wire/frame_stream.h"

namespace varve {

namespace {

class QuorumFrames final : public FrameReader {
 public:
  QuorumFrames(Seams seams, QuorumPlace place, TxId first)
      : seams_(seams), place_(std::move(place)), first_(first), at_(place_.start()) {}
  ~QuorumFrames() noexcept(false) override {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> frames;
    std::vector<std::string> refusals;
    while (frames.empty() && at_.txid < place_.committed().txid) {
      const bool was_open = stream_.get() != nullptr;
      const Result<void> taken = co_await take(place_.copies[copy_], frames);
      if (taken) {
        refusals.clear();
        continue;
      }
      stream_ = nullptr;
      // A node drops a reader that pauses, as for a pager. Then it is asked again.
      if (was_open && taken.error().code() != ErrorCode::kDamaged) continue;
      refusals.push_back(taken.error().text());
      if (refusals.size() == place_.copies.size())
        co_return fail(taken.error().code(),
                       fmt::format("reading {} behind txid {}: {}", place_.address, at_.txid.value,
                                   fmt::join(refusals, "; ")));
      copy_ = (copy_ + 1) % place_.copies.size();
    }
    co_return frames;
  }

  Task<Result<void>> take(const QuorumPlace::Copy& copy, std::vector<FrameView>& frames) {
    if (stream_.get() == nullptr) {
      const std::vector<LogPosition> after(1, at_);
      const LogPosition only_committed;
      CO_ASSIGN_OR_RETURN(stream_,
                          co_await FrameStream::open(seams_, copy.node, place_.journal, after,
                                                     only_committed, QuorumPlace::kPatience));
    }
    CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> sent, co_await stream_->next());
    if (sent.empty()) co_return fail(ErrorCode::kIo, copy.node + " has no more frames");
    const TxId end = place_.committed().txid;
    for (const FramePtr& frame : sent) {
      if (frame->header().first() >= first_ && frame->header().last() <= end)
        frames.push_back({&frame->header(), frame->body(), frame});
    }
    at_ = stream_->position();
    co_return ok();
  }

  Seams seams_;
  const QuorumPlace place_;
  const TxId first_;
  LogPosition at_;
  std::size_t copy_ = 0;
  kj::Own<FrameStream> stream_;
};

}  // namespace

kj::Own<FrameReader> read_quorum(Seams seams, QuorumPlace place, TxId first) {
  return kj::heap<QuorumFrames>(seams, std::move(place), first);
}

}  // namespace varve
