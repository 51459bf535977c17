// Turns JSON Lines into one XML document, line by line. So each command that prints JSON prints
// XML.
//
//   {"txid":7,"tags":["a"],"x":null}
//   <entry><txid>7</txid><tags><item>a</item></tags><x null="true"/></entry>
//
// XML cannot hold most control characters. A text with one is written as hexadecimal digits, and
// its element has the attribute hex="true".
#pragma once

#include <string>
#include <string_view>

#include "base/text/output.h"

namespace varve {

class XmlSink final : public TextSink {
 public:
  // `out` outlives it.
  explicit XmlSink(TextSink& out) : out_(out) {}

  // Precondition: each line is one value, as JsonWriter writes it.
  void write(std::string_view text) override;
  // Ends the document.
  void finish();

 private:
  void begin();

  TextSink& out_;
  bool begun_ = false;
  std::string line_;  // the start of a line whose end is still to come
  std::string xml_;   // room for one line
};

}  // namespace varve
