// The answer to one exactly-once request, as the tables and the images keep it.
#pragma once

#include <cstdint>
#include <string>

#include "varve/engine.h"

namespace varve {

// Of the bytes of a request: 31 bits, and never 0, which stands for "not known".
enum class RequestDigest : std::uint32_t {};
RequestDigest digest_of_request(Bytes transaction);

// A record is this, and the reply's data. That of a skipped transaction is the reason.
struct AnswerHead {
  static constexpr std::uint32_t kSkipped = 1;

  Uuid client;
  std::uint64_t number = 0;  // of an idempotency key: the time of the transaction
  std::uint64_t txid = 0;
  std::uint64_t code = 0;
  std::uint32_t data_bytes = 0;
  std::uint32_t flags = 0;  // from feature version 6 on, the upper bits are the request's digest
};
static_assert(sizeof(AnswerHead) == 48);

void write_answer(const AnswerHead& head, std::string_view data, std::string& record);
// kDamaged: the record is no answer.
Result<AnswerHead> head_of_answer(Bytes record);
// What a repeat of the request hears. kOutOfOrder: `digest` is that of another request.
Result<Committed> answer_in(Bytes record, RequestDigest digest);

// kRefused with the cause kSkipped. The reason is confidential, and may be empty.
Error refusal_of_skipped(TxId txid, std::string_view reason);
// Whether this answer says that the request has used up its number.
inline bool has_used_number(const Error& answer) {
  return answer.code() == ErrorCode::kExpired || answer.cause() == ErrorCause::kSkipped;
}

}  // namespace varve
