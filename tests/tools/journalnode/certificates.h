// Keys and certificates for tests, made by the openssl program.
#pragma once

#include <fmt/format.h>

#include <cstdlib>
#include <string>

#include "base/check.h"
#include "base/tls/tls_network.h"
#include "tests/support/temp_directory.h"

namespace varve::testing {

class Certificates {
 public:
  Certificates() {
    make_authority("ca");
    make_authority("other");
    make("j1", "j1", "ca");
    make("rm1", "rm1", "ca");
  }

  std::string path(const std::string& name) const { return directory_.path(name); }
  // The files for a process that has the certificate `name` and trusts those that `authority`
  // signed.
  TlsFiles files(const std::string& name, const std::string& authority = "ca") const {
    return {path(name + ".pem"), path(name + ".key"), path(authority + ".pem")};
  }

  void make_authority(const std::string& name) const {
    openssl(
        fmt::format("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 99 "
                    "-subj /CN={0} -keyout {0}.key -out {0}.pem",
                    name));
  }
  // Makes NAME.pem and NAME.key, for the DNS name `dns`. With 0 days it has expired at once.
  void make(const std::string& name, const std::string& dns, const std::string& authority,
            int days = 90) const {
    openssl(
        fmt::format("req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj "
                    "/CN=somebody -addext subjectAltName=DNS:{1} "
                    "-keyout {0}.key -out {0}.csr",
                    name, dns));
    openssl(
        fmt::format("x509 -req -in {0}.csr -copy_extensions copy -CA {1}.pem -CAkey {1}.key "
                    "-CAcreateserial -days {2} -out {0}.pem",
                    name, authority, days));
  }
  // Adds NAME.pem to the authority's revocation list, and writes that as AUTHORITY.crl.
  void revoke(const std::string& name, const std::string& authority, int days = 30) const {
    shell(fmt::format(
        "printf '[ca]\\ndefault_ca=d\\n[d]\\ndatabase={1}.index\\ndefault_md=sha256\\n"
        "unique_subject=no\\n' >{1}.cnf && touch {1}.index && ca='openssl ca -config {1}.cnf -cert "
        "{1}.pem -keyfile {1}.key' && $ca -revoke {0}.pem && $ca -gencrl -crldays {2} -out {1}.crl",
        name, authority, days));
  }
  void openssl(const std::string& arguments) const { shell("openssl " + arguments); }
  void shell(const std::string& command) const {
    const int status = std::system(
        fmt::format("cd '{}' && ({}) >log 2>&1 </dev/null", directory_.path(), command).c_str());
    CHECK(status == 0, command);
  }

 private:
  TempDirectory directory_;
};

}  // namespace varve::testing
