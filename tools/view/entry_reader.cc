#include "tools/view/entry_reader.h"

#include <fcntl.h>
#include <kj/io.h>
#include <unistd.h>

#include <cerrno>
#include <new>
#include <utility>

#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/result.h"
#include "tools/view/json_entries.h"
#include "tools/view/xml_entries.h"

namespace varve {

Result<TextSource> open_text(const std::string& path) {
  const std::string doing = "reading " + path;
  const int descriptor =
      path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return fail(os_error(errno, doing));
  return [file = std::make_shared<kj::AutoCloseFd>(descriptor), doing]() -> Result<std::string> {
    std::string piece(64u << 10, '\0');
    const auto bytes = retry_eintr([&] { return ::read(file->get(), piece.data(), piece.size()); });
    if (bytes < 0) return fail(os_error(errno, doing));
    piece.resize(static_cast<std::size_t>(bytes));
    return piece;
  };
}

Result<std::optional<NumberedEntry>> EntryReader::next() {
  try {
    while (ready_.empty() && !ended_) TRY(take_piece());
  } catch (const std::bad_alloc&) {
    return fail(ErrorCode::kTooLarge, "the next entry does not fit into the memory");
  }
  if (ready_.empty()) return std::nullopt;
  NumberedEntry entry = std::move(ready_.front());
  ready_.pop_front();
  return entry;
}

Result<void> EntryReader::take_piece() {
  ASSIGN_OR_RETURN(const std::string piece, source_());
  ended_ = piece.empty();
  ASSIGN_OR_RETURN(const std::string text, decoder_.take(piece));
  if (parser_ == nullptr) parser_ = std::make_unique<JsonEntries>(ready_, limit_);
  if (!has_form_ && !is_blank(text)) {
    has_form_ = true;
    if (text[text.find_first_not_of(" \t\r\n")] == '<')
      parser_ =
          std::make_unique<XmlEntries>(ready_, limit_, decoder_.is_utf16() ? "UTF-8" : nullptr);
  }
  if (!text.empty()) TRY(parser_->take(text));
  return ended_ ? parser_->take("") : ok();
}

}  // namespace varve
