// Tells when the text of a configuration file has changed.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace varve {

class FileWatch {
 public:
  static constexpr std::chrono::seconds kPeriod{1};  // between two calls of changed()

  explicit FileWatch(std::string path) : path_(std::move(path)) {}

  // False for a pipe or a device, which give their text only once, and for an empty path.
  bool can_be_read_again() const;
  // True once for each text, also for the first. Two calls in a row must have found it, because an
  // editor may be writing. A file that cannot be read counts as an empty one.
  bool changed();

 private:
  std::string path_;
  std::optional<std::string> seen_;
  std::optional<std::string> told_;
};

}  // namespace varve
