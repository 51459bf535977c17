// The folder that `varve cluster` keeps, as one command sees it:
//
//   authority.key
//   authorities.pem        the authority's certificate, and its revocation list
//   authority.change       while the authority changes: the new key, its certificate, the old one
//   .balancer              the name of the load balancer, if there is one
//   issued.pem             the certificates that were issued, so that they can be revoked also when
//                          their folder is gone
//   profile.toml, operator.pem, operator.key
//   HOST/journalnode.toml, node.pem, node.key, authorities.pem
//   CLIENT/profile.toml, client.pem, client.key, authorities.pem
//   CLIENT/ca.pem          authorities.pem without the lists, which Java cannot read
//   NAME/removed           this host or client belongs to the cluster no more
//
// Owns:    a lock on the folder, and the files that the command has written.
// Durable: all files, when finish() returns. A new one has mode 0600, and a replaced one keeps its
//          owner, group and mode.
// Errors:  a command that fails removes the files that it has made. It replaces files only when all
//          are written.
#pragma once

#include <kj/io.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/path.h"
#include "tools/setup/authority.h"
#include "tools/setup/drafts.h"
#include "tools/setup/host_config.h"
#include "tools/setup/revocation_list.h"
#include "tools/setup/typed_names.h"
#include "varve/error.h"

namespace varve {

inline constexpr char kAuthoritiesFile[] = "authorities.pem";
inline constexpr char kAuthorityKeyFile[] = "authority.key";
inline constexpr char kCaFile[] = "ca.pem";
inline constexpr char kChangeFile[] = "authority.change";
inline constexpr char kConfigFile[] = "journalnode.toml";
inline constexpr char kProfileFile[] = "profile.toml";
inline constexpr char kRemovedFile[] = "removed";

// All trust both authorities; the new one signs; all trust only the new one.
enum class AuthorityStage : std::uint8_t { kTrust, kSign, kFinish };

struct ClusterOrder {
  std::string directory = "cluster";
  std::vector<std::string> hosts;  // HOST or HOST:PORT, or names of clients
  std::string journal_name = "main";
  std::chrono::seconds valid_for = std::chrono::days(365);
  std::int64_t now_s = 0;
  std::string program;  // that runs a host's node; empty: journalnode
  bool may_read = false;
  bool may_write = false;
  bool may_read_log = false;
  AuthorityStage stage = AuthorityStage::kTrust;
  bool new_keys = false;                 // with the new authority
  std::string balancer;                  // as typed; empty: as the folder has it
  std::string arbiter;                   // of a pair; empty: none
  std::optional<std::string> domain;     // that gets the rights in place of the clients
  std::optional<std::string> proxy_for;  // the clients are proxies for the people of this domain
};

struct ClusterFiles {
  std::string journal;               // its address
  std::vector<HostPort> hosts;       // that the call was about
  std::vector<std::string> clients;  // the same
  std::vector<HostPort> others;      // that need `change`, or the new revocation list
  PeerChange change;
  bool has_new_keys = false;   // of `hosts` and `clients`
  bool revokes_later = false;  // the keys of the removed hosts are still needed
  std::vector<std::string> written;
  std::vector<Path> replaced;  // those of them that may have copies elsewhere
  std::int64_t end_s = 0;      // of the new certificates; 0: there are none
  std::vector<std::string> warnings;
};

std::string only_certificates(const std::string& authorities);
Result<AllOptions> read_host_config(const Path& path);

class ClusterFolder {
 public:
  // The order outlives it.
  explicit ClusterFolder(const ClusterOrder& wanted);

  // One of these two comes first. For create() the directory must be missing or empty.
  Result<void> create();
  Result<void> open();
  // Takes the balancer of the order, and notes it for later certificates.
  Result<void> take_balancer();
  // Replaces the files, and returns `done`.
  Result<ClusterFiles> finish();

  bool is_host(const std::string& name) const;
  bool is_client(const std::string& name) const;
  // The operator, the hosts and the clients.
  std::vector<std::string> all_names() const;
  Error unknown_name(const std::string& typed) const;
  Result<HostPort> read_host(const std::string& name) const;

  Path folder_of(const std::string& name) const;
  // `suffix` is ".pem" or ".key".
  Path file_of(const std::string& name, const std::string& suffix) const;
  // Replaces the file by what `edit` makes of its text, if that is another one.
  Result<void> edit_file(const Path& path,
                         const std::function<Result<std::string>(const std::string&)>& edit);
  // The same for the authorities.pem of all names, with one call for equal texts. A client's ca.pem
  // follows it.
  Result<void> edit_authorities(const std::function<Result<std::string>(const std::string&)>& edit);
  void note_issued(IssuedCertificate certificate);

  const ClusterOrder& order;
  const Path home;
  kj::AutoCloseFd locked;  // it outlives the drafts
  Authority authority;
  std::map<std::string, Result<Issuer>> issuers;  // by the key
  std::string balancer;  // a name in the certificate of each host; empty: none
  Verifier verifier;     // of authority.certificate
  std::vector<IssuedCertificate> issued;
  std::multimap<std::string, std::size_t> issued_by_name;  // indexes of `issued`
  std::vector<HostPort> hosts;
  std::set<std::string> clients;
  std::set<std::string> removed;
  Drafts drafts;
  ClusterFiles done;

 private:
  void lock();
};

}  // namespace varve
