// The records of control frames, as values. In a frame each is one transaction: the canonical Cap'n
// Proto form of control.capnp, one segment, without a segment table.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

enum class MemberRole : std::uint8_t { kVoter, kLearner };
std::string_view to_string(MemberRole role);

struct Member {
  Uuid disk;            // identity of the member's disk
  std::string address;  // host:port; empty: the local directory
  MemberRole role = MemberRole::kVoter;
  bool operator==(const Member&) const = default;
};

struct Configuration {
  TxId txid;  // of the record; 0: made at format
  std::vector<Member> members;
  // For so long no replica stands by itself, counted from when it hears of this; 0: they do.
  std::uint32_t pause_seconds = 0;
  TxId paused_at;           // committed when the pause was ordered: tells one pause from another
  std::uint32_t level = 0;  // of the log, see log_level.h
  // A node takes a writer for dead after this silence; 0: it was never set. Needs level 2.
  std::uint32_t lease_ms = 0;
  // The rest needs level 3 (docs/internals/protocol.md, R53 to R66).
  Uuid ballot{};  // at the arbiter, which decides between two voters; nil: none
  Uuid only{};    // the only disk that may win the ballot; nil: both may
  // The record with which the winner of a ballot became the sole voter. 0: no copy is alone.
  TxId alone_since{};
  std::uint64_t alone_since_us = 0;  // the wall clock of that record's writer, for people
  bool operator==(const Configuration&) const = default;
};

// "n1:8485 (voter), n2:8485 (learner)".
std::string members_text(const Configuration& configuration);

struct SegmentStart {
  std::string schema;  // a compiled CodeGeneratorRequest; empty: transactions are opaque
  // Type id of the struct at each transaction's root. Without a schema: the writer's build, or 0.
  std::uint64_t transaction_type = 0;
  std::string schema_name;
  Configuration configuration;  // the newest one in the log before this frame
  bool operator==(const SegmentStart&) const = default;
};

struct EpochStart {
  Uuid writer;  // a random number drawn for this attempt
  std::string name;
  std::string host;
  bool operator==(const EpochStart&) const = default;
};

// Says that no replica applies a transaction (replica-protocol.md, R49).
struct Skip {
  TxId txid;
  std::string reason;  // what the state machine threw, for people
  // The leader has undone the transaction, and has acknowledged nothing (R152).
  bool is_automatic = false;
  bool operator==(const Skip&) const = default;
};

// Every replica takes the digest of its state as of this record (replica-protocol.md, R42).
struct CheckpointMark {
  std::string maker;  // the replica of this name makes an image of it
  bool clears_residue = false;  // see protocol R100
  bool operator==(const CheckpointMark&) const = default;
};

// The transactions after this record are applied by the rules of this version (R84). Needs level 4.
struct ProgramVersion {
  std::uint32_t version = 1;
  std::uint32_t before = 0;  // 0: the log has no transaction yet
  bool operator==(const ProgramVersion&) const = default;
};

// The transactions after this record get Varve's results of this level (R151). Needs level 7.
struct FeatureVersion {
  std::uint32_t version = 0;
};

// Each replica removes these timers, and calls the function of their set (R109). Needs level 5.
struct Expiry {
  struct Due {
    std::string key;
    TxId set_by;
    bool operator==(const Due&) const = default;
  };
  std::string set;
  std::vector<Due> timers;
  bool operator==(const Expiry&) const = default;
};

// Each replica compares its state with these, if it has had the same inputs (R156). Needs level 6.
// control.capnp explains the fields.
struct Checksums {
  struct Part {
    std::string name;
    std::uint64_t form = 0;
    std::uint64_t value = 0;
    bool operator==(const Part&) const = default;
  };
  std::uint64_t inputs = 0;
  std::uint64_t build = 0;
  std::uint64_t reply_codes = 0;
  std::uint64_t replies = 0;
  std::vector<Part> parts{};
  bool is_current = false;
  bool overrides = false;
  bool operator==(const Checksums&) const = default;
};

// The same value gives the same bytes, a multiple of 8 of them.
std::string encode(const Configuration& configuration);
std::string encode(const SegmentStart& start);
std::string encode(const EpochStart& start);
std::string encode(const Skip& skip);
std::string encode(const CheckpointMark& mark);
std::string encode(const ProgramVersion& version);
std::string encode(const FeatureVersion& feature);
std::string encode(const Expiry& expiry);
std::string encode(const Checksums& checksums);

// kDamaged when the bytes are not one canonical message, or have an unknown role. Fields of a later
// version are ignored. `bytes` need not be aligned.
Result<Configuration> decode_configuration(Bytes bytes);
Result<SegmentStart> decode_segment_start(Bytes bytes);
Result<EpochStart> decode_epoch_start(Bytes bytes);
Result<Skip> decode_skip(Bytes bytes);
Result<CheckpointMark> decode_checkpoint_mark(Bytes bytes);
Result<ProgramVersion> decode_program_version(Bytes bytes);
Result<FeatureVersion> decode_feature_version(Bytes bytes);
Result<Expiry> decode_expiry(Bytes bytes);
Result<Checksums> decode_checksums(Bytes bytes);

}  // namespace varve
