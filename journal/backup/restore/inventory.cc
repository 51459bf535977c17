#include "journal/backup/restore/inventory.h"

#include <fmt/format.h>
#include <algorithm>
#include <set>
#include <vector>

#include "base/result.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/unwritten_space.h"
#include "editlog/segment/segment_file.h"
#include "editlog/verify/segment_verifier.h"
#include "fsimage/image_names.h"
#include "journal/backup/restore/frame_run.h"
#include "journal/backup/restore/small_files.h"
#include "journal/backup/restore/stored_inventory.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "store/store_address.h"

namespace varve {
namespace {

// What is left in one segment file, and what the file says about frames that it has lost.

struct SegmentRemains {
  std::vector<FrameRun> runs;
  std::vector<LogPosition> traces;  // of damaged frames; the digest may be missing
  TxId named;                       // the name of a damaged file says that the log came so far
  std::vector<TxId> idle;           // damaged frames that are known to change no state
  bool open_end = false;            // any number of frames may have stood behind the last good one

  void add(const SegmentRemains& more);
};

Task<Result<bool>> is_undamaged(File& file, SegmentPlace place) {
  LogFindings findings;
  const auto verdict = co_await verify_segment(file, place, findings);
  co_return verdict&& std::ranges::count(findings.all(), LogFinding::Kind::kDamage,
                                         &LogFinding::kind) == 0;
}

void note_damaged_frame(const FrameHeader& header, SegmentRemains& found) {
  found.traces.push_back(header.position());
  const FrameKind kind = header.frame_kind();
  if (!changes_state(kind) && kind != FrameKind::kSkip) found.idle.push_back(header.first());
}

// Needs only the preallocation record and the table. The header may be damaged.
Task<Result<bool>> is_old_sector(File& file, Uuid namespace_id, std::uint64_t offset,
                                 Bytes sector) {
  PreallocationRecord record;
  CO_TRY(co_await read_around_errors(file, kPreallocationOffset,
                                     std::as_writable_bytes(std::span(&record, 1))));
  if (check_preallocation_record(record, namespace_id, file.path())) co_return false;
  CO_ASSIGN_OR_RETURN(const std::uint64_t file_bytes, co_await file.size());
  const auto table = co_await read_old_sectors(file, record, file_bytes);
  if (!table || *table == nullptr) co_return false;
  co_return UnwrittenSpace(namespace_id, record.salt, *table).holds(offset, sector);
}

// The end of a segment in progress is certain when an unwritten sector follows its last frame.
Task<Result<void>> judge_open_end(File& file, Uuid namespace_id, SegmentRemains& found) {
  found.open_end = true;
  if (found.runs.empty()) co_return ok();
  const FrameRun& newest = *std::ranges::min_element(found.runs, is_later, &FrameRun::last);
  std::vector<std::byte> sector(kSectorBytes);
  CO_TRY(co_await read_around_errors(file, newest.end_offset, sector));
  CO_ASSIGN_OR_RETURN(const bool is_old,
                      co_await is_old_sector(file, namespace_id, newest.end_offset, sector));
  found.open_end = !is_old && (all_zero(sector) || !is_one_word(sector));
  if (found.open_end) found.traces.push_back({newest.last.txid.next(), newest.last.epoch, {}});
  co_return ok();
}

void SegmentRemains::add(const SegmentRemains& more) {
  runs.insert(runs.end(), more.runs.begin(), more.runs.end());
  traces.insert(traces.end(), more.traces.begin(), more.traces.end());
  idle.insert(idle.end(), more.idle.begin(), more.idle.end());
  named = std::max(named, more.named);
  open_end |= more.open_end;
}

// `like` names the file. `mark` is that of the slots beside it. Frames behind a torn append are
// left out: they were never acknowledged.
Task<Result<SegmentRemains>> examine_segment(Disk& disk, FrameRun like, LineageId id, TxId mark,
                                             ControlFacts& facts) {
  CO_ASSIGN_OR_RETURN(auto file, co_await open_to_read(disk, like.file));
  SegmentPlace place;
  place.name = *parse_segment_name(like.file.name);
  place.namespace_id = id.namespace_id;
  place.lineage = id.lineage;
  place.mark = mark;
  SegmentHeader header;
  CO_TRY(co_await read_around_errors(*file, 0, std::as_writable_bytes(std::span(&header, 1))));
  const auto defect = check_segment_header(header, place.namespace_id, file->path());
  if (defect && !blames_the_file(*defect)) co_return fail(*defect);
  CO_ASSIGN_OR_RETURN(like.whole_file, co_await is_undamaged(*file, place));

  // A reused file has frames of a purged segment behind its own, until it is finalized.
  const TxId first = defect ? place.name.first : std::min(place.name.first, header.first());
  const TxId own_from = place.name.last ? TxId{} : first;

  SegmentRemains found;
  bool foreign = false;
  SegmentSweep sweep(*file, 0);
  while (true) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await sweep.next());
    if (frames.empty()) break;
    for (const SweptFrame& swept : frames) {
      const bool follows = found.runs.empty() || found.runs.back().end_offset == swept.offset;
      if (like.whole_file && (!swept.frame || !follows)) co_return found;
      if (lineage_of(swept.header) != id)
        foreign = true;
      else if (swept.header.first() < own_from)
        continue;
      else if (swept.frame)
        add_to_runs(found.runs, like, swept.offset, *swept.frame, facts);
      else
        note_damaged_frame(swept.header, found);
    }
  }
  if (like.whole_file || (foreign && found.runs.empty())) co_return found;
  const bool misnamed = !defect && header.first() != place.name.first;
  if (!misnamed) found.named = place.name.last.value_or(place.name.first);
  // Each segment begins with a SegmentStart.
  if (!defect && lineage_of(header) == id) found.idle.push_back(header.first());
  if (!place.name.last) CO_TRY(co_await judge_open_end(*file, id.namespace_id, found));
  co_return found;
}

