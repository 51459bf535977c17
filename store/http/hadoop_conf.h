// Finds the NameNodes behind an hdfs:// address, as Hadoop's own client would: by core-site.xml and
// hdfs-site.xml in HADOOP_CONF_DIR.
#pragma once

#include <string>
#include <vector>

#include "varve/store.h"

namespace varve {

struct NameNodeAddress {
  std::string web;  // HOST:PORT of WebHDFS
  bool tls = false;
  std::string rpc;        // HOST:PORT; empty: not known
  std::string warning{};  // names a part of the files that Varve does not understand

  bool operator==(const NameNodeAddress&) const = default;
};

// A host of the address is a name service, the RPC address of a NameNode, or else its web address.
// kInvalidArgument: a setting that this address needs is missing, or cannot be read. Any other part
// that Varve does not understand is only a warning.
Result<std::vector<NameNodeAddress>> find_name_nodes(const StoreAddress& address);

}  // namespace varve
