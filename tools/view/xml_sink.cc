#include "tools/view/xml_sink.h"

#include <fmt/format.h>
#include <kj/encoding.h>
#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/text/plain_text.h"
#include "base/text/utf8.h"
#include "library/json/element.h"

namespace varve {

namespace {

constexpr bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// What each byte of a key becomes in the name of an element.
constexpr auto kInName = [] {
  std::array<char, 256> names{};
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto c = static_cast<char>(i);
    names[i] = is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ? c : '_';
  }
  return names;
}();

bool xml_can_hold(std::string_view text) {
  const auto is_forbidden = [](unsigned char c) {
    return c < ' ' && c != '\t' && c != '\n' && c != '\r';
  };
  return std::ranges::none_of(text, is_forbidden) && text.find("\xef\xbf\xbe") == text.npos &&
         text.find("\xef\xbf\xbf") == text.npos;
}

// Writes over a string from its start. A line of XML has dozens of short pieces, and an append of
// std::string takes a call or two for each.
class LineBuffer {
 public:
  explicit LineBuffer(std::string& room) : room_(room) {}

  // Makes the text longer by `count` bytes, which the caller fills.
  [[gnu::always_inline]] char* extend(std::size_t count) {
    if (room_.size() - size_ < count) room_.resize(size_ + count);
    return room_.data() + std::exchange(size_, size_ + count);
  }
  [[gnu::always_inline]] void operator+=(std::string_view piece) {
    std::memcpy(extend(piece.size()), piece.data(), piece.size());
  }
  std::string_view text() const { return {room_.data(), size_}; }

 private:
  std::string& room_;
  std::size_t size_ = 0;
};

void append_escaped(std::string_view text, LineBuffer& xml) {
  for (xml += take_plain(text); !text.empty(); xml += take_plain(text)) {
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

// Writes one line of JSON as XML in one pass, without recursion, so a record may have any depth.
// The JSON is Varve's own. Therefore only its tokens and the number of its brackets are checked.
class JsonAsXml {
 public:
  JsonAsXml(std::string_view json, std::string& room) : rest_(json), xml_(room) {}

  // The line of XML, in `room`.
  std::string_view write() {
    while (!rest_.empty()) step();
    CHECK(open_.empty(), "malformed JSON");
    xml_ += "\n";
    return xml_.text();
  }

 private:
  // The place of an element's name in xml_.
  struct Name {
    std::size_t offset;
    std::size_t size;
  };

  void step();
  std::string_view take_text();
  void take_escape();
  std::string_view take_word();
  void write_word(std::string_view word);
  void write_text(std::string_view text);
  void begin_tag(std::string_view name);
  Name end_tag(std::string_view attribute = {});
  void close(Name name);

  std::string_view rest_;
  LineBuffer xml_;
  std::string decoded_;       // the last text that was not plain
  std::optional<Name> name_;  // of the tag that a key has begun
  boost::container::small_vector<Name, 16> open_;
};

void JsonAsXml::step() {
  switch (rest_.front()) {
    case '"': {
      const std::string_view text = take_text();
      if (!rest_.starts_with(':')) return write_text(text);
      begin_tag(text);
      break;
    }
    case '{':
    case '[':
      open_.push_back(end_tag());
      break;
    case '}':
    case ']':
      CHECK(!open_.empty(), "malformed JSON");
      close(open_.back());
      open_.pop_back();
      break;
    case ',':
      break;
    default:
      return write_word(take_word());
  }
  rest_.remove_prefix(1);
}

// A plain text stays in the line. Any other text is in decoded_.
std::string_view JsonAsXml::take_text() {
  rest_.remove_prefix(1);
  std::string_view text = take_plain(rest_);
  if (!rest_.starts_with('"')) {
    for (decoded_ = text; !rest_.starts_with('"'); decoded_ += take_plain(rest_)) {
      CHECK(rest_.size() > 1, "malformed JSON");
      if (rest_.front() == '\\') {
        take_escape();
      } else {
        decoded_ += rest_.front();
        rest_.remove_prefix(1);
      }
    }
    text = decoded_;
  }
  rest_.remove_prefix(1);
  return text;
}

void JsonAsXml::take_escape() {
  if (const std::size_t known = std::string_view("\"\\bfnrt").find(rest_[1]); known != rest_.npos) {
    decoded_ += "\"\\\b\f\n\r\t"[known];
    return rest_.remove_prefix(2);
  }
  CHECK(rest_[1] == 'u' && rest_.size() >= 6, "malformed JSON");
  std::uint16_t code = 0;
  std::from_chars(rest_.data() + 2, rest_.data() + 6, code, 16);
  const char16_t unit = code;
  const auto character = kj::decodeUtf16(kj::arrayPtr(&unit, 1));
  decoded_.append(character.cStr(), character.size());
  rest_.remove_prefix(6);
}

// A number, true, false or null.
std::string_view JsonAsXml::take_word() {
  const auto is_behind = [](char c) { return c == ',' || c == '}' || c == ']'; };
  const std::string_view word(rest_.begin(), std::ranges::find_if(rest_, is_behind));
  rest_.remove_prefix(word.size());
  return word;
}

void JsonAsXml::write_word(std::string_view word) {
  if (word == "null") {
    end_tag(R"( null="true"/)");
    return;
  }
  CHECK(is_digit(word.back()) || word == "true" || word == "false", "malformed JSON");
  const Name name = end_tag();
  xml_ += word == "-0" ? word.substr(1) : word;  // it counts as an integer, whose 0 has no sign
  close(name);
}

void JsonAsXml::write_text(std::string_view text) {
  const bool was_plain = text.data() != decoded_.data();  // see take_text()
  const bool as_hex = !was_plain && !xml_can_hold(text);
  const Name name = as_hex ? end_tag(R"( hex="true")") : end_tag();
  if (was_plain) {
    xml_ += text;
  } else if (as_hex) {
    for (const unsigned char byte : text) xml_ += fmt::format("{:02x}", byte);
  } else {
    append_escaped(text, xml_);
  }
  close(name);
}

// Only a hostile schema has names that this changes.
void JsonAsXml::begin_tag(std::string_view name) {
  xml_ += "<";
  const std::size_t offset = xml_.text().size();
  if (name.empty() || is_digit(name.front())) xml_ += "_";
  std::ranges::transform(name, xml_.extend(name.size()),
                         [](unsigned char c) { return kInName[c]; });
  name_ = {offset, xml_.text().size() - offset};
}

// Ends the tag that opens the next value.
inline JsonAsXml::Name JsonAsXml::end_tag(std::string_view attribute) {
  if (!name_) begin_tag(open_.empty() ? kEntryName : kItemName);
  if (!attribute.empty()) xml_ += attribute;
  xml_ += ">";
  const Name name = *name_;
  name_.reset();
  return name;
}

void JsonAsXml::close(Name name) {
  xml_ += "</";
  char* const copy = xml_.extend(name.size);
  std::memcpy(copy, xml_.text().data() + name.offset, name.size);
  xml_ += ">";
}

}  // namespace

void XmlSink::write(std::string_view text) {
  for (auto end = text.find('\n'); end != text.npos; end = text.find('\n')) {
    std::string_view json = text.substr(0, end);
    text.remove_prefix(end + 1);
    if (!line_.empty()) json = line_ += json;
    begin();
    out_.write(JsonAsXml(json, xml_).write());
    line_.clear();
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
