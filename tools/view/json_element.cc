#include "tools/view/json_element.h"

#include <nlohmann/json.hpp>

namespace varve {

namespace {

class JsonEvents final : public nlohmann::json_sax<nlohmann::json> {
 public:
  Element& root() { return root_; }
  const std::string& mistake() const { return mistake_; }

  bool null() override {
    add().is_null = true;
    return true;
  }
  bool boolean(bool value) override { return add_text(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return add_text(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return add_text(std::to_string(value)); }
  bool number_float(number_float_t, const string_t& digits) override { return add_text(digits); }
  bool string(string_t& value) override { return add_text(value); }
  bool binary(binary_t&) override { return false; }
  bool key(string_t& name) override {
    next_name_ = name;
    return true;
  }
  bool start_object(std::size_t) override { return open(); }
  bool end_object() override { return close(); }
  bool start_array(std::size_t) override { return open(); }
  bool end_array() override { return close(); }
  // The library's own text would quote the input, which may be long and secret.
  bool parse_error(std::size_t at, const std::string&, const nlohmann::json::exception&) override {
    mistake_ = "the JSON is malformed at character " + std::to_string(at);
    return false;
  }

 private:
  Element& add() {
    Element& element = open_.empty() ? root_ : open_.back()->children.emplace_back();
    element.name = std::exchange(next_name_, kItemName);
    return element;
  }
  bool add_text(std::string text) {
    add().text = std::move(text);
    return true;
  }
  bool open() {
    open_.push_back(&add());
    if (open_.size() > kElementDepthMax) mistake_ = "the JSON is nested too deeply";
    return mistake_.empty();
  }
  bool close() {
    open_.pop_back();
    return true;
  }

  Element root_;
  std::vector<Element*> open_;
  std::string next_name_{kEntryName};
  std::string mistake_;
};

}  // namespace

Result<Element> element_from_json(std::string_view text) {
  JsonEvents events;
  if (!nlohmann::json::sax_parse(text, &events))
    return fail(ErrorCode::kInvalidArgument, events.mistake());
  return std::move(events.root());
}

}  // namespace varve
