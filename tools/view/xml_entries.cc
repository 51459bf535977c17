#include "tools/view/xml_entries.h"

#include <fmt/format.h>

#include <new>

#include "base/result.h"

namespace varve {

namespace {

// Expat holds a whole tag or comment, and reads it again for each piece.
constexpr std::uint64_t kTagBytesMax = 1u << 20;

std::uint64_t line_of(XML_Parser parser) {
#if XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION >= 209
  return XML_GetCurrentLineNumber64(parser);
#else
  return XML_GetCurrentLineNumber(parser);
#endif
}

}  // namespace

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
  opened.element.name = name;
  opened.line = line_of(parser_);
  for (; *attributes != nullptr; attributes += 2) {
    const std::string_view attribute = attributes[0];
    const bool is_true = std::string_view(attributes[1]) == "true";
    if (attribute == "null") opened.element.is_null = is_true;
    if (attribute == "hex") opened.is_hex = is_true;
  }
  if (open_.size() > kElementDepthMax) refuse("elements are nested too deeply");
}

void XmlEntries::add_text(std::string_view text) {
  silent_bytes_ = 0;
  if (open_.size() > 1)
    open_.back().element.text += text;
  else if (!is_blank(text))
    refuse("text stands between elements");
}

void XmlEntries::close() {
  Open closed = std::move(open_.back());
  open_.pop_back();
  Element& element = closed.element;
  if (element.is_null && !(element.children.empty() && is_blank(element.text)))
    return refuse("an element is null, and has a value");
  if (!element.children.empty()) {
    if (!is_blank(element.text)) return refuse("text stands between elements");
    element.text.clear();
  } else if (closed.is_hex) {
    auto bytes = bytes_from_hex(element.text);
    if (!bytes) return refuse("expected hexadecimal digits");
    element.text = std::move(*bytes);
  }
  if (open_.size() == 1) {
    entry_bytes_ = entry_values_ = 0;
    ready_.push_back({std::move(element), closed.line});
  } else if (!open_.empty()) {
    open_.back().element.children.push_back(std::move(element));
  }
}

void XmlEntries::refuse(std::string mistake) {
  mistake_ = std::move(mistake);
  XML_StopParser(parser_, XML_FALSE);
}

}  // namespace varve
