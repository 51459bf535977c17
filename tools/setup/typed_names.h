// Reads the names of hosts and clients as an operator types them.
//
// Errors: kInvalidArgument, with the word as it was typed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/host_port.h"
#include "varve/error.h"

namespace varve {

// The name in the operator's certificate. No host and no client may have it.
inline constexpr char kOperatorName[] = "operator";

Error wrong_host(const std::string& typed, std::string_view why);
// For a message: "a, b, c". A long list ends with "and 7 more".
std::string some_names(std::vector<std::string> names);

// DNS names without ports, each one once. In a list of rights a name may begin with kBelow,
// or may be a ProxyEntry.
Result<std::vector<std::string>> typed_names(const std::vector<std::string>& words,
                                             bool is_for_permissions = false);
// Appends the typed hosts to `all`, each with a port.
Result<void> add_typed_hosts(const std::vector<std::string>& words, std::vector<HostPort>& all);

}  // namespace varve
