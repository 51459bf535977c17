#include "editlog/format/control.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <fmt/format.h>
#include <kj/exception.h>

#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "editlog/control.capnp.h"

namespace varve {
namespace {

// The limit for reading one message. It stops a list of empty elements that claims to be long.
constexpr std::uint64_t traversal_words_max(std::uint64_t message_words) {
  return 16 * message_words + 1024;
}

template <typename Reader>
std::string canonical(const Reader& reader) {
  const kj::Array<capnp::word> words = capnp::canonicalize(reader);
  return std::string(reinterpret_cast<const char*>(words.begin()), words.asBytes().size());
}

// With whatever zeros it has inside.
capnp::Text::Reader whole(const std::string& text) {
  return {text.c_str(), text.size()};
}

// Empty texts and lists are left out: one value, one encoding.
void fill(schema::Configuration::Builder builder, const Configuration& configuration) {
  builder.setTxid(configuration.txid.value);
  builder.setPauseSeconds(configuration.pause_seconds);
  builder.setPausedAt(configuration.paused_at.value);
  builder.setLevel(configuration.level);
  builder.setLeaseMs(configuration.lease_ms);
  builder.setBallotLow(configuration.ballot.low);
  builder.setBallotHigh(configuration.ballot.high);
  builder.setOnlyLow(configuration.only.low);
  builder.setOnlyHigh(configuration.only.high);
  builder.setAloneSince(configuration.alone_since.value);
  builder.setAloneSinceUs(configuration.alone_since_us);
  if (configuration.members.empty()) return;
  auto members = builder.initMembers(static_cast<unsigned>(configuration.members.size()));
  for (unsigned i = 0; i < members.size(); ++i) {
    const Member& member = configuration.members[i];
    members[i].setDiskLow(member.disk.low);
    members[i].setDiskHigh(member.disk.high);
    if (!member.address.empty()) members[i].setAddress(whole(member.address));
    switch (member.role) {
      case MemberRole::kVoter:
        members[i].setRole(schema::Member::Role::VOTER);
        break;
      case MemberRole::kLearner:
        members[i].setRole(schema::Member::Role::LEARNER);
        break;
    }
  }
}

std::string text_of(capnp::Text::Reader text) {
  return {text.begin(), text.size()};
}

Result<MemberRole> value_of(schema::Member::Role role) {
  switch (role) {
    case schema::Member::Role::VOTER:
      return MemberRole::kVoter;
    case schema::Member::Role::LEARNER:
      return MemberRole::kLearner;
    case schema::Member::Role::WITNESS:
      break;  // reserved
  }
  return fail(ErrorCode::kDamaged,
              fmt::format("a member's role is {}, which this version does not know",
                          static_cast<unsigned>(role)));
}

Result<Configuration> value_of(schema::Configuration::Reader reader) {
  // The field is reserved. A writer that ignored it would commit with too few copies.
  if (reader.getMinCopies() != 0)
    return fail(ErrorCode::kDamaged,
                fmt::format("a commit is to need {} copies, which this version does not support",
                            reader.getMinCopies()));
  Configuration configuration{TxId{reader.getTxid()},
                              {},
                              reader.getPauseSeconds(),
                              TxId{reader.getPausedAt()},
                              reader.getLevel()};
  configuration.lease_ms = reader.getLeaseMs();
  configuration.ballot = {reader.getBallotLow(), reader.getBallotHigh()};
  configuration.only = {reader.getOnlyLow(), reader.getOnlyHigh()};
  configuration.alone_since = TxId{reader.getAloneSince()};
  configuration.alone_since_us = reader.getAloneSinceUs();
  for (const auto& member : reader.getMembers()) {
    ASSIGN_OR_RETURN(const MemberRole role, value_of(member.getRole()));
    configuration.members.push_back(
        {Uuid{member.getDiskLow(), member.getDiskHigh()}, text_of(member.getAddress()), role});
  }
  return configuration;
}

Result<SegmentStart> value_of(schema::SegmentStart::Reader reader) {
  ASSIGN_OR_RETURN(Configuration configuration, value_of(reader.getConfiguration()));
  const auto schema = reader.getSchema();
  return SegmentStart{std::string(reinterpret_cast<const char*>(schema.begin()), schema.size()),
                      reader.getTransactionType(), text_of(reader.getSchemaName()),
                      std::move(configuration)};
}

Result<EpochStart> value_of(schema::EpochStart::Reader reader) {
  return EpochStart{Uuid{reader.getWriterLow(), reader.getWriterHigh()}, text_of(reader.getName()),
                    text_of(reader.getHost())};
}

Result<Skip> value_of(schema::Skip::Reader reader) {
  return Skip{TxId{reader.getTxid()}, text_of(reader.getReason()), reader.getIsAutomatic()};
}

Result<CheckpointMark> value_of(schema::CheckpointMark::Reader reader) {
  return CheckpointMark{text_of(reader.getMaker()), reader.getClearsResidue()};
}

Result<ProgramVersion> value_of(schema::ProgramVersion::Reader reader) {
  if (reader.getVersion() <= reader.getBefore())
    return fail(ErrorCode::kDamaged, fmt::format("version {} is not above version {}",
                                                 reader.getVersion(), reader.getBefore()));
  return ProgramVersion{reader.getVersion(), reader.getBefore()};
}

Result<FeatureVersion> value_of(schema::FeatureVersion::Reader reader) {
  return FeatureVersion{reader.getVersion()};
}

Result<Expiry> value_of(schema::Expiry::Reader reader) {
  Expiry expiry{reader.getSet(), {}};
  for (const auto due : reader.getTimers())
    expiry.timers.push_back({{due.getKey().begin(), due.getKey().size()}, TxId{due.getSetBy()}});
  return expiry;
}

Result<Checksums> value_of(schema::Checksums::Reader reader) {
  Checksums checksums{.inputs = reader.getInputs(),
                      .build = reader.getBuild(),
                      .reply_codes = reader.getReplyCodes(),
                      .replies = reader.getReplies(),
                      .is_current = reader.getIsCurrent(),
                      .overrides = reader.getOverrides()};
  for (const auto part : reader.getParts())
    checksums.parts.push_back({text_of(part.getName()), part.getForm(), part.getValue()});
  return checksums;
}

// One message of type Schema in canonical form: a single segment, no segment table, nothing behind
// it.
template <typename Schema, typename Value>
Result<Value> decode(Bytes bytes, std::string_view name) {
  const auto damaged = [&](std::string_view why) {
    return fail(ErrorCode::kDamaged, fmt::format("decoding a {} record: {}", name, why));
  };
  if (bytes.empty() || bytes.size() % sizeof(capnp::word) != 0)
    return damaged(fmt::format("{} bytes are not whole words", bytes.size()));
  auto words = kj::heapArray<capnp::word>(bytes.size() / sizeof(capnp::word));
  std::memcpy(words.asBytes().begin(), bytes.data(), bytes.size());
  std::optional<Result<Value>> value;
  const auto thrown = kj::runCatchingExceptions([&]() {
    const kj::ArrayPtr<const capnp::word> segments[] = {words};
    capnp::SegmentArrayMessageReader message(
        kj::arrayPtr(segments, 1),
        {.traversalLimitInWords = traversal_words_max(words.size()), .nestingLimit = 16});
    const auto root = message.getRoot<Schema>();
    if (canonical(root) == as_text(bytes)) value = value_of(root);
  });
  KJ_IF_MAYBE (exception, thrown)
    return damaged(fmt::format("not a message: {}", exception->getDescription().cStr()));
  if (!value) return damaged("not in canonical form");
  if (!*value) return fail(value->error().within(fmt::format("decoding a {} record", name)));
  return std::move(*value);
}

}  // namespace

std::string_view to_string(MemberRole role) {
  switch (role) {
    case MemberRole::kVoter:
      return "voter";
    case MemberRole::kLearner:
      return "learner";
  }
  return "unknown";
}

std::string members_text(const Configuration& configuration) {
  std::string text;
  for (const Member& member : configuration.members)
    text +=
        fmt::format("{}{} ({})", text.empty() ? "" : ", ", member.address, to_string(member.role));
  return text;
}

std::string encode(const Configuration& configuration) {
  capnp::MallocMessageBuilder message;
  fill(message.initRoot<schema::Configuration>(), configuration);
  return canonical(message.getRoot<schema::Configuration>().asReader());
}

std::string encode(const SegmentStart& start) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::SegmentStart>();
  if (!start.schema.empty())
    builder.setSchema(
        {reinterpret_cast<const kj::byte*>(start.schema.data()), start.schema.size()});
  builder.setTransactionType(start.transaction_type);
  if (!start.schema_name.empty()) builder.setSchemaName(whole(start.schema_name));
  fill(builder.initConfiguration(), start.configuration);
  return canonical(builder.asReader());
}

