#include "tools/demo/demo_directory.h"

#include <fmt/format.h>
#include <stdlib.h>

#include <boost/filesystem.hpp>
#include <cerrno>
#include <cstring>

#include "tools/console/programs.h"
#include "tools/demo/shell_words.h"

namespace varve {
namespace {

// Returns the word that starts `varve` from the current directory. When that program is not there
// yet, prints how to get it.
std::string offer_varve() {
  const auto on_path = program_on_path("varve");
  if (const auto beside = program_beside("varve"))
    return beside == on_path ? "varve" : short_path(*beside);
  const boost::filesystem::path bin = program_directory();
  boost::system::error_code error;
  if (boost::filesystem::exists(bin.parent_path() / "CMakeCache.txt", error)) {
    fmt::print("Build the tool that shows the files:\n  cmake --build {} --target varve\n",
               short_path(bin.parent_path().string()));
    return short_path((bin / "varve").string());
  }
  if (!on_path) fmt::print("Install the tool varve, which shows the files.\n");
  return "varve";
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
    if (name.starts_with("fsimage_"))
      ++images, image_bytes += boost::filesystem::file_size(entry.path(), error);
    if (name.starts_with("edits_") && !name.ends_with(".tmp"))
      ++segments, segment_bytes += boost::filesystem::file_size(entry.path(), error);
  }
  fmt::print("on disk: {} images ({:.1f} MiB), {} segments of log ({:.1f} MiB)\n", images,
             static_cast<double>(image_bytes) / (1 << 20), segments,
             static_cast<double>(segment_bytes) / (1 << 20));
}

void print_commands(const std::string& directory, const std::string& log,
                    const std::string& images) {
  const std::string varve = offer_varve();
  fmt::print(
      "Look at the files:\n  {} log cat {} | tail\n  {} image stat {}\nand remove them:\n  rm -r "
      "{}\n",
      varve, shell_word(directory + "/" + log), varve, shell_word(directory + "/" + images),
      shell_word(directory));
}

void print_store_commands(const std::string& address) {
  const std::string varve = offer_varve();
  fmt::print(
      "The journal stays in the store until you remove it. Look at it:\n  {} log cat {} | tail\n",
      varve, shell_word(address));
}

}  // namespace varve
