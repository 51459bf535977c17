#include "journal/stored/stored_objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/backoff.h"
#include "base/check.h"
#include "base/result.h"
#include "store/store_fitness.h"
#include "store/store_probe.h"

namespace varve {
namespace {

constexpr std::size_t kRequestsUnderWay = 8;
// Before an object above this size is sent again, a read checks whether the first request arrived.
constexpr std::size_t kResendBytesMax = std::size_t{256} << 10;

std::size_t parts_under_way(std::size_t part_bytes) {
  return std::min(2 * kPartBytesMax / part_bytes, kRequestsUnderWay);
}

std::size_t part_bytes_in(const AsyncStore& store) {
  return std::clamp(store.traits().object_bytes_max, kSectorBytes, kPartBytesMax);
}

std::string address_of_object(const AsyncStore& store, std::string_view name) {
  return object_in(store.address().substr(0, store.address().find('?')), name);
}

// Growing random pauses between the attempts of one request.
class StoreRetries {
 public:
  StoreRetries(Seams seams, std::chrono::nanoseconds patience)
      : clock_(seams.clock),
        until_(clock_.now() + patience),
        pauses_(seams.random, std::chrono::milliseconds(10), std::chrono::seconds(1)) {}

  // A process that was suspended for the whole timeout still gets a second attempt.
  bool is_over() const { return has_paused_ && clock_.now() >= until_; }
  kj::Promise<void> pause() {
    has_paused_ = true;
    return clock_.after(pauses_.next());
  }

