#include "tools/setup/drafts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <ranges>

#include "base/os_error.h"
#include "base/result.h"
#include "base/whole_file.h"
#include "tools/console/file_access.h"

namespace varve {
namespace {

constexpr std::size_t kContentsBytesMax = 16U << 20;

Result<void> keep_old_file(const std::filesystem::path& path) {
  for (int number = 1;; ++number) {
    const std::string old = fmt::format("{}.{}", path.string(), number);
    if (::link(path.c_str(), old.c_str()) == 0 || errno == ENOENT) return ok();
    if (errno != EEXIST) return fail(os_error(errno, "keeping the old file as " + old));
  }
}

}  // namespace

Result<std::string> contents_of(const std::filesystem::path& path) {
  Result<std::string> text = read_whole_file(path, kContentsBytesMax);
  if (!text) return fail(text.error().within("reading " + path.string()));
  return text;
}

Result<void> sync_folder_of(const std::filesystem::path& path) {
  const std::filesystem::path folder = path.has_parent_path() ? path.parent_path() : ".";
  const kj::AutoCloseFd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened.get() >= 0 && ::fsync(opened.get()) == 0) return ok();
  return fail(os_error(errno, "syncing " + folder.string()));
}

Drafts::~Drafts() {
  for (const Path& path : std::views::reverse(made_)) std::remove(path.c_str());
}

Result<void> Drafts::folder(const Path& path) {
  if (::mkdir(path.c_str(), 0700) != 0) return fail(os_error(errno, "creating " + path.string()));
  made_.push_back(path);
  return sync_folder_of(path);
}

Result<void> Drafts::file(const Path& path, std::string_view text) {
  TRY(write(path, text, {}));
  files_.push_back(path);
  return sync_folder_of(path);
}

Result<void> Drafts::replacement(const Path& path, std::string_view text, Old old) {
  std::error_code failed;
  const Path target = std::filesystem::weakly_canonical(path, failed);
  if (failed) return fail(os_error(failed.value(), "finding " + path.string()));
  const Path draft = fmt::format("{}.new-{}", target.string(), ::getpid());
  TRY(write(draft, text, target));
  replacements_.push_back({path, target, draft, old});
  return ok();
}

Result<std::vector<std::string>> Drafts::keep() {
  for (const Replacement& next : replacements_) {
    if (next.old == Old::kKept) TRY(keep_old_file(next.target));
    if (std::rename(next.draft.c_str(), next.target.c_str()) != 0)
      return fail(os_error(errno, "replacing " + next.named.string()));
    TRY(sync_folder_of(next.target));
    files_.push_back(next.named);
  }
  made_.clear();
  replacements_.clear();
  return std::move(files_);
}

Result<void> Drafts::write(const Path& path, std::string_view text, const Path& original) {
  const kj::AutoCloseFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0) return fail(os_error(errno, "creating " + path.string()));
  made_.push_back(path);
  while (!text.empty()) {
    const ssize_t count = ::write(file.get(), text.data(), text.size());
    if (count < 0) return fail(os_error(errno, "writing " + path.string()));
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  if (!original.empty()) TRY(copy_file_access(original, path));
  if (::fsync(file.get()) != 0) return fail(os_error(errno, "syncing " + path.string()));
  return ok();
}

}  // namespace varve
