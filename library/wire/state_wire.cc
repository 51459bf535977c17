#include "library/wire/state_wire.h"

#include <fmt/format.h>

#include <utility>

#include "base/result.h"

namespace varve::state_wire {
namespace {

constexpr std::uint64_t kStateWireVersion = 1;

// Each item in the body of an answer to kChanges begins with one of these.
enum class Item : std::uint8_t { kTransaction, kCopy, kPut, kErase };

template <typename Decoded>
Result<Decoded> if_complete(const FieldReader& in, Decoded decoded) {
  if (!in.is_complete()) return fail(ErrorCode::kDamaged, "the replica's answer is malformed");
  return decoded;
}

}  // namespace

std::string encode(const Question& question) {
  FieldWriter out;
  out.number(kStateWireVersion).number(question.kind).number(question.form);
  out.number(question.quotes_large_integers).number(question.maps.size());
  for (const std::string& map : question.maps) out.bytes(map);
  out.number(question.key.has_value()).bytes(question.key.value_or(""));
  return out.bytes(question.token).number(question.limit).number(question.wait.count()).take();
}

Result<Question> decode_question(std::string_view bytes) {
  using Kind = Question::Kind;
  const auto refuse = [](const std::string& why) { return fail(ErrorCode::kInvalidArgument, why); };
  FieldReader in(bytes);
  const std::uint64_t version = in.number();
  const std::uint64_t kind = in.number();
  const std::uint64_t form = in.number();
  Question question{static_cast<Kind>(kind), static_cast<RecordForm>(form), in.number() != 0,
                    in.texts()};
  const bool has_key = in.number() != 0;
  if (const std::string_view key = in.bytes(); has_key) question.key = key;
  question.token = in.bytes();
  question.limit = in.number();
  const std::uint64_t wait_ms = in.number();
  const bool is_of_one_map = question.kind == Kind::kRecord || question.kind == Kind::kPage;
  if (!in.is_complete() || version != kStateWireVersion ||
      kind > std::to_underlying(Kind::kChanges) ||
      form > std::to_underlying(RecordForm::kJsonWithSecrets) ||
      (is_of_one_map && question.maps.size() != 1))
    return refuse("the question about the state is malformed, or is of a newer release");
  if (question.limit == 0 || question.limit > kPageRecordsMax)
    return refuse(fmt::format("limit: expected 1 to {}", kPageRecordsMax));
  if (std::cmp_greater(wait_ms, std::chrono::milliseconds(kWaitMax).count()))
    return refuse(fmt::format("wait: expected 0 to {} seconds", kWaitMax.count()));
  if (has_key && !question.token.empty()) return refuse("next: expected either this or a key");
  question.wait = std::chrono::milliseconds(wait_ms);
  return question;
}

void write_head(FieldWriter& out, const ChangeBatch& batch) {
  out.number(batch.txid.value).number(batch.starts_over).number(batch.is_exact).bytes(batch.cursor);
}

ChangeBatch read_head(FieldReader& in) {
  ChangeBatch batch;
  batch.txid = TxId{in.number()};
  batch.starts_over = in.number() != 0;
  batch.is_exact = in.number() != 0;
  batch.cursor = in.bytes();
  return batch;
}

void write_transaction(FieldWriter& out, TxId txid, bool is_copy, std::uint64_t wall_us,
                       std::string_view submitter) {
  out.number(is_copy ? Item::kCopy : Item::kTransaction);
  out.number(txid.value).number(wall_us).bytes(submitter);
}

void write_change(FieldWriter& out, std::string_view map, const KeyedRecord& shown,
                  bool is_erased) {
  out.number(is_erased ? Item::kErase : Item::kPut).bytes(map).bytes(shown.key).bytes(shown.record);
}

// A braced list evaluates its elements in their order.
Result<MapList> decode_maps(const Answer& answer) {
  MapList list{answer.txid, {}};
  FieldReader in(answer.reply.data);
  while (in.has_more()) list.maps.push_back({std::string(in.bytes()), in.number()});
  return if_complete(in, std::move(list));
}

Result<RecordPage> decode_page(const Answer& answer) {
  FieldReader in(answer.reply.data);
  RecordPage page{answer.txid, {}, std::string(in.bytes())};
  while (in.has_more()) page.records.push_back({std::string(in.bytes()), std::string(in.bytes())});
  return if_complete(in, std::move(page));
}

Result<ChangeBatch> decode_changes(std::string_view bytes) {
  FieldReader in(bytes);
  ChangeBatch batch = read_head(in);
  while (in.has_more()) {
    const std::uint64_t item = in.number();
    if (item <= std::to_underlying(Item::kCopy))
      batch.transactions.push_back({TxId{in.number()}, item == std::to_underlying(Item::kCopy),
                                    WallTime(std::chrono::microseconds(in.number())),
                                    std::string(in.bytes())});
    else if (item <= std::to_underlying(Item::kErase) && !batch.transactions.empty())
      batch.transactions.back().changes.push_back({std::string(in.bytes()), std::string(in.bytes()),
                                                   std::string(in.bytes()),
                                                   item == std::to_underlying(Item::kErase)});
    else
      return fail(ErrorCode::kDamaged, "the replica's answer has a change of an unknown kind");
  }
  return if_complete(in, std::move(batch));
}

}  // namespace varve::state_wire