 private:
  Clock& clock_;
  const std::chrono::nanoseconds until_;
  Backoff pauses_;
  bool has_paused_ = false;
};

// Waits for the oldest requests until at most `left` are in flight.
Task<Result<void>> await_requests(std::deque<Task<Result<void>>>& requests, std::size_t left) {
  while (requests.size() > left) {
    const Result<void> done = co_await std::move(requests.front());
    requests.pop_front();
    CO_TRY(done);
  }
  co_return ok();
}

Task<Result<StoreNames>> list_in_time(Clock& clock, AsyncStore& store, std::string folder,
                                      std::string after,
                                      std::optional<std::chrono::nanoseconds> time_max) {
  const std::chrono::nanoseconds sent = clock.since_boot();
  Result<StoreNames> names = co_await store.list(folder, after);
  if (names && time_max && clock.since_boot() - sent > *time_max)
    co_return fail(ErrorCode::kIo,
                   fmt::format("listing {}: it takes more than {} ms; the store is too slow for "
                               "this journal's election timeout",
                               address_of_object(store, folder), time_max->count() / 1'000'000));
  co_return std::move(names);
}

}  // namespace

StoredObjects::StoredObjects(Seams seams, kj::Own<AsyncStore> store,
                             std::chrono::nanoseconds patience)
    : seams_(seams), store_(kj::mv(store)), timeout_(patience) {}

void StoredObjects::use_archive(kj::Own<AsyncStore> archive, Uuid owner) {
  archive_ = kj::mv(archive);
  owner_ = owner;
}

std::string StoredObjects::where(std::string_view name) const {
  return address_of_object(*store_, name);
}

std::size_t StoredObjects::whole_bytes_max() const {
  return part_bytes_in(*store_);
}

std::chrono::milliseconds StoredObjects::archive_lease() const {
  return has_archive() ? archive_->traits().lease : std::chrono::milliseconds(0);
}

void StoredObjects::note_failure(const AsyncStore& store, const Error& error) {
  if (&store == store_.get() && error.code() == ErrorCode::kIo) ++unanswered_;
}

template <typename T>
Task<Result<T>> StoredObjects::until_answered(AsyncStore& store,
                                              std::function<kj::Promise<Result<T>>()> request) {
  StoreRetries retries(seams_, timeout_);
  while (true) {
    Result<T> answer = co_await request();
    if (!answer) note_failure(store, answer.error());
    if (answer || answer.error().code() != ErrorCode::kIo || retries.is_over())
      co_return std::move(answer);
    co_await retries.pause();
  }
}

// --- Small objects ---

Task<Result<void>> StoredObjects::create(std::string name, Bytes bytes) {
  return create_in(*store_, std::move(name), bytes);
}

Task<Result<void>> StoredObjects::create_in(AsyncStore& store, std::string name, Bytes bytes) {
  StoreRetries retries(seams_, timeout_);
  bool in_doubt = false;
  while (true) {
    const Result<void> created = co_await store.create(name, bytes);
    if (created) co_return ok();
    note_failure(store, created.error());
    Error error = created.error();
    const bool taken = error.code() == ErrorCode::kExists;
    // A refusal says nothing about an earlier request, which may still arrive. So once in doubt,
    // keep sending the same bytes (S7).
    in_doubt = in_doubt || taken || error.code() == ErrorCode::kIo;
    if (!in_doubt) co_return fail(error);
    if (taken || bytes.size() > kResendBytesMax) {
      const Result<StoreBytes> found = co_await store.get(name, StoreRead::kFresh);
      // If the object has these very bytes, an earlier request has succeeded (S8).
      if (found && as_text(*found) == as_text(bytes)) co_return ok();
      if (found)
        co_return fail(ErrorCode::kExists,
                       address_of_object(store, name) + " exists, with other bytes");
      if (taken) error = found.error();
    }
    if (retries.is_over()) co_return fail(error.with_code(ErrorCode::kIo));
    co_await retries.pause();
  }
}

Task<Result<std::optional<StoreBytes>>> StoredObjects::get(std::string name, StoreRead read) {
  return get_in(*store_, std::move(name), read);
}

Task<Result<std::optional<StoreBytes>>> StoredObjects::get_in(AsyncStore& store, std::string name,
                                                              StoreRead read) {
  const auto request = [&] { return store.get(name, read); };
  Result<StoreBytes> bytes = co_await until_answered<StoreBytes>(store, request);
  if (bytes) co_return std::optional(std::move(*bytes));
  if (bytes.error().code() == ErrorCode::kNotFound) co_return std::optional<StoreBytes>();
  if (bytes.error().code() == ErrorCode::kPermission && weak_reads_ && read != StoreRead::kAny)
    co_return co_await get_in(store, name, StoreRead::kAny);
  co_return fail(bytes.error());
}

Task<Result<StoreNames>> StoredObjects::list(std::string folder, std::string after,
                                             std::optional<std::chrono::nanoseconds> time_max) {
  return until_answered<StoreNames>(
      *store_, [this, folder = std::move(folder), after = std::move(after), time_max] {
        return list_in_time(seams_.clock, *store_, folder, after, time_max);
      });
}

Task<Result<void>> StoredObjects::remove(StoreNames names) {
  return remove_in(*store_, std::move(names));
}

Task<Result<void>> StoredObjects::remove_in(AsyncStore& store, StoreNames names) {
  std::deque<Task<Result<void>>> requests;
  for (const std::string& name : names) {
    requests.push_back(until_answered<void>(store, [&store, &name] { return store.remove(name); }));
    CO_TRY(co_await await_requests(requests, kRequestsUnderWay - 1));
  }
  co_return co_await await_requests(requests, 0);
}

Task<Result<void>> StoredObjects::probe() {
  return until_answered<void>(*store_, [this] { return probe_store(*store_, seams_.random); });
}

Task<Result<void>> StoredObjects::require_fit(StoreAddress address) {
  StoreFitness fitness(seams_, std::move(address));
  const auto request = [&fitness] { return fitness.require(); };
  co_return co_await until_tested(request);
}

Task<Result<void>> StoredObjects::until_tested(std::function<kj::Promise<Result<void>>()> test) {
  return until_answered<void>(*store_, std::move(test));
}

// --- Objects in parts ---

StoredObjects::PartsPlace StoredObjects::place_of(const std::string& parts) {
  if (!has_archive() || parts.starts_with(kTailFolder)) return {*store_, parts + "."};
  return {*archive_, fmt::format("{}.{}.", to_hex(owner_), parts)};
}

std::string StoredObjects::parts_name(const std::string& folder, TxId txid, Digest id) {
  const std::array<std::uint64_t, 4> key = {id.low, id.high, part_bytes_in(place_of(folder).store),
                                            salt_};
  return fmt::format("{}.{}.{}", folder, stored_number(txid.value),
                     to_hex(digest_of(bytes_of(key))));
}

Task<Result<ObjectHead>> StoredObjects::put_parts(std::string folder, TxId txid, Digest id,
                                                  ObjectPieces pieces) {
  std::deque<Task<Result<void>>> requests;
  Result<ObjectHead> head =
      co_await send_parts(parts_name(folder, txid, id), std::move(pieces), requests);
  // A dropped request would leave its draft, or create its part after the caller has removed the
  // others. A store that does not answer is not waited for again.
  if (!head && head.error().code() != ErrorCode::kIo)
    while (!requests.empty()) (void)co_await await_requests(requests, 0);
  co_return head;
}

// After an error, `requests` has the requests that are still in flight.
Task<Result<ObjectHead>> StoredObjects::send_parts(std::string parts, ObjectPieces pieces,
                                                   std::deque<Task<Result<void>>>& requests) {
  ObjectHead head;
  head.part_bytes = part_bytes_in(place_of(parts).store);
  head.parts = std::move(parts);
  DigestStream digest;
  CO_ASSIGN_OR_RETURN(ImagePiece piece, co_await pieces());
  for (std::uint64_t number = 0; !piece.bytes.empty(); ++number) {
    CO_TRY(co_await await_requests(requests, parts_under_way(head.part_bytes) - 1));
    StoreBytes part;
    part.reserve(head.part_bytes);
    while (part.size() < head.part_bytes && !piece.bytes.empty()) {
      const std::size_t size = std::min(piece.bytes.size(), head.part_bytes - part.size());
      part.insert(part.end(), piece.bytes.data(), piece.bytes.data() + size);
      piece.bytes = piece.bytes.subspan(size);
      if (!piece.bytes.empty()) break;
      CO_ASSIGN_OR_RETURN(piece, co_await pieces());
    }
    digest.add(part);
    head.bytes += part.size();
    requests.push_back(put_part(head.parts, number, std::move(part)));
  }
  // All parts must exist before the head is created (S16).
  CO_TRY(co_await await_requests(requests, 0));
  if (head.bytes == 0) co_return fail(ErrorCode::kInvalidArgument, where(head.parts) + " is empty");
  head.digest = digest.finish();
  co_return head;
}

Task<Result<void>> StoredObjects::put_part(std::string parts, std::uint64_t number,
                                           StoreBytes bytes) {
  const PartsPlace place = place_of(parts);
  const std::string name = object_in(kPartsFolder, place.prefix + std::to_string(number));
  const Result<void> created = co_await create_in(place.store, name, bytes);
  if (!created && created.error().code() != ErrorCode::kExists) co_return created;
  if (created && parts.starts_with(kTailFolder)) co_return ok();
  const Digest sent = digest_of(std::exchange(bytes, {}));
  CO_ASSIGN_OR_RETURN(const auto found, co_await get_in(place.store, name, StoreRead::kFresh));
  // A part counts only when its bytes were read back (S14).
  if (found && digest_of(*found) == sent) co_return ok();
  // The next attempt uses new names. If it replaced the corrupt part instead, a late removal could
  // delete the good one.
  salt_ = seams_.random.next();
  co_return fail(ErrorCode::kDamaged, address_of_object(place.store, name) +
                                          " does not have the bytes that were written");
}

Task<Result<ObjectHead>> StoredObjects::put_head(std::string name, ObjectHead head) {
  const std::string record = encode(head);
  const Result<void> created = co_await create(name, as_bytes(record));
  if (!created && created.error().code() != ErrorCode::kExists) co_return fail(created.error());
  CO_ASSIGN_OR_RETURN(ObjectHead found, co_await get_head(name));
  if (found.last.position != head.last.position)
    co_return fail(ErrorCode::kDamaged, where(name) + " exists, and is of another history");
  if (encode(found) != record) CO_TRY(co_await verify(found));
  co_return found;
}

Task<Result<ObjectHead>> StoredObjects::get_head(std::string name) {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await get(name));
  if (!bytes) co_return fail(ErrorCode::kNotFound, where(name) + " is missing");
  co_return decode_object_head(*bytes, where(name));
}

