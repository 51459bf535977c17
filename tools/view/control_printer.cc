#include "tools/view/control_printer.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/uuid.h"
#include "editlog/format/control.h"
#include "library/json/any_bytes.h"

namespace varve {

namespace {

void print(const Configuration& configuration, JsonWriter& json) {
  json.begin_object();
  json.field("txid", configuration.txid.value);
  json.field("min_copies", std::uint64_t{0});  // reserved; scripts may read the key
  if (configuration.pause_seconds > 0) json.field("pause_seconds", configuration.pause_seconds);
  if (configuration.lease_ms > 0) json.field("lease_ms", configuration.lease_ms);
  if (!configuration.ballot.is_nil()) json.field("ballot", to_hex(configuration.ballot));
  if (!configuration.only.is_nil()) json.field("only", to_hex(configuration.only));
  if (configuration.alone_since.value > 0) {
    json.field("alone_since", configuration.alone_since.value);
    json.field("alone_since_us", configuration.alone_since_us);
  }
  json.begin_array("members");
  for (const Member& member : configuration.members) {
    json.begin_object();
    json.field("disk", to_hex(member.disk));
    json.field("address", member.address);
    json.field("role", to_string(member.role));
    json.end_object();
  }
  json.end_array();
  if (configuration.level > 0) json.field("level", configuration.level);
  if (configuration.paused_at.value > 0) json.field("paused_at", configuration.paused_at.value);
  json.end_object();
}

void print(const SegmentStart& start, JsonWriter& json) {
  json.begin_object();
  json.field("schema_name", start.schema_name);
  json.field("schema_bytes", start.schema.size());
  json.field("transaction_type", fmt::format("{:#018x}", start.transaction_type));
  json.key("configuration");
  print(start.configuration, json);
  json.end_object();
}

void print(const EpochStart& start, JsonWriter& json) {
  json.begin_object();
  json.field("writer", to_hex(start.writer));
  json.field("name", start.name);
  json.field("host", start.host);
  json.end_object();
}

void print(const Skip& skip, JsonWriter& json) {
  json.begin_object();
  json.field("skipped_txid", skip.txid.value);
  json.field("reason", skip.reason);
  if (skip.is_automatic) json.flag("automatic", true);
  json.end_object();
}

void print(const CheckpointMark& mark, JsonWriter& json) {
  json.begin_object();
  json.field("maker", mark.maker);
  if (mark.clears_residue) json.key("clears_residue"), json.boolean(true);
  json.end_object();
}

void print(const FeatureVersion& feature, JsonWriter& json) {
  json.begin_object();
  json.field("version", feature.version);
  json.end_object();
}

void print(const ProgramVersion& version, JsonWriter& json) {
  json.begin_object();
  json.field("version", version.version);
  json.field("before", version.before);
  json.end_object();
}

void print(const Expiry& expiry, JsonWriter& json) {
  json.begin_object();
  json.field("set", expiry.set);
  json.begin_array("timers");
  for (const Expiry::Due& due : expiry.timers) {
    json.begin_object();
    json.key("key");
    write_any_text(due.key, json);
    json.field("set_by", due.set_by.value);
    json.end_object();
  }
  json.end_array();
  json.end_object();
}

void print(const Checksums& checksums, JsonWriter& json) {
  json.begin_object();
  const auto hex = [](std::uint64_t sum) { return fmt::format("{:016x}", sum); };
  json.field("inputs", hex(checksums.inputs));
  json.field("build", hex(checksums.build));
  json.field("reply_codes", hex(checksums.reply_codes));
  json.field("replies", hex(checksums.replies));
  json.key("parts");
  json.begin_object();
  for (const Checksums::Part& part : checksums.parts)
    json.field(part.name, fmt::format("{:016x}/{:x}", part.value, part.form));
  json.end_object();
  if (checksums.is_current) json.flag("current", true);
  if (checksums.overrides) json.flag("overrides", true);
  json.end_object();
}

template <typename T>
void print_or_bytes(const Result<T>& decoded, Bytes transaction, JsonWriter& json) {
  if (decoded) {
    print(*decoded, json);
  } else {
    json.hex(transaction);
  }
}

}  // namespace

std::string_view kind_name(FrameKind kind) {
  switch (kind) {
    case FrameKind::kData:
      return "data";
    case FrameKind::kSegmentStart:
      return "segment_start";
    case FrameKind::kEpochStart:
      return "epoch_start";
    case FrameKind::kConfiguration:
      return "configuration";
    case FrameKind::kSkip:
      return "skip";
    case FrameKind::kCheckpointMark:
      return "checkpoint_mark";
    case FrameKind::kProgramVersion:
      return "program_version";
    case FrameKind::kFeatureVersion:
      return "feature_version";
    case FrameKind::kExpiry:
      return "expiry";
    case FrameKind::kChecksums:
      return "checksums";
  }
  return "unknown";
}

void print_control(FrameKind kind, Bytes transaction, JsonWriter& json) {
  switch (kind) {
    case FrameKind::kSegmentStart:
      return print_or_bytes(decode_segment_start(transaction), transaction, json);
    case FrameKind::kEpochStart:
      return print_or_bytes(decode_epoch_start(transaction), transaction, json);
    case FrameKind::kConfiguration:
      return print_or_bytes(decode_configuration(transaction), transaction, json);
    case FrameKind::kSkip:
      return print_or_bytes(decode_skip(transaction), transaction, json);
    case FrameKind::kCheckpointMark:
      return print_or_bytes(decode_checkpoint_mark(transaction), transaction, json);
    case FrameKind::kProgramVersion:
      return print_or_bytes(decode_program_version(transaction), transaction, json);
    case FrameKind::kFeatureVersion:
      return print_or_bytes(decode_feature_version(transaction), transaction, json);
    case FrameKind::kExpiry:
      return print_or_bytes(decode_expiry(transaction), transaction, json);
    case FrameKind::kChecksums:
      return print_or_bytes(decode_checksums(transaction), transaction, json);
    case FrameKind::kData:
      break;
  }
  CHECK(false, "data is not a control transaction");
}

}  // namespace varve
