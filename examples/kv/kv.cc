// A key-value server: see docs/quickstart.md.
//
//   kv --dir DIRECTORY    one process, with HTTP at 127.0.0.1:8487
//   kv CONFIGURATION      a replica, with the file of `varve cluster init`
//   kv JOURNAL DIRECTORY HOST[:PORT] [TLS_DIRECTORY]
//
// The last form is a replica without a file. Give each replica one HOST:PORT of the journal's
// address. Without a PORT the replica has no journal node.
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <regex>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>

#include "kv.capnp.h"
#include "varve/record_state.h"
#include "varve/service.h"

// string_of() keeps a zero byte, at which a text's own conversion to a string would end.
std::string text_of(kv::Entry::Reader entry) {
  return varve::string_of(entry.getKey()) + "=" + varve::string_of(entry.getValue());
}

struct Store : varve::RecordState<kv::Operation, kv::Query> {
  varve::RecordMap<kv::Entry, &kv::Entry::Reader::getKey> entries{*this, "entries"};

  // The reply to `get` and `erase` has the code 1 when the key was there.
  varve::Reply apply(varve::TxId, kv::Operation::Reader operation) override {
    if (operation.isPut()) entries.put(operation.getPut());
    if (operation.isErase()) return {.code = entries.erase(operation.getErase())};
    if (operation.isGet())
      if (const auto entry = entries.find(operation.getGet()))
        return {1, varve::string_of(entry->getValue())};
    return {};
  }

  varve::Reply query(const varve::StateView& view, kv::Query::Reader question) const override {
    if (question.hasList()) return {.data = list(view, question.getList())};
    if (const auto entry = entries.in(view).find(question.getGet()))
      return {1, varve::string_of(entry->getValue())};
    return {};
  }

  std::string list(const varve::StateView& view, capnp::Text::Reader prefix) const {
    std::string pairs;
    for (const kv::Entry::Reader entry : entries.in(view).starting_with(prefix).first(100))
      pairs.append(pairs.empty() ? "" : " ") += text_of(entry);
    return pairs;
  }
};

template <typename T>
T must(varve::Result<T> result) {
  if (result) return std::move(*result);
  std::cerr << "kv: " << result.error().text() << "\n";
  std::quick_exit(EXIT_FAILURE);
}

// Returns the absolute path.
std::filesystem::path make_directory(const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (!error) return std::filesystem::absolute(directory);
  std::cerr << "kv: creating the directory " << directory << ": " << error.message() << "\n";
  std::quick_exit(EXIT_FAILURE);
}

varve::ServiceOptions options_of_one_process(const char* name) {
  const auto directory = std::filesystem::canonical(make_directory(name));
  varve::ServiceOptions options;
  options.engine.journal = "file://" + (directory / "journal").string();
  options.engine.create_if_missing = true;  // for a first try; a server's file leaves this off
  options.engine.log = [](varve::LogLevel level, std::string_view line) {
    if (level >= varve::LogLevel::kInfo) std::cerr << "kv: " + std::string(line) + "\n";
  };
  options.api = "127.0.0.1:8487";
  return options;
}

varve::ServiceOptions options_of_words(int argc, char** argv) {
  const std::string name = argv[3];
  const auto directory = make_directory(argv[2]);

  varve::ServiceOptions options;
  options.engine.journal = argv[1];
  options.engine.image_directory = directory / "images";
  options.engine.log = [](varve::LogLevel level, std::string_view line) {
    if (level >= varve::LogLevel::kWarning) std::cerr << "kv: " + std::string(line) + "\n";
  };
  varve::ReplicaOptions& roles = options.replica;
  roles.name = name;
  roles.listen = name.substr(0, name.rfind(':')) + ":0";  // the journal tells others the port
  roles.forward = roles.format_if_empty = true;
  roles.start_patience = std::chrono::milliseconds::max();
  if (argc == 5) {  // the journal's hosts and the operator get all rights
    const std::filesystem::path tls = argv[4];
    options.engine.tls = {tls / "node.pem", tls / "node.key", tls / "authorities.pem"};
    const std::regex host("([^/,]+):[0-9]+");
    const std::string& journal = options.engine.journal;
    roles.writers.assign(std::sregex_token_iterator(journal.begin(), journal.end(), host, 1), {});
    roles.writers.emplace_back("operator");
    roles.readers = roles.writers;
  }
  if (name.find(':') == std::string::npos) return options;

  varve::EmbeddedNodeOptions& node = options.node.emplace();
  node.directory = directory / "node";
  node.listen = name;
  node.segment_bytes_max = node.disk_reserve_bytes = 4 << 20;
  node.tls = options.engine.tls;
  node.writers = node.readers = node.admins = roles.writers;
  return options;
}

// Writes this copy's clock, and prints the clocks of all.
void tick(varve::Replica& replica, const Store& store, const std::string& name, long count) {
  const auto put = varve::make_message<kv::Operation>([&](kv::Operation::Builder operation) {
    operation.initPut().setKey("clock/" + name);
    operation.getPut().setValue(std::to_string(count));
  });
  const auto done = replica.submit(put.bytes()).get();  // whichever copy leads
  if (!done) {
    std::cerr << "kv: " + done.error().text() + "\n";
    return;
  }
  const varve::View view = replica.view();  // it shows that write
  std::cout << "txid " << view.txid().value << ":";
  for (const kv::Entry::Reader entry : store.entries.in(*view.state()))
    if (entry.getKey().startsWith("clock/")) std::cout << " " << text_of(entry);
  std::cout << std::endl;
}

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  const bool is_alone = argc == 3 && std::string_view(argv[1]) == "--dir";
  if (!is_alone && (argc == 2 ? argv[1][0] == '-' : argc != 4 && argc != 5))
    return std::cerr << "usage: kv --dir DIRECTORY\n"
                        "       kv CONFIGURATION\n"
                        "       kv JOURNAL DIRECTORY HOST[:PORT] [TLS_DIRECTORY]\n",
           2;
  const auto options = is_alone    ? options_of_one_process(argv[2])
                       : argc == 2 ? must(varve::ServiceOptions::read(argv[1]))
                                   : options_of_words(argc, argv);
  Store store;
  const auto clock = [&](varve::Service& service, const std::stop_token& stop) {
    for (long count = 1; !is_alone && !stop.stop_requested(); ++count) {
      tick(service.replica(), store, options.replica.name, count);
      std::this_thread::sleep_for(std::chrono::seconds(1));
    }
  };
  const auto ended = varve::Service::run_as_main(options, store, clock);
  if (!ended) return std::cerr << "kv: " + ended.error().text() + "\n", EXIT_FAILURE;
}
