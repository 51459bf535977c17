#include "journal/backup/restore/repair_work.h"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "base/text/wall_time.h"
#include "editlog/format/segment_names.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/segment/segment_output.h"
#include "editlog/verify/recovery_record.h"
#include "fsimage/image_names.h"
#include "journal/backup/copy/image_transfer.h"
#include "journal/backup/restore/file_swap.h"
#include "journal/backup/restore/repair_plan.h"
#include "journal/inode_record.h"
#include "journal/recovery_writer.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_epochs.h"
#include "journal/stored/stored_objects.h"
#include "store/directory_store.h"

namespace varve {
namespace {

// Turns the frames of a plan's chain into those of the log that is written. No I/O.
//
// In a new lineage a frame keeps its txids, epoch, time and transactions. It gets the new identity,
// and so a new digest. Each configuration names only the founder.
class LogRewrite {
 public:
  // `wall_us` is the time of the frames that the recovery adds at the end.
  LogRewrite(const ControlFacts& facts, const RepairPlan& plan, std::uint64_t wall_us);

  const LogPosition& end() const { return end_; }

  // The next frame of the chain.
  FramePtr carry(const FramePtr& frame);
  // The next placeholders for the hole before this frame; none when the hole is filled. The first
  // one of a hole opens a segment. Each other one is a Skip record that names itself.
  std::vector<FramePtr> fill_before(const FrameHeader& next);
  // The last frames: they begin the plan's epoch.
  std::vector<FramePtr> begin_epoch(const std::string& host);

  // Of one of the plan's images. Precondition: the rewrite has passed it.
  ImagePoint moved(ImagePoint point) const;

 private:
  FramePtr seal(FrameBuilder builder, FrameSeal like);
  FramePtr seal_record(const std::string& record, const FrameSeal& like);
  FramePtr open_segment(FrameSeal like);

  const ControlFacts& facts_;
  const RepairPlan& plan_;
  std::uint64_t wall_us_;
  LogPosition end_;
  Configuration configuration_;  // as of end_
  bool in_hole_ = false;
  std::map<TxId, LogPosition> images_;
};

constexpr std::size_t kPlaceholdersAtOnce = 256;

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
  for (TransactionCursor c = frame->transactions(); c.next();) builder.add_from(c);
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
      encode(EpochStart{plan_.slots.promised_to,
                        fmt::format("{}{}", kRecoveryWriterPrefix, plan_.number), host}),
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

// Of the frames that begin the new epoch.
std::uint64_t time_of_new_epoch(const RepairPlan& plan, Clock& clock) {
  if (!plan.repeatable) return clock.wall_us();
  return plan.chain.pieces.empty() ? 0 : plan.chain.pieces.back().run->wall_us_max;
}

class RepairWork {
 public:
  RepairWork(WorkContext& context, const Inventory& all, const RepairPlan& plan)
      : context_(context),
        seams_(context.seams()),
        all_(all),
        plan_(plan),
        log_folder_(plan.target.shared ? plan.target.log_of(plan.slots.promised)
                                       : plan.target.home),
        swap_(seams_.disk, plan.target, plan.number),
        rewrite_(all.facts, plan, time_of_new_epoch(plan, seams_.clock)) {}

  Task<Result<void>> run(const RecoveryRecord& record, const DroppedPrinter& print_dropped) {
    for (const ChainPiece& piece : plan_.chain.pieces) CO_TRY(co_await write_piece(piece));
    const std::string host = plan_.repeatable ? "" : record.by;
    if (plan_.takes_epoch) CO_TRY(co_await write_frames(rewrite_.begin_epoch(host)));
    CO_TRY(co_await close_segment(Newest::kYes));
    for (const FoundImage* image : plan_.images) CO_TRY(co_await write_image(*image));
    if (plan_.lost_upto) CO_TRY(co_await write_dropped(print_dropped));
    const auto texts = small_files(record);
    for (const auto& text : texts) CO_TRY(co_await swap_.stage_text(text.first, text.second));
    for (const FilePath& file : plan_.aside) swap_.set_aside(file);
    CO_ASSIGN_OR_RETURN(const auto epochs,
                        co_await names_in_folder(seams_.disk, plan_.target.epochs()));
    for (const std::string& name : epochs)
      if (parse_epoch_name(name) > plan_.slots.promised)
        co_return fail(ErrorCode::kFenced, plan_.target.home +
                                               ": a program has taken an epoch meanwhile; stop all "
                                               "of them, and run the command again");
    CO_TRY(co_await keep_originals_original());
    co_return co_await swap_.commit();
  }

