// A journal node daemon that this process starts, and that dies with it.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "tools/console/subprocess.h"
#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

struct NodeProcessOptions {
  std::string directory;  // holds the journals; created when its parent exists
  std::string log;        // the file to which its standard error is appended
  unsigned port = 0;      // 0: any
  std::uint64_t segment_bytes = 64ull << 20;
  std::uint64_t disk_reserve_bytes = 64ull << 20;  // it stores nothing new when less is free
  unsigned prepared_segments = 3;
  TlsFiles tls;  // for the name localhost, which gets all rights
};

class NodeProcess {
 public:
  // Starts the program `journalnode`, and returns when it is ready. Its port is then fixed for
  // later starts.
  static Result<NodeProcess> start(NodeProcessOptions options);

  pid_t pid() const { return process_ ? process_->pid() : 0; }
  bool running() const { return process_.has_value(); }
  unsigned port() const { return options_.port; }
  std::string address() const;
  const std::string& directory() const { return options_.directory; }

  void kill() { process_.reset(); }  // SIGKILL
  void pause();
  void go_on();
  Result<void> stop();  // SIGTERM, and waits for its end
  // For the next start.
  void set_disk_reserve(std::uint64_t bytes) { options_.disk_reserve_bytes = bytes; }
  // Precondition: the daemon does not run.
  Result<void> start_again();

 private:
  explicit NodeProcess(NodeProcessOptions options) : options_(std::move(options)) {}

  Result<unsigned> wait_until_ready(std::uint64_t log_offset);

  NodeProcessOptions options_;
  std::optional<Subprocess> process_;
};

}  // namespace varve
