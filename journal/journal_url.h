// Journal addresses: file:///var/lib/rm/journal, shared:///mnt/nfs/journal,
// quorum://h1:8485,h2:8485,h3:8485/rm1, and those of stores (store/store_address.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "varve/error.h"
#include "varve/store.h"
#include "varve/types.h"

namespace varve {

struct JournalUrl {
  enum class Kind : std::uint8_t { kFile, kShared, kQuorum, kStored };
  Kind kind = Kind::kFile;
  std::string path;                     // kFile, kShared: an absolute path
  std::vector<std::string> hosts;       // kQuorum: host:port
  std::string name;                     // kQuorum: of the journal on its nodes
  StoreAddress store;                   // kStored
  std::optional<StoreAddress> archive;  // kStored
  bool elects = false;                  // kShared: the replicas elect by themselves
  // kQuorum: the journal that an earlier step has found here. Each node of another journal is then
  // refused. Nil: the nodes decide (protocol R125).
  Uuid namespace_id{};
};

// A name has 1 to 64 letters, digits, '-', '_' and '.', and does not begin with '.'.
bool is_journal_name(std::string_view name);

// kInvalidArgument: the text says what was expected.
Result<JournalUrl> parse_journal_url(std::string_view url);

// The address of the journal `name` on these nodes.
JournalUrl quorum_url(std::vector<std::string> hosts, std::string name);

}  // namespace varve
