#include "journal/backup/restore/stored_inventory.h"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

// Adds the unbroken run of frames after `at` to the inventory, and returns its last txid.
Task<Result<TxId>> add_stored_frames(WorkContext& context, StoredRemains& remains, TxId at,
                                     const FrameRun& like, Inventory& all) {
  kj::Own<FrameReader> reader = remains.read_after(at);
  for (std::uint64_t offset = 0;; context.reached(at, remains.named())) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader->next());
    if (views.empty()) co_return at;
    for (const FrameView& view : views) {
      add_to_runs(all.runs, like, offset, *aligned_frame(view), all.facts);
      offset += view.bytes().size();
      at = view.header->last();
    }
  }
}

}  // namespace

Task<Result<void>> add_stored_runs(WorkContext& context, std::shared_ptr<StoredRemains> remains,
                                   Inventory& all) {
  FrameRun like;
  like.file.folder = remains->address();
  like.remote = [remains](LogPosition after) -> kj::Promise<Result<kj::Own<FrameReader>>> {
    return Result<kj::Own<FrameReader>>(remains->read_after(after.txid));
  };
  std::set<TxId> entries = remains->entries();
  for (auto entry = entries.begin(); entry != entries.end();) {
    CO_ASSIGN_OR_RETURN(const TxId reached,
                        co_await add_stored_frames(context, *remains, *entry, like, all));
    entries = remains->entries();  // the reader may have found frames behind a lost one
    entry = entries.upper_bound(reached);
  }
  co_return ok();
}

Task<Result<void>> add_stored_images(WorkContext& context, StoredRemains& remains,
                                     WantedImages wanted, Inventory& all) {
  std::multimap<std::string, Directory*, std::greater<>> offers;
  for (std::size_t rank = 0;; ++rank) {
    FoundFiles found = remains.images(rank);
    if (found.names.empty()) break;
    for (const std::string& name : found.names) offers.emplace(name, found.directory.get());
    all.connections.push_back(shared_from(kj::mv(found.directory)));
  }
  for (const auto& offer : offers) {
    if (wanted.upto && parse_image_name(offer.first) > *wanted.upto) continue;
    const FilePath path{object_in(remains.address(), kStoredImagesFolder), offer.first};
    context.progress("reading " + path.text());
    CO_ASSIGN_OR_RETURN(const FoundImage image,
                        co_await examine_image(context, path, all.id, offer.second));
    all.images.push_back(image);
    if (!image.point) continue;
    if (const auto members = decode_configuration(as_bytes(image.point->configuration)))
      all.facts.note(*members);
    if (image.defect.empty() && wanted.only_newest) break;
  }
  co_return ok();
}

}  // namespace varve
