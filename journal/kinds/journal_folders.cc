#include "journal/kinds/journal_folders.h"

#include <algorithm>

#include "base/path.h"
#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "journal/shared/shared_epochs.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_layout.h"

namespace varve {

std::string JournalFolders::log_of(Epoch epoch) const {
  return home + "/epoch_" + epoch_name(epoch);
}

JournalUrl JournalFolders::url() const {
  return {.kind = shared ? JournalUrl::Kind::kShared : JournalUrl::Kind::kFile, .path = home};
}

bool is_store_directory(const std::vector<std::string>& names) {
  const auto has = [&names](const char* name) { return std::ranges::count(names, name) > 0; };
  const bool has_log = has(kTailFolder) || has(kSegmentsFolder);
  if (has(kVersionObject)) return has_log || has(kBackupNoteObject) || has(kEarlierImagesFolder);
  // It has lost its VERSION, or it is an archive.
  return (has(kPartsFolder) && (has_log || has("journals"))) || (has_log && has(kBackupNoteObject));
}

std::string images_beside(std::string journal) {
  if (!journal.starts_with('/')) return normal_path(Path(journal) / "../images").string();
  while (journal.ends_with('/')) journal.pop_back();
  return journal.substr(0, journal.rfind('/')) + "/images";
}

Task<std::string> find_images_beside(Disk& disk, std::string journal) {
  const std::string usual = images_beside(std::move(journal));
  const std::string earlier = (Path(usual).parent_path() / kEarlierImagesFolder).string();
  const auto opened = co_await disk.open_directory(earlier);
  co_return opened ? earlier : usual;
}

Task<Result<JournalFolders>> find_folders(Disk& disk, JournalUrl url, std::string images) {
  JournalFolders folders;
  std::string& home = folders.home;
  home = url.path;
  while (home.size() > 1 && home.ends_with('/')) home.pop_back();
  CO_TRY(co_await disk.open_directory(home));
  CO_ASSIGN_OR_RETURN(auto names, co_await names_in_folder(disk, home));
  const auto has = [&names](const char* name) { return std::ranges::count(names, name) > 0; };
  if (has("journal") && !survey(names).version) {
    home += "/journal";
    CO_ASSIGN_OR_RETURN(names, co_await names_in_folder(disk, home));
  }
  for (const std::string& name : names)
    if (name.starts_with("epoch_") && parse_epoch_name(name.substr(name.find('_') + 1)))
      folders.logs.push_back(home + "/" + name);
  const DirectorySurvey found = survey(names);
  folders.shared =
      !found.slots && found.segments.empty() &&
      (url.kind == JournalUrl::Kind::kShared || has("epochs") || !folders.logs.empty());
  if (!folders.shared) folders.logs.assign(1, home);
  folders.images = images;
  if (images.empty() && has("images")) folders.images = home + "/images";
  if (folders.images.empty()) folders.images = co_await find_images_beside(disk, home);
  co_return folders;
}

Task<Result<kj::Own<File>>> open_to_read(Disk& disk, FilePath path) {
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(path.folder));
  co_return co_await directory->open(path.name, {});
}

Task<Result<std::vector<std::string>>> names_in_folder(Disk& disk, std::string folder) {
  auto directory = co_await disk.open_directory(folder);
  if (directory) co_return co_await (*directory)->list();
  if (directory.error().code() == ErrorCode::kNotFound) co_return std::vector<std::string>();
  co_return fail(directory.error());
}

bool blames_the_file(const Error& error) {
  return error.code() == ErrorCode::kDamaged || error.code() == ErrorCode::kForeign ||
         error.code() == ErrorCode::kNotFound || error.code() == ErrorCode::kIo;
}

}  // namespace varve
