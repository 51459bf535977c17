// The members of a quorum as a client knew them last, noted on its own disk. With this file a start
// finds the journal although all nodes that its address names have been replaced.
//
// File:   `members` in a directory of the client's (docs/internals/formats.md). It is a hint only:
//         each node is asked which journal it has.
// Errors: none keeps a client from starting: it passes over a file that it cannot read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct KnownMembers {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  TxId txid;  // of the configuration
  std::vector<std::string> addresses;
  bool operator==(const KnownMembers&) const = default;
};

std::string encode_known_members(const KnownMembers& members);
// kDamaged unless it is exactly what encode_known_members() gives. `path` is for the error's text.
Result<KnownMembers> decode_known_members(std::string_view text, const std::string& path);

// kNotFound when the directory or the file is not there.
Task<Result<KnownMembers>> read_known_members(Disk& disk, std::string directory);
// Durable on return. Precondition: the directory is there, and no other write is under way.
Task<Result<void>> write_known_members(Disk& disk, std::string directory, KnownMembers members);

}  // namespace varve
