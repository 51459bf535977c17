#include "store/http/hadoop_conf.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/host_port.h"
#include "base/result.h"
#include "store/back_end.h"
#include "store/http/hadoop_settings.h"

namespace varve {
namespace {

constexpr std::uint16_t kRpcPort = 8020;
constexpr const char* kRpcKey = "dfs.namenode.rpc-address";
constexpr const char* kProviderKey = "dfs.client.failover.proxy.provider.";

std::uint16_t usual_web_port(bool tls) {
  return tls ? 9871 : 9870;
}

std::string host_and_port(const HostPort& address) {
  if (address.host.find(':') == std::string::npos)
    return fmt::format("{}:{}", address.host, address.port);
  return fmt::format("[{}]:{}", address.host, address.port);
}

// Of [SCHEME://]HOST[:PORT][/PATH].
std::string authority_of(std::string text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos) text.erase(0, scheme + 3);
  return text.substr(0, text.find('/'));
}

struct ConfiguredNameNode {
  HostPort rpc;
  HostPort web;
  bool has_own_web_key = false;        // else `web` is a guess
  std::optional<Error> web_problem{};  // a key for `web` cannot be resolved

  bool has_rpc_address(const std::string& text) const {
    return is_same_address(host_and_port(rpc), text);
  }
};

// hadoop/.../NameNodeAddress.java follows the same rules.
class NameNodeFinder {
 public:
  using Nodes = std::vector<ConfiguredNameNode>;

  NameNodeFinder(const HadoopSettings& settings, bool tls) : settings_(settings), tls_(tls) {}

  // Empty: the files do not know this host.
  Result<std::vector<NameNodeAddress>> find(const std::string& host) const {
    const std::string service = service_named_by(host);
    ASSIGN_OR_RETURN(const Nodes nodes,
                     service.empty() ? node_at(host) : members_of(service, true));
    std::vector<NameNodeAddress> found;
    for (const ConfiguredNameNode& node : nodes) {
      if (node.web_problem) return fail(*node.web_problem);
      if (!node.has_own_web_key) TRY(check_guess(node));
      found.push_back({host_and_port(node.web), tls_, host_and_port(node.rpc)});
    }
    return found;
  }
  // The first key that could not be resolved, and that may belong to another NameNode.
  const std::optional<Error>& skipped_key() const { return skipped_key_; }

 private:
  template <typename T>
  T or_nothing(Result<T> value) const {
    if (!value && !skipped_key_) skipped_key_ = value.error();
    return std::move(value).value_or(T());
  }

  std::string web_key() const {
    return tls_ ? "dfs.namenode.https-address" : "dfs.namenode.http-address";
  }

  // Empty: the host is no name service. Hadoop allows the usual port behind one with a failover.
  std::string service_named_by(const std::string& host) const {
    std::string name = host.substr(0, host.find(':'));
    if (settings_.has(kProviderKey + name) &&
        with_default_port(host, kRpcPort) == with_default_port(name, kRpcPort))
      return name;
    const std::vector<std::string> listed =
        settings_.list("dfs.nameservices").value_or(std::vector<std::string>());
    const bool is_service = std::ranges::count(listed, host) > 0 ||
                            settings_.has("dfs.ha.namenodes." + host) ||
                            settings_.has(kRpcKey + ("." + host));
    return is_service ? host : "";
  }

  // nullopt: the key is not set.
  Result<std::optional<HostPort>> address_in(const std::string& key, std::uint16_t port) const {
    ASSIGN_OR_RETURN(const std::string value, settings_.get(key));
    if (value.empty()) return std::nullopt;
    const std::string text = authority_of(value);
    std::optional<HostPort> address = parse_host_port(text);
    if (!address) address = parse_host_port(fmt::format("{}:{}", text, port));
    if (address && address->port != 0 && address->host != "*") return address;
    return fail(settings_.refusal(key, "is not HOST or HOST:PORT"));
  }

  // `own` is the ending of this NameNode's keys. The keys with the endings in `shared` may be those
  // of another NameNode, so they give only the port.
  Result<ConfiguredNameNode> with_web_address(const HostPort& rpc,
                                              const std::optional<std::string>& own,
                                              const std::vector<std::string>& shared) const {
    const std::uint16_t port = usual_web_port(tls_);
    if (own) {
      ASSIGN_OR_RETURN(std::optional<HostPort> web, address_in(web_key() + *own, port));
      const bool is_wildcard = web && web->host.find_first_not_of("0.:") == std::string::npos;
      if (web)
        return ConfiguredNameNode{rpc, is_wildcard ? HostPort{rpc.host, web->port} : *web, true};
    }
    for (const std::string& ending : shared) {
      ASSIGN_OR_RETURN(const std::optional<HostPort> web, address_in(web_key() + ending, port));
      if (web) return ConfiguredNameNode{rpc, {rpc.host, web->port}};
    }
    return ConfiguredNameNode{rpc, {rpc.host, port}};
  }

  ConfiguredNameNode node_of(const HostPort& rpc, const std::optional<std::string>& own,
                             const std::vector<std::string>& shared) const {
    const Result<ConfiguredNameNode> node = with_web_address(rpc, own, shared);
    return node ? *node : ConfiguredNameNode{rpc, rpc, false, node.error()};
  }