std::string encode(const EpochStart& start) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::EpochStart>();
  builder.setWriterLow(start.writer.low);
  builder.setWriterHigh(start.writer.high);
  if (!start.name.empty()) builder.setName(whole(start.name));
  if (!start.host.empty()) builder.setHost(whole(start.host));
  return canonical(builder.asReader());
}

std::string encode(const Skip& skip) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::Skip>();
  builder.setTxid(skip.txid.value);
  if (!skip.reason.empty()) builder.setReason(whole(skip.reason));
  builder.setIsAutomatic(skip.is_automatic);
  return canonical(builder.asReader());
}

std::string encode(const CheckpointMark& mark) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::CheckpointMark>();
  if (!mark.maker.empty()) builder.setMaker(whole(mark.maker));
  builder.setClearsResidue(mark.clears_residue);
  return canonical(builder.asReader());
}

std::string encode(const ProgramVersion& version) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::ProgramVersion>();
  builder.setVersion(version.version);
  builder.setBefore(version.before);
  return canonical(builder.asReader());
}

std::string encode(const FeatureVersion& feature) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::FeatureVersion>();
  builder.setVersion(feature.version);
  return canonical(builder.asReader());
}

std::string encode(const Expiry& expiry) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::Expiry>();
  builder.setSet(expiry.set);
  auto timers = builder.initTimers(static_cast<unsigned>(expiry.timers.size()));
  for (unsigned i = 0; i < timers.size(); ++i) {
    timers[i].setKey({expiry.timers[i].key.c_str(), expiry.timers[i].key.size()});
    timers[i].setSetBy(expiry.timers[i].set_by.value);
  }
  return canonical(builder.asReader());
}

