#include "library/replica/memory_journal.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <string_view>

#include "base/path.h"
#include "base/result.h"
#include "journal/journal_url.h"
#include "journal/open/used_journal.h"

namespace varve {
namespace {

constexpr std::string_view kScheme = "memory:";
constexpr const char* kMemory = "/dev/shm";
constexpr std::string_view kPrefix = "varve-memory-";
// Segments are preallocated, and tests may have many journals.
constexpr std::uint64_t kSegmentBytesMax = 1u << 20;

// The directory of this process, which is removed at its end.
class MemoryDirectory {
 public:
  MemoryDirectory() : path_(fmt::format("{}/{}{}", kMemory, kPrefix, ::getpid())) {
    remove_those_of_dead_processes();
    remove_if_own(path_);  // of a process that had the same number
    boost::filesystem::create_directory(path_, error_);
  }
  // A forked child that ends must leave its parent's journals alone.
  ~MemoryDirectory() {
    if (::getpid() == owner_) remove_if_own(path_);
  }
  MemoryDirectory(const MemoryDirectory&) = delete;

  Result<std::string> make(const std::string& name) {
    PathError error = error_;
    const std::string path = path_ + "/" + name;
    if (!error) boost::filesystem::create_directory(path, error);
    if (error)
      return fail(ErrorCode::kIo,
                  fmt::format("making {} for a journal in memory: {}", path, error.message()));
    return path;
  }

 private:
  // Another user could put a link into a directory of theirs while Boost removes that directory.
  // Boost would then follow the link with this user's permissions.
  static void remove_if_own(const Path& path) {
    struct stat facts{};
    PathError ignored;
    if (::lstat(path.c_str(), &facts) == 0 && facts.st_uid == ::geteuid())
      boost::filesystem::remove_all(path, ignored);
  }

  static void remove_those_of_dead_processes() {
    PathError ignored;
    for (const auto& entry : boost::filesystem::directory_iterator(kMemory, ignored)) {
      const std::string name = entry.path().filename().string();
      if (!name.starts_with(kPrefix)) continue;
      const int process = std::atoi(name.c_str() + kPrefix.size());
      if (process > 0 && ::kill(process, 0) != 0 && errno == ESRCH) remove_if_own(entry.path());
    }
  }

  const pid_t owner_ = ::getpid();
  const std::string path_;
  PathError error_;
};

// A journal in memory ends with its process, so an image directory need not keep to it.
void forget_journal_in_memory(const std::string& images) {
  const std::string path = fmt::format("{}/{}", images, kUsedJournalFile);
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  const Result<UsedJournal> used = decode_used_journal(text.str(), path);
  PathError ignored;
  if (used && used->address.starts_with(fmt::format("file://{}/{}", kMemory, kPrefix)))
    boost::filesystem::remove(path, ignored);
}

}  // namespace

Result<void> place_in_memory(Options& options) {
  if (!options.journal.starts_with(kScheme)) return ok();
  const std::string name = options.journal.substr(kScheme.size());
  if (!is_journal_name(name))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the journal {} needs a name of 1 to 64 letters, digits, '-', '_' and "
                            "'.': \"memory:jobs\"",
                            options.journal));
  static MemoryDirectory directory;
  ASSIGN_OR_RETURN(const std::string path, directory.make(name));
  options.journal = "file://" + path + "/journal";
  if (options.image_directory.empty()) options.image_directory = path + "/images";
  forget_journal_in_memory(options.image_directory);
  options.segment_bytes_max = std::min(options.segment_bytes_max, kSegmentBytesMax);
  options.disk_reserve_bytes = 0;
  options.direct_io = false;
  options.create_if_missing = true;  // no command can make it
  return ok();
}

std::optional<std::chrono::microseconds> move_clock_in_memory(const std::string& journal,
                                                              std::chrono::microseconds by) {
  if (!journal.starts_with(fmt::format("file://{}/{}", kMemory, kPrefix))) return std::nullopt;
  static std::mutex mutex;
  static std::map<std::string, std::chrono::microseconds> ahead;
  const std::scoped_lock lock(mutex);
  return ahead[journal] += by;
}

}  // namespace varve
