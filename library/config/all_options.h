// The public structs of options, side by side. The table of options points into this struct, so a
// file, a flag or a Java program sets the same fields as a C++ program does.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "varve/client.h"
#include "varve/embedded_node.h"
#include "varve/engine.h"
#include "varve/replica.h"
#include "varve/service.h"

namespace varve {

struct AllOptions {
  Options engine;
  ReplicaOptions replica;
  EmbeddedNodeOptions node;
  ClientOptions client;

  // The fields that ServiceOptions has beside its three structs.
  struct {
    std::string http;
    std::vector<std::string> http_hosts;
    std::string api;
    std::chrono::milliseconds hang_time = ServiceOptions().hang_time;
    std::vector<std::string> origins{};
  } service;

  // False: a service does not use `node`, although its journal has nodes.
  bool runs_node = true;

  bool uses_tls() const { return !node.tls.certificate.empty(); }
};

}  // namespace varve
