// Writes JSON piece by piece, and adds the commas. All JSON that Varve prints comes from here.
//
// A writer holds its value in memory, and lets only a whole one out. So no other text can get into
// a value, and a value that an error has interrupted is never printed.
//
// Errors:  a call that would make the JSON malformed is a bug, and ends the process.
// Numbers: an integer beyond +-2^53 is written as a string of digits, because many readers would
//          round it; NaN and infinities are strings too.
// Text:    each byte that is not UTF-8 is replaced by U+FFFD.
// Bytes:   strings of hexadecimal digits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/output.h"
#include "varve/types.h"

namespace varve {

class JsonWriter {
 public:
  // Makes one value, for whole() or for another writer.
  JsonWriter() = default;
  // Prints JSON Lines. Each value needs an end_line().
  explicit JsonWriter(TextSink& sink) : sink_(&sink) {}
  JsonWriter(const JsonWriter&) = delete;
  JsonWriter& operator=(const JsonWriter&) = delete;
  ~JsonWriter();

  void begin_object() { open('{', '}', Next::kKey); }
  void end_object() { close('}', Next::kKey); }
  void begin_array() { open('[', ']', Next::kValue); }
  void end_array() { close(']', Next::kValue); }
  void key(std::string_view name);

  void text(std::string_view value);
  void hex(Bytes value);
  void integer(std::int64_t value);
  void unsigned_integer(std::uint64_t value);
  void number(double value);
  void number(float value);
  void boolean(bool value) { token(value ? "true" : "false"); }
  // Many readers take "-0" for an integer, and lose its sign.
  void negative_zero() { token("-0.0"); }
  void null() { token("null"); }
  // Repeats the value that another writer has made.
  void copy(const JsonWriter& other);

  // key() and the value.
  void field(std::string_view name, std::string_view value) { key(name), text(value); }
  void field(std::string_view name, std::uint64_t value) { key(name), unsigned_integer(value); }
  // Precondition: another writer has made `json`.
  void printed_field(std::string_view name, std::string_view json) { key(name), token(json); }
  void flag(std::string_view name, bool value) { key(name), boolean(value); }
  void begin_array(std::string_view name) { key(name), begin_array(); }
  void texts(std::string_view name, const std::vector<std::string>& values) {
    begin_array(name);
    for (const std::string& value : values) text(value);
    end_array();
  }

  // Prints the value as one line. The next call begins a new value.
  void end_line();
  // Precondition: the value is complete.
  const std::string& whole() const;
  std::string take_whole() && { return whole(), std::move(text_); }
  // Of the value so far, in bytes.
  std::size_t size() const { return text_.size(); }

  bool quotes_large_integers = true;  // false: the reader rounds no integer

 private:
  // What the grammar allows now, beside the end of the open object or array.
  enum class Next : std::uint8_t { kValue, kKey, kNothing };

  void open(char bracket, char closer, Next first);
  void close(char closer, Next expected);
  void begin(Next what);
  void end_value();
  void token(std::string_view token);
  void quoted(std::string_view value);

  TextSink* sink_ = nullptr;
  std::string text_;
  std::string closers_;  // of the open objects and arrays; the innermost one is last
  Next next_ = Next::kValue;
  bool needs_comma_ = false;
};

}  // namespace varve
