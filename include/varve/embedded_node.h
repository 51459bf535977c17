// A journal node inside your own process. Three processes with one node each are a quorum that
// needs no daemon.
//
//   auto node = varve::EmbeddedNode::start(node_options);  // in each of the three processes
//   varve journal format URL                               // once, in a shell
//   auto engine = varve::Engine::open(options, state);     // in the process that your election
//                                                          // chose; options.journal names all
//                                                          nodes
//
// A node keeps a copy of the log for whichever process is the writer. It does not vote for the
// process that it is in.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/tls_files.h"

namespace varve {

struct EmbeddedNodeOptions {
  std::string name;  // for people; empty: the host's name
  // Where its copies of the journals lie: an absolute path, created when its parent exists. No
  // other node may use it.
  std::string directory;
  std::string listen;  // host:port, where the other processes reach it; port 0: any

  // With certificates, only these names may write to the node, read from it, and format journals on
  // it. The members of a journal read each other's copies without being listed.
  TlsFiles tls;
  std::vector<std::string> writers;
  std::vector<std::string> readers;
  std::vector<std::string> admins;
  // Without certificates the node listens on loopback addresses only, and serves only its own user
  // and root, unless this is set.
  bool allow_insecure = false;

  std::uint64_t segment_bytes_max = 64ull << 20;   // 64 KiB .. 16 GiB; preallocated
  std::uint64_t disk_reserve_bytes = 64ull << 20;  // writers are refused when less is free
  std::chrono::milliseconds mark_delay{1000};  // an idle log's end is marked as durable after this
  bool direct_io = true;
  std::uint32_t prepared_segments = 3;  // 1 .. 4; as in varve/engine.h

  // host:port of the status pages, as the daemon has them (docs/operating/monitoring.md): /status,
  // /metrics, /active. Port 0: any; empty: none.
  std::string http;
  // Names under which the pages may be requested, beside IP addresses, localhost and the host's.
  std::vector<std::string> http_hosts;

  LogSink log;  // empty: nothing is logged

  // docs/reference/configuration.md explains these.
  std::uint32_t connections_max = 2048;               // 4 .. 65,536
  std::uint64_t pending_bytes_max = 8ull << 20;       // 64 KiB .. 1 GiB
  std::uint64_t scrub_bytes_per_second = 8ull << 20;  // at most 16 GiB; 0: no scrub
  std::chrono::hours scrub_interval{24};              // 1 .. 8,760
  std::chrono::milliseconds tls_handshake_max{5000};  // 100 ms .. 1 min

  // Whole lines in Prometheus's text format, which /metrics appends. It is called on the thread of
  // the pages, and must neither block nor throw.
  std::function<std::string()> more_metrics;
};

class EmbeddedNode {
 public:
  // Opens the journals in the directory, listens, and returns when the node serves. Everything
  // after that happens on the thread "varve-node". Errors: kInvalidArgument with the option's name,
  // kLocked when another node has the directory, kIo, kDamaged.
  static Result<std::unique_ptr<EmbeddedNode>> start(EmbeddedNodeOptions options);

  // Calls stop() if you have not.
  virtual ~EmbeddedNode() = default;

  virtual unsigned port() const = 0;  // any thread
  // Of the status pages; 0: there are none. Any thread.
  virtual unsigned http_port() const = 0;

  // Reads the certificates again. When that fails, the old ones stay in use. A peer that is revoked
  // now loses its connections. Any thread but the node's.
  virtual Result<void> reload_certificates() = 0;

  // Ends every connection, marks every log's end as durable, releases the directory. Any thread but
  // the node's; once.
  virtual Result<void> stop() = 0;

  // Replaces these three options. A peer that loses a right loses its connections. Any thread but
  // the node's.
  virtual Result<void> set_names(const std::vector<std::string>& writers,
                                 const std::vector<std::string>& readers,
                                 const std::vector<std::string>& admins) = 0;
};

}  // namespace varve
