// The settings in core-site.xml and hdfs-site.xml, with the values that Hadoop's class
// Configuration gives them. It knows only the defaults and the older names of the keys for
// addresses.
//
// Errors: kInvalidArgument. The text names the file, the line, and the part that Varve cannot read.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/path.h"
#include "store/http/xml_texts.h"
#include "varve/error.h"

namespace varve {

class HadoopSettings {
 public:
  // An empty name, a missing folder and a missing file give no settings.
  static HadoopSettings read(const std::string& folder);

  // The first file that could not be read to its end.
  const std::optional<Error>& unread_file() const { return unread_file_; }
  // The first include that only Hadoop can find, on its class path or by a URL.
  const std::optional<Error>& skipped_include() const { return skipped_include_; }

  bool has(const std::string& key) const { return settings_.contains(key); }
  // With its variables replaced, and without blanks at its ends. Empty: the key is not set.
  Result<std::string> get(const std::string& key) const;
  Result<std::vector<std::string>> list(const std::string& key) const;
  // For a value that the caller cannot use. Precondition: has(key).
  Error refusal(const std::string& key, std::string_view why) const;

 private:
  struct Setting {
    std::string value;
    std::string place;  // the file and the line
  };

  // False: the file does not exist.
  Result<bool> read_file(const Path& path, int depth);
  Result<void> take(const XmlElement& element, const std::string& file, int depth);
  Result<void> include(const XmlElement& element, const std::string& file, int depth);
  void set(const std::string& key, Setting setting);
  std::optional<std::string> variable(const std::string& name) const;

  Path folder_;
  std::map<std::string, Setting> settings_;
  std::set<std::string> final_;
  std::optional<Error> unread_file_;
  std::optional<Error> skipped_include_;
};

}  // namespace varve
