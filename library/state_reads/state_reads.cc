#include "library/state_reads/state_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "library/records/map_set.h"
#include "library/records/record_table.h"

namespace varve {
namespace {

// Each answer costs a view. So a reader that keeps up gets the changes of this time together.
constexpr std::chrono::milliseconds kChangeBatchTime{10};

}  // namespace

StateReads::StateReads(Clock& clock, Replica replica, std::size_t waiting_max)
    : clock_(clock), replica_(std::move(replica)), waiting_max_(waiting_max) {
  maps_.records = dynamic_cast<const RecordMaps*>(&replica_.machine);
  maps_.encoded = EncodedMaps::of(replica_.machine);
  if (maps_.records != nullptr)
    for (const detail::RecordTable* map : detail::MapSet::of(*maps_.records).maps())
      maps_.places.emplace(map->name(), maps_.places.size());
  if (maps_.encoded != nullptr)
    for (const EncodedMaps::Map& map : maps_.encoded->maps())
      maps_.places.emplace(map.name, maps_.places.size());
}

Result<StateRead> StateReads::read_of(const Query& query) {
  ASSIGN_OR_RETURN(state_wire::Question question, state_wire::decode_question(query.question));
  if (maps_.places.empty())
    return fail(ErrorCode::kRefused, "this program has no maps of a RecordState or a MapState");
  const bool hides = question.form == RecordForm::kJson && maps_.records != nullptr;
  if (hides && schema_ == nullptr) {
    ASSIGN_OR_RETURN(schema_,
                     CompiledSchema::load(as_bytes(maps_.records->RecordMaps::schema().compiled)));
  }
  StateRead read{std::move(question), maps_, hides ? schema_ : nullptr, replica_.ring};
  if (read.question.kind != state_wire::Question::Kind::kChanges) return read;
  if (replica_.ring->bytes_max() == 0)
    return fail(ErrorCode::kRefused, "this replica keeps no changes: changes_bytes_max is 0");
  if (read.question.token.empty()) return read;
  ASSIGN_OR_RETURN(read.cursor, ChangeCursor::of_text(read.question.token));
  TRY(read.cursor->check(replica_.ring->extent(), ChangeCursor::choice_of(read.question.maps)));
  return read;
}

void StateReads::take(Query query) {
  Result<StateRead> read = read_of(query);
  if (!read) return query.done(fail(read.error()));
  if (!read->cursor || read->cursor->copy || read->cursor->is_behind)
    return run(std::move(query), *std::move(read));
  if (waiting_.size() >= waiting_max_)
    return query.done(
        fail(ErrorCode::kBusy,
             fmt::format("{} readers wait for changes (queries_max)", waiting_.size())));
  waiting_.push_front({std::move(query), *std::move(read)});
  tasks_.add(wait_for_change(waiting_.begin()));
}

Task<void> StateReads::wait_for_change(std::list<Waiting>::iterator waiting) {
  const TxId seen = waiting->read.cursor.value().txid;
  const std::chrono::nanoseconds until = clock_.now() + waiting->read.question.wait;
  co_await clock_.after(std::min(kChangeBatchTime, waiting->read.question.wait));
  // The wait wakes each second, so that a client that has left frees its place.
  while (replica_.ring->extent().newest <= seen && clock_.now() < until &&
         !waiting->query.abandoned.stop_requested())
    co_await replica_.when_applied().exclusiveJoin(clock_.after(
        std::min<std::chrono::nanoseconds>(until - clock_.now(), std::chrono::seconds(1))));
  run(std::move(waiting->query), std::move(waiting->read));
  waiting_.erase(waiting);
}

void StateReads::run(Query query, StateRead read) {
  const ChangeRing::Extent ring = replica_.ring->extent();
  if (read.question.kind == state_wire::Question::Kind::kChanges) {
    // An answer without news must prove that the replica is not cut off, and a cursor that is ahead
    // of this replica may be ahead of the log (C7).
    query.wanted = Latest();
    if (read.cursor && read.cursor->txid <= replica_.applied() &&
        (read.cursor->copy || read.cursor->txid < ring.newest))
      query.wanted = AtLeast{std::max(read.cursor->txid, ring.newest)};
  }
  read.generation = ring.generation;
  query.read_state = [read = std::move(read)](const View& view) { return answer_from(view, read); };
  replica_.run(std::move(query));
}

void StateReads::close() {
  tasks_.clear();
  for (const Waiting& waiting : std::exchange(waiting_, {}))
    waiting.query.done(fail(ErrorCode::kClosed, "the replica is closed"));
}

}  // namespace varve
