// The checks of `varve doctor` on this machine. They block, and leave no file behind. They go past
// the seams, because the real machine is their subject.
#pragma once

#include <cstdint>
#include <string>

#include "tools/doctor/findings.h"
#include "varve/tls_files.h"

namespace varve {

struct DirectoryCheck {
  std::string path;  // when it is missing, the nearest directory above it is checked
  bool shared = false;
  std::uint64_t needed_bytes = 0;  // 0: as much as a node with the default configuration needs
};

// File system, mount options, space and sync time.
void check_disk(const DirectoryCheck& directory, Diagnosis::Duration lease, Diagnosis& diagnosis);

// `host`: the name that the certificate should have; empty: any.
void check_tls_files(const TlsFiles& files, const std::string& host, std::int64_t now_s,
                     Diagnosis& diagnosis);

// The configuration of a journal node, and the directory and the certificate that it names.
void check_node_config(const std::string& path, Diagnosis::Duration lease, std::int64_t now_s,
                       Diagnosis& diagnosis);

}  // namespace varve