  // `needs_all`: a NameNode without an RPC address is an error. Otherwise it is left out.
  Result<Nodes> members_of(const std::string& service, bool needs_all) const {
    ASSIGN_OR_RETURN(std::vector<std::string> ids, settings_.list("dfs.ha.namenodes." + service));
    if (ids.empty()) ids.emplace_back();
    Nodes nodes;
    for (const std::string& id : ids) {
      const std::string ending = fmt::format(".{}{}{}", service, id.empty() ? "" : ".", id);
      const Result<std::optional<HostPort>> read = address_in(kRpcKey + ending, kRpcPort);
      if (!read && needs_all) return fail(read.error());
      const std::optional<HostPort> rpc = or_nothing(read);
      if (!rpc && needs_all)
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("core-site.xml and hdfs-site.xml have no {}{}", kRpcKey, ending));
      if (!rpc) continue;
      nodes.push_back(node_of(*rpc, ending, {"." + service, ""}));
    }
    return nodes;
  }

  // nullopt: the default file system is a name service, or is not HDFS.
  Result<std::optional<HostPort>> default_name_node() const {
    ASSIGN_OR_RETURN(const std::string value, settings_.get("fs.defaultFS"));
    // Early versions of Hadoop had no scheme there.
    const bool is_hdfs = plain_host_name(value).starts_with("hdfs://") ||
                         (value.find('/') == value.npos && value != "local");
    const std::string host = authority_of(value);
    if (!is_hdfs || host.empty() || !service_named_by(host).empty()) return std::nullopt;
    return address_in("fs.defaultFS", kRpcPort);
  }

  Nodes all_nodes() const {
    Nodes all;
    for (const std::string& service : or_nothing(settings_.list("dfs.nameservices"))) {
      const Nodes members = or_nothing(members_of(service, false));
      all.insert(all.end(), members.begin(), members.end());
    }
    const std::optional<HostPort> plain = or_nothing(address_in(kRpcKey, kRpcPort));
    const std::optional<HostPort> usual = or_nothing(default_name_node());
    // The keys without an ending belong to the first of these two.
    std::optional<std::string> own = "";
    for (const std::optional<HostPort>& rpc : {plain, usual}) {
      if (!rpc) continue;
      const ConfiguredNameNode node = node_of(*rpc, std::exchange(own, std::nullopt), {""});
      const auto is_same = [&](const ConfiguredNameNode& other) {
        return other.has_rpc_address(host_and_port(node.rpc));
      };
      if (std::ranges::none_of(all, is_same)) all.push_back(node);
    }
    return all;
  }

  // The NameNode with this RPC address, or none.
  Result<Nodes> node_at(const std::string& host) const {
    Nodes all = all_nodes();
    const std::string rpc = with_default_port(host, kRpcPort);
    for (ConfiguredNameNode& node : all) {
      if (!node.has_rpc_address(rpc)) continue;
      if (rpc != host)
        node.web.host = host;  // a host without a port is that of the web address too
      return Nodes{node};
    }
    return Nodes();
  }

  // Two NameNodes on one host have different RPC ports, and must have different web ports.
  Result<void> check_guess(const ConfiguredNameNode& node) const {
    const Nodes all = all_nodes();
    const std::string web = host_and_port(node.web);
    for (const ConfiguredNameNode& other : all) {
      if (other.rpc.port == node.rpc.port || !is_same_address(host_and_port(other.web), web))
        continue;
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("hdfs-site.xml has no {} for the NameNode {}, and {} may be that of "
                              "the NameNode {}",
                              web_key(), host_and_port(node.rpc), web, host_and_port(other.rpc)));
    }
    return ok();
  }

  const HadoopSettings& settings_;
  const bool tls_;
  mutable std::optional<Error> skipped_key_;
};

Result<bool> is_https_only(const HadoopSettings& settings) {
  ASSIGN_OR_RETURN(std::string policy, settings.get("dfs.http.policy"));
  policy = plain_host_name(policy);  // in small letters
  if (!policy.empty() && policy != "http_only" && policy != "https_only" &&
      policy != "http_and_https")
    return fail(
        settings.refusal("dfs.http.policy", "is not HTTP_ONLY, HTTPS_ONLY or HTTP_AND_HTTPS"));
  return policy == "https_only";
}

Result<std::vector<NameNodeAddress>> name_nodes_of(const HadoopSettings& settings,
                                                   const std::string& host, bool tls) {
  const Result<bool> https_only = is_https_only(settings);
  const NameNodeFinder finder(settings, tls || https_only.value_or(false));
  Result<std::vector<NameNodeAddress>> nodes = finder.find(host);
  const bool is_unknown = nodes && nodes->empty();
  const bool has_rpc_port = host.ends_with(fmt::format(":{}", kRpcPort));
  const bool is_web_address = is_unknown && parse_host_port(host) && !has_rpc_port;
  std::optional<Error> doubt = settings.unread_file();
  if (!doubt && !https_only) doubt = https_only.error();
  if (doubt && !is_web_address) return fail(*doubt);
  if (!nodes) return nodes;
  if (!doubt) doubt = settings.skipped_include();
  if (!doubt) doubt = finder.skipped_key();
  if (doubt && is_unknown && has_rpc_port) return fail(*doubt);
  if (is_unknown) nodes->push_back({with_default_port(host, usual_web_port(tls)), tls, ""});
  if (doubt) nodes->front().warning = doubt->text();
  return nodes;
}

}  // namespace

Result<std::vector<NameNodeAddress>> find_name_nodes(const StoreAddress& address) {
  const HadoopSettings settings = HadoopSettings::read(environment_or("HADOOP_CONF_DIR"));
  std::vector<NameNodeAddress> nodes;
  for (const std::string& host : address.hosts) {
    const Result<std::vector<NameNodeAddress>> found = name_nodes_of(settings, host, address.tls);
    if (!found)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}; correct that, or unset HADOOP_CONF_DIR and name the HTTP ports "
                              "of the NameNodes",
                              found.error().text()));
    nodes.insert(nodes.end(), found->begin(), found->end());
  }
  return nodes;
}

}  // namespace varve
