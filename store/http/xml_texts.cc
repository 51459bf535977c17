#include "store/http/xml_texts.h"

#include <expat.h>
#include <fmt/format.h>

#include <memory>

#include "base/bytes.h"
#include "base/result.h"

namespace varve {
namespace {

struct XmlReading {
  const std::function<void(XmlElement&)>& ended;
  std::vector<XmlElement> open;
};

void begin_element(void* context, const char* name, const char** attributes) {
  XmlElement& element = static_cast<XmlReading*>(context)->open.emplace_back();
  element.name = name;
  for (; *attributes != nullptr; attributes += 2) element.attributes[attributes[0]] = attributes[1];
}

void end_element(void* context, const char* /*name*/) {
  XmlReading& reading = *static_cast<XmlReading*>(context);
  reading.ended(reading.open.back());
  reading.open.pop_back();
}

void add_element_text(void* context, const char* text, int size) {
  static_cast<XmlReading*>(context)->open.back().text.append(text, size);
}

}  // namespace

Result<void> read_xml(std::string_view document, const std::function<void(XmlElement&)>& ended) {
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate(nullptr),
                                                                       XML_ParserFree);
  XmlReading reading{ended};
  XML_SetUserData(parser.get(), &reading);
  XML_SetElementHandler(parser.get(), begin_element, end_element);
  XML_SetCharacterDataHandler(parser.get(), add_element_text);
  if (XML_Parse(parser.get(), document.data(), static_cast<int>(document.size()), 1) ==
      XML_STATUS_OK)
    return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("line {}: {}", XML_GetCurrentLineNumber(parser.get()),
                          XML_ErrorString(XML_GetErrorCode(parser.get()))));
}

XmlTexts::XmlTexts(Bytes document) {
  const auto keep = [this](XmlElement& element) {
    texts_[element.name].push_back(std::move(element.text));
  };
  if (!read_xml(as_text(document), keep)) texts_.clear();
}

}  // namespace varve
