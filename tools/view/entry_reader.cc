#include "tools/view/entry_reader.h"

#include <fcntl.h>
#include <kj/io.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <new>
#include <utility>

#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/result.h"
#include "tools/view/json_entries.h"
#include "tools/view/line_entries.h"
#include "tools/view/xml_entries.h"

namespace varve {

namespace {

// Another process may have made the descriptor non-blocking.
ssize_t read_or_wait(int descriptor, std::string& piece) {
  pollfd readable{.fd = descriptor, .events = POLLIN};
  while (true) {
    const auto bytes = retry_eintr([&] { return ::read(descriptor, piece.data(), piece.size()); });
    if (bytes >= 0 || errno != EAGAIN) return bytes;
    if (retry_eintr([&] { return ::poll(&readable, 1, -1); }) < 0) return -1;
  }
}

}  // namespace

Result<TextSource> open_text(const std::string& path) {
  const std::string doing = "reading " + (path == "-" ? "standard input" : path);
  const int descriptor =
      path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return fail(os_error(errno, doing));
  return [file = std::make_shared<kj::AutoCloseFd>(descriptor), doing]() -> Result<std::string> {
    std::string piece(64u << 10, '\0');
    const ssize_t bytes = read_or_wait(file->get(), piece);
    if (bytes < 0) return fail(os_error(errno, doing));
    piece.resize(static_cast<std::size_t>(bytes));
    return piece;
  };
}

EntryReader::EntryReader(TextSource source, EntryLimit limit, EntryForm form)
    : source_(std::move(source)),
      limit_(limit),
      form_(form),
      has_form_(form != EntryForm::kJsonOrXml) {
  if (form == EntryForm::kLines)
    parser_ = std::make_unique<LineEntries>(ready_, limit_);
  else
    parser_ = std::make_unique<JsonEntries>(ready_, limit_);
}

Result<std::optional<NumberedEntry>> EntryReader::next() {
  try {
    while (ready_.empty() && !ended_ && taken_) taken_ = take_piece();
  } catch (const std::bad_alloc&) {
    parser_.reset();
    taken_ = fail(at_this_line({ErrorCode::kTooLarge, "the entry does not fit into the memory"}));
  }
  if (ready_.empty()) {
    TRY(taken_);
    return std::nullopt;
  }
  NumberedEntry entry = std::move(ready_.front());
  ready_.pop_front();
  return entry;
}

Result<void> EntryReader::take_piece() {
  const Result<std::string> text = next_text();
  if (!text) return fail(at_this_line(text.error()));
  if (!has_form_ && !is_blank(*text)) {
    has_form_ = true;
    if ((*text)[text->find_first_not_of(" \t\r\n")] == '<')
      parser_ =
          std::make_unique<XmlEntries>(ready_, limit_, decoder_.is_utf16() ? "UTF-8" : nullptr);
  }
  if (!text->empty()) TRY(parser_->take(*text));
  line_ += static_cast<std::uint64_t>(std::ranges::count(*text, '\n'));
  return ended_ ? parser_->take("") : ok();
}

Result<std::string> EntryReader::next_text() {
  ASSIGN_OR_RETURN(const std::string piece, source_());
  ended_ = piece.empty();
  Result<std::string> text = decoder_.take(piece);
  // No syntax would show that the guess is wrong.
  if (form_ == EntryForm::kLines && decoder_.is_utf16() && !decoder_.has_mark())
    return fail(ErrorCode::kInvalidArgument,
                "found a zero byte, as in UTF-16 without a byte order mark; save it as UTF-8");
  return text;
}

Error EntryReader::at_this_line(const Error& error) const {
  return error.within("line " + std::to_string(line_));
}

}  // namespace varve
