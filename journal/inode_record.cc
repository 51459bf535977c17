#include "journal/inode_record.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

constexpr std::size_t kInodesBytesMax = 1024;

std::uint64_t take_inode_number(std::string_view& text, std::string_view key) {
  return parse_decimal<std::uint64_t>(take_line(text, key).value_or("")).value_or(0);
}

// On a disk that tells no identities, all files have the same one.
kj::Promise<Result<FileIdentity>> identity_in(Directory& folder, std::string_view name) {
  auto* const identifying = dynamic_cast<IdentifyingDirectory*>(&folder);
  if (identifying == nullptr) return Result<FileIdentity>(FileIdentity());
  return identifying->identity_of(std::string(name));
}

}  // namespace

std::string encode_inode_record(const InodeRecord& record) {
  return seal_lines(fmt::format(
      "varve inodes 1\ndisk {}\nslots_inode {}\nslots_birth_ns {}\nown_inode {}\nown_birth_ns {}\n",
      record.disk, record.slots.inode, record.slots.birth_ns, record.self.inode,
      record.self.birth_ns));
}

Result<InodeRecord> decode_inode_record(std::string_view text) {
  std::string_view rest = sealed_lines(text).value_or("");
  take_line(rest, "varve inodes 1");
  InodeRecord record;
  record.disk = take_line(rest, "disk ").value_or("");
  record.slots.inode = take_inode_number(rest, "slots_inode ");
  record.slots.birth_ns = take_inode_number(rest, "slots_birth_ns ");
  record.self.inode = take_inode_number(rest, "own_inode ");
  record.self.birth_ns = take_inode_number(rest, "own_birth_ns ");
  if (encode_inode_record(record) == text) return record;
  return fail(ErrorCode::kDamaged, "the lines of `inodes` or their checksum are not as written");
}

Task<Result<bool>> are_files_copied(Disk& disk, std::string directory, Uuid disk_id) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await disk.open_directory(directory));
  const Result<std::string> text =
      co_await read_text(*folder, std::string(kInodesFile), kInodesBytesMax);
  if (!text && text.error().code() != ErrorCode::kNotFound) co_return fail(text.error());
  const Result<InodeRecord> record = decode_inode_record(text.value_or(""));
  if (!record || record->disk != to_hex(disk_id)) co_return false;
  CO_ASSIGN_OR_RETURN(const FileIdentity slots, co_await identity_in(*folder, kSlotsFile));
  CO_ASSIGN_OR_RETURN(const FileIdentity self, co_await identity_in(*folder, kInodesFile));
  co_return !is_same_file(record->slots, slots) || !is_same_file(record->self, self);
}

// replace_text() cannot do this, because the text names the inode of the temporary file.
Task<Result<void>> write_inode_record(Disk& disk, std::string directory, Uuid disk_id) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await disk.open_directory(directory));
  const std::string temporary = fmt::format("{}{}", kInodesFile, kTemporarySuffix);
  const Result<void> removed = co_await folder->remove(temporary);
  if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return removed;
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder->create(temporary));
  InodeRecord record;
  record.disk = to_hex(disk_id);
  CO_ASSIGN_OR_RETURN(record.slots, co_await identity_in(*folder, kSlotsFile));
  CO_ASSIGN_OR_RETURN(record.self, co_await identity_in(*folder, temporary));
  const std::string text = encode_inode_record(record);
  std::vector<Bytes> pieces{as_bytes(text)};
  CO_TRY(co_await file->write_durably(0, std::move(pieces)));
  file = nullptr;
  CO_TRY(co_await folder->rename(temporary, std::string(kInodesFile)));
  co_return co_await folder->sync();
}

}  // namespace varve
