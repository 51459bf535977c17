#include "bench/cluster/replica_service.h"

#include <fmt/format.h>

#include <cstdio>
#include <iostream>
#include <memory>

namespace varve {
namespace {

void say(const std::string& line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

}  // namespace

void serve_commands(unsigned port, const std::function<Result<void>(const std::string&)>& obey) {
  say(fmt::format("listens at {}", port));
  for (std::string command; std::getline(std::cin, command);) {
    const Result<void> obeyed = obey(command);
    say(obeyed ? "done" : obeyed.error().text());
  }
}

LogSink log_to(const std::string& path) {
  const std::shared_ptr<std::FILE> file(std::fopen(path.c_str(), "a"), [](std::FILE* open) {
    if (open != nullptr) std::fclose(open);
  });
  return [file](LogLevel, std::string_view line) {
    if (!file) return;
    fmt::print(file.get(), "{}\n", line);
    std::fflush(file.get());
  };
}

}  // namespace varve
