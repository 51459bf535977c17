#include "journal/heartbeats/heartbeat_object.h"

#include <fmt/format.h>
#include <kj/encoding.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"
#include "journal/lease_setting.h"

namespace varve {
namespace {

std::string note_hex(const std::string& bytes) {
  return kj::encodeHex(kj::arrayPtr(bytes.data(), bytes.size()).asBytes()).cStr();
}

std::string line_if_any(std::string_view key, const std::string& bytes) {
  return bytes.empty() ? "" : fmt::format("{}{}\n", key, note_hex(bytes));
}

// Parses the lines of a sealed text in order. Lines that a later version adds at the end are
// ignored.
class NoteLines {
 public:
  NoteLines(Bytes bytes, std::string_view kind) : rest_(sealed_lines(as_text(bytes)).value_or("")) {
    if (line(kind) != "1") good_ = false;
  }

  template <typename Integer = std::uint64_t>
  Integer number(std::string_view key) {
    return checked(parse_decimal<Integer>(line(key)));
  }
  Uuid uuid(std::string_view key) { return checked(uuid_from_hex(line(key))); }
  std::string bytes(std::string_view key) {
    const std::string_view digits = line(key);
    const auto decoded = kj::decodeHex(kj::arrayPtr(digits.data(), digits.size()));
    if (decoded.hadErrors) good_ = false;
    return {decoded.begin(), decoded.end()};
  }

  // Reads an optional last line, which the encoder omits when its value is empty.
  std::string more_bytes(std::string_view key) { return rest_.starts_with(key) ? bytes(key) : ""; }

  template <typename Maybe>
  typename Maybe::value_type checked(Maybe value) {
    if (value) return *std::move(value);
    good_ = false;
    return {};
  }
  template <typename T>
  std::optional<T> if_good(T value) const {
    return good_ ? std::optional(std::move(value)) : std::nullopt;
  }

 private:
  std::string_view line(std::string_view key) { return checked(take_line(rest_, key)); }

  std::string_view rest_;
  bool good_ = true;
};

}  // namespace

std::string note_object(Uuid process) {
  return fmt::format("{}/{}", kNotesFolder, to_hex(process));
}

std::string encode(const HeartbeatObject& note) {
  return seal_lines(fmt::format(
      "varve note 1\nnamespace {}\nlineage {}\ncounter {}\nwall_us {}\nlease_ms {}\nclaims {}\n"
      "released {}\nleft {:d}\nreplica {}\nwish {}\nrefusal {}\n{}",
      to_hex(note.namespace_id), note.lineage, note.counter, note.wall_us, note.lease.count(),
      note.claims.value, note.released.value, note.left, note_hex(wire::encode(note.replica)),
      note.wish, note.refusal ? note_hex(wire::encode(*note.refusal)) : "",
      line_if_any("answer ", note.answer)));
}

std::optional<HeartbeatObject> decode_note(Bytes bytes) {
  NoteLines lines(bytes, "varve note ");
  HeartbeatObject note;
  note.namespace_id = lines.uuid("namespace ");
  note.lineage = lines.number("lineage ");
  note.counter = lines.number("counter ");
  note.wall_us = lines.number("wall_us ");
  note.lease = std::chrono::milliseconds(lines.number<std::uint32_t>("lease_ms "));
  note.claims = Epoch{lines.number("claims ")};
  note.released = Epoch{lines.number("released ")};
  note.left = lines.number("left ") != 0;
  note.replica = lines.checked(wire::decode_replica(as_bytes(lines.bytes("replica "))));
  note.wish = lines.number("wish ");
  if (const std::string refusal = lines.bytes("refusal "); !refusal.empty())
    note.refusal = lines.checked(wire::decode_refusal(as_bytes(refusal)));
  note.answer = lines.more_bytes("answer ");
  if (note.lease > kLeaseMax) return std::nullopt;
  return lines.if_good(std::move(note));
}

std::string encode(const OperatorRequest& wish) {
  const std::string order = wish.order ? wire::encode(wire::Request(*wish.order)) : "";
  return seal_lines(fmt::format("varve transfer 1\nid {}\nasked {}\ncounter {}\nto {}\n{}", wish.id,
                                to_hex(wish.asked), wish.counter, note_hex(wish.to),
                                line_if_any("order ", order)));
}

std::optional<OperatorRequest> decode_operator_request(Bytes bytes) {
  NoteLines lines(bytes, "varve transfer ");
  OperatorRequest wish{lines.number("id "), lines.uuid("asked "), lines.number("counter "),
                       lines.bytes("to ")};
  if (const std::string order = lines.more_bytes("order "); !order.empty()) {
    const Result<wire::Request> request = wire::decode_request(as_bytes(order));
    if (!request || !std::holds_alternative<wire::ReplicaOrder>(*request)) return std::nullopt;
    wish.order = std::get<wire::ReplicaOrder>(*request);
  }
  return lines.if_good(std::move(wish));
}

std::string encode(const ElectionPause& pause) {
  return seal_lines(fmt::format("varve pause 1\nid {}\nseconds {}\n", pause.id, pause.seconds));
}

std::string pad_object(std::string encoded, std::size_t bytes) {
  if (encoded.size() >= bytes) return encoded;
  const std::optional<std::string_view> lines = sealed_lines(encoded);
  CHECK(lines.has_value(), encoded);
  const std::size_t least = encoded.size() + std::string_view("padding \n").size();
  const std::string filler(bytes - std::min(bytes, least), '0');
  return seal_lines(fmt::format("{}padding {}\n", *lines, filler));
}

std::optional<ElectionPause> decode_pause(Bytes bytes) {
  NoteLines lines(bytes, "varve pause ");
  return lines.if_good(ElectionPause{lines.number("id "), lines.number<std::uint32_t>("seconds ")});
}

}  // namespace varve
