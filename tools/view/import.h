// `varve log import` and `varve image import`: write the files of an export into a directory.
#pragma once

#include <cstdint>
#include <string>

#include "base/task.h"
#include "tools/view/entry_reader.h"
#include "tools/view/importer.h"
#include "tools/view/viewer.h"

namespace varve {

struct ImportOptions {
  std::string kind;        // "log" or "image"
  std::string directory;   // missing or empty
  bool fix_txids = false;  // numbers the transactions of a log anew, without gaps
  EntryLimit limit = {};
  Epoch epoch_above{};        // of a log: see epoch_floor()
  std::uint64_t wall_us = 0;  // import_files() sets it
};

// `files` outlives the importer.
using MakeImporter = kj::Own<Importer> (*)(NewFiles& files, const ImportOptions& options);

// Says whether the files have the digest of the exported ones. A mistake in the input leaves no
// file.
Task<Result<void>> import_files(Viewer& viewer, TextSource source, ImportOptions options,
                                MakeImporter make_importer);

}  // namespace varve
