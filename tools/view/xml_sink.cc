#include "tools/view/xml_sink.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "base/text/utf8.h"
#include "library/json/json_element.h"

namespace varve {

namespace {

// Only a hostile schema has names that this changes.
std::string xml_name(std::string name) {
  std::ranges::replace_if(
      name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  if (name.empty() || std::isdigit(name.front()) != 0) name.insert(name.begin(), '_');
  return name;
}

bool xml_can_hold(std::string_view text) {
  const auto is_forbidden = [](unsigned char c) {
    return c < ' ' && c != '\t' && c != '\n' && c != '\r';
  };
  return std::ranges::none_of(text, is_forbidden) && text.find("\xef\xbf\xbe") == text.npos &&
         text.find("\xef\xbf\xbf") == text.npos;
}

void append_escaped(std::string_view text, std::string& xml) {
  while (!text.empty()) {
    const std::string_view character = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
    text.remove_prefix(character.size());
    if (character == "&") {
      xml += "&amp;";
    } else if (character == "<") {
      xml += "&lt;";
    } else if (character == ">") {
      xml += "&gt;";
    } else if (const auto code = control_code(character); code && *code != '\t') {
      xml += fmt::format("&#{};", static_cast<std::uint32_t>(*code));
    } else {
      xml += character;
    }
  }
}

void append_element(const Element& element, std::string& xml) {
  const std::string name = xml_name(element.name);
  xml.append("<").append(name);
  if (element.is_null) {
    xml += R"( null="true"/>)";
    return;
  }
  if (xml_can_hold(element.text)) {
    xml += '>';
    append_escaped(element.text, xml);
  } else {
    xml += R"( hex="true">)";
    for (const unsigned char byte : element.text) xml += fmt::format("{:02x}", byte);
  }
  for (const Element& child : element.children) append_element(child, xml);
  xml.append("</").append(name).append(">");
}

}  // namespace

void XmlSink::write(std::string_view text) {
  for (auto end = text.find('\n'); end != text.npos; end = text.find('\n')) {
    line_ += text.substr(0, end);
    text.remove_prefix(end + 1);
    const Result<Element> entry = element_from_json(line_);
    CHECK(entry.has_value(), entry.error().text());
    line_.clear();
    std::string xml;
    append_element(*entry, xml);
    begin();
    out_.write(xml += '\n');
  }
  line_ += text;
}

void XmlSink::begin() {
  if (!std::exchange(begun_, true))
    out_.write("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<varve>\n");
}

void XmlSink::finish() {
  begin();
  out_.write("</varve>\n");
}

}  // namespace varve
