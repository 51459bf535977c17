// Replaces many files of a journal as one step, and keeps the originals.
//
// New files are first written under names that nothing reads. Then the list of all renames takes
// the place of the *gate*, a file without which the journal does not open: `slots`, or the VERSION
// of a shared journal. The last rename puts the new gate there. So a program finds the old journal,
// the new one, or none that it can open, and finish_swap() can always go on.
//
// Threads: the event loop's.
// Durable: everything, when commit() resolves.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "journal/kinds/journal_folders.h"

namespace varve {

struct SwapStep {
  bool aside = false;  // else a new file gets its name
  std::string folder;  // one that lies in the journal's directory begins with "."
  std::string from;
  std::string to;
  bool operator==(const SwapStep&) const = default;
};

std::string encode_swap(const std::vector<SwapStep>& steps);
std::optional<std::vector<SwapStep>> decode_swap(std::string_view text);

class FileSwap {
 public:
  // `number` is that of the recovery.
  FileSwap(Disk& disk, JournalFolders folders, std::uint64_t number)
      : disk_(disk), folders_(std::move(folders)), number_(number) {}

  // Creates the file that will be `path`, and its folder. The caller syncs the file.
  Task<Result<kj::Own<File>>> stage(FilePath path);
  // Where the file that was staged last lies now, and another name for it afterwards.
  FilePath last_staged() const;
  void rename_last(std::string name) { installs_.back().to = std::move(name); }
  Task<Result<void>> stage_text(FilePath path, std::string text);
  void set_aside(const FilePath& path);

  // Precondition: VERSION and the gate are staged. Their originals are kept as copies.
  Task<Result<void>> commit();

 private:
  std::string relative(const std::string& folder) const;
  std::vector<SwapStep> ordered_steps() const;

  Disk& disk_;
  JournalFolders folders_;
  std::uint64_t number_;
  std::vector<SwapStep> asides_;
  std::vector<SwapStep> installs_;
};

// The steps of a swap that was interrupted; none when there is no such swap.
Task<Result<std::vector<SwapStep>>> unfinished_swap(Disk& disk, const JournalFolders& folders);
Task<Result<void>> finish_swap(Disk& disk, std::string home, std::vector<SwapStep> steps);

}  // namespace varve
