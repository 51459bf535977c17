// Entry points for frames, segments, slots, VERSION and control transactions.
#include <fcntl.h>
#include <unistd.h>

#include <string>

#include "base/check.h"
#include "editlog/format/control.h"
#include "editlog/format/frame.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/slots.h"
#include "editlog/format/version_file.h"
#include "journal/backup_registry.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "journal/inode_record.h"
#include "journal/node/upkeep/scrub_record.h"
#include "journal/open/used_journal.h"
#include "journal/quorum/reader/known_members.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_layout.h"
#include "tests/fuzz/entry_points.h"
#include "tests/fuzz/exact_bytes.h"
#include "tests/fuzz/reseal.h"
#include "tests/fuzz/the_world.h"
#include "tools/log/commands.h"

namespace varve::fuzz {

namespace {

bool parse_frame(Bytes frame) {
  if (frame.size() < sizeof(FrameHeader)) return false;
  const auto header = load_as<FrameHeader>(frame);
  if (check_header(header, header.namespace_id)) return false;
  CHECK(header.body_bytes <= kBodyBytesLimit, header.body_bytes);
  if (frame.size() - sizeof(FrameHeader) < header.body_bytes) return false;
  const Bytes body = frame.subspan(sizeof(FrameHeader), header.body_bytes);
  if (!body_is_well_formed(header, body)) return false;
  std::uint64_t transactions = 0;
  TransactionCursor cursor(header, body);
  while (cursor.next()) ++transactions;
  CHECK(cursor.at_end() && transactions == header.transactions, transactions, header.transactions);
  return true;
}

// Does the same as `varve log verify FILE`.
bool parse_segment(Bytes bytes) {
  const std::string path = "/log/segment";
  the_world().disk().add_directory("/log");
  the_world().disk().write_all(path, bytes);
  const int null = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  StandardOutput out(null);
  StandardOutput problems(null);
  const ViewOptions options{.paths = {path}, .json = true};
  Viewer viewer(the_world().seams(), options, out, problems);
  the_world().wait(log_verify(viewer));
  the_world().wait(log_cat(viewer));
  ::close(null);
  return viewer.exit_status() == kExitFine;
}

bool parse_slot(Bytes slot) {
  const auto decoded = decode_slot(slot);
  if (!decoded) return false;
  CHECK(encode_slot(decoded->state, decoded->sequence) == as_text(slot.first(kSlotBytes)),
        "a slot has one form");
  return true;
}

template <typename T>
bool parse_control(Result<T> (*decode)(Bytes), Bytes bytes) {
  const Result<T> decoded = decode(bytes);
  if (!decoded) return false;
  const std::string again = encode(*decoded);
  const Result<T> decoded_again = decode(as_bytes(again));
  // Bytes of another type may decode to many empty members: more than the decoder accepts in a
  // message of the encoded size.
  if (decoded_again) CHECK(*decoded_again == *decoded, "what was decoded can be encoded");
  return true;
}

template <typename Parse, typename Reseal>
bool run_both(Bytes input, Parse parse, Reseal reseal) {
  ExactBytes bytes(input);
  const bool accepted = parse(bytes.bytes());
  reseal(bytes.mutable_bytes());
  parse(bytes.bytes());
  return accepted;
}

// Decodes a sealed text unchanged, and with a corrected digest. Returns whether the unchanged
// text was accepted.
template <typename T>
bool run_sealed(Bytes input, Result<T> (*decode)(std::string_view, const std::string&),
                std::string (*encode)(const T&)) {
  const std::string text(as_text(input));
  for (const std::string& tried : {seal_lines(text.substr(0, text.rfind("digest "))), text}) {
    const Result<T> decoded = decode(tried, "the file");
    if (decoded) CHECK(encode(*decoded) == tried, "a sealed text has one form");
    if (tried == text) return decoded.has_value();
  }
  return false;
}

template <typename T>
bool parse_stored(Result<T> (*decode)(Bytes, std::string_view), const std::string& text) {
  const Result<T> decoded = decode(ExactBytes(as_bytes(text)).bytes(), "the object");
  if (!decoded) return false;
  const std::string again = encode(*decoded);
  const Result<T> decoded_again = decode(as_bytes(again), "the object");
  CHECK(decoded_again && encode(*decoded_again) == again, "what was decoded can be encoded");
  return true;
}

bool parse_backup_note(const std::string& text) {
  const std::optional<BackupNote> note = decode_backup_note(text);
  if (!note) return false;
  const std::optional<BackupNote> again = decode_backup_note(encode_backup_note(*note));
  CHECK(again && again->txid == note->txid && again->rule == note->rule, "it can be encoded");
  return true;
}

bool parse_backup_entries(const std::string& text) {
  const std::optional<BackupEntries> entries = decode_backup_entries(text);
  if (!entries || entries->empty()) return false;
  CHECK(decode_backup_entries(encode_backup_entries(*entries)) == entries, "they can be encoded");
  return true;
}

}  // namespace

bool run_frame(Bytes input) {
  return run_both(input, parse_frame, reseal_frame);
}

bool run_segment(Bytes input) {
  return run_both(input, parse_segment, reseal_segment);
}

bool run_slot(Bytes input) {
  return run_both(input, parse_slot, reseal_slot);
}

bool run_version(Bytes input) {
  return run_sealed(input, decode_version, encode_version);
}

bool run_stored(Bytes input) {
  const auto parse = [](const std::string& text) {
    return parse_stored(decode_stored_version, text) || parse_stored(decode_object_head, text) ||
           decode_note(as_bytes(text)) || decode_operator_request(as_bytes(text)) ||
           decode_pause(as_bytes(text)) || parse_backup_note(text) || parse_backup_entries(text);
  };
  const std::string text(as_text(input));
  parse(seal_lines(text.substr(0, text.rfind("digest "))));
  return parse(text);
}

bool run_members(Bytes input) {
  const bool members = run_sealed(input, decode_known_members, encode_known_members);
  const bool scrub = run_sealed(input, decode_scrub_record, encode_scrub_record);
  const bool used = run_sealed(input, decode_used_journal, encode_used_journal);
  const auto decode_inodes = [](std::string_view text, const std::string& /*path*/) {
    return decode_inode_record(text);
  };
  const bool inodes = run_sealed(input, +decode_inodes, encode_inode_record);
  return members || scrub || used || inodes;
}

bool run_control(Bytes input) {
  const ExactBytes bytes(input);
  const bool configuration = parse_control(decode_configuration, bytes.bytes());
  const bool segment_start = parse_control(decode_segment_start, bytes.bytes());
  const bool epoch_start = parse_control(decode_epoch_start, bytes.bytes());
  const bool skip = parse_control(decode_skip, bytes.bytes());
  const bool version = parse_control(decode_program_version, bytes.bytes());
  const bool mark = parse_control(decode_checkpoint_mark, bytes.bytes());
  const bool expiry = parse_control(decode_expiry, bytes.bytes());
  const bool checksums = parse_control(decode_checksums, bytes.bytes());
  return configuration || segment_start || epoch_start || skip || version || mark || expiry ||
         checksums;
}

}  // namespace varve::fuzz
