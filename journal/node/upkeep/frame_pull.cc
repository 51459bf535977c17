#include "journal/node/upkeep/frame_pull.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <optional>

#include "base/result.h"
#include "journal/wire/frame_stream.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

using Refused = std::optional<StoreAnswer>;

// Appends under way. Frames are stored while the next ones arrive.
class Storing {
 public:
  explicit Storing(JournalCopy& copy) : copy_(copy) {}

  void add(AppendRequest request) {
    const std::uint64_t bytes = total_bytes(request.frames) + kSectorBytes;
    bytes_ += bytes;
    appends_.push_back({bytes, copy_.append(std::move(request))});
  }
  bool empty() const { return appends_.empty(); }
  // By the newest answer.
  LogPosition proven() const { return proven_; }

  // Takes answers until no more than `bytes` are under way, or one of them is not Stored.
  Task<Refused> when_at_most(std::uint64_t bytes) {
    while (bytes_ > bytes) {
      kj::Promise<StoreAnswer> first = kj::mv(appends_.front().answer);
      bytes_ -= appends_.front().bytes;
      appends_.pop_front();
      const StoreAnswer answer = co_await kj::mv(first);
      if (!std::holds_alternative<Stored>(answer)) co_return Refused(answer);
      proven_ = std::get<Stored>(answer).proven;
    }
    co_return Refused();
  }

 private:
  struct Append {
    std::uint64_t bytes;
    kj::Promise<StoreAnswer> answer;
  };

  JournalCopy& copy_;
  std::deque<Append> appends_;
  std::uint64_t bytes_ = 0;  // an append without frames counts too
  LogPosition proven_;
};

class Pull {
 public:
  struct Order {
    Epoch epoch;
    Uuid writer;
    wire::PullOrder pull;
    std::chrono::nanoseconds patience;
    std::uint64_t pending_bytes_max;
  };

  Pull(Seams seams, JournalCopy& copy, Order order, kj::Own<FrameStream> stream)
      : seams_(seams),
        copy_(copy),
        order_(std::move(order)),
        stream_(kj::mv(stream)),
        at_(stream_->position()),
        storing_(copy) {}

  Task<StoreAnswer> run() {
    while (at_.txid < order_.pull.to.txid) {
      const Refused refused = co_await take_more();
      if (refused) co_return *refused;
    }
    if (at_.digest != order_.pull.to.digest)
      co_return refusal(
          Error(ErrorCode::kDamaged,
                fmt::format("{} has another frame at txid {} than the one that was ordered",
                            order_.pull.source, order_.pull.to.txid.value)));
    if (storing_.empty()) storing_.add(request());
    const Refused refused = co_await storing_.when_at_most(0);
    co_return refused.value_or(Stored{storing_.proven()});
  }

 private:
  static StoreAnswer refusal(const Error& error) { return wire::Refusal::of(error); }
  // Not with its own code: kNotFound would tell the writer that the source has purged.
  static StoreAnswer refusal_by_file(const Error& error) {
    return refusal(Error(ErrorCode::kBusy, error.text()));
  }

  // An append of nothing, behind the frames that were taken.
  AppendRequest request() const {
    AppendRequest request;
    request.epoch = order_.epoch;
    request.writer = order_.writer;
    request.prev = at_;
    return request;
  }

