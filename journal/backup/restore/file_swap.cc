#include "journal/backup/restore/file_swap.h"

#include <fmt/format.h>
#include <algorithm>
#include <set>

#include "base/result.h"
#include "editlog/format/sealed_text.h"
#include "editlog/format/segment_names.h"
#include "editlog/verify/recovery_record.h"
#include "journal/backup/restore/small_files.h"

namespace varve {
namespace {

constexpr std::uint64_t kGateBytesMax = 64u << 20;

FilePath gate_of(const JournalFolders& folders) {
  return {folders.home, std::string(folders.shared ? kVersionFile : kSlotsFile)};
}

std::string folder_of(const SwapStep& step, const std::string& home) {
  return step.folder.starts_with('.') ? home + step.folder.substr(1) : step.folder;
}

Task<Result<void>> sync_folders(Disk& disk, std::string home, const std::vector<SwapStep>& steps) {
  std::set<std::string> folders;
  for (const SwapStep& step : steps) folders.insert(folder_of(step, home));
  for (const std::string& folder : folders) {
    CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(folder));
    CO_TRY(co_await directory->sync());
  }
  co_return ok();
}

}  // namespace

std::string encode_swap(const std::vector<SwapStep>& steps) {
  std::string text(kUnfinishedRecovery);
  for (const SwapStep& step : steps)
    text += fmt::format("in {}\n{} {}\nas {}\n", step.folder, step.aside ? "keep" : "install",
                        step.from, step.to);
  return seal_lines(std::move(text));
}

std::optional<std::vector<SwapStep>> decode_swap(std::string_view text) {
  auto rest = sealed_lines(text);
  if (!rest || !rest->starts_with(kUnfinishedRecovery)) return std::nullopt;
  rest->remove_prefix(kUnfinishedRecovery.size());
  std::vector<SwapStep> steps;
  while (!rest->empty()) {
    const auto folder = take_line(*rest, "in ");
    const bool aside = rest->starts_with("keep ");
    const auto from = take_line(*rest, aside ? "keep " : "install ");
    const auto to = take_line(*rest, "as ");
    if (!folder || !from || !to) return std::nullopt;
    steps.push_back({aside, std::string(*folder), std::string(*from), std::string(*to)});
  }
  return steps;
}

std::string FileSwap::relative(const std::string& folder) const {
  const bool inside = (folder + "/").starts_with(folders_.home + "/");
  return inside ? "." + folder.substr(folders_.home.size()) : folder;
}

Task<Result<kj::Own<File>>> FileSwap::stage(FilePath path) {
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk_.create_directory(path.folder));
  const std::string staged = path.name + std::string(kStagedSuffix);
  installs_.push_back({false, relative(path.folder), staged, path.name});
  auto file = co_await directory->create(staged);
  if (file || file.error().code() != ErrorCode::kExists) co_return kj::mv(file);
  CO_TRY(co_await directory->remove(staged));  // an interrupted run has left it
  co_return co_await directory->create(staged);
}

FilePath FileSwap::last_staged() const {
  return {folder_of(installs_.back(), folders_.home), installs_.back().from};
}

Task<Result<void>> FileSwap::stage_text(FilePath path, std::string text) {
  CO_ASSIGN_OR_RETURN(auto file, co_await stage(path));
  CO_TRY(co_await file->write(0, std::vector<Bytes>(1, as_bytes(text))));
  co_return co_await file->sync();
}

void FileSwap::set_aside(const FilePath& path) {
  asides_.push_back({true, relative(path.folder), path.name, original_name(path.name, number_)});
}

// VERSION comes first: a program would format a directory that has neither it nor a segment.
std::vector<SwapStep> FileSwap::ordered_steps() const {
  std::vector<SwapStep> steps = asides_;
  steps.insert(steps.end(), installs_.begin(), installs_.end());
  std::ranges::stable_sort(steps, {}, [gate = gate_of(folders_).name](const SwapStep& step) {
    if (step.folder == "." && step.to == gate) return 2;
    return step.folder == "." && step.to == kVersionFile ? 0 : 1;
  });
  return steps;
}

Task<Result<void>> FileSwap::commit() {
  static constexpr std::string_view kReplaced[] = {kVersionFile, kSlotsFile};
  for (const std::string_view name : kReplaced) {
    FilePath path{folders_.home, std::string(name)};
    CO_ASSIGN_OR_RETURN(const std::string original,
                        co_await read_front(disk_, path, kGateBytesMax));
    path.name = original_name(path.name, number_);
    if (!original.empty()) CO_TRY(co_await stage_text(path, original));
  }
  const std::vector<SwapStep> steps = ordered_steps();
  CO_TRY(co_await sync_folders(disk_, folders_.home, steps));
  CO_ASSIGN_OR_RETURN(auto home, co_await disk_.open_directory(folders_.home));
  const FilePath gate = gate_of(folders_);
  CO_TRY(co_await replace_text(*home, gate.name, "renames" + std::string(kStagedSuffix),
                               encode_swap(steps)));
  co_return co_await finish_swap(disk_, folders_.home, steps);
}

Task<Result<std::vector<SwapStep>>> unfinished_swap(Disk& disk, const JournalFolders& folders) {
  const FilePath gate = gate_of(folders);
  CO_ASSIGN_OR_RETURN(const std::string text, co_await read_front(disk, gate, kGateBytesMax));
  if (!text.starts_with(kUnfinishedRecovery)) co_return std::vector<SwapStep>();
  if (auto steps = decode_swap(text)) co_return *std::move(steps);
  co_return fail(ErrorCode::kDamaged, gate.text() +
                                          " lists the renames of an interrupted recovery, and is "
                                          "corrupt: read it, and do the rest of them by hand");
}

Task<Result<void>> finish_swap(Disk& disk, std::string home, std::vector<SwapStep> steps) {
  CO_TRY(co_await sync_folders(disk, home, steps));  // what a killed run did may not be durable
  for (const SwapStep& step : steps) {
    CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(folder_of(step, home)));
    CO_ASSIGN_OR_RETURN(const auto names, co_await directory->list());
    // When an original is aside, a file with its name is the new one.
    const bool done = std::ranges::binary_search(names, step.to) &&
                      (step.aside || !std::ranges::binary_search(names, step.from));
    if (done) continue;
    CO_TRY(co_await directory->rename(step.from, step.to));
    CO_TRY(co_await directory->sync());
  }
  co_return ok();
}

}  // namespace varve
