#include "journal/journal_files.h"

#include <fnmatch.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "editlog/format/removal_mark.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"
#include "journal/backup_registry.h"

namespace varve {
namespace {

// As in a shell. Also, '#' stands for a number of 19 digits, and '@' for 32 hexadecimal digits.
bool fits_a_pattern(const std::string& path, std::initializer_list<std::string_view> patterns) {
  return std::ranges::any_of(patterns, [&path](std::string_view pattern) {
    std::string glob;
    for (const char c : pattern) {
      for (int i = 0; c == '#' && i < 19; ++i) glob += "[0-9]";
      for (int i = 0; c == '@' && i < 32; ++i) glob += "[0-9a-f]";
      if (c != '#' && c != '@') glob += c;
    }
    return ::fnmatch(glob.c_str(), path.c_str(), FNM_PATHNAME) == 0;
  });
}

// Each start removes all files that end in .tmp, so those belong to the log.
bool is_file_of_log(const std::string& name) {
  return fits_a_pattern(
      name, {"VERSION", "slots", "reserve", "edits_#-#", "edits_inprogress_#", "*.tmp"});
}

bool is_heartbeat_object(const std::string& path) {
  return fits_a_pattern(path, {"replicas/@", "replicas/transfer", "replicas/pause",
                               "replicas/.draft-*", "replicas/.spare-[0-9]"});
}

bool is_folder_of_journal(FilesOf place, const std::string& path) {
  if (path == kBackupsFolder) return true;
  if (place == FilesOf::kNodesCopy) return path == "images";
  if (place == FilesOf::kDirectory) return path == "replicas";
  return fits_a_pattern(
      path, {"epoch_#", "replicas", "store_[0-9]*", "store_[0-9]*/images", "store_[0-9]*/parts"});
}

Task<Result<void>> list_below(Disk& disk, std::string home, FilesOf place, std::string prefix,
                              JournalFiles& files) {
  const std::string folder = home + "/" + prefix;
  CO_ASSIGN_OR_RETURN(auto directory,
                      co_await disk.open_directory(folder.substr(0, folder.size() - 1)));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await directory->list());
  for (const std::string& name : names) {
    const std::string path = prefix + name;
    if (is_folder_of_journal(place, path)) {
      const Result<void> listed = co_await list_below(disk, home, place, path + "/", files);
      // kNotFound: a file has the name of a folder.
      if (!listed && listed.error().code() != ErrorCode::kNotFound) co_return listed;
      if (!listed) files.others.push_back(path);
    } else {
      (is_file_of_journal(place, path) ? files.own : files.others).push_back(path);
    }
  }
  co_return ok();
}

// Durable on return. A name that is gone already is no error.
Task<Result<void>> remove_path(Disk& disk, std::string path) {
  const std::size_t slash = path.rfind('/');
  const std::string parent = path.substr(0, std::max<std::size_t>(slash, 1));
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(parent));
  const Result<void> removed = co_await directory->remove(path.substr(slash + 1));
  if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return removed;
  co_return co_await directory->sync();
}

}  // namespace

bool is_file_of_journal(FilesOf place, const std::string& path) {
  if (fits_a_pattern(path, {"backups/replicas", "backups/@", "backups/.draft-*"})) return true;
  switch (place) {
    case FilesOf::kNodesCopy:
      return is_file_of_log(path) ||
             fits_a_pattern(path, {"scrub", "inodes", "images/fsimage_#", "images/fsimage_#.tmp"});
    case FilesOf::kStore:
      // Parts with other names belong to a journal that has this store as its archive.
      return is_heartbeat_object(path) ||
             fits_a_pattern(
                 path, {"tail/#", "segments/edits_#-#", "segments/purged_#", "images/fsimage_#",
                        "parts/tail.#.*", "parts/segments.#.*", "parts/images.#.*", "probe/*"});
    case FilesOf::kDirectory:
      return is_file_of_log(path) || is_heartbeat_object(path);
    case FilesOf::kShared:
      break;
  }
  if (fits_a_pattern(path, {"epoch_#/*"})) return is_file_of_log(path.substr(path.find('/') + 1));
  return is_heartbeat_object(path) ||
         fits_a_pattern(path, {"VERSION*.tmp", "store_[0-9]*/images/fsimage_#",
                               "store_[0-9]*/parts/images.#.*", "store_[0-9]*/*/.draft-*"});
}

Task<Result<JournalFiles>> list_journal_files(Disk& disk, std::string home, FilesOf place) {
  JournalFiles files;
  CO_TRY(co_await list_below(disk, std::move(home), place, "", files));
  co_return files;
}

Task<bool> has_removal_mark(Disk& disk, std::string home) {
  auto directory = co_await disk.open_directory(std::move(home));
  if (!directory) co_return false;
  const Result<std::string> text =
      co_await read_text(**directory, std::string(kVersionFile), kRemovalMark.size());
  co_return text == kRemovalMark;
}

Task<Result<void>> remove_journal_files(Disk& disk, std::string home, FilesOf place) {
  while (home.size() > 1 && home.ends_with('/')) home.pop_back();
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(home));
  CO_ASSIGN_OR_RETURN(const auto lock, co_await directory->lock());
  const std::string version(kVersionFile);
  const std::string prefix = home + "/";
  CO_ASSIGN_OR_RETURN(const JournalFiles files, co_await list_journal_files(disk, home, place));
  // A full disk then has room for the mark.
  for (const std::string& path : files.own)
    if (path.ends_with(kReserveFile)) CO_TRY(co_await remove_path(disk, prefix + path));
  CO_TRY(co_await replace_text(*directory, version, version + ".tmp", std::string(kRemovalMark)));
  // While a log has its slots, a start replaces the mark with a new VERSION. So the slots go first.
  if (place != FilesOf::kShared)
    CO_TRY(co_await remove_path(disk, prefix + std::string(kSlotsFile)));
  for (const std::string& path : files.own)
    if (path != version) CO_TRY(co_await remove_path(disk, prefix + path));
  if (place == FilesOf::kShared) co_return ok();
  co_return co_await remove_path(disk, prefix + version);
}

}  // namespace varve
