// A whole replica from one file: its journal node, TLS, the log and the metrics.
//
//   MyState state;  // see varve/record_state.h
//   varve::Result<void> ended = varve::Service::run_as_main("/etc/varve/journalnode.toml", state);
//
// `varve cluster init` writes such a file for each host. docs/reference/configuration.md has every
// key.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "varve/embedded_node.h"
#include "varve/engine.h"
#include "varve/error.h"
#include "varve/replica.h"

namespace varve {

struct ServiceOptions {
  // Its `log` gets the lines of the whole service, unless the node has a `log` of its own. read()
  // sets a `log` that writes to standard error.
  Options engine;
  ReplicaOptions replica;
  // Not set: the journal has no nodes, or they run in other processes. A node's /metrics have the
  // replica's metrics too.
  std::optional<EmbeddedNodeOptions> node;

  // host:port, where /metrics has the replica's metrics alone. Port 0: any; empty: nowhere.
  std::string http;
  std::vector<std::string> http_hosts;  // as EmbeddedNodeOptions::http_hosts

  // The service follows the lists of names in this file. Within 5 seconds an added name gains the
  // right of its list, and a removed name loses that right, also on open connections. Other keys
  // need a restart. read() sets this path; empty: no file is followed.
  std::string file;
  // host:port of the HTTP interface (docs/reference/http.md), with the certificates, `writers` and
  // `readers` of the replica. Port 0: any; empty: nowhere.
  std::string api{};
  // Gives further lines for /metrics, in the text format of Prometheus. The function runs as a
  // query does: read the maps with .in(view). A slow function runs less often than once a second,
  // which is the usual rate.
  std::function<std::string(const StateView& view)> gauges{};
  // /healthz fails when the replica has hung for this long (docs/operating/failures.md). Choose a
  // time above your longest apply() and upgrade(), and the same time on each host. 1 s .. 24 h
  std::chrono::milliseconds hang_time{30'000};
  // Web pages of these origins, such as "https://jobs.example.com", may send requests to the HTTP
  // interface through a proxy (docs/operating/proxy.md).
  std::vector<std::string> origins{};

  // Changes nothing on disk. kInvalidArgument names the line; kIo: the file cannot be read.
  static Result<ServiceOptions> read(const std::string& file);
};

// All functions may be called on any thread but Varve's own.
class Service {
 public:
  // Runs on a thread of its own when the service has started. The function must not throw, and must
  // return when the token requests a stop. The service is stopped meanwhile, so no call waits for
  // ever.
  using WorkBesideService = std::function<void(Service&, const std::stop_token&)>;

  // For main(): takes the signals, and then does start() and run_until_signal(). So SIGTERM and
  // SIGINT also end a start that waits, which is no error, and SIGHUP never ends the process. If
  // the stop after such a signal takes 7 s, the call writes a last image and ends the process by
  // _Exit().
  static Result<void> run_as_main(const std::string& file, detail::SizedState machine);
  static Result<void> run_as_main(ServiceOptions options, detail::SizedState machine,
                                  const WorkBesideService& work = nullptr);

  // Starts the node and then the replica, and returns when the replica follows the log. With the
  // defaults of a file, the start waits for ever for the other nodes, and for a format, a move or a
  // restore. The node serves meanwhile. On a file: journal the replica leads at once. `machine`
  // must outlive the service. start() takes over no signal.
  // Errors: those of ServiceOptions::read(), EmbeddedNode::start() and Replica::start().
  static Result<std::unique_ptr<Service>> start(const std::string& file,
                                                detail::SizedState machine);
  static Result<std::unique_ptr<Service>> start(ServiceOptions options, detail::SizedState machine);

  // Calls stop() if you have not.
  virtual ~Service() = default;

  // Both live as long as the service, also after stop(). nullptr: the service has no node.
  virtual Replica& replica() = 0;
  virtual EmbeddedNode* node() = 0;
  // Where /metrics is served: the port of ServiceOptions::http, or else the node's. 0: nowhere.
  virtual unsigned http_port() const = 0;

  // Reads the certificates and the lists of names again, at once. If a file cannot be read, its old
  // content stays in use, and the result says why. Without TLS reload() does nothing.
  virtual Result<void> reload() = 0;

  // Closes the replica, and then stops the node. Every call waits for the end and returns the same
  // result.
  virtual Result<void> stop() = 0;

  // Waits until another thread has called stop(), and returns the result of stop().
  virtual Result<void> wait() = 0;

  // The same, but SIGTERM and SIGINT call stop(), and SIGHUP calls reload(). The call handles these
  // three signals only until it returns. kBusy: another call in this process handles them.
  // A stop that takes 7 s ends the process, as in run_as_main().
  virtual Result<void> run_until_signal() = 0;

  // Of ServiceOptions::api; 0: there is none.
  virtual unsigned api_port() const = 0;
};

}  // namespace varve
