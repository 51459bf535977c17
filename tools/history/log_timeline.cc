#include "tools/history/log_timeline.h"

#include <fmt/format.h>

#include <bit>
#include <utility>

#include "base/uuid.h"
#include "tools/console/count_text.h"
#include "tools/view/control_printer.h"

namespace varve {

namespace {

// Each length is a multiple of the one before it, so intervals can be joined.
std::uint64_t longer_interval_us(std::uint64_t us) {
  for (const std::uint64_t ms : {5, 10, 50, 100, 500, 1'000, 5'000, 10'000, 30'000, 60'000, 300'000,
                                 900'000, 1'800'000, 3'600'000, 10'800'000})
    if (1000 * ms > us) return 1000 * ms;
  return 2 * us;
}

std::string configuration_in_words(const Configuration& configuration) {
  std::string text = fmt::format("The members are {}.", members_text(configuration));
  const auto add = [&text](std::uint64_t value, fmt::format_string<const std::uint64_t&> sentence) {
    if (value > 0) text += fmt::format(sentence, std::as_const(value));
  };
  add(configuration.alone_since.value, " One copy is alone since txid {}.");
  add(configuration.level, " The log has feature version {}.");
  add(configuration.lease_ms, " The election timeout is {} ms.");
  if (configuration.pause_seconds > 0)
    text += fmt::format(" Elections are paused for {}.", seconds_text(configuration.pause_seconds));
  return text;
}

template <typename List, typename Print>
void print_objects(JsonWriter& json, std::string_view name, const List& list, Print print) {
  json.begin_array(name);
  for (const auto& one : list) {
    json.begin_object();
    print(one);
    json.end_object();
  }
  json.end_array();
}

}  // namespace

LogTimeline::Sum LogTimeline::sum_of(const FrameHeader& header) {
  return {header.frame_kind() == FrameKind::kData ? header.transactions : 0, header.frame_bytes()};
}

void LogTimeline::Span::add(const FrameHeader& header) {
  if (frames++ == 0) first = header;
  last = header;
  sum.add(sum_of(header));
}

void LogTimeline::add(const FrameHeader& header, TransactionCursor transactions) {
  if (!epochs_.empty()) {
    const FrameHeader& before = epochs_.back().last;
    const TxId expected = before.last().next();
    if (expected < header.first())
      events_.push_back(
          {"gap",
           {"bad", "✖", "corruption"},
           expected,
           before.wall_us,
           fmt::format("Txids {} to {} cannot be read.", expected.value, header.first_txid - 1),
           header.wall_us});
  }
  if (epochs_.empty() || epochs_.back().last.epoch != header.epoch) epochs_.emplace_back();
  if (segments_.empty() || header.rolls()) segments_.emplace_back();
  if (header.rolls()) schema_ = StateSchema::of_segment(transactions);
  epochs_.back().add(header);
  segments_.back().add(header);
  add_to_interval(header);
  while (transactions.next()) add_record(header, transactions.bytes());
}

void LogTimeline::add_to_interval(const FrameHeader& header) {
  intervals_[round_down(header.wall_us, interval_us_)].add({sum_of(header), header.epoch});
  while ((intervals_.rbegin()->first - intervals_.begin()->first) / interval_us_ >= kIntervalsMax) {
    interval_us_ = longer_interval_us(interval_us_);
    for (const auto& [begin, interval] : std::exchange(intervals_, {}))
      intervals_[round_down(begin, interval_us_)].add(interval);
  }
}

void LogTimeline::add_data(Bytes transaction) {
  sizes_[std::bit_ceil(transaction.size())].add({1, transaction.size()});
  const auto count = [this](std::string_view name, std::uint64_t bytes) {
    auto known = operations_.find(name);
    if (known == operations_.end()) known = operations_.emplace(name, Sum()).first;
    known->second.add({1, bytes});
  };
  const RecordPrinter* reader = schema_.printer(schema_.transaction_type(), Secrets::kHide);
  if (reader == nullptr || !reader->each_operation(transaction, count))
    count("", transaction.size());
}

void LogTimeline::add_record(const FrameHeader& header, Bytes record) {
  const FrameKind kind = header.frame_kind();
  const auto event = [&](Look look, std::string text) {
    events_.push_back({kind_name(kind), look, header.first(), header.wall_us, std::move(text)});
  };
  switch (kind) {
    case FrameKind::kData:
      return add_data(record);
    case FrameKind::kSegmentStart:
      return;  // add() has begun its span
    case FrameKind::kEpochStart:
      epochs_.back().writer = decode_epoch_start(record).value_or(EpochStart());
      return;
    case FrameKind::kConfiguration:
      if (auto configuration = decode_configuration(record)) {
        const std::string words = configuration_in_words(*configuration);
        configuration->txid = TxId{0};
        // A test record of the doctor repeats the configuration.
        if (std::exchange(configuration_, *configuration) != *configuration)
          event({"busy", "●", "configuration"}, words);
      }
      return;
    case FrameKind::kSkip:
      if (const auto skip = decode_skip(record))
        event({"warn", "▲", "skip"},
              fmt::format("No replica applies txid {}: {}", skip->txid.value, skip->reason));
      return;
    case FrameKind::kCheckpointMark:
      if (const auto mark = decode_checkpoint_mark(record))
        event({"plain", "◇", "checkpoint"},
              fmt::format("The replicas compare their states, and {} makes an image.",
                          mark->maker));
      return;
    case FrameKind::kExpiry:
      if (const auto expiry = decode_expiry(record))
        operations_["expiry of " + expiry->set].add({expiry->timers.size(), record.size()});
      return;
    case FrameKind::kChecksums:
      return;
    case FrameKind::kFeatureVersion:
      if (const auto feature = decode_feature_version(record))
        event({"busy", "■", "feature version"},
              fmt::format("The rules of feature version {} hold.", feature->version));
      return;
    case FrameKind::kProgramVersion:
      if (const auto version = decode_program_version(record))
        event({"busy", "■", "program version"},
              fmt::format("The rules of version {} of the program hold.", version->version));
      return;
  }
}

void LogTimeline::Sum::print(JsonWriter& json) const {
  json.field("transactions", transactions);
  json.field("bytes", bytes);
}

void LogTimeline::Span::print(JsonWriter& json) const {
  json.field("first_txid", first.first_txid);
  json.field("last_txid", last.last().value);
  json.field("first_us", first.wall_us);
  json.field("last_us", last.wall_us);
  json.field("frames", frames);
  sum.print(json);
}

void LogTimeline::print(JsonWriter& json) const {
  json.field("namespace", epochs_.empty() ? "unknown" : to_hex(epochs_.back().last.namespace_id));
  print_objects(json, "epochs", epochs_, [&](const Span& epoch) {
    json.field("epoch", epoch.first.epoch);
    json.field("writer", epoch.writer.name);
    json.field("host", epoch.writer.host);
    epoch.print(json);
  });
  print_objects(json, "segments", segments_, [&](const Span& segment) { segment.print(json); });
  print_objects(json, "events", events_, [&](const Event& event) {
    json.field("kind", event.kind);
    json.field("txid", event.txid.value);
    json.field("us", event.wall_us);
    json.field("text", event.text);
    if (event.until_us) json.field("until_us", *event.until_us);
    json.field("tone", event.look.tone);
    json.field("sign", event.look.sign);
    json.field("name", event.look.name);
  });
  json.field("interval_us", interval_us_);
  print_objects(json, "rates", intervals_, [&](const auto& interval) {
    json.field("us", interval.first);
    json.field("epoch", interval.second.epoch);
    interval.second.sum.print(json);
  });
  print_objects(json, "operations", operations_, [&](const auto& operation) {
    json.field("name", operation.first);
    operation.second.print(json);
  });
  print_objects(json, "sizes", sizes_, [&](const auto& size) {
    json.field("bytes_max", size.first);
    size.second.print(json);
  });
}

}  // namespace varve
