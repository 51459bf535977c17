#include "bench/demo/demo_directory.h"

#include <fmt/format.h>
#include <stdlib.h>

#include <algorithm>
#include <boost/filesystem.hpp>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include "base/shell_word.h"
#include "tools/console/programs.h"
#include "tools/console/subprocess.h"

namespace varve {
namespace {

// Helps to print commands that a reader can copy into a shell.

namespace fs = boost::filesystem;

// The shorter one of a file's absolute path and its path from the current directory, as one word.
std::string short_path(const std::string& path) {
  boost::system::error_code error;
  std::string relative = fs::relative(path, error).string();
  if (error || relative.empty()) return shell_word(path);
  if (relative.find('/') == std::string::npos) relative = "./" + relative;
  return shell_word(relative.size() < path.size() ? relative : path);
}

constexpr int kLinesShown = 6;
constexpr int kColumnsShown = 160;

struct ViewingTool {
  std::string word;  // that starts `varve` from the current directory
  bool is_there = true;
};

// scripts/demo leaves this until now, so that the first failover does not wait for it.
void build_varve() {
  const char* script = std::getenv("VARVE_DEMO_BUILD");
  if (script == nullptr) return;
  if (!program_beside("varve")) fmt::print("Building the tool that shows the files.\n");
  std::fflush(stdout);
  auto build = Subprocess::start({.program = script, .words = {script, "release", "varve"}});
  if (build) build->wait();
}

// When the program is not there yet, prints how to get it.
ViewingTool offer_varve() {
  build_varve();
  const auto on_path = program_on_path("varve");
  if (const auto beside = program_beside("varve"))
    return {beside == on_path ? "varve" : short_path(*beside)};
  const boost::filesystem::path bin = program_directory();
  boost::system::error_code error;
  if (boost::filesystem::exists(bin.parent_path() / "CMakeCache.txt", error)) {
    fmt::print("Build the tool that shows the files:\n  cmake --build {} --target varve\n",
               short_path(bin.parent_path().string()));
    return {short_path((bin / "varve").string()), false};
  }
  if (!on_path) fmt::print("Install the tool varve, which shows the files.\n");
  return {"varve", on_path.has_value()};
}

// A shell runs the very line that is printed. `group` is "log" or "image".
void show_first_lines(const char* title, const ViewingTool& varve, const char* group,
                      const std::string& place) {
  const std::string command = fmt::format("{} {} cat {} | head -n {} | cut -c -{}", varve.word,
                                          group, shell_word(place), kLinesShown, kColumnsShown);
  fmt::print("{}:\n{} {}\n", title, varve.is_there ? '$' : ' ', command);
  std::fflush(stdout);
  if (varve.is_there) {
    auto shell = Subprocess::start({.program = "/bin/sh", .words = {"sh", "-c", command}});
    if (shell)
      shell->wait();
    else
      fmt::print(stderr, "varve: {}\n", shell.error().text());
  }
  fmt::print("\n");
}

bool is_image(const boost::filesystem::directory_entry& entry) {
  return entry.path().filename().string().starts_with("fsimage_");
}

}  // namespace

Result<std::string> make_demo_directory(const std::string& keep) {
  boost::system::error_code error;
  if (keep.empty()) {
    std::string path =
        (boost::filesystem::temp_directory_path(error) / "varve-demo-XXXXXX").string();
    if (::mkdtemp(path.data()) == nullptr)
      return fail(ErrorCode::kIo,
                  fmt::format("making a temporary directory {}: {}", path, std::strerror(errno)));
    return path;
  }
  const std::string path = boost::filesystem::absolute(keep).lexically_normal().string();
  boost::filesystem::create_directories(path, error);
  if (error)
    return fail(ErrorCode::kIo, fmt::format("making the directory {}: {}", path, error.message()));
  if (!boost::filesystem::is_empty(path, error) || error)
    return fail(ErrorCode::kExists,
                fmt::format("the directory {} is not empty; name a new one with --keep", path));
  return path;
}

void print_sizes(const std::string& directory) {
  std::uint64_t images = 0, segments = 0, image_bytes = 0, segment_bytes = 0;
  boost::system::error_code error;
  for (const auto& entry : boost::filesystem::recursive_directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    if (is_image(entry))
      ++images, image_bytes += boost::filesystem::file_size(entry.path(), error);
    if (name.starts_with("edits_") && !name.ends_with(".tmp"))
      ++segments, segment_bytes += boost::filesystem::file_size(entry.path(), error);
  }
  fmt::print("on disk: {} images ({:.1f} MiB), {} segments of log ({:.1f} MiB)\n", images,
             static_cast<double>(image_bytes) / (1 << 20), segments,
             static_cast<double>(segment_bytes) / (1 << 20));
}

void show_files(const std::string& directory, const std::string& log, const std::string& images) {
  const ViewingTool varve = offer_varve();
  show_first_lines("The edit log", varve, "log", directory + "/" + log);
  boost::system::error_code error;
  const boost::filesystem::directory_iterator names(directory + "/" + images, error);
  if (std::any_of(begin(names), end(names), is_image))  // a very short demo writes none
    show_first_lines("The newest image", varve, "image", directory + "/" + images);
  fmt::print("This removes the files:\n  rm -r {}\n", shell_word(directory));
}

void show_store(const std::string& address) {
  show_first_lines("The edit log", offer_varve(), "log", address);
  fmt::print("The journal stays in the store until you remove it.\n");
}

}  // namespace varve
