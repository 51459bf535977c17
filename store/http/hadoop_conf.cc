#include "store/http/hadoop_conf.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/host_port.h"
#include "base/result.h"
#include "base/whole_file.h"
#include "store/back_end.h"
#include "store/http/xml_texts.h"

namespace varve {
namespace {

constexpr int kSubstitutionsMax = 20;
constexpr int kIncludeDepthMax = 4;
constexpr std::size_t kConfBytesMax = std::size_t{16} << 20;
constexpr unsigned kRpcPort = 8020;

// Of an xi:include. It is no address of a journal.
constexpr std::string_view kLocalHref = "file:";

std::string without_blanks(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return text;
}

class HadoopConf {
 public:
  explicit HadoopConf(const std::string& folder) {
    if (folder.empty()) return;
    for (const char* file : {"/core-site.xml", "/hdfs-site.xml"}) read(folder + file, 0);
  }

  // With ${OTHER} and ${env.VARIABLE} replaced. Empty: it is not set.
  std::string get(const std::string& name) const {
    std::string value = raw(name);
    for (int count = 0; count < kSubstitutionsMax; ++count) {
      const std::size_t begin = value.find("${");
      const std::size_t end = value.find('}', begin);
      if (end == std::string::npos) break;
      value.replace(begin, end - begin + 1, raw(value.substr(begin + 2, end - begin - 2)));
    }
    return value;
  }
  std::vector<std::string> list(const std::string& name) const {
    std::vector<std::string> items;
    std::istringstream text(get(name));
    for (std::string item; std::getline(text, item, ',');)
      if (!item.empty()) items.push_back(item);
    return items;
  }
  // Empty: all files were read.
  const std::string& fault() const { return fault_; }

 private:
  std::string raw(const std::string& name) const {
    constexpr std::string_view kVariable = "env.";
    if (name.starts_with(kVariable)) return environment_or(name.c_str() + kVariable.size());
    const auto found = values_.find(name);
    return found == values_.end() ? "" : found->second;
  }

  void read(const std::filesystem::path& path, int depth) {
    if (depth > kIncludeDepthMax) return;
    const Result<std::string> whole = read_whole_file(path, kConfBytesMax);
    if (!whole && whole.error().code() != ErrorCode::kNotFound)
      fault_ = fmt::format("reading {}: {}", path.string(), whole.error().text());
    if (!whole) return;
    std::map<std::string, std::string> fields;  // of the next property
    const Result<void> done = read_xml(*whole, [&](XmlElement& element) {
      if (element.name.ends_with(":include")) {
        std::string other = element.attributes["href"];
        if (other.starts_with(kLocalHref)) other.erase(0, kLocalHref.size());
        read(path.parent_path() / other, depth + 1);
      } else if (element.name == "property") {
        fields.merge(element.attributes);
        set(std::exchange(fields, {}));
      } else {
        fields[element.name] = without_blanks(element.text);
      }
    });
    if (!done) fault_ = fmt::format("{}, {}", path.string(), done.error().text());
  }

  void set(std::map<std::string, std::string> property) {
    const std::string& name = property["name"];
    if (!final_.contains(name)) values_[name] = property["value"];
    if (property["final"] == "true") final_.insert(name);
  }

  std::map<std::string, std::string> values_;
  std::set<std::string> final_;
  std::string fault_;
};

std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

// The endings of the keys of a name service's NameNodes.
std::vector<std::string> key_endings(const HadoopConf& conf, const std::string& service) {
  std::vector<std::string> endings;
  for (const std::string& node : conf.list("dfs.ha.namenodes." + service))
    endings.push_back(fmt::format(".{}.{}", service, node));
  if (endings.empty()) endings.push_back("." + service);
  return endings;
}

std::string rpc_address(const HadoopConf& conf, const std::string& ending) {
  constexpr std::string_view kScheme = "hdfs://";
  std::string rpc = conf.get("dfs.namenode.rpc-address" + ending);
  const std::string usual = conf.get("fs.defaultFS");
  if (rpc.empty() && ending.empty() && usual.starts_with(kScheme))
    rpc = usual.substr(kScheme.size(), usual.find('/', kScheme.size()) - kScheme.size());
  return rpc.empty() ? rpc : with_default_port(rpc, kRpcPort);
}

// The web address has the host of the RPC address, unless a key names another one.
NameNodeAddress configured_node(const HadoopConf& conf, const std::string& ending, bool tls) {
  NameNodeAddress node{.tls = tls || conf.get("dfs.http.policy") == "HTTPS_ONLY",
                       .rpc = rpc_address(conf, ending)};
  const std::string key = node.tls ? "dfs.namenode.https-address" : "dfs.namenode.http-address";
  std::string web = conf.get(key + ending);
  if (web.empty()) web = conf.get(key);
  if (web.empty() || host_of(web) == "0.0.0.0")
    web = host_of(node.rpc) + web.substr(std::min(web.size(), host_of(web).size()));
  node.web = with_default_port(web, node.tls ? 9871 : 9870);
  return node;
}

NameNodeAddress named_node(const HadoopConf& conf, const std::vector<std::string>& endings,
                           const std::string& host, bool tls) {
  const std::string as_rpc = with_default_port(host, kRpcPort);
  const auto ending = std::ranges::find_if(endings, [&](const std::string& one) {
    return is_same_address(rpc_address(conf, one), as_rpc);
  });
  if (ending == endings.end()) return {with_default_port(host, tls ? 9871 : 9870), tls, ""};
  NameNodeAddress node = configured_node(conf, *ending, tls);
  // A host without a port is that of the web address too.
  if (as_rpc != host) node.web.replace(0, host_of(node.web).size(), host);
  return node;
}

}  // namespace

Result<std::vector<NameNodeAddress>> find_name_nodes(const StoreAddress& address) {
  const HadoopConf conf(environment_or("HADOOP_CONF_DIR"));
  const std::vector<std::string> services = conf.list("dfs.nameservices");
  std::vector<std::string> endings = {""};
  for (const std::string& service : services)
    std::ranges::copy(key_endings(conf, service), std::back_inserter(endings));

  std::vector<NameNodeAddress> nodes;
  for (const std::string& host : address.hosts) {
    if (std::ranges::count(services, host) == 0) {
      nodes.push_back(named_node(conf, endings, host, address.tls));
      continue;
    }
    if (!conf.fault().empty()) return fail(ErrorCode::kInvalidArgument, conf.fault());
    for (const std::string& ending : key_endings(conf, host)) {
      nodes.push_back(configured_node(conf, ending, address.tls));
      if (nodes.back().rpc.empty())
        return fail(ErrorCode::kInvalidArgument,
                    "the files in HADOOP_CONF_DIR have no dfs.namenode.rpc-address" + ending);
    }
  }
  return nodes;
}

}  // namespace varve
