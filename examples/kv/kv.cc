// A replicated key-value server.   kv JOURNAL DIRECTORY HOST[:PORT] [TLS_DIRECTORY]
// Run it three times, each with one HOST:PORT of the journal's address. Without a PORT it has no
// journal node of its own. Any copy takes writes, and so does `varve submit`: see
// docs/programming/guide.md.
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <regex>
#include <string>
#include <thread>

#include "kv.capnp.h"
#include "varve/embedded_node.h"
#include "varve/record_state.h"
#include "varve/replica.h"

struct Store : varve::RecordState<kv::Operation> {
  varve::RecordMap<kv::Entry, &kv::Entry::Reader::getKey> entries{*this, "entries"};

  // The reply to `get` and `erase` has the code 1 when the key was there.
  varve::Reply apply(varve::TxId, kv::Operation::Reader operation) override {
    if (operation.isPut()) entries.put(operation.getPut());
    if (operation.isErase()) return {.code = entries.erase(operation.getErase())};
    if (operation.isGet())
      if (const auto entry = entries.find(operation.getGet())) return {1, entry->getValue()};
    return {};
  }
};

template <typename T>
T must(varve::Result<T> result) {
  if (result) return std::move(*result);
  std::cerr << "kv: " << result.error().text() << "\n";
  std::quick_exit(EXIT_FAILURE);
}

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): it ends the program
  if (argc < 4 || argc > 5)
    return std::cerr << "usage: kv JOURNAL DIRECTORY HOST[:PORT] [TLS_DIRECTORY]\n", 2;
  const std::string name = argv[3];
  const auto directory = std::filesystem::absolute(argv[2]);
  std::filesystem::create_directories(directory);

  varve::Options options;
  options.journal = argv[1];
  options.image_directory = directory / "images";
  options.log = [](varve::LogLevel level, std::string_view line) {
    if (level >= varve::LogLevel::kWarning) std::cerr << "kv: " + std::string(line) + "\n";
  };
  varve::ReplicaOptions roles;
  roles.name = name;
  roles.listen = name.substr(0, name.rfind(':')) + ":0";  // the journal tells others the port
  roles.forward = roles.format_if_empty = true;
  roles.start_patience = std::chrono::milliseconds::max();
  if (argc == 5) {  // the journal's hosts and the operator get all rights
    const std::filesystem::path tls = argv[4];
    options.tls = {tls / "node.pem", tls / "node.key", tls / "authorities.pem"};
    const std::regex host("([^/,]+):[0-9]+");
    roles.writers.assign(
        std::sregex_token_iterator(options.journal.begin(), options.journal.end(), host, 1), {});
    roles.writers.emplace_back("operator");
  }

  varve::EmbeddedNodeOptions own;
  own.directory = directory / "node";
  own.listen = name;
  own.segment_bytes_max = own.disk_reserve_bytes = 4 << 20;
  own.tls = options.tls;
  own.writers = own.readers = own.admins = roles.writers;
  own.log = options.log;
  const bool has_node = name.find(':') != std::string::npos;
  const auto node = has_node ? must(varve::EmbeddedNode::start(own)) : nullptr;

  Store store;
  const auto replica = must(varve::Replica::start(options, roles, store));
  for (long tick = 1;; ++tick, std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const auto put = varve::make_message<kv::Operation>([&](kv::Operation::Builder operation) {
      operation.initPut().setKey("clock/" + name);
      operation.getPut().setValue(std::to_string(tick));
    });
    const auto done = replica->submit(put.bytes()).get();  // whichever copy leads
    if (!done) {
      std::cerr << "kv: " + done.error().text() + "\n";
      continue;
    }
    const varve::View view = replica->view();  // it shows that write
    std::cout << "txid " << view.txid().value << ":";
    for (const kv::Entry::Reader entry : store.entries.in(*view.state()))
      if (entry.getKey().startsWith("clock/"))
        std::cout << " " << entry.getKey().cStr() << "=" << entry.getValue().cStr();
    std::cout << std::endl;
  }
}
