// The network of bench/hosts.py. This process makes network namespaces, and carries IP packets
// between them, so it needs no netem in the kernel. Each namespace has a device "wire", which leads
// only here. Host N (from 0) gets the packets for addresses that end in N + 1. Root only.
//
// It obeys these commands (see bench/cluster/replica_service.h):
//   space HOST                   prints, as JSON, the file by which a process enters that namespace
//   delay MS                     each packet takes this long
//   link FROM TO LOSS BYTES_MAX  one direction loses this share of packets, and all larger ones
#pragma once

#include "varve/error.h"

namespace varve {

// Returns when the commands end. A namespace ends with its last process.
Result<void> run_packet_switch(unsigned hosts);

}  // namespace varve
