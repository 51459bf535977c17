// A program without a schema. Its state is its last transaction, and a call gets its own bytes
// back. It refuses all writes while the file "paused" exists. The question "mine" gets the lines
// that begin with its caller's name, and "bytes N" gets that many bytes. The question or call
// "sleep N" prints itself, and takes that many milliseconds. While a file "broken" is beside its
// configuration, it can neither apply nor load.
#include <chrono>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "varve/calls.h"
#include "varve/service.h"

namespace {

std::string text_of(varve::Bytes bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

void sleep_if_asked(const std::string& text) {
  if (!text.starts_with("sleep ")) return;
  std::cerr << text + "\n";
  std::this_thread::sleep_for(std::chrono::milliseconds(std::stoul(text.substr(6))));
}

class LastTransaction : public varve::StateMachine {
 public:
  explicit LastTransaction(const std::filesystem::path& configuration)
      : broken_(configuration.parent_path() / "broken") {}

  varve::SchemaInfo schema() const override { return {.name = "last"}; }
  varve::Reply apply(varve::TxId /*txid*/, varve::Bytes transaction) override {
    if (std::filesystem::exists(broken_)) throw std::runtime_error("it is broken");
    last_.bytes = text_of(transaction);
    return {.code = transaction.size()};
  }
  varve::Result<varve::Reply> query(const varve::StateView& view,
                                    varve::Bytes question) const override {
    sleep_if_asked(text_of(question));
    const std::string& bytes = static_cast<const Last&>(view).bytes;
    if (const std::string text = text_of(question); text.starts_with("bytes "))
      return varve::Reply{.data = std::string(std::stoul(text.substr(6)), 'x')};
    if (text_of(question) != "mine") return varve::Reply{.data = bytes};
    varve::Reply own;
    std::istringstream lines(bytes);
    for (std::string line; std::getline(lines, line);)
      if (line.starts_with(varve::caller_of_query() + ":")) own.data += line;
    return own;
  }

  std::shared_ptr<const varve::StateView> freeze() override {
    return std::make_shared<Last>(last_);
  }
  void save(std::shared_ptr<const varve::StateView> view, varve::ImageSink& sink) const override {
    const auto produce = [view, is_done = false](varve::RecordBuffer& chunk) mutable {
      const std::string& bytes = static_cast<const Last&>(*view).bytes;
      if (bytes.empty() || std::exchange(is_done, true)) return false;
      std::memcpy(chunk.add(bytes.size()).data(), bytes.data(), bytes.size());
      return true;
    };
    sink.add_section({.id = 1, .name = "last"}, {produce});
  }
  varve::Result<void> load(varve::ImageSource& source) override {
    if (std::filesystem::exists(broken_)) return varve::fail(varve::ErrorCode::kRefused, "broken");
    reset();
    source.consume(1, [this](std::uint32_t /*chunk*/, const varve::RecordView& records) {
      last_.bytes = text_of(records.record(0));
      return varve::Result<void>();
    });
    return {};
  }
  varve::Result<void> finish_load() override { return {}; }
  void reset() override { last_.bytes.clear(); }

 private:
  struct Last : varve::StateView {
    std::string bytes;
  };

  const std::filesystem::path broken_;
  Last last_;
  varve::SubmitterRule<> rule_{*this, [](auto&, auto) -> varve::Result<void> {
                                 if (std::filesystem::exists("paused"))
                                   return varve::fail(varve::ErrorCode::kBusy, "paused");
                                 return {};
                               }};
  varve::Calls<> echo_{*this, [](auto&, auto bytes) {
                         sleep_if_asked(text_of(bytes));
                         return varve::Reply{0, text_of(bytes)};
                       }};
};

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 2) return std::cerr << "usage: plain-server CONFIGURATION\n", 2;
  LastTransaction state(argv[1]);
  const auto ended = varve::Service::run_as_main(argv[1], state);
  if (!ended) return std::cerr << "plain-server: " << ended.error().text() << "\n", 1;
}
