// The file `inodes` of a node's copy, by which a start tells the original files from a copy of them
// (protocol R142). docs/internals/formats.md has its lines.
//
// Threads: the event loop's.
#pragma once

#include <string>
#include <string_view>

#include "base/disk.h"
#include "base/file_identity.h"
#include "base/task.h"
#include "varve/types.h"

namespace varve {

inline constexpr std::string_view kInodesFile = "inodes";

struct InodeRecord {
  std::string disk;  // the identity of the node's copy, in hexadecimal digits
  FileIdentity slots;
  FileIdentity self;  // of the file that holds this record
};

std::string encode_inode_record(const InodeRecord& record);
// kDamaged: the text is corrupt, or of another layout.
Result<InodeRecord> decode_inode_record(std::string_view text);

// False also if nothing tells: the record is missing, corrupt, or of another disk.
Task<Result<bool>> are_files_copied(Disk& disk, std::string directory, Uuid disk_id);
// Records the files as originals, durably. The record gets a new inode each time, so that an older
// record does not fit even if somebody copies it over this one.
Task<Result<void>> write_inode_record(Disk& disk, std::string directory, Uuid disk_id);

}  // namespace varve
