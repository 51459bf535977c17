#include "editlog/format/frame.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "editlog/format/frame_mask.h"
#include "editlog/format/txid_limit.h"

namespace varve {
namespace {

// A later version has more kinds and flags, in logs of a higher level (log_level.h).
bool is_of_later_version(const FrameHeader& header) {
  return header.layout > kFrameLayout || header.frame_kind() > FrameKind::kFeatureVersion ||
         (header.flags & ~(kFrameFlagRoll | kFrameFlagNames)) != 0;
}

// Values that no writer writes, even if the digest holds.
bool fields_are_sound(const FrameHeader& header) {
  const bool control = header.frame_kind() != FrameKind::kData;
  const bool roll_fits = header.rolls() == (header.frame_kind() == FrameKind::kSegmentStart);
  const std::uint64_t room_for_txids =
      header.first_txid <= kTxidMax ? kTxidMax - header.first_txid + 1 : 0;
  return header.kind >= 1 && roll_fits && header.transactions >= 1 &&
         (!control || (header.transactions == 1 && (header.flags & kFrameFlagNames) == 0)) &&
         header.body_bytes % 8 == 0 &&
         header.body_bytes >= transaction_space(0) * header.transactions &&
         header.body_bytes <= kBodyBytesLimit &&
         header.mask < header.frame_bytes() / kSectorBytes && header.epoch >= 1 &&
         header.first_txid >= 1 && header.transactions <= room_for_txids &&
         header.committed < header.first_txid;
}

}  // namespace

Digest FrameHeader::compute_self() const {
  return digest_of(bytes_of(*this).first(sizeof(FrameHeader) - sizeof(Digest)));
}

std::optional<HeaderDefect> check_header(const FrameHeader& header, Uuid namespace_id) {
  if (header.magic != kFrameMagic) return HeaderDefect::kNotAFrame;
  if (header.self != header.compute_self()) return HeaderDefect::kDigest;
  if (is_of_later_version(header)) return HeaderDefect::kNewerLayout;
  if (header.namespace_id != namespace_id) return HeaderDefect::kForeign;
  if (header.layout != kFrameLayout || !fields_are_sound(header)) return HeaderDefect::kFields;
  return std::nullopt;
}

std::string_view to_string(HeaderDefect defect) {
  switch (defect) {
    case HeaderDefect::kNotAFrame:
      return "no frame begins here";
    case HeaderDefect::kDigest:
      return "the frame header's checksum does not match";
    case HeaderDefect::kNewerLayout:
      return "the frame was written by a newer Varve";
    case HeaderDefect::kForeign:
      return "the frame is of another namespace";
    case HeaderDefect::kFields:
      return "the frame header's fields contradict each other";
  }
  return "unknown";
}

namespace {

// `word_at(offset)`: 8 bytes of the body, without its mask.
template <typename WordAt>
bool is_sequence(const FrameHeader& header, std::uint64_t body_bytes, WordAt word_at) {
  const bool has_names = (header.flags & kFrameFlagNames) != 0;
  const std::uint64_t known_flags =
      header.frame_kind() != FrameKind::kData
          ? 0
          : kTransactionNumbered |
                (has_names ? kTransactionNamed | (kSubmitterBytesMax << 16U) : 0);
  bool has_met_name = false;
  std::uint32_t found = 0;
  for (std::uint64_t at = 0; at < body_bytes; ++found) {
    const std::uint64_t head = word_at(at);
    const std::uint64_t length = head & UINT32_MAX;
    if (length > kTransactionBytesLimit || transaction_space(length) > body_bytes - at)
      return false;
    const std::uint64_t flags = head >> 32U;
    const std::uint64_t name_bytes = flags >> 16U;
    has_met_name = has_met_name || name_bytes > 0;
    const bool name_fits = (flags & kTransactionNamed) != 0 ? has_met_name : name_bytes == 0;
    const std::uint64_t id_bytes = (flags & kTransactionNumbered) != 0 ? sizeof(SubmissionId) : 0;
    if ((flags & ~known_flags) != 0 || !name_fits || length < id_bytes + round_up(name_bytes, 8))
      return false;
    at += transaction_space(length);
    const std::uint64_t used_of_last = length % 8;
    if (used_of_last != 0 && (word_at(at - 8) >> (8 * used_of_last)) != 0) return false;
  }
  return found == header.transactions && has_met_name == has_names;
}

}  // namespace

bool body_is_well_formed(const FrameHeader& header, Bytes body) {
  if (body.size() % 8 != 0) return false;
  // The first writers masked no frame, so a body without a mask may hold anything.
  if (header.mask != 0 && right_mask(body, header.mask) != header.mask) return false;
  // Each length says where the next one is. Without a prefetch each would wait for the memory.
  constexpr std::uint64_t kLine = 64;
  constexpr std::uint64_t kAhead = 2048;
  std::uint64_t fetched = 0;
  const auto word_at = [body, &fetched](std::uint64_t at) {
    const std::uint64_t wanted = std::min<std::uint64_t>(at + kAhead, body.size());
    for (fetched = std::max(fetched, at); fetched < wanted; fetched += kLine)
      __builtin_prefetch(body.data() + fetched);
    return load_as<std::uint64_t>(body.subspan(at));
  };
  if (header.mask == 0) return is_sequence(header, body.size(), word_at);
  return is_sequence(header, body.size(), [&](std::uint64_t at) {
    return word_at(at) ^ (begins_sector(at) ? header.mask : 0);
  });
}

bool padded_body_is_well_formed(const FrameHeader& header, Bytes padded_body) {
  return body_is_well_formed(header, padded_body.first(header.body_bytes)) &&
         all_zero(padded_body.subspan(header.body_bytes));
}

bool TransactionCursor::take_prefixes(std::uint32_t flags) {
  const bool is_numbered = (flags & kTransactionNumbered) != 0;
  const std::size_t id_bytes = is_numbered ? sizeof(SubmissionId) : 0;
  const std::size_t name_bytes = flags >> 16U;
  if (bytes_.size() < id_bytes + round_up(name_bytes, 8)) return false;
  if (is_numbered) id_ = load_as<SubmissionId>(bytes_);
  if (name_bytes > 0) last_name_ = as_text(bytes_.subspan(id_bytes, name_bytes));
  if ((flags & kTransactionNamed) != 0) submitter_ = last_name_;
  bytes_ = bytes_.subspan(id_bytes + round_up(name_bytes, 8));
  return true;
}

void TransactionCursor::take_mask_off(std::uint32_t mask) {
  const auto copy = std::make_shared<AlignedBuffer>(rest_.size());
  std::memcpy(copy->data(), rest_.data(), rest_.size());
  toggle_mask(copy->span(0, rest_.size()), mask);
  rest_ = std::as_const(*copy).span(0, rest_.size());
  unmasked_ = copy;
}

namespace {

std::uint64_t frame_bytes_of(std::uint64_t body_bytes) {
  return round_up(sizeof(FrameHeader) + body_bytes, kSectorBytes);
}

}  // namespace

FrameBuilder::FrameBuilder(std::uint64_t body_capacity)
    : FrameBuilder(std::make_shared<AlignedBuffer>(frame_bytes_of(body_capacity)), body_capacity) {}

FrameBuilder::FrameBuilder(BufferCache& cache, std::uint64_t body_capacity)
    : FrameBuilder(cache.take(frame_bytes_of(body_capacity)), body_capacity) {}

FrameBuilder::FrameBuilder(std::shared_ptr<AlignedBuffer> buffer, std::uint64_t body_capacity)
    : buffer_(std::move(buffer)), body_capacity_(body_capacity) {
  CHECK(body_capacity <= kBodyBytesLimit, body_capacity);
}

void FrameBuilder::add(Bytes transaction, const SubmissionId* id, std::string_view submitter) {
  const std::string_view name = submitter == last_name_ ? std::string_view() : submitter;
  const std::uint64_t length = bytes_in_frame(transaction.size(), id != nullptr, name);
  CHECK(fits(length) && name.size() <= kSubmitterBytesMax, length, body_bytes_, body_capacity_);
  const std::uint64_t space = transaction_space(length);
  std::byte* const place = buffer_->data() + sizeof(FrameHeader) + body_bytes_;
  const std::uint64_t flags = (id == nullptr ? 0 : kTransactionNumbered) |
                              (submitter.empty() ? 0 : kTransactionNamed) | (name.size() << 16U);
  const std::uint64_t head = length | flags << 32;  // no transaction reaches 4 GiB
  std::byte* const bytes = place + 8 + (length - transaction.size());
  std::memset(place + space - 8, 0, 8);
  std::memcpy(place, &head, sizeof(head));
  if (id != nullptr) std::memcpy(place + 8, id, sizeof(SubmissionId));
  if (!name.empty()) {
    std::byte* const copy = bytes - round_up(name.size(), 8);
    std::memset(bytes - 8, 0, 8);
    std::memcpy(copy, name.data(), name.size());
    last_name_ = as_text(Bytes(copy, name.size()));
  }
  if (!transaction.empty()) std::memcpy(bytes, transaction.data(), transaction.size());
  body_bytes_ += space;
  ++transactions_;
}

FramePtr FrameBuilder::seal(const FrameSeal& seal) && {
  CHECK(transactions_ >= 1);
  FrameHeader header;
  header.kind = static_cast<std::uint8_t>(seal.kind);
  header.flags = (seal.roll ? kFrameFlagRoll : 0) | (last_name_.empty() ? 0 : kFrameFlagNames);
  header.transactions = transactions_;
  header.body_bytes = body_bytes_;
  header.epoch = seal.epoch.value;
  header.first_txid = seal.first.value;
  header.committed = seal.committed.value;
  header.wall_us = seal.wall_us;
  header.lineage = seal.lineage;
  header.namespace_id = seal.namespace_id;
  header.previous = seal.previous;
  CHECK(fields_are_sound(header), seal.first.value, seal.epoch.value, seal.committed.value,
        header.kind, header.flags, transactions_);

  const MutableBytes body = buffer_->span(sizeof(FrameHeader), body_bytes_);
  header.mask = right_mask(body, 0);
  if (header.mask != 0) toggle_mask(body, header.mask);
  const std::uint64_t used = sizeof(FrameHeader) + body_bytes_;
  std::memset(buffer_->data() + used, 0, header.frame_bytes() - used);
  header.body =
      digest_of(buffer_->span(sizeof(FrameHeader), header.frame_bytes() - sizeof(FrameHeader)));
  header.self = header.compute_self();
  std::memcpy(buffer_->data(), &header, sizeof(header));
  const std::byte* data = buffer_->data();
  return std::make_shared<const Frame>(std::move(buffer_), data);
}

}  // namespace varve
