#include "journal/backup/restore/small_files.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/result.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/version_file.h"
#include "editlog/verify/segment_sweep.h"
#include "fsimage/image_format.h"
#include "fsimage/image_names.h"
#include "journal/shared/shared_epochs.h"

namespace varve {
namespace {

class SmallFileTally {
 public:
  explicit SmallFileTally(const JournalFolders& folders) : folders_(folders) {}

  static bool wants(const std::string& name) {
    return name == kVersionFile || name == kSlotsFile || parse_epoch_name(name) ||
           parse_segment_name(name) || parse_image_name(name);
  }

  Result<void> add(const FilePath& path, std::string front) {
    if (path.name == kVersionFile && path.folder == folders_.home) {
      const auto version = decode_version(front, path.text());
      if (!version && !blames_the_file(version.error())) return fail(version.error());
      if (version) version_ = *version;
      if (version) votes_.push_back(lineage_of(*version));
    }
    front.resize(kSlotsFileBytes);
    const Bytes bytes = as_bytes(front);
    if (path.name == kSlotsFile) return add_slots(path, bytes);
    if (const auto epoch = parse_epoch_name(path.name)) add_epoch(*epoch, bytes);
    if (parse_segment_name(path.name)) vote(load_as<SegmentHeader>(bytes));
    if (parse_image_name(path.name)) vote(load_as<ImageHeader>(bytes));
    return ok();
  }

  SmallFiles finish() {
    found_.id = identity();
    std::erase_if(found_.slots, [&](const auto& in) { return lineage_of(in.second) != found_.id; });
    if (version_ && lineage_of(*version_) == found_.id) found_.disk = version_->disk_id;
    // The slots of another node hold that node's promise.
    if (const auto own = found_.slots.find(folders_.home); own != found_.slots.end())
      if (!found_.disk.is_nil() && own->second.disk_id != found_.disk) found_.slots.erase(own);
    for (const auto& [folder, slots] : found_.slots) {
      found_.marks.push_back(slots.cut.value_or(slots.mark));
      found_.highest_epoch = std::max(found_.highest_epoch, slots.promised);
      if (folders_.shared) continue;
      found_.disk = slots.disk_id;
      found_.start = slots.start.position;
    }
    for (const SharedEpochRecord& record : records_) {
      if (lineage_of(record) != found_.id || !record.active()) continue;
      found_.marks.push_back(record.committed);
      const auto slots = found_.slots.find(folders_.log_of(record.epoch));
      const bool own_log = !record.has_older_segments() && slots != found_.slots.end();
      found_.start = own_log ? slots->second.start.position : record.start;
    }
    return found_;
  }

 private:
  template <typename Header>
  void vote(const Header& header) {
    if (header.self == header.compute_self()) votes_.push_back(lineage_of(header));
  }

  Result<void> add_slots(const FilePath& path, Bytes bytes) {
    std::uint64_t sequence = 0;
    for (const Bytes one : {bytes.first(kSlotBytes), bytes.subspan(kSlotBytes)}) {
      const auto slot = decode_slot(one);
      if (!slot && !blames_the_file(slot.error())) return fail(slot.error().within(path.text()));
      if (!slot || slot->sequence <= sequence) continue;
      sequence = slot->sequence;
      found_.slots[path.folder] = slot->state;
    }
    if (sequence > 0) votes_.push_back(lineage_of(found_.slots[path.folder]));
    return ok();
  }

  void add_epoch(Epoch epoch, Bytes bytes) {
    found_.highest_epoch = std::max(found_.highest_epoch, epoch);
    // The first slot is written first, so it is never the older one.
    auto slot = decode_epoch_slot(bytes.first(kEpochSlotBytes));
    if (!slot) slot = decode_epoch_slot(bytes.subspan(kEpochSlotDistance, kEpochSlotBytes));
    if (slot) records_.push_back(slot->record);
  }

  // In a vote the most frequent namespace wins, with its newest lineage.
  std::optional<LineageId> identity() const {
    for (const auto& [folder, slots] : found_.slots)
      if (version_ && lineage_of(*version_) == lineage_of(slots)) return lineage_of(slots);
    if (votes_.empty()) return std::nullopt;
    return std::ranges::max(votes_, {}, [this](const LineageId& id) {
      return std::pair(std::ranges::count(votes_, id.namespace_id, &LineageId::namespace_id),
                       id.lineage);
    });
  }

  const JournalFolders& folders_;
  std::optional<VersionFile> version_;
  std::vector<SharedEpochRecord> records_;  // oldest first
  std::vector<LineageId> votes_;
  SmallFiles found_;
};

}  // namespace

Task<Result<SmallFiles>> read_small_files(Disk& disk, const JournalFolders& folders) {
  std::set<std::string> all(folders.logs.begin(), folders.logs.end());
  all.insert(folders.home);
  all.insert(folders.images);
  all.insert(folders.epochs());
  SmallFileTally tally(folders);
  for (const std::string& folder : all) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
    for (const std::string& name : names) {
      if (!SmallFileTally::wants(name)) continue;
      const FilePath path{folder, name};
      CO_ASSIGN_OR_RETURN(std::string front, co_await read_front(disk, path, kSlotsFileBytes));
      CO_TRY(tally.add(path, std::move(front)));
    }
  }
  co_return tally.finish();
}

Task<Result<std::string>> read_front(Disk& disk, FilePath path, std::uint64_t bytes_max) {
  auto file = co_await open_to_read(disk, path);
  if (!file && file.error().code() == ErrorCode::kNotFound) co_return std::string();
  if (!file) co_return fail(file.error());
  CO_ASSIGN_OR_RETURN(const std::uint64_t size, co_await (*file)->size());
  std::string front(std::min(size, bytes_max), '\0');
  CO_TRY(co_await read_around_errors(**file, 0, std::as_writable_bytes(std::span(front))));
  co_return front;
}

}  // namespace varve
