// `varve log import` and `varve image import`: write the files of an export into a directory.
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/result.h"
#include "base/task.h"
#include "base/workers.h"
#include "library/json/element.h"
#include "tools/view/entry_reader.h"
#include "tools/view/viewer.h"

namespace varve {

// The files of an import. They have temporary names until all of them are written.
//
// Threads: the event loop's.
// Durable: publish() gives them their names in the order of their creation, and syncs the directory
//          after each. So a file that has its name is whole, and so are all files before it.
class NewFiles {
 public:
  // The directory is empty, and outlives this.
  explicit NewFiles(Directory& directory) : directory_(directory) {}

  // The caller writes the file, syncs it, and calls name_last().
  kj::Promise<Result<kj::Own<File>>> create();
  void name_last(std::string name) { names_.back() = std::move(name); }
  // The same for a small file, in one step.
  Task<Result<void>> add(std::string name, std::string content);

  Task<Result<void>> publish();
  // Removes the files instead, as far as the disk allows.
  Task<void> discard();

 private:
  Directory& directory_;
  std::vector<std::string> names_;
};

// File::write() of one piece.
kj::Promise<Result<void>> write_piece(File& file, std::uint64_t offset, Bytes bytes);

// Turns the entries of an export into files.
//
// Threads: the event loop's.
// Errors:  the entries are not trusted. Each error is final.
class Importer {
 public:
  virtual ~Importer() noexcept(false) {}

  virtual Task<Result<void>> begin(const Element& head) = 0;
  // An entry between the first and the last one.
  virtual Task<Result<void>> take(const Element& entry) = 0;
  // Syncs the files. Returns the digest that the last entry of an export of them would have.
  virtual Task<Result<Digest>> finish() = 0;
  // Reads the finished files back, before they get their names.
  virtual Task<Result<void>> check(Workers& /*workers*/) { co_return ok(); }
};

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
