// Reads the rows of a CSV file (RFC 4180), also as spreadsheets and people write it:
// - The first comma, semicolon or tab outside quotes is the separator of the whole file.
// - Lines end with LF, CRLF or CR. A UTF-8 byte order mark and a first line "sep=;" are skipped.
// - Blanks around a field do not count. Rows without any text are skipped.
// Boost.Tokenizer does not serve here: it drops a doubled quote, and accepts one that is not
// closed.
//
// Errors: kInvalidArgument or kIo. The text names neither file nor line; line() has the line.
#pragma once

#include <cstddef>
#include <istream>
#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

class CsvReader {
 public:
  static constexpr std::size_t kRowBytesMax = 65536;  // without the end of the line

  explicit CsvReader(std::istream& input) : input_(input) {}

  // The fields of the next row; none at the end of the input.
  Result<std::vector<std::string>> next();
  // The line in which the row begins that next() has returned or refused. The first line is 1.
  std::size_t line() const { return row_line_; }

 private:
  Result<void> skip_byte_order_mark();
  int take();
  bool separates(int byte);
  Result<std::vector<std::string>> read_row();

  std::istream& input_;
  char separator_ = 0;        // 0: none was seen yet
  std::size_t row_line_ = 0;  // 0: nothing was read yet
  std::size_t next_line_ = 1;
};

}  // namespace varve
