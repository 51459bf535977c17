#include "tools/console/programs.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdlib>
#include <sstream>

namespace varve {
namespace {

std::optional<std::string> program_in(const std::string& directory, const std::string& name) {
  std::array<char, PATH_MAX> path{};
  struct stat file = {};
  if (directory.empty() || ::realpath((directory + "/" + name).c_str(), path.data()) == nullptr ||
      ::stat(path.data(), &file) != 0 || !S_ISREG(file.st_mode) || ::access(path.data(), X_OK) != 0)
    return std::nullopt;
  return path.data();
}

}  // namespace

std::string program_directory() {
  std::array<char, PATH_MAX> path{};
  if (::readlink("/proc/self/exe", path.data(), path.size() - 1) <= 0) return "";
  const std::string program(path.data());
  const std::size_t slash = program.rfind('/');
  return slash == 0 ? "/" : program.substr(0, slash);
}

std::optional<std::string> program_beside(const std::string& name) {
  return program_in(program_directory(), name);
}

std::optional<std::string> program_on_path(const std::string& name) {
  const char* path = std::getenv("PATH");
  std::istringstream directories(path == nullptr ? "" : path);
  for (std::string directory; std::getline(directories, directory, ':');)
    if (auto found = program_in(directory, name)) return found;
  return std::nullopt;
}

Result<std::string> locate_program(const std::string& name) {
  if (const auto found = program_beside(name)) return *found;
  if (const auto found = program_on_path(name)) return *found;
  return fail(ErrorCode::kNotFound,
              fmt::format("the program {0} is neither in {1} nor on PATH; install it, or build "
                          "the target {0}",
                          name, program_directory()));
}

}  // namespace varve
