#include "tools/view/entry_reader.h"

#include <fcntl.h>
#include <kj/io.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/result.h"
#include "tools/view/json_element.h"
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

EntryReader::EntryReader(TextSource source) : source_(std::move(source)) {}
EntryReader::~EntryReader() = default;

Result<std::optional<NumberedEntry>> EntryReader::next() {
  while (ready_.empty() && !ended_) {
    ASSIGN_OR_RETURN(const std::string piece, source_());
    ended_ = piece.empty();
    if (!std::exchange(begun_, true) && piece.starts_with('<'))
      xml_ = std::make_unique<XmlEntries>(ready_);
    TRY(xml_ ? xml_->take(piece) : take_json(ended_ ? "\n" : std::string_view(piece)));
  }
  if (ready_.empty()) return std::nullopt;
  NumberedEntry entry = std::move(ready_.front());
  ready_.pop_front();
  return entry;
}

Result<void> EntryReader::take_json(std::string_view piece) {
  for (auto end = piece.find('\n'); end != piece.npos; end = piece.find('\n')) {
    line_ += piece.substr(0, end);
    piece.remove_prefix(end + 1);
    ++lines_;
    if (!is_blank(line_)) {
      Result<Element> entry = element_from_json(line_);
      if (!entry) return fail(entry.error().within("line " + std::to_string(lines_)));
      ready_.push_back({std::move(*entry), lines_});
    }
    line_.clear();
  }
  line_ += piece;
  return ok();
}

}  // namespace varve