Task<Result<StoreBytes>> StoredObjects::get_part(ObjectHead head, std::uint64_t number) {
  CHECK(number < head.part_count(), number, head.bytes);
  const PartsPlace place = place_of(head.parts);
  const std::string name = object_in(kPartsFolder, place.prefix + std::to_string(number));
  // A part is durable before its head exists, so the cheapest read will do if it finds one.
  CO_ASSIGN_OR_RETURN(auto bytes, co_await get_in(place.store, name, StoreRead::kAny));
  if (!bytes) {
    CO_ASSIGN_OR_RETURN(bytes, co_await get_in(place.store, name, StoreRead::kFresh));
  }
  if (!bytes)
    co_return fail(ErrorCode::kNotFound, address_of_object(place.store, name) + " is missing");
  const std::uint64_t expected = std::min(head.part_bytes, head.bytes - number * head.part_bytes);
  if (bytes->size() != expected)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("reading {}: expected {} bytes, found {}",
                               address_of_object(place.store, name), expected, bytes->size()));
  co_return std::move(*bytes);
}

Task<Result<void>> StoredObjects::verify(ObjectHead head) {
  PartsReader reader(*this, std::move(head));
  while (reader.bytes_left() > 0) CO_TRY(co_await reader.next(kPartBytesMax));
  co_return ok();
}