std::string encode(const Checksums& checksums) {
  capnp::MallocMessageBuilder message;
  auto builder = message.initRoot<schema::Checksums>();
  builder.setInputs(checksums.inputs);
  builder.setBuild(checksums.build);
  builder.setReplyCodes(checksums.reply_codes);
  builder.setReplies(checksums.replies);
  builder.setIsCurrent(checksums.is_current);
  builder.setOverrides(checksums.overrides);
  auto parts = builder.initParts(static_cast<unsigned>(checksums.parts.size()));
  for (unsigned i = 0; i < parts.size(); ++i) {
    parts[i].setName(whole(checksums.parts[i].name));
    parts[i].setForm(checksums.parts[i].form);
    parts[i].setValue(checksums.parts[i].value);
  }
  return canonical(builder.asReader());
}

Result<Configuration> decode_configuration(Bytes bytes) {
  return decode<schema::Configuration, Configuration>(bytes, "configuration");
}
Result<SegmentStart> decode_segment_start(Bytes bytes) {
  return decode<schema::SegmentStart, SegmentStart>(bytes, "segment start");
}
Result<EpochStart> decode_epoch_start(Bytes bytes) {
  return decode<schema::EpochStart, EpochStart>(bytes, "epoch start");
}
Result<Skip> decode_skip(Bytes bytes) {
  return decode<schema::Skip, Skip>(bytes, "skip");
}
Result<CheckpointMark> decode_checkpoint_mark(Bytes bytes) {
  return decode<schema::CheckpointMark, CheckpointMark>(bytes, "checkpoint mark");
}
Result<ProgramVersion> decode_program_version(Bytes bytes) {
  return decode<schema::ProgramVersion, ProgramVersion>(bytes, "program version");
}
Result<FeatureVersion> decode_feature_version(Bytes bytes) {
  return decode<schema::FeatureVersion, FeatureVersion>(bytes, "feature version");
}
Result<Expiry> decode_expiry(Bytes bytes) {
  return decode<schema::Expiry, Expiry>(bytes, "timer expiry");
}
Result<Checksums> decode_checksums(Bytes bytes) {
  return decode<schema::Checksums, Checksums>(bytes, "checksums");
}

}  // namespace varve
