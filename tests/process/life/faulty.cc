// The program of faults.py: it counts transactions, and has a fault while a file names it.
//   faulty CONFIGURATION FOLDER VERSION [BACKUP]
// FOLDER/hang stops apply(), FOLDER/wrong makes it miscount, and FOLDER/refuse fails each
// checkpoint. The files load, query, call, validate, freeze and standby stop the functions of these
// names.
// FOLDER/poison stops apply() only at a transaction of two bytes.
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "varve/calls.h"
#include "varve/service.h"

namespace {

class Counter : public varve::StateMachine {
 public:
  Counter(std::filesystem::path folder, std::uint32_t newest)
      : folder_(std::move(folder)), newest_(newest) {}

  varve::SchemaInfo schema() const override { return {.name = "counter"}; }
  varve::Versions versions() const override { return {.oldest = 1, .newest = newest_}; }

  varve::Reply apply(varve::TxId /*txid*/, varve::Bytes transaction) override {
    wait_while("hang");
    if (transaction.size() == 2) wait_while("poison");
    count_ += std::filesystem::exists(folder_ / "wrong") ? 2 : 1;
    return {};
  }

  varve::Result<varve::Reply> query(const varve::StateView& /*view*/,
                                    varve::Bytes /*question*/) const override {
    wait_while("query");
    return varve::Reply{};
  }
  varve::Result<void> validate(varve::Bytes /*transaction*/) const override {
    wait_while("validate");
    return {};
  }

  std::shared_ptr<const varve::StateView> freeze() override {
    wait_while("freeze");
    return std::make_shared<Count>(count_);
  }
  void save(std::shared_ptr<const varve::StateView> view, varve::ImageSink& sink) const override {
    const std::uint64_t count = static_cast<const Count&>(*view).value;
    const auto produce = [count, is_done = false](varve::RecordBuffer& chunk) mutable {
      if (std::exchange(is_done, true)) return false;
      std::memcpy(chunk.add(sizeof count).data(), &count, sizeof count);
      return true;
    };
    const auto check = [this](std::uint32_t /*chunk*/,
                              const varve::RecordView& /*records*/) -> varve::Result<void> {
      if (!std::filesystem::exists(folder_ / "refuse")) return {};
      return varve::fail(varve::ErrorCode::kRefused, "the program refuses its image");
    };
    sink.add_section({.id = 1, .name = "count", .check = check}, {produce});
  }
  varve::Result<void> load(varve::ImageSource& source) override {
    source.consume(1, [this](std::uint32_t /*chunk*/, const varve::RecordView& records) {
      wait_while("load");
      std::memcpy(&count_, records.record(0).data(), sizeof count_);
      return varve::Result<void>();
    });
    return {};
  }
  varve::Result<void> finish_load() override { return {}; }
  void reset() override { count_ = 0; }

  void wait_while(const char* fault) const {
    while (std::filesystem::exists(folder_ / fault))
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }

 private:
  struct Count : varve::StateView {
    explicit Count(std::uint64_t count) : value(count) {}
    std::uint64_t value;
  };

  const std::filesystem::path folder_;
  const std::uint32_t newest_;
  std::uint64_t count_ = 0;
  varve::Calls<> calls_{*this, [this](varve::Call& /*call*/, varve::Bytes /*message*/) {
                          wait_while("call");
                          return varve::Reply{};
                        }};
};

varve::Result<void> serve(const std::string& file, Counter& counter, const std::string& backup) {
  auto options = varve::ServiceOptions::read(file);
  if (!options) return varve::fail(options.error());
  options->engine.backup = backup;
  options->engine.extra_transactions_kept = 0;
  options->replica.standby = [&counter](const varve::Error&) { counter.wait_while("standby"); };
  const auto service = varve::Service::start(*std::move(options), counter);
  if (!service) return varve::fail(service.error());
  return (*service)->run_until_signal();
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc != 4 && argc != 5) {
    std::cerr << "usage: faulty CONFIGURATION FOLDER VERSION [BACKUP]\n";
    return 2;
  }
  Counter counter(argv[2], std::string(argv[3]) == "2" ? 2 : 1);
  const varve::Result<void> ended = serve(argv[1], counter, argc == 5 ? argv[4] : "");
  if (!ended) std::cerr << "faulty: " + ended.error().text() + "\n";
  return ended ? EXIT_SUCCESS : EXIT_FAILURE;
}
