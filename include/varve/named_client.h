// For tests of your permissions: a client within a replica's process that acts in any name.
//
//   const auto bob = varve::open_client_named(*replica, "bob.users").value();
//   const varve::Result<varve::Answer> answer = bob->query(question);
#pragma once

#include <memory>
#include <string>

#include "varve/client.h"
#include "varve/error.h"
#include "varve/replica.h"

namespace varve {

// Queries, calls, watches and a SubmitterRule see `name`, as if the client's certificate had it.
// The client needs no TLS, no port and no entry in a list. It gets the text of each exception,
// which a real client may not get. Its completions come on "varve-loop". At a standby its writes
// and calls need ReplicaOptions::forward. It ignores the deadline of a submit().
// The replica must outlive the client.
// kInvalidArgument: the name is empty, or the replica is a mock.
Result<std::unique_ptr<Client>> open_client_named(Replica& replica, const std::string& name);

}  // namespace varve
