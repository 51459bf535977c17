#include "bench/cluster/csv_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "base/result.h"
#include "base/text_parts.h"

namespace varve {
namespace {

// Collects the bytes of one field. A quote that does not begin the field is a byte like any other.
class CsvField {
 public:
  bool in_quotes() const { return state_ == State::kQuoted; }

  // False: the byte stands behind the closing quote.
  bool add(char byte) {
    const bool blank = byte == ' ' || byte == '\t';
    switch (state_) {
      case State::kBefore:
        if (blank) return true;
        state_ = byte == '"' ? State::kQuoted : State::kPlain;
        if (byte == '"') return true;
        break;
      case State::kPlain:
        break;
      case State::kQuoted:
        if (byte != '"') break;
        state_ = State::kAtQuote;
        return true;
      case State::kAtQuote:
        state_ = byte == '"' ? State::kQuoted : State::kBehind;
        if (byte == '"') break;
        return blank;
      case State::kBehind:
        return blank;
    }
    text_ += byte;
    return true;
  }

  std::string text() const {
    return state_ == State::kPlain ? text_.substr(0, text_.find_last_not_of(" \t") + 1) : text_;
  }

 private:
  enum class State { kBefore, kPlain, kQuoted, kAtQuote, kBehind };

  State state_ = State::kBefore;
  std::string text_;
};

std::unexpected<Error> bad_csv(const std::string& what) {
  return fail(ErrorCode::kInvalidArgument, what);
}

}  // namespace

Result<std::vector<std::string>> CsvReader::next() {
  if (row_line_ == 0) {
    row_line_ = 1;
    TRY(skip_byte_order_mark());
  }
  while (input_.peek() != EOF) {
    row_line_ = next_line_;
    ASSIGN_OR_RETURN(std::vector<std::string> fields, read_row());
    if (input_.bad()) break;
    const bool names_separator = row_line_ == 1 && fields.size() == 2 && fields[0] == "sep=";
    const auto has_text = [](const std::string& field) { return !field.empty(); };
    if (!names_separator && std::ranges::any_of(fields, has_text)) return fields;
  }
  if (input_.bad()) return fail(ErrorCode::kIo, std::strerror(errno));
  return std::vector<std::string>();
}

Result<void> CsvReader::skip_byte_order_mark() {
  if (input_.peek() != static_cast<unsigned char>(kByteOrderMark.front())) return ok();
  std::string start(kByteOrderMark.size(), '\0');
  input_.read(start.data(), std::ssize(start));
  if (start == kByteOrderMark) return ok();
  return bad_csv("the file begins with a corrupt byte order mark; save it as CSV in UTF-8");
}

// Returns the next byte or EOF, and LF for each kind of line end.
int CsvReader::take() {
  int byte = input_.get();
  if (byte == '\r') {
    if (input_.peek() == '\n') input_.ignore();
    byte = '\n';
  }
  if (byte == '\n') ++next_line_;
  return byte;
}

bool CsvReader::separates(int byte) {
  if (separator_ == 0 && (byte == ',' || byte == ';' || byte == '\t'))
    separator_ = static_cast<char>(byte);
  return separator_ != 0 && byte == separator_;
}

Result<std::vector<std::string>> CsvReader::read_row() {
  std::vector<std::string> fields;
  CsvField field;
  std::size_t bytes = 0;
  for (int byte = take(); byte != EOF && (byte != '\n' || field.in_quotes()); byte = take()) {
    if (byte == 0)
      return bad_csv("found a zero byte, as in UTF-16 or a binary file; save it as CSV in UTF-8");
    if (++bytes > kRowBytesMax)
      return bad_csv(fmt::format("the line has more than {} bytes{}", kRowBytesMax,
                                 field.in_quotes() ? ", or a quoted field is not closed" : ""));
    if (!field.in_quotes() && separates(byte)) {
      fields.push_back(field.text());
      field = CsvField();
    } else if (!field.add(static_cast<char>(byte))) {
      return bad_csv(fmt::format(
          "the quoted field {} continues after its closing quote; write a quote inside it as \"\"",
          fields.size() + 1));
    }
  }
  if (field.in_quotes())
    return bad_csv(fmt::format("the quoted field {} is not closed", fields.size() + 1));
  fields.push_back(field.text());
  return fields;
}

}  // namespace varve