Task<Result<std::string>> StoredObjects::find_missing_part(std::vector<ObjectHead> heads) {
  if (heads.empty()) co_return std::string();
  const PartsPlace lowest = place_of(std::ranges::min(heads, {}, &ObjectHead::parts).parts);
  AsyncStore& store = lowest.store;
  const auto request = [&] { return store.list(kPartsFolder, lowest.prefix); };
  CO_ASSIGN_OR_RETURN(const StoreNames listed, co_await until_answered<StoreNames>(store, request));
  for (const ObjectHead& head : heads) {
    const std::string prefix = place_of(head.parts).prefix;
    for (std::uint64_t number = 0; number < head.part_count(); ++number) {
      if (std::ranges::binary_search(listed, prefix + std::to_string(number))) continue;
      const Result<StoreBytes> part = co_await get_part(head, number);
      if (!part && is_lost_object(part.error())) co_return part.error().text();
      CO_TRY(part);
    }
  }
  co_return std::string();
}

Task<Result<void>> StoredObjects::remove_parts(std::string folder, TxId upto, TxId kept) {
  const PartsPlace place = place_of(folder);
  co_return co_await remove_parts_between(
      place, place.prefix + stored_number(kept == TxId() ? 0 : kept.next().value),
      place.prefix + stored_number(upto.next().value));
}

Task<Result<void>> StoredObjects::remove_parts_named(std::string parts) {
  const PartsPlace place = place_of(parts);
  // ':' follows the digits.
  co_return co_await remove_parts_between(place, place.prefix, place.prefix + ":");
}

// `end` is exclusive.
Task<Result<void>> StoredObjects::remove_parts_between(PartsPlace place, std::string begin,
                                                       std::string end) {
  const auto request = [&] { return place.store.list(kPartsFolder, place.prefix); };
  CO_ASSIGN_OR_RETURN(const StoreNames listed,
                      co_await until_answered<StoreNames>(place.store, request));
  StoreNames names;
  for (const std::string& name : listed)
    if (begin <= name && name < end) names.push_back(object_in(kPartsFolder, name));
  co_return co_await remove_in(place.store, std::move(names));
}

Task<Result<Bytes>> PartsReader::next(std::uint64_t bytes_max) {
  if (bytes_left() == 0)
    co_return fail(ErrorCode::kDamaged, objects_.where(head_.parts) + " ends too early");
  if (rest_.empty()) {
    part_ = StoreBytes();
    while (parts_asked_ < head_.part_count() && ahead_.size() < parts_under_way(head_.part_bytes))
      ahead_.push_back(objects_.get_part(head_, parts_asked_++));
    CO_ASSIGN_OR_RETURN(part_, co_await std::move(ahead_.front()));
    ahead_.pop_front();
    digest_.add(part_);
    if (part_.size() == bytes_left() && digest_.finish() != head_.digest)
      co_return fail(ErrorCode::kDamaged,
                     fmt::format("reading the parts {} of {}: their checksum does not match",
                                 head_.parts, objects_.store().address()));
    rest_ = part_;
  }
  const Bytes piece = rest_.first(std::min(rest_.size(), bytes_max));
  rest_ = rest_.subspan(piece.size());
  offset_ += piece.size();
  co_return piece;
}

Task<Result<void>> PartsReader::read(MutableBytes out) {
  while (!out.empty()) {
    CO_ASSIGN_OR_RETURN(const Bytes piece, co_await next(out.size()));
    std::memcpy(out.data(), piece.data(), piece.size());
    out = out.subspan(piece.size());
  }
  co_return ok();
}

}  // namespace varve
