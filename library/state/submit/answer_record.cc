#include "library/state/submit/answer_record.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/confidential.h"
#include "base/digest.h"
#include "base/result.h"

namespace varve {

RequestDigest digest_of_request(Bytes transaction) {
  return RequestDigest{
      std::max(static_cast<std::uint32_t>(keyed_digest_of(transaction, 0) >> 33U), 1U)};
}

void write_answer(const AnswerHead& head, std::string_view data, std::string& record) {
  if (record.capacity() > 2 * (sizeof(head) + data.size())) std::string().swap(record);
  record.assign(as_text(bytes_of(head))).append(data);
}

Result<AnswerHead> head_of_answer(Bytes record) {
  if (record.size() < sizeof(AnswerHead)) return fail(ErrorCode::kDamaged, "is too short");
  const auto head = load_as<AnswerHead>(record);
  if (record.size() != sizeof(AnswerHead) + head.data_bytes)
    return fail(ErrorCode::kDamaged, "has another size than it says");
  return head;
}

Result<Committed> answer_in(Bytes record, RequestDigest digest) {
  const auto head = load_as<AnswerHead>(record);
  const std::string_view data = as_text(record.subspan(sizeof(AnswerHead)));
  const RequestDigest first{head.flags >> 1U};
  if (first != digest && first != RequestDigest() && digest != RequestDigest())
    return fail(ErrorCode::kOutOfOrder,
                fmt::format("not applied: its number or key belongs to another request, which is "
                            "transaction {}; a new request needs a new key or a new client name",
                            head.txid));
  if ((head.flags & AnswerHead::kSkipped) != 0) return fail(refusal_of_skipped({head.txid}, data));
  return Committed{TxId{head.txid}, Reply{head.code, std::string(data)}};
}

Error refusal_of_skipped(TxId txid, std::string_view reason) {
  return {ErrorCode::kRefused,
          fmt::format("apply() has failed at transaction {}, so it is skipped and has no effect{}",
                      txid.value, reason.empty() ? "" : ": " + confidential(reason)),
          ErrorCause::kSkipped};
}

}  // namespace varve
