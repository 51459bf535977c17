#include "tools/setup/drafts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <ranges>
#include <utility>

#include "base/os_error.h"
#include "base/path.h"
#include "base/real/new_owner.h"
#include "base/result.h"
#include "base/whole_file.h"
#include "tools/console/file_access.h"

namespace varve {
namespace {

constexpr std::size_t kPipeBytesMax = 16U << 20;
constexpr char kUnfinishedFile[] = "unfinished";

// Down to `depth` folders below it. A node's data lies deeper, and stays. So does the mark.
void remove_files_in(const Path& folder, int depth) {
  PathError failed;
  for (const auto& entry : boost::filesystem::directory_iterator(folder, failed)) {
    if (depth > 0 && !boost::filesystem::is_symlink(entry.path(), failed))
      remove_files_in(entry.path(), depth - 1);
    if (entry.path().filename() != kUnfinishedFile) boost::filesystem::remove(entry.path(), failed);
  }
}

// A killed process may have had the same id.
Path free_draft_of(const Path& path) {
  Path draft = fmt::format("{}.new-{}", path.string(), ::getpid());
  std::remove(draft.c_str());
  return draft;
}

Result<void> keep_old_file(const Path& path) {
  for (int number = 1;; ++number) {
    const std::string old = fmt::format("{}.{}", path.string(), number);
    if (::link(path.c_str(), old.c_str()) == 0 || errno == ENOENT) return ok();
    if (errno != EEXIST) return fail(os_error(errno, "keeping the old file as " + old));
  }
}

}  // namespace

Result<std::string> contents_of(const Path& path) {
  PathError unknown;
  const bool has_end = boost::filesystem::is_regular_file(path, unknown);
  Result<std::string> text = read_whole_file(path.string(), has_end ? SIZE_MAX : kPipeBytesMax);
  if (!text) return fail(text.error().within("reading " + path.string()));
  return text;
}

Result<void> sync_folder_of(const Path& path) {
  const Path folder = path.has_parent_path() ? path.parent_path() : ".";
  const kj::AutoCloseFd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened.get() >= 0 && ::fsync(opened.get()) == 0) return ok();
  return fail(os_error(errno, "syncing " + folder.string()));
}

Result<Path> target_of(const Path& path) {
  return path_is_missing(path) ? absolute_path(path) : real_path(path);
}

bool is_unfinished_folder(const Path& path) {
  PathError failed;
  if (!boost::filesystem::is_directory(path, failed)) return false;
  // Boost also calls a directory empty that it cannot read.
  return path_exists(path / kUnfinishedFile) ||
         (boost::filesystem::is_empty(path, failed) && !failed);
}

Drafts::~Drafts() {
  for (const Path& path : std::views::reverse(made_)) std::remove(path.c_str());
}

Result<void> Drafts::folder(const Path& path, int depth) {
  const Path mark = path / kUnfinishedFile;
  if (is_unfinished_folder(path)) {
    remove_files_in(path, depth);
  } else if (::mkdir(path.c_str(), 0700) == 0) {
    made_.push_back(path);
    // A new cluster's folder stays with its maker, because it gets the key of the CA.
    if (depth == 0) TRY(inherit_owner_at(path.string()));
  } else {
    return fail(os_error(errno, "creating " + path.string()));
  }
  if (!folders_.contains(path.parent_path())) {
    if (!path_exists(mark)) TRY(write(mark, "", {}));
    TRY(sync_name(mark));
    folders_.insert(path);
  }
  return sync_name(path);
}

Result<void> Drafts::file(const Path& path, std::string_view text) {
  const Path draft = free_draft_of(path);
  TRY(write(draft, text, {}));
  PathError failed;
  if (boost::filesystem::exists(boost::filesystem::symlink_status(path, failed)))
    return fail(os_error(EEXIST, "creating " + path.string()));
  if (std::rename(draft.c_str(), path.c_str()) != 0)
    return fail(os_error(errno, "creating " + path.string()));
  made_.push_back(path);
  files_.push_back(path.string());
  return sync_name(path);
}

Result<void> Drafts::replacement(const Path& path, std::string_view text, Old old) {
  ASSIGN_OR_RETURN(const Path target, target_of(path));
  const Path draft = free_draft_of(target);
  TRY(write(draft, text, target));
  replacements_.push_back({path, target, draft, old});
  return ok();
}

std::vector<Path> Drafts::replaced() const {
  std::vector<Path> paths;
  paths.reserve(replacements_.size());
  for (const Replacement& one : replacements_) paths.push_back(one.named);
  return paths;
}

Result<std::vector<std::string>> Drafts::keep() {
  TRY(sync_deferred());
  for (const Replacement& next : replacements_) {
    if (next.old == Old::kKept) TRY(keep_old_file(next.target));
    if (std::rename(next.draft.c_str(), next.target.c_str()) != 0)
      return fail(os_error(errno, "replacing " + next.named.string()));
    TRY(sync_name(next.target));
    files_.push_back(next.named.string());
  }
  TRY(sync_deferred());
  for (const Path& folder : folders_) {
    const Path mark = folder / kUnfinishedFile;
    if (::unlink(mark.c_str()) != 0) return fail(os_error(errno, "removing " + mark.string()));
    TRY(sync_name(mark));
  }
  TRY(sync_deferred());
  folders_.clear();
  made_.clear();
  replacements_.clear();
  return std::move(files_);
}

Result<void> Drafts::write(const Path& path, std::string_view text, const Path& original) {
  const kj::AutoCloseFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0) return fail(os_error(errno, "creating " + path.string()));
  made_.push_back(path);
  TRY(inherit_owner_at(path.string()));
  while (!text.empty()) {
    const ssize_t count = ::write(file.get(), text.data(), text.size());
    if (count < 0) return fail(os_error(errno, "writing " + path.string()));
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  if (!original.empty()) TRY(copy_file_access(original.string(), path.string()));
  if (!defers_sync_of(path.parent_path()) && ::fsync(file.get()) != 0)
    return fail(os_error(errno, "syncing " + path.string()));
  return ok();
}

bool Drafts::defers_sync_of(const Path& folder) {
  struct stat about{};
  if (++syncs_ <= 500 || ::stat(folder.c_str(), &about) != 0) return false;
  deferred_.try_emplace(about.st_dev, folder);
  return true;
}

Result<void> Drafts::sync_name(const Path& path) {
  return defers_sync_of(path.parent_path()) ? ok() : sync_folder_of(path);
}

Result<void> Drafts::sync_deferred() {
  for (const auto& [device, folder] : std::exchange(deferred_, {})) {
    const kj::AutoCloseFd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (opened.get() < 0 || ::syncfs(opened.get()) != 0)
      return fail(os_error(errno, "syncing " + folder.string()));
  }
  return ok();
}

}  // namespace varve
