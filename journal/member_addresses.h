// Where the copies of a journal are.
#pragma once

#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "varve/types.h"

namespace varve {

// Addresses of the nodes that keep frames and images, as `configuration` (control.capnp) names
// them, but for the one with the disk `except`.
std::vector<std::string> member_addresses(const std::string& configuration, Uuid except = {});
// Those of `first`, and then the others of `second`.
std::vector<std::string> member_addresses_of_both(const std::string& first,
                                                  const std::string& second, Uuid except);

// True if the member at `address` has another disk than the node that has answered there (R162).
bool is_another_node(const Configuration& configuration, const std::string& address, Uuid disk);
// The same by the configuration of that node.
bool is_another_node(const std::string& configuration, const std::string& address, Uuid disk);

}  // namespace varve
