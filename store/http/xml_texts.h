// Reads XML with expat: the answers of S3, and Hadoop's configuration.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "varve/error.h"

namespace varve {

struct XmlElement {
  std::string name;
  std::map<std::string, std::string> attributes;
  std::string text;  // without that of the elements inside
};

// Calls `ended` at the end of each element. kInvalidArgument: the text names the broken line.
Result<void> read_xml(std::string_view document, const std::function<void(XmlElement&)>& ended);

// The texts of a document's elements by their names. A broken document has none.
class XmlTexts {
 public:
  explicit XmlTexts(Bytes document);

  const std::vector<std::string>& all(const std::string& name) { return texts_[name]; }
  std::string first(const std::string& name) { return all(name).empty() ? "" : all(name).front(); }

 private:
  std::map<std::string, std::vector<std::string>> texts_;
};

}  // namespace varve
