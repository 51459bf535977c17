// The client's side of a resource manager that has several replicas.
//
//   varve::ClientOptions options;
//   options.journal = "quorum://h1:8485,h2:8485,h3:8485/rm1";
//   options.send = [](const std::string& address, const varve::SubmissionId& id,
//                     varve::Bytes transaction) { return my_call(address, id, transaction); };
//   auto client = varve::Client::open(options);
//   varve::Result<varve::Committed> done = (*client)->submit(transaction);
//
// It asks the journal nodes which replica leads. When that one dies or steps down, it sends the
// transaction again to the next one, which applies it once in all. How a transaction travels is the
// resource manager's affair: its server gives what comes to Engine::submit(id, transaction, done),
// and sends the result back.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "varve/engine.h"
#include "varve/log_sink.h"
#include "varve/store.h"
#include "varve/tls_files.h"

namespace varve {

struct ClientOptions {
  std::string journal;  // of the resource manager; not a file:// journal
  TlsFiles tls;         // for journal nodes that ask for certificates; these need the right to read

  // Sends a transaction to the replica at `address` (ReplicaOptions::address) and waits for its
  // answer. The code of an error decides. After kNotActive, kClosed, kIo, kFenced, kBusy, kNoSpace
  // and kOutcomeUnknown the transaction is sent again, perhaps to another replica. Any other one
  // goes to the caller.
  using Send = std::function<Result<Committed>(const std::string& address, const SubmissionId& id,
                                               Bytes transaction)>;
  Send send;

  std::chrono::milliseconds patience{60'000};  // for one transaction, 1 ms .. 24 h
  LogSink log;                                 // empty: nothing is logged
  StoreOpener stores;                          // as Options::stores
};

class Client {
 public:
  // Waits for no node. kInvalidArgument: an option is wrong; kIo: the certificates cannot be read.
  static Result<std::unique_ptr<Client>> open(ClientOptions options);
  virtual ~Client() = default;

  // Returns when the transaction has taken effect, once. Any thread; one transaction is under way
  // at a time. Errors: kOutcomeUnknown: the patience is over, and the transaction may still take
  // effect; else what the replica said.
  virtual Result<Committed> submit(Bytes transaction) = 0;

  // The replica that leads. kBusy: none does within the patience.
  virtual Result<std::string> active_address() = 0;
};

}  // namespace varve
