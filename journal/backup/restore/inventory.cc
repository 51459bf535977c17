#include "journal/backup/restore/inventory.h"

#include <fmt/format.h>
#include <algorithm>
#include <set>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/backup/restore/segment_remains.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"

namespace varve {
namespace {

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
    if (!kind_of(url).traits().has_files) co_return co_await add_remote(address, url);
    CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(disk_, url, ""));
    CO_ASSIGN_OR_RETURN(const auto small, co_await read_small_files(disk_, folders));
    if (!small.id) co_return fail(ErrorCode::kNotFound, address + " holds no journal");
    CO_TRY(admit(address, *small.id));
    co_return co_await add_files(folders, small, false);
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
      CO_ASSIGN_OR_RETURN(FoundImage image,
                          co_await examine_image(context_.seams(), path, all_.id));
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

Task<Result<void>> find_stops(WorkContext& context, Inventory& all, TxId also) {
  Stocktaking taking(context, all);
  co_return co_await taking.find_stops(also);
}

}  // namespace varve
