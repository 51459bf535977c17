// The texts of a host's configuration and of a profile, and how they change. It does no I/O.
#pragma once

#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/path.h"
#include "library/config/all_options.h"
#include "varve/error.h"

namespace varve {

// A host or a client comes or goes.
struct PeerChange {
  std::vector<std::string> removed;      // lose all rights, before the others get theirs
  std::vector<HostPort> hosts;           // may write and read everywhere, and have a node
  std::vector<std::string> readers;      // clients that may query
  std::vector<std::string> writers;      // clients that may submit
  std::vector<std::string> log_readers;  // clients that may read the log and the images
};

// The journal and the lists of names are those of `shared`. A host with a loopback name runs from
// `folder`; the files of another one are for /etc/varve.
std::string host_config_text(const HostPort& host, const std::vector<HostPort>& all,
                             const Path& folder, const AllOptions& shared);

// Of the HTTP interface. 0: any, because on loopback the usual one may be in use.
unsigned api_port_of(const HostPort& host, const std::vector<HostPort>& all);
// `stem` names the certificate and its key.
std::string profile_text(const std::string& journal, const std::string& stem);

// An address without nodes stays as it is.
std::string changed_address(const std::string& journal, const PeerChange& change);
AllOptions changed_config(AllOptions config, const PeerChange& change);
// The same change in the text of the file `path`. kInvalidArgument: it is wrong, or has no TLS.
Result<std::string> changed_config_text(std::string text, const std::string& path,
                                        const PeerChange& change);

// Finds the entries that give clients a permission which `change` does not ask for, in any of these
// configurations once they are changed. For `others`, which the command does not name, only a new
// permission counts. Returns one warning for each entry with a client's own name.
// kInvalidArgument: such an entry is a domain.
Result<std::vector<std::string>> unasked_permissions(const std::vector<AllOptions>& configs,
                                                     const PeerChange& change,
                                                     const std::vector<std::string>& named,
                                                     const std::vector<std::string>& others);

// The clients that may read the log, although no command has given them `log_readers`.
std::vector<std::string> unasked_log_readers(const AllOptions& config);

// On loopback each further host has the next usual port.
inline constexpr std::uint16_t kNodePort = 8485;
inline constexpr std::uint16_t kPortsOfHost = 10;

}  // namespace varve
