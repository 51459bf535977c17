#include "tools/view/found_log.h"

#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "tools/view/place.h"
#include "tools/view/quorum_directory.h"

namespace varve {

namespace {

// A log in one directory has slots. A shared journal has a directory of epochs instead.
bool is_shared(const std::vector<std::string>& names) {
  const DirectorySurvey found = survey(names);
  return std::ranges::find(names, "epochs") != names.end() && !found.slots &&
         found.segments.empty();
}

Task<std::vector<std::string>> names_in(Disk& disk, std::string path) {
  std::vector<std::string> names;
  auto directory = co_await disk.open_directory(path);
  if (!directory) co_return names;
  auto listed = co_await (*directory)->list();
  if (listed) names = std::move(*listed);
  co_return names;
}

Task<Result<FoundLog>> find_parts(Seams seams, std::string path) {
  FoundLog log;
  CO_ASSIGN_OR_RETURN(log.shared, co_await SharedDirectory::open_existing(seams, path));
  auto view = co_await view_shared(*log.shared);
  if (!view) co_return fail(view.error().within("the log of the shared journal " + path));
  log.view = std::move(*view);
  for (const SharedSegment& segment : log.view.older) {
    LogPart part;
    CO_ASSIGN_OR_RETURN(part.files.directory, co_await log.shared->open_log(segment.epoch));
    part.files.names = {file_name(segment.name)};
    part.files.whole_directory = true;
    part.upto = segment.last.txid;
    log.parts.push_back(kj::mv(part));
  }
  if (log.view.epoch.value == 0) co_return kj::mv(log);  // there was no writer yet
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> newest, co_await log.shared->open_log(log.view.epoch));
  const std::string newest_path = newest->path();
  LogPart part;
  CO_ASSIGN_OR_RETURN(part.files, co_await find_segments(seams.disk, newest_path));
  log.parts.push_back(kj::mv(part));
  co_return kj::mv(log);
}

}  // namespace

Task<std::optional<std::string>> find_shared(Disk& disk, std::string path) {
  path = path_of_place(path).value_or(path);
  const std::vector<std::string> names = co_await names_in(disk, path);
  if (is_shared(names)) co_return std::optional<std::string>(path);
  if (std::ranges::find(names, "journal") == names.end()) co_return std::optional<std::string>();
  path += "/journal";
  const std::vector<std::string> names_below = co_await names_in(disk, path);
  if (!is_shared(names_below)) co_return std::optional<std::string>();
  co_return std::optional<std::string>(path);
}

Task<Result<FoundLog>> find_log(Seams seams, std::string path) {
  const std::optional<std::string> shared = co_await find_shared(seams.disk, path);
  if (shared) co_return co_await find_parts(seams, *shared);
  FoundLog log;
  LogPart part;
  if (is_quorum(path)) {
    CO_ASSIGN_OR_RETURN(log.quorum, co_await QuorumPlace::ask(seams, path));
    part.files.directory = quorum_directory(seams, *log.quorum);
  } else {
    CO_ASSIGN_OR_RETURN(part.files, co_await find_segments(seams.disk, std::move(path)));
  }
  log.parts.push_back(kj::mv(part));
  co_return kj::mv(log);
}

}  // namespace varve
