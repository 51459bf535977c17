#include "editlog/format/sealed_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/result.h"

namespace varve {
namespace {

std::string digest_line(std::string_view above) {
  return fmt::format("digest {}\n", to_hex(digest_of(as_bytes(above))));
}

}  // namespace

std::string seal_lines(std::string lines) {
  lines += digest_line(lines);
  return lines;
}

std::optional<std::string_view> sealed_lines(std::string_view text) {
  const std::size_t last_line =
      text.size() < 2 ? std::string_view::npos : text.rfind('\n', text.size() - 2);
  if (last_line == std::string_view::npos) return std::nullopt;
  const std::string_view above = text.substr(0, last_line + 1);
  if (text.substr(above.size()) != digest_line(above)) return std::nullopt;
  return above;
}

std::optional<std::string_view> take_sealed(std::string_view& texts) {
  const std::size_t last_line = texts.find("\ndigest ");
  if (last_line == std::string_view::npos) return std::nullopt;
  const std::size_t end = texts.find('\n', last_line + 1);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view first = texts.substr(0, end + 1);
  texts.remove_prefix(first.size());
  return first;
}

std::optional<std::string_view> take_line(std::string_view& text, std::string_view key) {
  const std::size_t end = text.find('\n');
  if (!text.starts_with(key) || end == std::string_view::npos || end < key.size())
    return std::nullopt;
  const std::string_view value = text.substr(key.size(), end - key.size());
  text.remove_prefix(end + 1);
  return value;
}

Task<Result<std::string>> read_text(Directory& directory, std::string name, std::size_t bytes_max) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.open(std::move(name), OpenMode{}));
  // Nearly every text fits into a page, and a takeover would wait for the memory of a large one.
  std::string text(std::min(bytes_max, kPageBytes), '\0');
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::size_t bytes,
                        co_await file->read(0, std::as_writable_bytes(std::span(text))));
    if (bytes < text.size() || bytes == bytes_max) co_return text.substr(0, bytes);
    text.resize(bytes_max);
  }
}

Task<Result<void>> replace_text(Directory& directory, std::string name, std::string temporary,
                                std::string text) {
  const Result<void> removed = co_await directory.remove(temporary);
  if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return removed;
  {
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.create(temporary));
    std::vector<Bytes> pieces{as_bytes(text)};
    CO_TRY(co_await file->write(0, std::move(pieces)));
    CO_TRY(co_await file->sync());
  }
  CO_TRY(co_await directory.rename(std::move(temporary), std::move(name)));
  co_return co_await directory.sync();
}

}  // namespace varve
