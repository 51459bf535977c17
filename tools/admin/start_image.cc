#include "tools/admin/start_image.h"

#include "base/result.h"
#include "fsimage/image_reader.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/view/image_view.h"

namespace varve {

// A checkpoint may replace the listed images. So only two equal listings prove that none opens.
Task<Result<TxId>> find_start_image(Seams seams, JournalUrl url, const JournalSource& log) {
  std::vector<std::string> tried;
  while (true) {
    Result<FoundFiles> found = co_await kind_of(url).find_images(seams, url);
    if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
    if (!found || found->names == tried) co_return TxId();
    tried = found->names;
    for (std::size_t i = tried.size(); i-- > 0;) {
      const auto image = co_await open_image(*found->directory, tried[i]);
      const Result<ImagePoint> point =
          image.transform([](const auto& read) { return read->point(); });
      if (point && point->namespace_id == log.namespace_id() && point->lineage == log.lineage())
        co_return point->position.txid;
      if (!point && point.error().code() != ErrorCode::kDamaged &&
          point.error().code() != ErrorCode::kNotFound)
        co_return fail(point.error());
    }
  }
}

Task<Result<bool>> lacks_start_image(Seams seams, JournalUrl url) {
  // Without elections a start may find its image in a directory that only the program knows. The
  // leader reports the loss of that image itself.
  if (!replicas_meet_at(url)) co_return false;
  UnheardWork unheard;
  CO_ASSIGN_OR_RETURN(kj::Own<JournalSource> log,
                      co_await kind_of(url).describe(seams, url, unheard));
  const TxId start = log->start().position.txid;
  if (start == TxId()) co_return false;
  CO_ASSIGN_OR_RETURN(const TxId image, co_await find_start_image(seams, url, *log));
  co_return image < start;
}

}  // namespace varve
