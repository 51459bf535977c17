// Issues, renews and revokes the certificates in a cluster's folder.
#pragma once

#include <string>
#include <vector>

#include "tools/setup/cluster_folder.h"
#include "varve/error.h"

namespace varve {

// `varve cluster renew`: new certificates for the old keys of the named hosts, clients or the
// operator, or else of all. An old certificate stays as node.pem.1, node.pem.2 and so on.
Result<ClusterFiles> renew_certificates(const ClusterOrder& order);
// `varve cluster revoke`: each name gets a new key, and all its earlier certificates are revoked.
// kRefused: one of them cannot be revoked here.
Result<ClusterFiles> revoke_keys(const ClusterOrder& order);

// Steps that the other commands share.
Result<void> write_first_key(ClusterFolder& folder, const std::string& name);
Result<void> replace_key(ClusterFolder& folder, const std::string& name);
Result<void> renew_certificate(ClusterFolder& folder, const std::string& name);

// Each certificate that the name has had, as far as the folder knows.
Result<std::vector<IssuedCertificate>> certificates_of(const ClusterFolder& folder,
                                                       const std::string& name);
// True: the folder's authorities.pem accepts one of them, apart from its dates.
bool accepts_any(const ClusterFolder& folder, const std::vector<IssuedCertificate>& certificates);
// Revokes the certificates of these names and of all removed ones, in the authorities.pem of each
// host, each client and the operator. Returns one line for each name that may still have a valid
// certificate. Precondition: this command has issued none yet.
Result<std::vector<std::string>> revoke_certificates(ClusterFolder& folder,
                                                     const std::vector<std::string>& names);

}  // namespace varve
