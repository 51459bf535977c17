#include "tools/view/remaining_steps.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "base/path.h"
#include "base/shell_word.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "library/config/config_edit.h"

namespace varve {
namespace {

// A host's file and a profile take no bare path.
struct NewAddress {
  explicit NewAddress(const std::string& typed) : text(typed) {
    const Result<JournalUrl> url = typed_journal(typed);
    if (!url || !kind_of(*url).traits().own_directory) return;
    directory = url->path;
    text = "file://" + url->path;
  }

  std::string text;
  std::optional<std::string> directory;  // of a file:// journal
};

std::string step_for_hosts(const NewAddress& journal, const std::string& more) {
  return fmt::format("On {}: stop the program, set journal = {} in its file, {}, and start it.",
                     journal.directory ? "the one host" : "each host in turn",
                     toml_text(journal.text), more);
}

std::string step_for_profiles(const NewAddress& journal) {
  return fmt::format(
      "Set journal = {} in the operator's profile, in each client's profile, and in the hosts' "
      "files in the folder of `varve cluster init`. Change VARVE_JOURNAL too, and restart the "
      "clients.",
      toml_text(journal.text));
}

std::string step_for_removal(const std::string& old) {
  return fmt::format(
      "When the new location works and has a backup, remove the old one: `varve journal close {} "
      "--remove`.",
      old);
}

// For a missing folder the nearest folder above decides, because the program would create it there.
bool belongs_to_root(const std::string& folder) {
  struct stat facts{};
  return ::stat(nearest_existing(resolved(".", folder)).c_str(), &facts) == 0 && facts.st_uid == 0;
}

// Empty: the new journal has no directory of root's.
std::string step_for_owner(const std::string& journal, const std::string& images) {
  const Result<JournalUrl> url = typed_journal(journal);
  if (::geteuid() != 0 || !url || !kind_of(*url).traits().has_files ||
      ::access(url->path.c_str(), F_OK) != 0)
    return "";
  std::string mkdir;
  std::string paths = belongs_to_root(url->path) ? " " + shell_word(url->path) : "";
  const std::string folder = images.empty() ? images_beside(url->path) : images;
  if (kind_of(*url).traits().own_directory && belongs_to_root(folder)) {
    paths += " " + shell_word(folder);
    // A journal without an image lacks that folder.
    if (::access(folder.c_str(), F_OK) != 0) mkdir = "mkdir -p " + shell_word(folder) + " && ";
  }
  if (paths.empty()) return "";
  return fmt::format("If your program runs as another user than root: `{}chown -R USER{}`.", mkdir,
                     paths);
}

void print_numbered(WorkWatcher& out, std::vector<std::string> steps) {
  std::erase(steps, "");
  out.step("These steps remain. With TLS, give each command the operator's --profile.");
  for (std::size_t i = 0; i < steps.size(); ++i) out.step(fmt::format("{}. {}", i + 1, steps[i]));
}

}  // namespace

// The old journal is closed first. Otherwise both journals have a leader until the last host has
// changed, and the old leader acknowledges writes that the new journal lacks.
void print_steps_after_restore(WorkWatcher& out, const std::string& journal,
                               const std::string& images) {
  const NewAddress address(journal);
  const std::string directory =
      address.directory
          ? fmt::format("set its image directory (images in [replica]) to {}",
                        toml_text(images.empty() ? images_beside(*address.directory) : images))
          : "empty its image directory (for a Service that is .images in its dir)";
  const std::string close_old =
      "Close the old journal, unless it is lost or shall run on beside the new one: `varve journal "
      "close OLD`. OLD is its address. For file://, stop its program first. If you have restored "
      "to that same address, leave out each command with OLD.";
  print_numbered(
      out,
      {close_old, step_for_owner(journal, images),
       step_for_hosts(address, directory + ", name a new backup target"),
       step_for_profiles(address),
       "Restart `varve backup --follow`, if you use it, with the new address and a new target.",
       step_for_removal("OLD") +
           fmt::format(" Never name {} there: that is the restored journal.", address.text)});
}

void print_steps_after_move(WorkWatcher& out, const std::string& from, const std::string& to) {
  const NewAddress address(to);
  out.step(fmt::format("{} is closed, and takes no more writes", from));
  print_numbered(
      out,
      {step_for_owner(to, ""),
       step_for_hosts(address,
                      "keep its image directory (for a Service that is .images in its dir)"),
       step_for_profiles(address),
       "Restart `varve backup --follow`, if you use it, with the new address and the same target.",
       step_for_removal(shell_word(from))});
}

}  // namespace varve
