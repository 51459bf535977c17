#include "journal/backup/copy/image_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_verifier.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

Task<Result<SourceImage>> open_if_good(Seams seams, Directory& directory, TxId txid,
                                       JournalSource& source) {
  const OpenMode mode;
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.open(image_name(txid), mode));
  SourceImage image;
  image.file = file.get();
  CO_ASSIGN_OR_RETURN(image.reader, co_await ImageReader::open(kj::mv(file)));
  const ImagePoint point = image.reader->point();
  if (point.namespace_id != source.namespace_id() || point.lineage != source.lineage() ||
      point.position.txid != txid)
    co_return fail(ErrorCode::kNotFound, image.file->path() + " is another image");
  if (txid <= source.end().txid) {
    const Result<void> in_log = co_await check_in_source(source, point.position);
    if (!in_log) co_return fail(in_log.error().within(image.file->path()));
  }
  CO_TRY(co_await verify_image(*image.reader, seams.workers));
  co_return kj::mv(image);
}

}  // namespace

Task<Result<SourceImage>> newest_good_image(Seams seams, JournalSource& source,
                                            ImageSearch search) {
  const TxId least = std::max(search.least, source.start().position.txid);
  const TxId most = search.before_fence ? source.highest_txid() : source.end().txid;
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
      if (!txid || *txid < least || *txid > most) continue;
      for (std::size_t copy = 0; copy < found->copies; ++copy)
        offers.emplace(*txid, found->directory.get());
    }
  };
  add(in_folder);
  add(in_journal);
  for (const auto& offer : offers) {
    Result<SourceImage> image = co_await open_if_good(seams, *offer.second, offer.first, source);
    if (image && problem.code() != ErrorCode::kNotFound)
      seams.log(LogLevel::kWarning, problem.within("an image is passed over").text());
    if (image) co_return kj::mv(image);
    note(image.error());
  }
  co_return fail(problem);
}

Error needs_image(const Error& why, TxId start) {
  return why.within(
      fmt::format("the log begins behind txid {}, so the backup needs an image from there or later",
                  start.value));
}

}  // namespace varve
