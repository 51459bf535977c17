#include "base/whole_file.h"

#include <fcntl.h>
#include <kj/io.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/os_error.h"

namespace varve {

Result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max) {
  const auto failure = [] { return fail(code_of_errno(errno), std::strerror(errno)); };
  const kj::AutoCloseFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return failure();
  std::string text;
  std::array<char, 4096> piece{};
  while (text.size() <= bytes_max) {
    const ssize_t bytes = TEMP_FAILURE_RETRY(::read(file.get(), piece.data(), piece.size()));
    if (bytes < 0) return failure();
    if (bytes == 0) return text;
    text.append(piece.data(), static_cast<std::size_t>(bytes));
  }
  return fail(ErrorCode::kTooLarge, "more than " + std::to_string(bytes_max) + " bytes");
}

}  // namespace varve
