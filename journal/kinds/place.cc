#include "journal/kinds/place.h"

#include <fmt/format.h>

#include "base/path.h"
#include "base/result.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"

namespace varve {

Result<std::string> path_of_place(std::string place) {
  if (is_address(place)) {
    ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(place));
    if (!kind_of(url).traits().has_files)
      return fail(ErrorCode::kInvalidArgument, place +
                                                   " is not on this machine; name a directory, or "
                                                   "a copy that `varve journal fetch` made");
    place = url.path;
  }
  while (place.size() > 1 && place.ends_with('/')) place.pop_back();
  return place;
}

Task<Result<JournalUrl>> locate_place(Disk& disk, std::string place) {
  if (is_address(place)) {
    CO_ASSIGN_OR_RETURN(JournalUrl typed, parse_journal_url(place));
    if (!kind_of(typed).traits().has_files) co_return typed;
  }
  JournalUrl url;
  CO_ASSIGN_OR_RETURN(url.path, path_of_place(place));
  const auto names = co_await names_in_folder(disk, url.path);
  if (names && is_store_directory(*names)) {
    url.kind = JournalUrl::Kind::kStored;
    url.store = directory_address(url.path);
    co_return url;
  }
  const auto folders = co_await find_folders(disk, url, "");
  if (folders && folders->shared) co_return folders->url();
  co_return url;
}

Task<Result<FoundLog>> find_log(Seams seams, std::string place) {
  CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await locate_place(seams.disk, place));
  co_return co_await kind_of(url).find_log(seams, url);
}

Task<Result<FoundFiles>> find_images(Seams seams, std::string place) {
  CO_ASSIGN_OR_RETURN(const JournalUrl located, co_await locate_place(seams.disk, place));
  if (!kind_of(located).traits().has_files)
    co_return co_await kind_of(located).find_images(seams, located);
  if (!is_address(place)) {
    CO_ASSIGN_OR_RETURN(const std::string path, path_of_place(place));
    co_return co_await find_image_files(seams.disk, path);
  }
  CO_ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(place));
  co_return co_await kind_of(url).find_images(seams, url);
}

Result<JournalUrl> typed_journal(const std::string& text) {
  if (text.find("://") != std::string::npos || text.empty()) return parse_journal_url(text);
  const Result<Path> path = absolute_path(text);
  if (!path)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("\"{}\" is not a path: {}", text, path.error().text()));
  return parse_journal_url("file://" + normal_path(*path).string());
}

Task<Result<JournalUrl>> typed_copy(Disk& disk, std::string text) {
  CO_ASSIGN_OR_RETURN(const JournalUrl typed, typed_journal(text));
  if (!kind_of(typed).traits().own_directory) co_return typed;
  CO_ASSIGN_OR_RETURN(const JournalUrl found, co_await locate_place(disk, typed.path));
  co_return kind_of(found).traits().has_files ? typed : found;
}

}  // namespace varve
