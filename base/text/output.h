// Destinations for text: standard output or memory.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

class TextSink {
 public:
  virtual ~TextSink() = default;
  virtual void write(std::string_view text) = 0;
};

class StringSink final : public TextSink {
 public:
  void write(std::string_view text) override { text_ += text; }
  const std::string& text() const { return text_; }
  void clear() { text_.clear(); }

 private:
  std::string text_;
};

// Standard output (or error), in large writes.
// Errors: after any error closed() is true and later text is dropped. finish() returns the error,
//         unless the reader has closed the pipe (EPIPE): that is an expected end.
class StandardOutput final : public TextSink {
 public:
  explicit StandardOutput(int descriptor) : descriptor_(descriptor) {}
  ~StandardOutput() override { flush(); }

  void write(std::string_view text) override;
  void flush();
  // True when no more text can be written: a long printout may stop.
  bool closed() const { return closed_; }
  bool is_terminal() const;
  // How often text has left. Any thread may ask.
  std::uint64_t writes() const { return writes_; }
  // Writes the text that is still buffered.
  Result<void> finish();

 private:
  int descriptor_;
  std::string buffer_;
  bool closed_ = false;
  int error_ = 0;
  std::atomic<std::uint64_t> writes_ = 0;
};

}  // namespace varve
