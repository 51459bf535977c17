// Where the files of one copy of a journal lie. Only names are read, so any file may be damaged.
#pragma once

#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "journal/journal_url.h"

namespace varve {

// Up to release 0.8.0 a backup by hand had the folders of a file:// journal: "journal" and
// "images". After a gap, the log before the gap went to a folder with this prefix and a txid.
inline constexpr const char* kLogBeforeGapPrefix = "journal_until_";
// The names of those two folders in a backup that has been continued since.
inline constexpr const char* kEarlierLogFolder = "earlier_journal";
inline constexpr const char* kEarlierImagesFolder = "earlier_images";

struct JournalFolders {
  std::string home;
  std::string images;  // need not exist
  bool shared = false;
  std::vector<std::string> logs;  // with segments: `home`, or the epochs' directories, oldest first

  std::string epochs() const { return home + "/epochs"; }
  std::string log_of(Epoch epoch) const;
  // The address of `home`, with the kind that its files show.
  JournalUrl url() const;
};

// `url` names the journal's directory, or the one that holds it as "journal". Without `images` they
// are in the folder "images" inside of it, as on a journal node, or else beside it.
Task<Result<JournalFolders>> find_folders(Disk& disk, JournalUrl url, std::string images);

// True for the names in a directory that is used as a store, as by a backup.
bool is_store_directory(const std::vector<std::string>& names);

// The folder "images" beside the directory of a journal.
std::string images_beside(std::string journal);
// The same for a reader. Beside an earlier log of a backup, the folder is "earlier_images".
Task<std::string> find_images_beside(Disk& disk, std::string journal);

struct FilePath {
  std::string folder;
  std::string name;
  std::string text() const { return folder + "/" + name; }
  bool operator==(const FilePath&) const = default;
};

Task<Result<kj::Own<File>>> open_to_read(Disk& disk, FilePath path);
// A missing folder has no names.
Task<Result<std::vector<std::string>>> names_in_folder(Disk& disk, std::string folder);

// True when the error says that a file is bad or missing. False when we must not judge the file, as
// without the right to read it.
bool blames_the_file(const Error& error);

}  // namespace varve
