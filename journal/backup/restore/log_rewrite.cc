#include "journal/backup/restore/log_rewrite.h"

#include <fmt/format.h>
#include <utility>

namespace varve {
namespace {

constexpr std::size_t kPlaceholdersAtOnce = 256;

}  // namespace

LogRewrite::LogRewrite(const ControlFacts& facts, const RepairPlan& plan, std::uint64_t wall_us)
    : facts_(facts),
      plan_(plan),
      wall_us_(wall_us),
      end_(plan.slots.start.position),
      configuration_(decode_configuration(as_bytes(plan.slots.start.configuration))
                         .value_or(Configuration())) {
  for (const FoundImage* image : plan.images) images_[image->point->position.txid] = end_;
}

FramePtr LogRewrite::carry(const FramePtr& frame) {
  const FrameHeader& header = frame->header();
  in_hole_ = false;
  if (!plan_.founder) {
    end_ = header.position();
    return frame;
  }
  const FrameSeal like{.kind = header.frame_kind(),
                       .epoch = {header.epoch},
                       .committed = {header.committed},
                       .wall_us = header.wall_us};
  if (like.kind == FrameKind::kSegmentStart) {
    SegmentStart start =
        decode_segment_start(as_bytes(control_record(*frame))).value_or(SegmentStart());
    configuration_ = start.configuration = plan_.adapted(start.configuration);
    return seal_record(encode(start), like);
  }
  if (like.kind == FrameKind::kConfiguration) {
    configuration_ = plan_.adapted(
        decode_configuration(as_bytes(control_record(*frame))).value_or(configuration_));
    return seal_record(encode(configuration_), like);
  }
  FrameBuilder builder(header.body_bytes);
  for (TransactionCursor c = frame->transactions(); c.next();)
    builder.add(c.bytes(), c.id() ? &*c.id() : nullptr);
  return seal(std::move(builder), like);
}

std::vector<FramePtr> LogRewrite::fill_before(const FrameHeader& next) {
  std::vector<FramePtr> frames;
  const FrameSeal like{.kind = FrameKind::kSkip,
                       .epoch = {next.epoch},
                       .committed = end_.txid,
                       .wall_us = next.wall_us};
  while (plan_.founder && end_.txid.next() < next.first() && frames.size() < kPlaceholdersAtOnce) {
    const Skip lost{end_.txid.next(), fmt::format("lost; see recovery {}", plan_.number)};
    frames.push_back(std::exchange(in_hole_, true) ? seal_record(encode(lost), like)
                                                   : open_segment(like));
  }
  return frames;
}

std::vector<FramePtr> LogRewrite::begin_epoch(const std::string& host) {
  std::vector<FramePtr> frames;
  const FrameSeal like{.kind = FrameKind::kEpochStart,
                       .epoch = plan_.slots.promised,
                       .committed = end_.txid,
                       .wall_us = wall_us_};
  frames.push_back(open_segment(like));
  frames.push_back(seal_record(
      encode(EpochStart{plan_.slots.promised_to, fmt::format("recovery {}", plan_.number), host}),
      like));
  return frames;
}

ImagePoint LogRewrite::moved(ImagePoint point) const {
  if (!plan_.founder) return point;
  point.namespace_id = plan_.slots.namespace_id;
  point.lineage = plan_.slots.lineage;
  point.position = images_.at(point.position.txid);
  point.configuration = plan_.adapted(point.configuration);
  return point;
}

FramePtr LogRewrite::seal(FrameBuilder builder, FrameSeal like) {
  like.roll = like.kind == FrameKind::kSegmentStart;
  like.first = end_.txid.next();
  like.previous = end_.digest;
  like.namespace_id = plan_.slots.namespace_id;
  like.lineage = plan_.slots.lineage;
  FramePtr frame = std::move(builder).seal(like);
  end_ = frame->header().position();
  if (images_.contains(end_.txid)) images_[end_.txid] = end_;
  return frame;
}

FramePtr LogRewrite::seal_record(const std::string& record, const FrameSeal& like) {
  FrameBuilder builder(transaction_space(record.size()));
  builder.add(as_bytes(record));
  return seal(std::move(builder), like);
}

FramePtr LogRewrite::open_segment(FrameSeal like) {
  SegmentStart start = facts_.schema_at(end_.txid.next());
  start.configuration = configuration_;
  like.kind = FrameKind::kSegmentStart;
  return seal_record(encode(start), like);
}

}  // namespace varve
