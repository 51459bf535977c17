#include "bench/demo/replica_host.h"

#include <fmt/format.h>

#include <boost/filesystem.hpp>

#include "base/result.h"

namespace varve {

Result<void> ReplicaHost::start() {
  boost::system::error_code error;
  boost::filesystem::create_directory(options_.directory, error);
  if (error)
    return fail(ErrorCode::kIo,
                fmt::format("making the directory {}: {}", options_.directory, error.message()));
  ASSIGN_OR_RETURN(const unsigned port, process_.start(words_of(options_)));
  if (network_ != nullptr) network_->set_node(number(), process_.pid(), port);
  return ok();
}

Result<void> ReplicaHost::erase_disk() {
  boost::system::error_code error;
  boost::filesystem::remove_all(options_.directory, error);
  if (!error) return ok();
  return fail(ErrorCode::kIo, fmt::format("erasing {}: {}", options_.directory, error.message()));
}

}  // namespace varve
