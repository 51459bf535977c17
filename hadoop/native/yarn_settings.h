// The keys of yarn-site.xml as Varve's options. Settings.java writes them.
#pragma once

#include <chrono>
#include <string_view>

#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace varve::hadoop {

struct YarnSettings {
  // Errors: kInvalidArgument, with the name of the option.
  static Result<YarnSettings> read(std::string_view bytes);

  Options options;
  ReplicaOptions roles;
  EmbeddedNodeOptions node;  // without `listen` there is no node
  std::chrono::milliseconds pause_max{0};
  std::chrono::milliseconds lease{0};  // 0: the journal keeps the one that it has
};

}  // namespace varve::hadoop
