// Details of one journal from its node's status, which the copy itself does not answer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace varve {

struct NodeDetails {
  std::string writer;  // its name; empty: not known
  std::string writer_host;
  bool writer_connected = false;
  std::string failure;              // why the log takes no more appends
  std::vector<std::string> damage;  // one line each
  std::string pulling_from;
  std::string pull_problem;  // why missing segments did not come
  std::uint64_t disk_bytes = 0;
  std::uint64_t image_txid = 0;  // of the newest image; 0: none
  std::string image_problem;     // why newer ones do not come
};

// `text`: a node's status as JSON, which may be malformed. A field that is absent, or has another
// type, stays empty.
NodeDetails parse_node_details(const std::string& text, const std::string& journal);

}  // namespace varve
