#include "library/state/submit/client_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <set>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "fsimage/own_sections.h"

namespace varve {
namespace {

constexpr std::uint32_t kSectionId = 65'535;  // the highest one; varve/image.h leaves it free

// Null: the ring does not have that answer.
const std::string* record_in(const ClientTable::Ring& ring, std::uint64_t number) {
  if (number > ring.last || ring.last - number >= ring.records.size()) return nullptr;
  const std::string& record = ring.records[(number - 1) % kAnswersOfAClientMax];
  return record.empty() ? nullptr : &record;
}

// Gives kPartRecords records, from the record `index` of the ring `at` on.
RecordProducer part_from(ClientTable::Frozen rings, std::size_t at, std::size_t index) {
  return [rings = std::move(rings), at, index, left = kPartRecords](RecordBuffer& chunk) mutable {
    bool has_added = false;
    for (; left > 0 && at < rings->size() && !(has_added && chunk.full()); --left) {
      const ClientTable::Ring& ring = *(*rings)[at];
      if (const std::string* record =
              record_in(ring, ring.last - ring.records.size() + 1 + index)) {
        std::ranges::copy(as_bytes(*record), chunk.add(record->size()).begin());
        has_added = true;
      }
      if (++index < ring.records.size()) continue;
      ++at;
      index = 0;
    }
    return has_added;
  };
}

// The floor is a record without a client.
Result<AnswerKey> key_of(Bytes record) {
  ASSIGN_OR_RETURN(const AnswerHead head, head_of_answer(record));
  return AnswerKey{head.client, head.number};
}

}  // namespace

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

Error out_of_order(const SubmissionId& id, std::uint64_t next) {
  return {ErrorCode::kOutOfOrder,
          fmt::format("not applied: it is number {} of its client, whose next number is {}",
                      id.number, next)};
}

std::uint64_t ClientTable::last_number(Uuid client) const {
  if (keys_.find(client) || keys_.find_lapsed(client)) return 1;
  const auto known = clients_.find(client);
  return known == clients_.end() ? 0 : known->second.ring->last;
}

Result<Committed> ClientTable::repeat_of(Bytes record, RequestDigest digest) const {
  return answer_in(record, digest).and_then([this](Committed first) {
    return large_.complete(std::move(first));
  });
}

std::optional<Result<Committed>> ClientTable::answer_unlogged(const SubmissionId& id,
                                                              RequestDigest digest) const {
  const std::optional<Bytes> lapsed = is_key(id) ? keys_.find_lapsed(id.client.id) : std::nullopt;
  return lapsed ? repeat_of(*lapsed, digest) : answer(id, digest);
}

std::optional<Result<Committed>> ClientTable::answer(const SubmissionId& id,
                                                     RequestDigest digest) const {
  if (const std::optional<Bytes> record = is_key(id) ? keys_.find(id.client.id) : std::nullopt)
    return repeat_of(*record, digest);
  const auto client = clients_.find(id.client.id);
  const bool is_known = client != clients_.end();
  const std::uint64_t next = is_known ? client->second.ring->last + 1 : 1;
  // A client over HTTP need not tell its age. Its number shows that it has written before.
  const bool may_be_forgotten = id.client.born < floor_ || (id.client.born.value == kTxidMax &&
                                                            id.number > 1 && floor_.value > 0);
  if (!is_known && may_be_forgotten)
    return fail(
        ErrorCode::kExpired,
        "not applied: the replicas have forgotten its client, so continue under a new name or "
        "identity; this attempt has had no effect, but an earlier attempt of this "
        "transaction may have had one");
  if (id.number == next) return std::nullopt;
  if (id.number > next) return fail(out_of_order(id, next));
  if (const std::string* record = is_known ? record_in(*client->second.ring, id.number) : nullptr)
    return repeat_of(as_bytes(*record), digest);
  return fail(ErrorCode::kExpired,
              fmt::format("it took effect before: it is number {} of its client, which has come to "
                          "number {}; only the last {} answers are kept",
                          id.number, next - 1, kAnswersOfAClientMax));
}

void ClientTable::note(const SubmissionId& id, TxId txid, const Reply& reply, Request request) {
  if (reply.data.size() <= kRepeatedDataBytesMax) return put(id, txid, 0, reply, request);
  large_.put(txid, reply.data);
  put(id, txid, 0, Reply{reply.code, {}}, request);
}

// 0.8.0 keeps no reason, and its replicas must get the same table.
void ClientTable::note_skipped(const SubmissionId& id, TxId txid, const std::string& reason,
                               Request request) {
  const std::size_t kept = request.digest == RequestDigest() ? 0 : kRepeatedDataBytesMax;
  put(id, txid, AnswerHead::kSkipped, {.data = reason.substr(0, kept)}, request);
}

void ClientTable::expire_keys(std::uint64_t wall_us) {
  constexpr int kKeysAtOnce = 8;
  keys_.pass_transaction(wall_us);
  for (int count = 0; count < kKeysAtOnce; ++count)
    if (!keys_.lapse_one(wall_us)) break;
  for (int count = 0; count < kKeysAtOnce; ++count) {
    const std::optional<TxId> expired = keys_.forget_one();
    if (!expired) return;
    large_.erase(*expired);
  }
}

void ClientTable::put(const SubmissionId& id, TxId txid, std::uint32_t flags, const Reply& reply,
                      Request request) {
  AnswerHead head{id.client.id,
                  id.number,
                  txid.value,
                  reply.code,
                  static_cast<std::uint32_t>(reply.data.size()),
                  flags | (static_cast<std::uint32_t>(request.digest) << 1U)};
  if (is_key(id) && request.digest != RequestDigest()) {
    head.number = request.wall_us;
    std::string record;
    write_answer(head, reply.data, record);
    return keys_.put(as_bytes(record));
  }
  const auto [found, is_new] = clients_.try_emplace(id.client.id);
  Client& client = found->second;
  CHECK(id.number == client.ring->last + 1 && client.txid < txid, id.number, client.ring->last,
        txid.value);
  if (is_new) client.age = by_age_.insert(by_age_.end(), id.client.id);
  by_age_.splice(by_age_.end(), by_age_, client.age);
  client.txid = txid;
  if (std::exchange(client.is_frozen, false)) client.ring = std::make_shared<Ring>(*client.ring);
  std::string& record = place_of(*client.ring, id.number);
  write_answer(head, reply.data, record);
  bytes_ += record.size();
  while (clients_.size() > kClientsMax || bytes_ > kAnswerBytesMax) forget_oldest();
}

// Makes `number` the last one, and forgets the answer that has had its place.
std::string& ClientTable::place_of(Ring& ring, std::uint64_t number) {
  ring.last = number;
  ring.records.resize(std::min(number, kAnswersOfAClientMax));
  std::string& record = ring.records[(number - 1) % kAnswersOfAClientMax];
  forget(record);
  return record;
}

void ClientTable::forget(const std::string& record) {
  if (!record.empty()) large_.erase(TxId{load_as<AnswerHead>(as_bytes(record)).txid});
  bytes_ -= record.size();
}

// A client that comes back later is refused, since it was born below the floor.
void ClientTable::forget_oldest() {
  const auto oldest = clients_.find(by_age_.front());
  for (const std::string& record : oldest->second.ring->records) forget(record);
  floor_ = oldest->second.txid;
  clients_.erase(oldest);
  by_age_.pop_front();
}

ClientTable::Frozen ClientTable::freeze() {
  auto rings = std::make_shared<std::vector<std::shared_ptr<const Ring>>>();
  if (floor_.value > 0) {
    Ring floor{.last = 1};
    write_answer({.client = {}, .txid = floor_.value}, {}, floor.records.emplace_back());
    rings->push_back(std::make_shared<Ring>(std::move(floor)));
  }
  std::vector<std::pair<Uuid, Client*>> in_order;
  in_order.reserve(clients_.size());
  for (auto& [id, client] : clients_) in_order.emplace_back(id, &client);
  std::ranges::sort(in_order);
  for (const auto& [id, client] : in_order) {
    client->is_frozen = true;
    rings->push_back(client->ring);
  }
  return rings;
}

void ClientTable::save(const Frozen& frozen, ImageSink& sink) {
  std::vector<RecordProducer> parts;
  std::size_t before = 0;  // records in the earlier rings
  for (std::size_t at = 0; at < frozen->size(); before += (*frozen)[at++]->records.size())
    if (const std::size_t index = (parts.size() * kPartRecords) - before;
        index < (*frozen)[at]->records.size())
      parts.push_back(part_from(frozen, at, index));
  if (!parts.empty())
    sink.add_section({.id = kSectionId,
                      .name = std::string(kAnswersSection),
                      .compress = true,
                      .check = MapLoader<AnswerKey>::check(key_of)},
                     std::move(parts));
}

void ClientTable::load(ImageSource& source) {
  reset();
  for (const ImageSource::Section& section : source.sections())
    if (section.info.id == kSectionId) loader_.consume(source, section, key_of);
  large_.load(source);
  keys_.load(source);
}

Result<void> ClientTable::finish_load() {
  TRY(large_.finish_load());
  TRY(keys_.finish_load());
  PersistentMap<AnswerKey, Bytes> answers;
  TRY(loader_.finish(answers));
  for (const auto& [key, record] : answers) {
    const TxId txid{load_as<AnswerHead>(record).txid};
    if (key.number == 0) {
      floor_ = txid;
      continue;
    }
    Client& client = clients_[key.client];
    client.txid = txid;
    place_of(*client.ring, key.number) = as_text(record);
    bytes_ += record.size();
  }
  std::set<std::pair<TxId, Uuid>> ages;
  for (const auto& [id, client] : clients_) ages.emplace(client.txid, id);
  for (const auto& [txid, id] : ages) clients_.at(id).age = by_age_.insert(by_age_.end(), id);
  return ok();
}

void ClientTable::reset() {
  loader_ = {};
  large_.reset();
  keys_.reset();
  clients_.clear();
  by_age_.clear();
  bytes_ = 0;
  floor_ = TxId{0};
}

}  // namespace varve
