#include "library/state/large_replies.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/result.h"
#include "fsimage/own_sections.h"

namespace varve {

void LargeReplies::put(TxId txid, const std::string& data) {
  marks_.put(txid, bytes_of(txid));
  if (data.size() > kLargeReplyBytesMax) return;
  while (bytes_ + data.size() > kLargeReplyBytesMax) drop_data(data_.begin()->first);
  data_.emplace(txid, data);
  bytes_ += data.size();
}

void LargeReplies::erase(TxId txid) {
  if (!marks_.empty() && marks_.erase(txid)) drop_data(txid);
}

void LargeReplies::drop_data(TxId txid) {
  if (const auto data = data_.extract(txid)) bytes_ -= data.mapped().size();
}

Result<Committed> LargeReplies::complete(Committed answer) const {
  if (!marks_.contains(answer.txid)) return answer;
  const auto data = data_.find(answer.txid);
  if (data == data_.end())
    return fail(ErrorCode::kExpired,
                fmt::format("it took effect before, as txid {} with the code {}; the data of its "
                            "reply is not kept any more",
                            answer.txid.value, answer.reply.code));
  answer.reply.data = data->second;
  return answer;
}

void LargeReplies::save(const Frozen& frozen, ImageSink& sink) {
  if (frozen.empty()) return;
  sink.add_section({.name = std::string(kRepliesSection), .required = false, .compress = true},
                   parts_of(frozen));
}

void LargeReplies::load(ImageSource& source) {
  reset();
  for (const ImageSource::Section& section : source.sections()) {
    if (section.info.name != kRepliesSection) continue;
    loader_.consume(source, section, [](Bytes record) -> Result<TxId> {
      if (record.size() != sizeof(TxId)) return fail(ErrorCode::kDamaged, "is no txid");
      return load_as<TxId>(record);
    });
    return;
  }
}

void LargeReplies::reset() {
  marks_.clear();
  loader_ = {};
  data_.clear();
  bytes_ = 0;
}

}  // namespace varve
