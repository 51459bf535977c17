// Which replicas and nodes a name on the command line stands for. The domain may be left out:
// "rm1" also stands for rm1.example.com. Replicas that have left within the last day count. Pure.
#pragma once

#include <set>
#include <string>

#include "journal/quorum/status/replica_findings.h"

namespace varve {

// The names of the replicas at the address `typed`, or with an address on the host `typed`.
std::set<std::string> replicas_at(const ReplicaFindings& findings, const std::string& typed);

// The replica with exactly that name. If there is none: the replicas with that name and a domain,
// and those of replicas_at().
std::set<std::string> replicas_named(const ReplicaFindings& findings, const std::string& typed);

// The addresses of the members with that name, at that address, or on that host.
std::set<std::string> nodes_named(const ReplicaFindings& findings, const std::string& typed);

}  // namespace varve
