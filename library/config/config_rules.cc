#include "library/config/config_rules.h"

#include <fmt/format.h>

#include "base/host_port.h"
#include "base/result.h"

namespace varve {

namespace {

class Rules {
 public:
  Rules(const AllOptions& config, const std::vector<Setting>& settings)
      : config_(config), settings_(settings) {}

  Result<void> check() const {
    TRY(check_directory());
    TRY(check_certificate());
    TRY(check_names());
    return check_listener("listen", config_.node.listen);
  }

  Result<void> check_service(bool has_node) const {
    if (has_node) TRY(check());
    TRY(check_certificate());
    TRY(check_listener("replica.api", config_.service.api));
    TRY(check_listener("replica.listen", config_.replica.listen));
    const bool named = !config_.replica.writers.empty() || !config_.replica.readers.empty();
    if (named && !config_.uses_tls())
      return refuse("tls.certificate",
                    "expected a file, because the names of allowed peers need TLS; found none");
    if (config_.uses_tls() && !config_.replica.listen.empty() && config_.replica.writers.empty())
      return refuse("replica.writers", "expected a name, or nobody could submit; found none");
    return ok();
  }

 private:
  // "node.toml:12: log.segment_bytes", or "log.segment_bytes (not set)".
  std::string where(std::string_view name) const {
    const Setting* setting = setting_of(settings_, name);
    return setting == nullptr ? fmt::format("{} (not set)", name) : setting->where;
  }
  Result<void> refuse(std::string_view name, const std::string& reason) const {
    return fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", where(name), reason));
  }

  Result<void> check_directory() const {
    if (!config_.node.directory.empty()) return ok();
    return refuse(
        "dir",
        "expected the directory of the journals, found none; set it with --dir or in the file");
  }
  Result<void> check_certificate() const {
    const bool all = !config_.node.tls.certificate.empty() && !config_.node.tls.key.empty() &&
                     !config_.node.tls.authorities.empty();
    const bool none = config_.node.tls.certificate.empty() && config_.node.tls.key.empty() &&
                      config_.node.tls.authorities.empty();
    if (all || none) return ok();
    const std::string_view missing = config_.node.tls.certificate.empty() ? "tls.certificate"
                                     : config_.node.tls.key.empty()       ? "tls.key"
                                                                     : "tls.authorities";
    return refuse(
        missing,
        "expected a file, because TLS needs the certificate, its key and the CA certificates; "
        "found none");
  }
  Result<void> check_names() const {
    const bool named = !config_.node.writers.empty() || !config_.node.readers.empty() ||
                       !config_.node.admins.empty();
    if (named == config_.uses_tls()) return ok();
    if (named)
      return refuse("tls.certificate",
                    "expected a file, because the names of allowed peers need TLS; found none");
    return refuse("tls.writers",
                  "expected a name here, in tls.readers or in tls.admins; without any name no peer "
                  "could connect");
  }
  Result<void> check_listener(std::string_view name, const std::string& address) const {
    if (address.empty() || config_.uses_tls() || config_.node.allow_insecure ||
        parse_host_port(address)->is_loopback())
      return ok();
    return refuse(
        name, fmt::format(
                  "expected a loopback address, because this address is served without TLS; found "
                  "{}; set tls.certificate, tls.key and tls.authorities, or permit it with "
                  "tls.allow_insecure = true",
                  address));
  }

  const AllOptions& config_;
  const std::vector<Setting>& settings_;
};

}  // namespace

Result<void> check_config(const AllOptions& config, const std::vector<Setting>& settings) {
  return Rules(config, settings).check();
}

Result<void> check_service_config(const AllOptions& config, const std::vector<Setting>& settings,
                                  bool has_node) {
  return Rules(config, settings).check_service(has_node);
}

}  // namespace varve
