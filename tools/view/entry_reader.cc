#include "tools/view/entry_reader.h"

#include <expat.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <kj/encoding.h>
#include <kj/io.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <deque>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os_error.h"
#include "base/real/eintr.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "tools/view/entry_parser.h"
#include "tools/view/json_entries.h"

namespace varve {
namespace {

// Splits a text into lines, piece by piece. Each line is an entry, also an empty one. Its text has
// no LF and no CR LF at its end.
class LineEntries final : public EntryParser {
 public:
  // Adds each whole line to `ready`, which outlives it.
  LineEntries(std::deque<NumberedEntry>& ready, EntryLimit limit) : ready_(ready), limit_(limit) {}

  Result<void> take(std::string_view piece) override;

 private:
  Result<void> take_all(std::string_view piece);
  Result<void> finish_line();

  std::deque<NumberedEntry>& ready_;
  const EntryLimit limit_;
  std::uint64_t line_ = 1;
  std::string text_;
};

Result<void> LineEntries::take(std::string_view piece) {
  const Result<void> taken = piece.empty() && !text_.empty() ? finish_line() : take_all(piece);
  if (!taken) return fail(taken.error().within("line " + std::to_string(line_)));
  return ok();
}

Result<void> LineEntries::take_all(std::string_view piece) {
  while (!piece.empty()) {
    const std::string_view part = piece.substr(0, piece.find('\n'));
    TRY(limit_.check(text_.size() + part.size(), 0));
    text_ += part;
    if (part.size() == piece.size()) break;
    TRY(finish_line());
    piece.remove_prefix(part.size() + 1);
  }
  return ok();
}

Result<void> LineEntries::finish_line() {
  if (text_.ends_with('\r')) text_.pop_back();
  if (text_.find('\r') != std::string::npos)
    return fail(ErrorCode::kInvalidArgument,
                "there is a CR inside the line; end each line with LF or CR LF");
  Document document;
  Element& whole = document.add({});
  whole.text = document.keep(std::exchange(text_, {}));
  whole.shape = Shape::kText;
  ready_.push_back({std::move(document), line_++});
  return ok();
}

// Parses XML piece by piece, with Expat. Each child of the root is an entry. A document type is
// refused, and with it all entities.
class XmlEntries final : public EntryParser {
 public:
  // Adds each whole entry to `ready`, which outlives it. `encoding`: nullptr when the document's
  // own declaration counts.
  XmlEntries(std::deque<NumberedEntry>& ready, EntryLimit limit, const char* encoding);
  ~XmlEntries() override;
  XmlEntries(const XmlEntries&) = delete;

  Result<void> take(std::string_view piece) override;

 private:
  struct Open {
    std::string text;
    bool is_hex = false;
  };

  void open(const char* name, const char** attributes);
  void add_text(std::string_view text);
  void close();
  void refuse(std::string mistake);

