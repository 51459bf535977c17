// The options of `varve journal`.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/view/view_options.h"

namespace varve {

// Which journals a command is for.
enum class JournalsMeant : std::uint8_t {
  kAll,
  kOfManyMachines,  // a quorum, or a shared directory
  kOfNodes,         // a quorum
};

struct JournalOptions {
  ViewOptions view;                // follow: the range and the format
  std::string journal;             // address
  std::string source;              // format --from; empty: none
  std::string images;              // format --from: directory of the journal's images
  std::vector<std::string> words;  // the arguments behind the address: a directory, HOST:PORTs
  std::optional<TxId> from;        // follow
  bool force = false;              // remove
  // Add, replace: how long the command waits for the new member. 0: while it makes progress.
  // Format: how long it waits for the nodes to start.
  std::uint64_t timeout_s = 0;
  JournalsMeant meant = JournalsMeant::kAll;
  // PEM files; all or none.
  std::string tls_certificate;
  std::string tls_key;
  std::string tls_authorities;
  std::chrono::milliseconds lease{0};  // format; 0: it is not set
  bool commit = false;                 // fence
};

}  // namespace varve
