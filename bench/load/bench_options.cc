#include "bench/load/bench_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/filesystem.hpp>
#include <cstdio>

#include "bench/cluster/process_usage.h"

namespace varve {

Options bench_options(const std::string& directory) {
  const boost::filesystem::path path = boost::filesystem::absolute(directory);
  boost::system::error_code ignored;  // opening the journal reports a problem of the directory
  boost::filesystem::create_directory(path, ignored);
  Options options;
  options.journal = "file://" + (path / "journal").string();
  options.create_if_missing = true;
  options.segment_transactions_max = UINT64_MAX;
  options.prepared_segments = 1;  // no stock is filled beside a measurement
  options.checkpoint_transactions = 0;
  options.checkpoint_log_bytes = 0;
  options.checkpoint_interval = std::chrono::milliseconds(0);
  options.log = [](LogLevel level, std::string_view line) {
    if (level >= LogLevel::kWarning) fmt::print(stderr, "varve bench: {}\n", line);
  };
  return options;
}

std::string journal_directory(const Options& options) {
  return options.journal.substr(std::string_view("file://").size());
}

Result<std::string> make_new_directory(const std::string& directory) {
  const std::string path = boost::filesystem::absolute(directory).string();
  boost::system::error_code error;
  if (boost::filesystem::exists(path, error))
    return fail(ErrorCode::kExists, fmt::format("{} exists already; name a new directory", path));
  boost::filesystem::create_directory(path, error);
  if (error)
    return fail(ErrorCode::kIo, fmt::format("making the directory {}: {}", path, error.message()));
  return path;
}

void wait_for_quiet_disk() {
  wait_for_quiet_disks({::getpid()});
}

}  // namespace varve
