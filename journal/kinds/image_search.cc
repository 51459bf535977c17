#include "journal/kinds/image_search.h"

#include <fmt/format.h>

#include <map>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_verifier.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

Task<Result<SourceImage>> open_if_good(Seams seams, Directory& directory, TxId txid,
                                       const ImageSearch& search) {
  const OpenMode mode;
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.open(image_name(txid), mode));
  SourceImage image;
  image.file = file.get();
  CO_ASSIGN_OR_RETURN(image.reader, co_await ImageReader::open(kj::mv(file)));
  const ImagePoint point = image.reader->point();
  if (point.namespace_id != search.journal.namespace_id ||
      point.lineage != search.journal.lineage || point.position.txid != txid)
    co_return fail(ErrorCode::kNotFound, image.file->path() + " is another image");
  if (search.check) CO_TRY(co_await search.check(point.position));
  CO_TRY(co_await verify_image(*image.reader, seams.workers));
  co_return kj::mv(image);
}

}  // namespace

Task<Result<SourceImage>> newest_good_image(Seams seams, ImageSearch search) {
  Error problem(ErrorCode::kNotFound,
                fmt::format("there is none{}{}: name the folder with the journal's images",
                            search.folder.empty() ? "" : " in ", search.folder));
  const auto note = [&problem](const Error& error) {
    if (problem.code() == ErrorCode::kNotFound && error.code() != ErrorCode::kNotFound)
      problem = error;
  };
  Result<FoundFiles> in_folder;
  if (!search.folder.empty()) in_folder = co_await find_image_files(seams.disk, search.folder);
  Result<FoundFiles> in_journal = co_await kind_of(search.url).find_images(seams, search.url);

  std::multimap<TxId, Directory*, std::greater<>> offers;
  const auto add = [&](Result<FoundFiles>& found) {
    if (!found) return note(found.error());
    for (const std::string& name : found->names) {
      const std::optional<TxId> txid = parse_image_name(name);
      if (txid && search.least <= *txid && *txid <= search.most)
        offers.emplace(*txid, found->directory.get());
    }
  };
  add(in_folder);
  add(in_journal);
  for (const auto& offer : offers) {
    Result<SourceImage> image = co_await open_if_good(seams, *offer.second, offer.first, search);
    if (image) co_return kj::mv(image);
    note(image.error());
  }
  co_return fail(problem);
}

}  // namespace varve