  Task<Result<void>> receive() {
    while (arrived_.empty()) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await stream_->next());
      arrived_.assign(frames.begin(), frames.end());
    }
    co_return ok();
  }

  // The frames that have arrived, up to the end of their segment. Precondition: there is one.
  std::vector<FramePtr> take_arrived() {
    std::vector<FramePtr> frames;
    if (arrived_.front()->header().rolls()) ++copy_.counts().segments_pulled;
    do {
      at_ = arrived_.front()->header().position();
      frames.push_back(std::move(arrived_.front()));
      arrived_.pop_front();
      ++copy_.counts().frames_pulled;
    } while (!arrived_.empty() && !arrived_.front()->header().rolls());
    return frames;
  }

  Task<Refused> take_more() {
    const Result<void> received = co_await receive();
    if (!received) co_return Refused(refusal(received.error()));
    const FramePtr first = arrived_.front();
    const std::optional<SegmentInfo> whole = co_await whole_segment_from(first);
    const Refused refused = co_await storing_.when_at_most(whole ? 0 : order_.pending_bytes_max);
    if (refused) co_return refused;
    if (whole) {
      const auto segment = co_await copy_.intake().begin(first->header(), *whole);
      if (segment) co_return co_await take_segment(segment, whole->last);
    }
    AppendRequest append = request();
    append.frames = take_arrived();
    // These frames are from the source's log, so its knowledge of `committed` holds for them.
    append.committed = std::min(stream_->node_committed(), at_.txid);
    storing_.add(std::move(append));
    co_return Refused();
  }

  // The segment that this frame opens, when the source has finalized it and the pull brings all of
  // it. A source that does not list its segments is not asked again.
  Task<std::optional<SegmentInfo>> whole_segment_from(FramePtr frame) {
    std::optional<SegmentInfo> whole;
    if (!frame->header().rolls()) co_return whole;
    const TxId first = frame->header().first();
    if (listed_ && !finalized_from(first)) listed_ = co_await list_segments();
    whole = finalized_from(first);
    if (whole && whole->last > std::min(stream_->node_committed(), order_.pull.to.txid))
      whole.reset();
    co_return whole;
  }

  std::optional<SegmentInfo> finalized_from(TxId first) const {
    if (!listed_) return std::nullopt;
    for (const SegmentInfo& segment : *listed_)
      if (segment.name.first == first && segment.name.last && segment.last >= first) return segment;
    return std::nullopt;
  }

  Task<Result<std::vector<SegmentInfo>>> list_segments() {
    wire::Open open = wire::Open::of(copy_.identity());
    CO_ASSIGN_OR_RETURN(kj::Own<NodeConnection> connection,
                        co_await NodeConnection::open(seams_, order_.pull.source, std::move(open),
                                                      order_.patience));
    CO_ASSIGN_OR_RETURN(wire::Segments held, co_await connection->list_segments());
    co_return std::move(held.all);
  }

  // One part of the segment is written while the next one arrives.
  Task<Refused> take_segment(std::shared_ptr<PulledSegment> segment, TxId last) {
    AppendRequest append = request();
    append.frames = {arrived_.front()};
    append.committed = last;
    append.segment = segment;
    kj::Promise<Result<void>> writing = Result<void>();
    while (at_.txid < last) {
      const Result<void> received = co_await receive();
      if (!received) co_return Refused(refusal(received.error()));
      const Result<void> written = co_await kj::mv(writing);
      if (!written) co_return Refused(refusal_by_file(written.error()));
      if (copy_.objection(order_.epoch, order_.writer) || copy_.log() != segment->log) {
        storing_.add(request());  // the copy says why it takes nothing
        co_return co_await storing_.when_at_most(0);
      }
      writing = copy_.intake().add(segment, take_arrived(), order_.epoch);
    }
    const Result<void> written = co_await kj::mv(writing);
    if (!written) co_return Refused(refusal_by_file(written.error()));
    storing_.add(std::move(append));
    co_return Refused();
  }

  Seams seams_;
  JournalCopy& copy_;
  const Order order_;
  kj::Own<FrameStream> stream_;
  LogPosition at_;                           // of the last frame that was taken
  std::deque<FramePtr> arrived_;             // the frames behind it
  Result<std::vector<SegmentInfo>> listed_;  // by the source; empty before it is asked
  Storing storing_;
};

}  // namespace

Task<StoreAnswer> pull_frames(Seams seams, JournalCopy& copy, Epoch epoch, Uuid writer,
                              wire::PullOrder order, std::chrono::nanoseconds patience,
                              std::uint64_t pending_bytes_max) {
  std::vector<LogPosition> held = copy.state().branches;
  auto opened = co_await FrameStream::open(seams, order.source, copy.identity(), std::move(held),
                                           order.to, patience);
  if (!opened) co_return StoreAnswer(wire::Refusal::of(opened.error()));
  ++copy.counts().pulls;
  Pull pull(seams, copy, {epoch, writer, std::move(order), patience, pending_bytes_max},
            kj::mv(*opened));
  co_return co_await pull.run();
}

}  // namespace varve
