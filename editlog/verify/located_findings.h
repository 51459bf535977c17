// The findings of a verification as an operator needs them: with file, offset and txid.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/verify/log_findings.h"

namespace varve {

struct LocatedFinding : LogFinding {
  // Of damage in a segment: the first transaction that cannot be read from the front. For damage
  // behind all frames of a finalized segment it is the last one.
  std::optional<TxId> txid;

  bool is_damage() const { return kind == Kind::kDamage; }
  // "<path> at offset 4608, txid 17: <what>", or only <what> when it names no file.
  std::string line(const std::string& path) const;
};

// Reads the damaged files below the directory `path` once more. Leaves out the notes about files
// that a recovery has left.
Task<std::vector<LocatedFinding>> locate_findings(Disk& disk, std::string path,
                                                  LogFindings findings);

}  // namespace varve
