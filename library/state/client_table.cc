#include "library/state/client_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <string>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr std::uint32_t kSectionId = 65'535;  // the highest one; varve/image.h leaves it free
constexpr const char* kSectionName = "varve_answers";

constexpr std::uint32_t kSkipped = 1;

// A record of the section: this, and the reply's data. The floor is a record without a client.
struct AnswerHead {
  Uuid client;
  std::uint64_t number = 0;
  std::uint64_t txid = 0;
  std::uint64_t code = 0;
  std::uint32_t data_bytes = 0;
  std::uint32_t flags = 0;
};
static_assert(sizeof(AnswerHead) == 48);

std::string record_of(const AnswerHead& head, std::string_view data) {
  std::string record;
  record.reserve(sizeof(head) + data.size());
  record.append(as_text(bytes_of(head))).append(data);
  return record;
}

Result<AnswerKey> key_of(Bytes record) {
  if (record.size() < sizeof(AnswerHead)) return fail(ErrorCode::kDamaged, "is too short");
  const auto head = load_as<AnswerHead>(record);
  if (record.size() != sizeof(AnswerHead) + head.data_bytes)
    return fail(ErrorCode::kDamaged, "has another size than it says");
  return AnswerKey{head.client, head.number};
}

Result<Committed> answer_in(Bytes record) {
  const auto head = load_as<AnswerHead>(record);
  if ((head.flags & kSkipped) != 0)
    return fail(
        ErrorCode::kExpired,
        fmt::format("transaction {} is in the log, and an operator has skipped it", head.txid));
  return Committed{TxId{head.txid},
                   Reply{head.code, std::string(as_text(record.subspan(sizeof(AnswerHead))))}};
}

}  // namespace

Error out_of_order(const SubmissionId& id, std::uint64_t next) {
  return {ErrorCode::kOutOfOrder,
          fmt::format("not applied: it is number {} of its client, and number {} is missing; "
                      "submit again from that one on",
                      id.number, next)};
}

std::uint64_t ClientTable::last_number(Uuid client) const {
  const auto known = clients_.find(client);
  return known == clients_.end() ? 0 : known->second.last;
}

std::optional<Result<Committed>> ClientTable::answer(const SubmissionId& id) const {
  const auto client = clients_.find(id.client.id);
  const bool is_known = client != clients_.end();
  const std::uint64_t next = is_known ? client->second.last + 1 : 1;
  if (!is_known && id.client.born < floor_)
    return fail(ErrorCode::kExpired,
                "not applied: its client has not submitted for so long that nobody knows whether "
                "this transaction took effect; get a new identity");
  if (id.number == next) return std::nullopt;
  if (id.number > next) return fail(out_of_order(id, next));
  if (const auto record = answers_.find({id.client.id, id.number})) {
    ASSIGN_OR_RETURN(Committed first, answer_in(*record));
    return large_.complete(std::move(first));
  }
  return fail(ErrorCode::kExpired,
              fmt::format("it took effect before: it is number {} of its client, which has come to "
                          "number {}; only the last {} answers are kept",
                          id.number, next - 1, kAnswersOfAClientMax));
}

void ClientTable::note(const SubmissionId& id, TxId txid, const Reply& reply) {
  const bool fits = reply.data.size() <= kRepeatedDataBytesMax;
  if (!fits) large_.put(txid, reply.data);
  put(id, txid, 0, fits ? reply : Reply{reply.code, {}});
}

void ClientTable::note_skipped(const SubmissionId& id, TxId txid) {
  put(id, txid, kSkipped, {});
}

void ClientTable::put(const SubmissionId& id, TxId txid, std::uint32_t flags, const Reply& reply) {
  Client& client = clients_[id.client.id];
  CHECK(id.number == client.last + 1 && client.txid < txid, id.number, client.last, txid.value);
  by_age_.erase(client.txid);
  client = {id.number, txid};
  by_age_.emplace_hint(by_age_.end(), txid, id.client.id);
  const std::string record = record_of({id.client.id, id.number, txid.value, reply.code,
                                        static_cast<std::uint32_t>(reply.data.size()), flags},
                                       reply.data);
  answers_.put({id.client.id, id.number}, as_bytes(record));
  bytes_ += record.size();
  if (id.number > kAnswersOfAClientMax) erase({id.client.id, id.number - kAnswersOfAClientMax});
  while (clients_.size() > kClientsMax || bytes_ > kAnswerBytesMax) forget_oldest();
}

void ClientTable::erase(const AnswerKey& key) {
  const bool was_there = answers_.erase(key, [this](Bytes record) {
    large_.erase(TxId{load_as<AnswerHead>(record).txid});
    bytes_ -= record.size();
  });
  CHECK(was_there, key.number);
}

// A client that comes back later is refused, since it was born below the floor.
void ClientTable::forget_oldest() {
  const auto [txid, id] = *by_age_.begin();
  const std::uint64_t last = clients_.at(id).last;
  const std::uint64_t kept = std::min(last, kAnswersOfAClientMax);
  for (std::uint64_t number = last - kept + 1; number <= last; ++number) erase({id, number});
  clients_.erase(id);
  by_age_.erase(txid);
  raise_floor(txid);
}

void ClientTable::raise_floor(TxId txid) {
  floor_ = txid;
  answers_.put({}, as_bytes(record_of({.client = {}, .txid = txid.value}, {})));
}

void ClientTable::save(const Frozen& frozen, ImageSink& sink) {
  if (!frozen.empty())
    sink.add_section({.id = kSectionId, .name = kSectionName, .compress = true}, parts_of(frozen));
}

void ClientTable::load(ImageSource& source) {
  reset();
  for (const ImageSource::Section& section : source.sections())
    if (section.info.id == kSectionId) loader_.consume(source, section, key_of);
  large_.load(source);
}

Result<void> ClientTable::finish_load() {
  TRY(large_.finish_load());
  TRY(loader_.finish(answers_));
  for (const auto& [key, record] : answers_) {
    const TxId txid{load_as<AnswerHead>(record).txid};
    if (key == AnswerKey()) {
      floor_ = txid;
      continue;
    }
    Client& client = clients_[key.client];
    by_age_.erase(client.txid);
    client = {key.number, txid};
    by_age_.emplace(txid, key.client);
    bytes_ += record.size();
  }
  return ok();
}

void ClientTable::reset() {
  answers_.clear();
  loader_ = {};
  large_.reset();
  clients_.clear();
  by_age_.clear();
  bytes_ = 0;
  floor_ = TxId{0};
}

}  // namespace varve