  std::deque<NumberedEntry>& ready_;
  const EntryLimit limit_;
  XML_Parser parser_;
  std::uint64_t entry_bytes_ = 0;
  std::uint64_t entry_values_ = 0;
  std::uint64_t silent_bytes_ = 0;  // since Expat has last reported something
  std::vector<Open> open_;          // from the root on
  NumberedEntry entry_;
  std::string mistake_;
};

// Expat holds a whole tag or comment, and reads it again for each piece.
constexpr std::uint64_t kTagBytesMax = 1u << 20;

std::uint64_t line_of(XML_Parser parser) {
#if XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION >= 209
  return XML_GetCurrentLineNumber64(parser);
#else
  return XML_GetCurrentLineNumber(parser);
#endif
}

XmlEntries::XmlEntries(std::deque<NumberedEntry>& ready, EntryLimit limit, const char* encoding)
    : ready_(ready), limit_(limit), parser_(XML_ParserCreate(encoding)) {
  if (parser_ == nullptr) throw std::bad_alloc();
  XML_SetUserData(parser_, this);
  XML_SetStartElementHandler(parser_, [](void* self, const char* name, const char** attributes) {
    static_cast<XmlEntries*>(self)->open(name, attributes);
  });
  XML_SetEndElementHandler(
      parser_, [](void* self, const char*) { static_cast<XmlEntries*>(self)->close(); });
  XML_SetCharacterDataHandler(parser_, [](void* self, const char* text, int bytes) {
    static_cast<XmlEntries*>(self)->add_text({text, static_cast<std::size_t>(bytes)});
  });
  XML_SetStartDoctypeDeclHandler(
      parser_, [](void* self, const char*, const char*, const char*, int) {
        static_cast<XmlEntries*>(self)->refuse("a document type is not allowed");
      });
}

XmlEntries::~XmlEntries() {
  XML_ParserFree(parser_);
}

Result<void> XmlEntries::take(std::string_view piece) {
  Result<void> fits = limit_.check(entry_bytes_, entry_values_);
  if (silent_bytes_ > kTagBytesMax)
    fits = fail(ErrorCode::kTooLarge, "a tag or a comment has more than 1 MiB");
  if (!fits) return fail(fits.error().within(fmt::format("line {}", line_of(parser_))));
  entry_bytes_ += piece.size();
  silent_bytes_ += piece.size();
  if (XML_Parse(parser_, piece.data(), static_cast<int>(piece.size()), piece.empty()) ==
      XML_STATUS_OK)
    return ok();
  if (mistake_.empty()) mistake_ = XML_ErrorString(XML_GetErrorCode(parser_));
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("line {}: the XML is malformed: {}", line_of(parser_), mistake_));
}

void XmlEntries::open(const char* name, const char** attributes) {
  silent_bytes_ = 0;
  ++entry_values_;
  Open& opened = open_.emplace_back();
  if (open_.size() == 1) return;  // the root is no part of an entry
  if (open_.size() == 2) entry_.line = line_of(parser_);
  Element& element = entry_.document.add(entry_.document.keep(name));
  entry_.document.open();
  for (; *attributes != nullptr; attributes += 2) {
    const std::string_view attribute = attributes[0];
    const bool is_true = std::string_view(attributes[1]) == "true";
    if (attribute == "null") element.is_null = is_true;
    if (attribute == "hex") opened.is_hex = is_true;
  }
  if (open_.size() > kElementDepthMax) refuse("elements are nested too deeply");
}

void XmlEntries::add_text(std::string_view text) {
  silent_bytes_ = 0;
  if (open_.size() > 1)
    open_.back().text += text;
  else if (!is_blank(text))
    refuse("there is text between elements");
}

void XmlEntries::close() {
  Open closed = std::move(open_.back());
  open_.pop_back();
  if (open_.empty()) return;
  Element& element = entry_.document.close();
  if (element.is_null && !(element.child_count == 0 && is_blank(closed.text)))
    return refuse("an element is null, and has a value");
  if (element.child_count > 0) {
    if (!is_blank(closed.text)) return refuse("there is text between elements");
  } else if (closed.is_hex) {
    auto bytes = bytes_from_hex(closed.text);
    if (!bytes) return refuse("expected hexadecimal digits");
    element.text = entry_.document.keep(std::move(*bytes));
  } else {
    element.text = entry_.document.keep(std::move(closed.text));
  }
  if (open_.size() > 1) return;
  entry_bytes_ = entry_values_ = 0;
  ready_.push_back(std::exchange(entry_, {}));
}

void XmlEntries::refuse(std::string mistake) {
  mistake_ = std::move(mistake);
  XML_StopParser(parser_, XML_FALSE);
}

}  // namespace

Result<std::string> TextDecoder::take(std::string_view piece) {
  held_ += piece;
  if (form_ == Form::kUnknown) {
    // The writer of a short line may wait for its answer.
    const bool has_line = held_.find('\n', 1) != std::string::npos;
    if (held_.size() < 4 && !piece.empty() && !has_line) return std::string();
    TRY(choose_form());
  }
  if (is_utf16()) return take_utf16(piece.empty());
  return std::exchange(held_, {});
}

Result<void> TextDecoder::choose_form() {
  const auto take_mark = [this](std::string_view mark) {
    has_mark_ = held_.starts_with(mark);
    if (has_mark_) held_.erase(0, mark.size());
    return has_mark_;
  };
  const auto is_zero = [this](std::size_t at) { return at < held_.size() && held_[at] == '\0'; };
  if ((is_zero(0) && is_zero(1)) != (is_zero(2) && is_zero(3)))
    return fail(ErrorCode::kInvalidArgument, "the text looks like UTF-32; save it as UTF-8");
  if (take_mark("\xff\xfe") || (!is_zero(0) && is_zero(1))) {
    form_ = Form::kLittleEndian;
  } else if (take_mark("\xfe\xff") || (is_zero(0) && !is_zero(1))) {
    form_ = Form::kBigEndian;
  } else {
    take_mark(kByteOrderMark);
    form_ = Form::kBytes;
  }
  return ok();
}

Result<std::string> TextDecoder::take_utf16(bool is_end) {
  const std::size_t high = form_ == Form::kBigEndian ? 0 : 1;
  std::u16string units;
  for (std::size_t at = 0; at + 1 < held_.size(); at += 2)
    units += static_cast<char16_t>(static_cast<unsigned char>(held_[at + high]) << 8 |
                                   static_cast<unsigned char>(held_[at + 1 - high]));
  // The first half of a pair waits for the second.
  if (!units.empty() && (units.back() & 0xfc00) == 0xd800) units.pop_back();
  held_.erase(0, 2 * units.size());
  const auto text = kj::decodeUtf16(kj::arrayPtr(std::as_const(units).data(), units.size()));
  if (text.hadErrors || (is_end && !held_.empty()))
    return fail(ErrorCode::kInvalidArgument, "the text is in UTF-16, and holds half a character");
  return std::string(text.cStr(), text.size());
}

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
