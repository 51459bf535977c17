#include "bench/demo/demo_options.h"

namespace varve {
namespace {

void add_option(std::vector<std::string>& words, const char* name, const std::string& value) {
  if (!value.empty()) words.insert(words.end(), {name, value});
}

}  // namespace

std::vector<std::string> words_of(const DemoLifeOptions& options) {
  std::vector<std::string> words = {"demo-life"};
  add_option(words, "--directory", options.directory);
  add_option(words, "--counters", options.counters);
  add_option(words, "--journal", options.journal);
  add_option(words, "--trace", options.trace);
  add_option(words, "--transactions", std::to_string(options.transactions));
  add_option(words, "--window", std::to_string(options.window));
  add_option(words, "--seed", std::to_string(options.seed));
  return words;
}

std::vector<std::string> words_of(const DemoReplicaOptions& options) {
  std::vector<std::string> words = {"demo-replica"};
  add_option(words, "--name", options.name);
  add_option(words, "--number", std::to_string(options.number));
  add_option(words, "--directory", options.directory);
  add_option(words, "--board", options.board);
  add_option(words, "--journal", options.journal);
  add_option(words, "--trace", options.trace);
  add_option(words, "--transactions", std::to_string(options.transactions));
  add_option(words, "--window", std::to_string(options.window));
  add_option(words, "--seed", std::to_string(options.seed));
  add_option(words, "--rate", std::to_string(options.rate));
  add_option(words, "--arbiter", options.arbiter);
  return words;
}

}  // namespace varve