 private:
  enum class Newest : bool { kNo, kYes };

  // The repair replaces `slots`, so the node would take its files for a copy, and wait for all other
  // nodes (R142). Files without a record count as originals. A real copy keeps its record.
  Task<Result<void>> keep_originals_original() {
    const std::string& home = plan_.target.home;
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(seams_.disk, home));
    if (std::ranges::count(names, kInodesFile) == 0) co_return ok();
    // Only the sole member of a quorum is repaired without its slots, and it waits for nobody.
    if (all_.slots() != nullptr) {
      CO_ASSIGN_OR_RETURN(const bool is_copy,
                          co_await are_files_copied(seams_.disk, home, all_.slots()->disk_id));
      if (is_copy) co_return ok();
    }
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(home));
    CO_TRY(co_await folder->remove(std::string(kInodesFile)));
    co_return co_await folder->sync();
  }

  // Precondition: the frames chain, and only the first one may open a segment.
  Task<Result<void>> write_frames(std::vector<FramePtr> frames) {
    const FrameHeader& first = frames.front()->header();
    if (first.rolls()) {
      CO_TRY(co_await close_segment(Newest::kNo));
      const FilePath path{log_folder_, in_progress_name(first.first())};
      CO_ASSIGN_OR_RETURN(auto file, co_await swap_.stage(path));
      segment_ = kj::heap<SegmentOutput>(kj::mv(file), first);
    }
    CHECK(segment_.get() != nullptr, first.first_txid);
    co_return co_await segment_->append(std::move(frames));
  }

  // The newest segment stays in progress, and so does one that ends above what is committed.
  Task<Result<void>> close_segment(Newest newest) {
    if (segment_.get() == nullptr) co_return ok();
    kj::Own<SegmentOutput> segment = kj::mv(segment_);
    const SegmentContents& contents = segment->contents();
    if (newest == Newest::kNo && contents.last().txid <= plan_.committed)
      swap_.rename_last(segment->name());
    else
      segment->keep_in_progress(
          make_preallocation_record(contents.header().namespace_id, seams_.random.uuid().low,
                                    segment_file_bytes(contents.frame_bytes())));
    co_return co_await segment->finish();
  }

  Task<Result<void>> write_piece(ChainPiece piece) {
    if (plan_.kept.contains(piece.run)) co_return co_await close_segment(Newest::kNo);
    for (RunReader reader(seams_.disk, *piece.run, piece.last); !reader.done();) {
      CO_ASSIGN_OR_RETURN(auto frames, co_await reader.next());
      while (true) {
        auto placeholders = rewrite_.fill_before(frames.front()->header());
        if (placeholders.empty()) break;
        CO_TRY(co_await write_frames(std::move(placeholders)));
      }
      for (FramePtr& frame : frames) frame = rewrite_.carry(frame);
      CO_TRY(co_await write_frames(std::move(frames)));
      context_.reached(rewrite_.end().txid, plan_.chain.end.txid);
    }
    co_return ok();
  }

  Task<Result<void>> write_image(const FoundImage& image) {
    const ImagePoint point = rewrite_.moved(*image.point);
    const FilePath path{plan_.target.images, image_name(point.position.txid)};
    context_.progress("writing " + path.text());
    CO_ASSIGN_OR_RETURN(auto file, co_await swap_.stage(path));
    CO_TRY(co_await copy_image(seams_.disk, image, point, *file));
    const FilePath staged = swap_.last_staged();
    CO_ASSIGN_OR_RETURN(const FoundImage written,
                        co_await examine_image(context_, staged, lineage_of(point)));
    if (!written.point) co_return fail(ErrorCode::kDamaged, written.defect);
    if (plan_.target.shared && plan_.founder) CO_TRY(co_await share_image(staged));
    co_return ok();
  }

