#include "tools/view/xml_sink.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text/utf8.h"
#include "library/json/element.h"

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

// Writes one line of JSON as XML while it is parsed, so a record may have any depth.
class JsonAsXml final : public nlohmann::json_sax<nlohmann::json> {
 public:
  explicit JsonAsXml(std::string& xml) : xml_(xml) {}

  bool null() override {
    open(R"( null="true"/>)");
    open_.pop_back();
    return true;
  }
  bool boolean(bool value) override { return leaf(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return leaf(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return leaf(std::to_string(value)); }
  bool number_float(number_float_t, const string_t& digits) override { return leaf(digits); }
  bool string(string_t& value) override { return leaf(value); }
  bool binary(binary_t&) override { return false; }
  bool key(string_t& name) override {
    next_name_ = xml_name(name);
    return true;
  }
  bool start_object(std::size_t) override { return open(">"); }
  bool end_object() override { return close(); }
  bool start_array(std::size_t) override { return open(">"); }
  bool end_array() override { return close(); }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override {
    return false;
  }

 private:
  bool open(std::string_view end_of_tag) {
    open_.push_back(std::exchange(next_name_, kItemName));
    xml_.append("<").append(open_.back()).append(end_of_tag);
    return true;
  }
  bool close() {
    xml_.append("</").append(open_.back()).append(">");
    open_.pop_back();
    return true;
  }
  bool leaf(std::string_view text) {
    if (xml_can_hold(text)) {
      open(">");
      append_escaped(text, xml_);
    } else {
      open(R"( hex="true">)");
      for (const unsigned char byte : text) xml_ += fmt::format("{:02x}", byte);
    }
    return close();
  }

  std::string& xml_;
  std::vector<std::string> open_;
  std::string next_name_{kEntryName};
};

}  // namespace

void XmlSink::write(std::string_view text) {
  for (auto end = text.find('\n'); end != text.npos; end = text.find('\n')) {
    line_ += text.substr(0, end);
    text.remove_prefix(end + 1);
    std::string xml;
    JsonAsXml events(xml);
    CHECK(nlohmann::json::sax_parse(line_, &events), line_.size());
    line_.clear();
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
