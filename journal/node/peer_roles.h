// The lists of an operator: which names in a certificate give which right.
#pragma once

#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/network.h"
#include "base/peer_address.h"
#include "base/proxy_entry.h"
#include "journal/node/peer_rights.h"
#include "varve/log_sink.h"

namespace varve {

// Its entries are names, "below:DOMAIN", "status:NAME" or "proxy:NAME:DOMAIN". A look-up costs the
// same for a list of any length.
class PeerList {
 public:
  PeerList() = default;
  PeerList(std::vector<std::string> entries);  // NOLINT(google-explicit-constructor)
  PeerList(std::initializer_list<std::string> entries) : PeerList(std::vector(entries)) {}
  bool operator==(const PeerList&) const = default;

  // The first entry that is one of these names; null: none is.
  const std::string* find(const std::vector<std::string>& names) const;
  // The first of these names that is below a listed domain.
  const std::string* find_below(const std::vector<std::string>& names) const;
  // The first of these names that has an entry "status:NAME".
  const std::string* find_status(const std::vector<std::string>& names) const;
  // The entry of the nearest listed domain above this name; null: there is none.
  const std::string* domain_of(const std::string& name) const;
  // In the order of their entries.
  const std::vector<ProxyEntry>& proxies() const { return proxies_; }

 private:
  std::vector<std::string> entries_;
  std::unordered_map<std::string, std::size_t> places_;  // by the entry in lower case
  std::vector<ProxyEntry> proxies_;
};

struct PeerRoles {
  bool secured = false;  // every peer must show a certificate
  PeerList writers;
  PeerList readers;
  PeerList admins;
  // At a replica: the names that may read the log at the nodes, as far as this process knows them.
  PeerList log_readers{};
  UserCheck check_user = nullptr;  // at a replica; null: the peer's user does not matter
  bool operator==(const PeerRoles&) const = default;

  // `peer` is null for a connection without a certificate. It may do everything when the node asks
  // for no certificates, and nothing when it does. A domain gives only `status`.
  PeerRights of(const PeerIdentity* peer) const;
  // The same at a replica, where a domain gives the right of its list. Programs store the client's
  // name, so this order must stay: the first entry of `writers` that the certificate has, or else
  // the certificate's first name below a domain of `writers`; then the same with `readers`.
  PeerRights of_client(const PeerIdentity* peer) const;

  // The permissions that a proxy has for each person of its domain.
  struct Proxy {
    PeerRights rights;
    std::string domain;
  };
  // By the first entry of `writers` or `readers` that makes this peer a proxy; nullopt: none does.
  std::optional<Proxy> proxy_of(const PeerIdentity* peer) const;
  // Whether a certificate, or a person behind a proxy of a nearer domain, may have this name.
  bool is_of_another(const std::string& person, const std::string& domain) const;
};

// Warns of a client whose certificate has several names that the lists match. Clients that share
// the chosen name are one caller. It warns once for each chosen name, and for at most ten names.
class AmbiguousNames {
 public:
  void check(const PeerRoles& roles, const PeerIdentity* peer, const LogSink& log);

 private:
  std::set<std::string> warned_;
};

}  // namespace varve