  // No other replica has an image of the new journal (B13). The parts count for nothing until the
  // swap puts their head in place.
  Task<Result<void>> share_image(FilePath path) {
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open_to_read(seams_.disk, path));
    SourceImage image{.file = file.get()};
    CO_ASSIGN_OR_RETURN(image.reader, co_await ImageReader::open(kj::mv(file)));
    CO_ASSIGN_OR_RETURN(auto home, co_await seams_.disk.open_directory(plan_.target.home));
    CO_ASSIGN_OR_RETURN(const std::uint64_t room, co_await home->free_bytes());
    // A recovery must not stop here, because it may be the only way to the state. A restore can
    // take another target, so it tries, and fails if the image does not fit.
    const bool is_recovery = plan_.target.home == all_.folders.home;
    if (is_recovery && room < 2 * image.reader->file_bytes()) {
      context_.note(
          fmt::format("{} has too little space for the image: copy it from {} to each "
                      "replica",
                      plan_.target.home, path.folder));
      co_return ok();
    }
    const std::string store = shared_store_path(plan_.target.home, plan_.slots.lineage);
    StoredObjects objects(seams_, directory_store(seams_, store), std::chrono::seconds(10));
    const LogPosition position = image.position();
    const ImagePieces pieces = image.pieces();
    CO_ASSIGN_OR_RETURN(ObjectHead head,
                        co_await objects.put_parts(kStoredImagesFolder, position.txid,
                                                   image.reader->trailer().self, pieces));
    head.last.position = position;
    const FilePath shared{object_in(store, kStoredImagesFolder), image_name(position.txid)};
    co_return co_await swap_.stage_text(shared, encode(head));
  }

  Task<Result<void>> write_dropped(const DroppedPrinter& print_dropped) {
    const FilePath path{plan_.target.home, dropped_file_name(plan_.number)};
    CO_ASSIGN_OR_RETURN(auto file, co_await swap_.stage(path));
    std::uint64_t offset = 0;
    const DroppedLines append = [&](const std::string& lines) {
      return file->write(std::exchange(offset, offset + lines.size()), {as_bytes(lines)})
          .then([](Result<void>&& written) { return written.transform([] { return true; }); });
    };
    CO_TRY(co_await print_dropped(append));
    co_return co_await file->sync();
  }

  std::vector<std::pair<FilePath, std::string>> small_files(const RecoveryRecord& record) const {
    const JournalFolders& target = plan_.target;
    SlotState slots = plan_.slots;
    slots.mark = plan_.takes_epoch ? rewrite_.end() : plan_.chain.end;
    // The end of a file that stays may stand in the page cache only: its mark must not rise.
    if (!plan_.chain.pieces.empty() && plan_.kept.contains(plan_.chain.pieces.back().run))
      slots.mark = all_.slots() != nullptr && plan_.chain.holds(all_.slots()->mark)
                       ? all_.slots()->mark
                       : slots.start.position;
    const std::string version = encode_version(version_of(slots));
    std::vector<std::pair<FilePath, std::string>> files = {
        {{target.home, recovery_record_name(record.number)}, encode_recovery_record(record)},
        {{log_folder_, std::string(kVersionFile)}, version},
        {{log_folder_, std::string(kSlotsFile)}, encode_slot(slots, 1) + encode_slot(slots, 1)}};
    if (!target.shared) return files;
    const std::string slot = encode_epoch_slot({.namespace_id = slots.namespace_id,
                                                .lineage = slots.lineage,
                                                .epoch = slots.promised,
                                                .writer = slots.promised_to,
                                                .base = slots.start.position,
                                                .start = slots.start.position,
                                                .committed = slots.mark},
                                               1);
    const std::string between(kEpochSlotDistance - slot.size(), '\0');
    files.push_back({{target.epochs(), epoch_name(slots.promised)}, slot + between + slot});
    files.push_back({{target.home, std::string(kVersionFile)}, version});
    return files;
  }

  WorkContext& context_;
  Seams seams_;
  const Inventory& all_;
  const RepairPlan& plan_;
  std::string log_folder_;
  FileSwap swap_;
  LogRewrite rewrite_;
  kj::Own<SegmentOutput> segment_;  // null: none is open
};

}  // namespace

Task<Result<void>> carry_out(WorkContext& context, const Inventory& all, const RepairPlan& plan,
                             std::string by, std::vector<std::string> lines,
                             DroppedPrinter print_dropped) {
  CHECK(print_dropped || !plan.lost_upto);
  const RecoveryRecord record{plan.number, to_utc(context.seams().clock.wall_us()), std::move(by),
                              std::move(lines)};
  RepairWork work(context, all, plan);
  co_return co_await work.run(record, print_dropped);
}

}  // namespace varve