class Stocktaking {
 public:
  Stocktaking(WorkContext& context, Inventory& all)
      : context_(context), disk_(context.seams().disk), all_(all) {}

  Task<Result<void>> add_own() {
    CO_ASSIGN_OR_RETURN(all_.small, co_await read_small_files(disk_, all_.folders));
    all_.traces = all_.small.marks;
    CO_TRY(co_await list(all_.folders.home));
    CO_TRY(co_await list(all_.folders.epochs()));
    if (all_.folders.images != all_.folders.home) CO_TRY(co_await list(all_.folders.images));
    CO_TRY(co_await verify());
    if (!all_.small.id) co_return ok();
    all_.id = *all_.small.id;
    co_return co_await add_files(all_.folders, all_.small, true);
  }

  Task<Result<void>> add_other(std::string address) {
    CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await typed_copy(disk_, address));
    const KindTraits traits = kind_of(url).traits();
    if (traits.has_nodes) co_return co_await add_remote(address, url);
    if (traits.has_files) {
      CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(disk_, url, ""));
      CO_TRY(co_await add_copy(address, folders));
    } else {
      CO_ASSIGN_OR_RETURN(auto remains, co_await StoredRemains::open(context_.seams(), url, ""));
      CO_TRY(admit(address, lineage_of(remains->journal())));
      CO_TRY(co_await add_stored_runs(context_, remains, all_));
      CO_TRY(co_await add_stored_images(context_, *remains, WantedImages(), all_));
    }
    CO_TRY(co_await add_earlier(url));
    co_return ok();
  }

  Task<Result<bool>> add_earlier(JournalUrl backup) {
    std::string directory = backup.store.path;
    const bool is_store = !kind_of(backup).traits().has_files;
    if (is_store && backup.store != directory_address(directory)) co_return false;
    if (!is_store) {
      CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(disk_, backup, ""));
      if (!folders.home.ends_with("/journal")) co_return false;
      directory = folders.home.substr(0, folders.home.rfind('/'));
    }
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk_, directory));
    const std::size_t before = all_.runs.size() + all_.images.size();
    for (const std::string& name : names) {
      const std::string path = FilePath{directory, name}.text();
      if (name == kEarlierImagesFolder) CO_TRY(co_await add_images(path, false));
      // A store has the folder "journal" until its first round has renamed that folder.
      if (name.starts_with(kLogBeforeGapPrefix) || name == kEarlierLogFolder ||
          (is_store && name == "journal"))
        CO_TRY(co_await add_earlier_log(path));
    }
    co_return all_.runs.size() + all_.images.size() > before;
  }

  // Reads the runs again in which an image, a mark or another run refers to a frame.
  Task<Result<void>> find_stops(TxId also) {
    std::set<TxId> wanted = referred_txids();
    wanted.insert(also);
    for (FrameRun& run : all_.runs) {
      run.stops.clear();
      auto next = wanted.upper_bound(run.before.txid);
      const auto end = wanted.lower_bound(run.last.txid);
      RunReader reader(disk_, run, run.last);
      std::optional<LogPosition> previous;
      while (next != end) {
        CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
        for (const FramePtr& frame : frames) {
          for (; next != end && *next < frame->header().last(); ++next)
            if (previous) run.stops.push_back(*previous);
          previous = frame->header().position();
        }
      }
    }
    co_return ok();
  }

 private:
  std::set<TxId> referred_txids() const {
    std::set<TxId> txids;
    for (const FrameRun& run : all_.runs) txids.insert(run.before.txid);
    for (const LogPosition& trace : all_.traces) txids.insert(trace.txid);
    for (const FoundImage& image : all_.images)
      if (image.point) txids.insert(image.point->position.txid);
    return txids;
  }

  Result<void> admit(const std::string& address, LineageId id) {
    if (all_.id.namespace_id.is_nil()) all_.id = id;
    if (id == all_.id) return ok();
    return fail(ErrorCode::kForeign,
                fmt::format("{} is of namespace {}, lineage {}; expected namespace {}, lineage {}: "
                            "name a copy of this journal",
                            address, to_hex(id.namespace_id), id.lineage,
                            to_hex(all_.id.namespace_id), all_.id.lineage));
  }

  Task<Result<void>> add_copy(std::string address, JournalFolders folders) {
    CO_ASSIGN_OR_RETURN(const auto small, co_await read_small_files(disk_, folders));
    if (!small.id) co_return fail(ErrorCode::kNotFound, address + " holds no journal");
    CO_TRY(admit(address, *small.id));
    co_return co_await add_files(folders, small, false);
  }

  // The newest state does not need an earlier log, so a useless one is no error.
  Task<Result<void>> add_earlier_log(std::string path) {
    JournalFolders folders{.home = path, .images = all_.folders.images};
    folders.logs.push_back(path);
    Result<void> added = co_await add_copy(path, folders);
    if (added) added = co_await note_damage_in(folders);
    if (added || !blames_the_file(added.error())) co_return added;
    context_.note(added.error().text());
    co_return ok();
  }

  Task<Result<void>> note_damage_in(JournalFolders folders) {
    const JournalUrl url = folders.url();
    CO_ASSIGN_OR_RETURN(const LogVerification log,
                        co_await kind_of(url).verify_files(context_.seams(), url, nullptr));
    const auto findings = co_await locate_findings(disk_, folders.home, log.findings);
    for (const LocatedFinding& finding : findings)
      if (finding.is_damage()) context_.note(finding.line(folders.home + "/" + finding.file));
    co_return ok();
  }

  Task<Result<void>> list(std::string folder) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk_, folder));
    for (const std::string& name : names) all_.files.push_back({folder, name});
    co_return ok();
  }

  Task<Result<void>> verify() {
    const std::string& home = all_.folders.home;
    context_.progress("verifying " + home);
    const JournalUrl url = all_.folders.url();
    const auto verified = co_await kind_of(url).verify_files(context_.seams(), url, nullptr);
    if (!verified && !blames_the_file(verified.error())) co_return fail(verified.error());
    LogVerification log = verified.value_or(LogVerification());
    if (!verified) log.findings.damage("", 0, verified.error().text());
    all_.verified_end = log.last;
    all_.damage = co_await locate_findings(disk_, home, log.findings);
    // The flag of an unknown tail is for the writer to remove.
    std::erase_if(all_.damage, [](const LocatedFinding& finding) {
      return !finding.is_damage() || finding.is_unknown_tail;
    });
    co_return ok();
  }

  Task<Result<void>> add_files(const JournalFolders& folders, const SmallFiles& small, bool own) {
    FrameRun like;
    like.own = own;
    for (const std::string& folder : folders.logs) {
      const SlotState slots = small.slots.contains(folder) ? small.slots.at(folder) : SlotState();
      note_configuration(slots.start.configuration);
      if (slots.restarting) continue;  // all segments belong to the log before
      CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk_, folder));
      SegmentRemains sum;
      for (const std::string& name : names) {
        if (!parse_segment_name(name)) continue;
        like.file = {folder, name};
        context_.progress("reading " + like.file.text());
        CO_ASSIGN_OR_RETURN(
            const auto found,
            co_await examine_segment(disk_, like, all_.id, slots.mark.txid, all_.facts));
        sum.add(found);
      }
      take(sum, own);
    }
    if (own || folders.images != all_.folders.images)
      CO_TRY(co_await add_images(folders.images, own));
    co_return ok();
  }

  void take(const SegmentRemains& found, bool own) {
    all_.runs.insert(all_.runs.end(), found.runs.begin(), found.runs.end());
    if (!own) return;
    all_.traces.insert(all_.traces.end(), found.traces.begin(), found.traces.end());
    all_.idle.insert(found.idle.begin(), found.idle.end());
    // When an epoch of a shared journal has begun, it does not matter where the older ones ended.
    const bool began = std::ranges::any_of(found.runs, [this](const FrameRun& run) {
      return run.file.folder == all_.folders.log_of(run.last.epoch);
    });
    all_.named = began ? found.named : std::max(all_.named, found.named);
    all_.open_end = found.open_end || (all_.open_end && !began);
  }

  void note_configuration(const std::string& bytes) {
    if (const auto members = decode_configuration(as_bytes(bytes))) all_.facts.note(*members);
  }

  Task<Result<void>> add_images(std::string folder, bool own) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk_, folder));
    for (const std::string& name : names) {
      if (!parse_image_name(name)) continue;
      const FilePath path{folder, name};
      context_.progress("reading " + path.text());
      CO_ASSIGN_OR_RETURN(FoundImage image, co_await examine_image(context_, path, all_.id));
      image.own = own;
      if (image.point) note_configuration(image.point->configuration);
      all_.images.push_back(std::move(image));
    }
    co_return ok();
  }

  Task<Result<void>> add_remote(std::string address, JournalUrl url) {
    CO_ASSIGN_OR_RETURN(auto opened,
                        co_await kind_of(url).describe(context_.seams(), url, context_));
    JournalSource& source = *opened;
    all_.connections.push_back(std::make_shared<kj::Own<JournalSource>>(kj::mv(opened)));
    CO_TRY(admit(address, {source.namespace_id(), source.lineage()}));
    FrameRun like;
    like.file.folder = address;
    like.remote = std::bind_front(&JournalSource::read_after, &source);
    like.before = source.start().position;
    SegmentRemains found;
    std::uint64_t offset = 0;
    for (RunReader reader(disk_, like, source.end()); !reader.done();) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
      for (const FramePtr& frame : frames) {
        add_to_runs(found.runs, like, offset, *frame, all_.facts);
        offset += frame->bytes().size();
      }
      context_.reached(found.runs.back().last.txid, source.end().txid);
    }
    take(found, false);
    co_return ok();
  }

  WorkContext& context_;
  Disk& disk_;
  Inventory& all_;
};

}  // namespace

Task<Result<Inventory>> take_inventory(WorkContext& context, JournalFolders folders,
                                       std::vector<std::string> others) {
  Inventory all;
  all.folders = folders;
  Stocktaking taking(context, all);
  CO_TRY(co_await taking.add_own());
  for (const std::string& address : others) CO_TRY(co_await taking.add_other(address));
  if (all.id.namespace_id.is_nil())
    co_return fail(ErrorCode::kNotFound,
                   folders.home + " holds no file of a journal that can be read");
  CO_TRY(co_await taking.find_stops(TxId()));
  co_return std::move(all);
}

Task<Result<bool>> add_earlier_files(WorkContext& context, JournalUrl backup, Inventory& all) {
  Stocktaking taking(context, all);
  co_return co_await taking.add_earlier(std::move(backup));
}

Task<Result<void>> find_stops(WorkContext& context, Inventory& all, TxId also) {
  Stocktaking taking(context, all);
  co_return co_await taking.find_stops(also);
}

}  // namespace varve
