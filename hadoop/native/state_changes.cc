#include "hadoop/native/state_changes.h"

#include "hadoop/native/java_parts.h"
#include "rm/rm.capnp.h"
#include "varve/capnp.h"

namespace varve::hadoop {
namespace {

namespace stored = schema::rm;

constexpr std::size_t kPieceBytes = 256u << 10;

enum class RecordKind : std::uint8_t {
  kApplication,
  kAttempt,
  kToken,
  kMasterKey,
  kReservation,
  kAmrmTokens,
  kProxyCa,
  kNumbers,
};

std::string_view chars_of(capnp::Data::Reader data) {
  return {data.asChars().begin(), data.size()};
}

void write_record(auto record, FieldWriter& out) {
  out.bytes(chars_of(record.getOriginal()));
}
void write_record(stored::MasterKey::Reader key, FieldWriter& out) {
  out.number(key.getId()).number(key.getExpiryDate()).bytes(chars_of(key.getKey()));
}
void write_record(stored::Reservation::Reader reservation, FieldWriter& out) {
  out.bytes(chars_of(reservation.getPlan().asBytes()));
  out.number(reservation.getClusterTimestamp()).number(reservation.getId());
  out.bytes(chars_of(reservation.getAllocation()));
}
void write_record(stored::ProxyCa::Reader ca, FieldWriter& out) {
  out.bytes(chars_of(ca.getCertificate())).bytes(chars_of(ca.getPrivateKey()));
}

class ChangeList {
 public:
  template <typename Record, typename Key>
  void compare(RecordKind kind, const FrozenMap<Key, Bytes>& before,
               const FrozenMap<Key, Bytes>& after) {
    auto old = before.begin();
    for (const auto& [key, record] : after) {
      bool unchanged = false;
      for (; !old.at_end() && !(key < old.key()); ++old) {
        // A record contains its key. The two states share most records.
        unchanged = old.value().data() == record.data() || as_text(old.value()) == as_text(record);
        if (!unchanged) add<Record>(kind, kGone, old.value());
      }
      if (!unchanged) add<Record>(kind, kNew, record);
    }
    for (; !old.at_end(); ++old) add<Record>(kind, kGone, old.value());
  }

  template <typename Record>
  void compare(RecordKind kind, const RmMeta::Record& before, const RmMeta::Record& after) {
    if (before && after && *before == *after) return;
    if (before) add<Record>(kind, kGone, std::as_bytes(std::span(*before)));
    if (after) add<Record>(kind, kNew, std::as_bytes(std::span(*after)));
  }

  std::vector<std::string> finish(const RmMeta& meta) {
    out_.number(RecordKind::kNumbers).number(kNew);
    out_.number(meta.sequence_number).number(meta.version.has_value());
    if (meta.version) out_.number(meta.version->major).number(meta.version->minor);
    pieces_.push_back(out_.take());
    return std::move(pieces_);
  }

 private:
  enum Presence : std::uint8_t { kGone, kNew };

  template <typename Record>
  void add(RecordKind kind, Presence presence, Bytes record) {
    MessageView message(record, detail::record_words_max(record.size()));
    write_record(message.root<Record>(), out_.number(kind).number(presence));
    if (out_.size() >= kPieceBytes) pieces_.push_back(out_.take());
  }

  FieldWriter out_;
  std::vector<std::string> pieces_;
};

}  // namespace

std::vector<std::string> state_changes(const RmView* before, const RmView& after) {
  if (before == nullptr) {
    RmTables nothing;
    const RmView empty(nothing);
    return state_changes(&empty, after);
  }
  using enum RecordKind;
  ChangeList list;
  list.compare<stored::Application>(kApplication, before->applications, after.applications);
  list.compare<stored::Attempt>(kAttempt, before->attempts, after.attempts);
  list.compare<stored::DelegationToken>(kToken, before->tokens, after.tokens);
  list.compare<stored::MasterKey>(kMasterKey, before->master_keys, after.master_keys);
  list.compare<stored::Reservation>(kReservation, before->reservations, after.reservations);
  list.compare<stored::AmrmTokens>(kAmrmTokens, before->meta.amrm, after.meta.amrm);
  list.compare<stored::ProxyCa>(kProxyCa, before->meta.proxy_ca, after.meta.proxy_ca);
  return list.finish(after.meta);
}

}  // namespace varve::hadoop
