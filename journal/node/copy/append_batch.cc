#include "journal/node/copy/append_batch.h"

#include <utility>

#include "base/check.h"

namespace varve {

bool AppendBatch::is_continued_by(const AppendRequest& next) const {
  return parts_.empty() || request_.is_continued_by(next);
}

void AppendBatch::add(AppendRequest append, Answer answer) {
  CHECK(is_continued_by(append), append.prev.txid.value, request_.end().txid.value);
  const bool first = parts_.empty();
  parts_.push_back({append.end(), kj::mv(answer)});
  if (first) {
    request_ = std::move(append);
    return;
  }
  request_.extend(append);
}

void AppendBatch::answer(const StoreAnswer& answer) {
  const auto* stored = std::get_if<Stored>(&answer);
  // The copy may hold more than this writer has proved.
  CHECK(stored == nullptr || stored->proven.txid <= request_.end().txid);
  for (Part& part : parts_) {
    const bool whole = stored != nullptr && part.end.txid <= stored->proven.txid;
    part.answer->fulfill(whole ? StoreAnswer(Stored{part.end}) : StoreAnswer(answer));
  }
}

}  // namespace varve
