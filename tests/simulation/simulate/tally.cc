#include "tests/simulation/simulate/tally.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <stdexcept>
#include <vector>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/result.h"
#include "tests/support/sim/sim_random.h"

namespace varve::sim {
namespace {

// An image repeats the state in up to 40 records, so that it has several chunks and parts.
constexpr std::uint64_t kTallyRecordsMax = 40;
constexpr std::size_t kTallyRecordBytes = 256;

// No compression shrinks these records.
RecordProducer ballast(std::uint64_t bytes) {
  constexpr std::size_t kRecordBytes = 2048;
  static const std::vector<std::uint64_t> noise = [] {
    std::vector<std::uint64_t> words(Tally::kBallastBytes / sizeof(std::uint64_t));
    SimRandom random(1);
    for (std::uint64_t& word : words) word = random.next();
    return words;
  }();
  return [left = bytes](RecordBuffer& out) mutable {
    if (left == 0) return false;
    left -= kRecordBytes;
    std::memcpy(out.add(kRecordBytes).data(), &noise[left / sizeof(std::uint64_t)], kRecordBytes);
    return true;
  };
}

}  // namespace

Result<void> Tally::validate(Bytes transaction) const {
  const auto fitness = static_cast<Fitness>(as_text(transaction).front());
  if (fitness == Fitness::kUnfit || (fitness == Fitness::kDoubtful && picky))
    return fail(ErrorCode::kRefused, "it is unfit");
  return ok();
}

Reply Tally::apply(TxId txid, Bytes transaction) {
  history_.applied(host_, state_.mark, txid, as_text(transaction));
  state_.mark = state_.mark.after(txid, as_text(transaction));
  const std::size_t padding = transaction.size() - as_text(transaction).find('#') - 1;
  state_.ballast_bytes = padding == kHeavyPadding ? kBallastBytes : 0;
  note(kMarkKey, bytes_of(state_.mark));
  return {.code = state_.mark.transactions};
}

Result<std::string> Tally::entries(const StateView& view, std::size_t /*map*/, Bytes from,
                                   std::uint32_t count) const {
  const State& state = static_cast<const Frozen&>(view).state;
  FieldWriter out;
  out.number(2);
  for (const auto& [key, value] :
       {std::pair(kEffectsKey, bytes_of(state.effects)), std::pair(kMarkKey, bytes_of(state.mark))})
    if (key >= as_text(from) && count > 0) --count, out.bytes(key).bytes(as_text(value));
  return out.take();
}

std::shared_ptr<const StateView> Tally::freeze() {
  auto frozen = std::make_shared<Frozen>();
  frozen->state = state_;
  return frozen;
}

Result<Reply> Tally::query(const StateView& view, Bytes question) const {
  if (as_text(question) == "throw") throw std::domain_error("a bad query");
  if (as_text(question) == "quiet") return Reply();
  const StateMark mark = static_cast<const Frozen&>(view).state.mark;
  return Reply{mark.transactions, fmt::format("{} {}", mark.hash, effects_in(view))};
}

Verdicts::Effects Tally::effects_in(const StateView& view) {
  return static_cast<const Frozen&>(view).state.effects;
}

void Tally::save(std::shared_ptr<const StateView> view, ImageSink& sink) const {
  const State state = static_cast<const Frozen&>(*view).state;
  std::vector<RecordProducer> parts;
  parts.emplace_back(
      [state, left = 1 + (state.mark.transactions % kTallyRecordsMax)](RecordBuffer& out) mutable {
        if (left == 0) return false;
        --left;
        const std::span<std::byte> record = out.add(kTallyRecordBytes);
        std::ranges::fill(record, std::byte{0});
        std::memcpy(record.data(), &state, sizeof(state));
        return true;
      });
  if (state.ballast_bytes > 0) parts.push_back(ballast(state.ballast_bytes));
  sink.add_section({.id = 1, .name = "tally"}, std::move(parts));
}

Result<void> Tally::load(ImageSource& source) {
  reset();
  source.consume(1, [this](std::uint32_t chunk, const RecordView& records) {
    if (chunk == 0) std::memcpy(&state_, records.record(0).data(), sizeof(state_));
    return ok();
  });
  return ok();
}

Result<void> Tally::finish_load() {
  history_.loaded(host_, {state_.mark.transactions, state_.mark.hash ^ state_.flaw});
  return ok();
}

}  // namespace varve::sim
