#include "bench/cluster/node_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <utility>
#include <vector>

#include "base/result.h"
#include "tools/console/programs.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kStartPatience(60);
constexpr useconds_t kLookInterval_us = 500;

std::string text_behind(const std::string& path, std::uint64_t offset) {
  std::ifstream file(path);
  file.seekg(static_cast<std::streamoff>(offset));
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

}  // namespace

std::string NodeProcess::address() const {
  return fmt::format("{}:{}", options_.tls.any() ? "localhost" : "127.0.0.1", options_.port);
}

Result<NodeProcess> NodeProcess::start(NodeProcessOptions options) {
  NodeProcess process(std::move(options));
  TRY(process.start_again());
  return process;
}

Result<void> NodeProcess::start_again() {
  ASSIGN_OR_RETURN(const std::string path, locate_program("journalnode"));
  const int fd = ::open(options_.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd < 0)
    return fail(ErrorCode::kIo, fmt::format("opening {}: {}", options_.log, std::strerror(errno)));
  const off_t end = ::lseek(fd, 0, SEEK_END);
  std::vector<std::string> words = {path,
                                    "--dir",
                                    options_.directory,
                                    "--listen",
                                    fmt::format("127.0.0.1:{}", options_.port),
                                    "--http",
                                    "",
                                    "--log-prepared-segments",
                                    std::to_string(options_.prepared_segments),
                                    "--log-disk-reserve-bytes",
                                    std::to_string(options_.disk_reserve_bytes),
                                    "--log-segment-bytes",
                                    std::to_string(options_.segment_bytes)};
  if (const TlsFiles& tls = options_.tls; tls.any())
    words.insert(words.end(), {"--tls-certificate", tls.certificate, "--tls-key", tls.key,
                               "--tls-authorities", tls.authorities, "--tls-writers", "localhost",
                               "--tls-readers", "localhost", "--tls-admins", "localhost"});
  Result<Subprocess> started =
      Subprocess::start({.program = path, .words = std::move(words), .errors = fd});
  ::close(fd);
  ASSIGN_OR_RETURN(Subprocess process, std::move(started));
  process_.emplace(std::move(process));
  ASSIGN_OR_RETURN(options_.port, wait_until_ready(static_cast<std::uint64_t>(end)));
  return ok();
}

Result<unsigned> NodeProcess::wait_until_ready(std::uint64_t log_offset) {
  const auto until = std::chrono::steady_clock::now() + kStartPatience;
  while (std::chrono::steady_clock::now() < until) {
    const std::string said = text_behind(options_.log, log_offset);
    unsigned port = 0;
    const std::size_t ready = said.find("ready: ");
    const std::size_t at = ready == std::string::npos ? ready : said.find(" port ", ready);
    if (at != std::string::npos && said.find('\n', at) != std::string::npos &&
        std::sscanf(said.c_str() + at, " port %u", &port) == 1)
      return port;
    if (!process_->running()) {
      const int status = process_->wait();
      process_.reset();
      return fail(ErrorCode::kIo,
                  fmt::format("the journal node in {} did not start (exit status {}): {}",
                              options_.directory, status, text_behind(options_.log, log_offset)));
    }
    ::usleep(kLookInterval_us);
  }
  kill();
  return fail(ErrorCode::kIo, fmt::format("the journal node in {} was not ready in time; see {}",
                                          options_.directory, options_.log));
}

void NodeProcess::pause() {
  if (process_) process_->pause();
}

void NodeProcess::go_on() {
  if (process_) process_->go_on();
}

Result<void> NodeProcess::stop() {
  if (!process_) return ok();
  process_->signal(SIGTERM);
  const int status = process_->wait();
  process_.reset();
  if (status == 0) return ok();
  return fail(ErrorCode::kIo, fmt::format("the journal node in {} stopped with an error; see {}",
                                          options_.directory, options_.log));
}

}  // namespace varve
