#include "store/http/hadoop_conf.h"

#include <expat.h>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "store/back_end.h"

namespace varve {
namespace {

constexpr int kSubstitutionsMax = 20;
constexpr unsigned kRpcPort = 8020;

std::string without_blanks(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return text;
}

class HadoopConf {
 public:
  explicit HadoopConf(const std::string& folder) {
    if (folder.empty()) return;
    for (const char* file : {"/core-site.xml", "/hdfs-site.xml"}) read(folder + file);
  }

  // With ${OTHER} replaced. Empty: it is not set.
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
  static HadoopConf& of(void* self) { return *static_cast<HadoopConf*>(self); }

  std::string raw(const std::string& name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? "" : found->second;
  }

  void read(const std::string& path) {
    std::ifstream file(path);
    if (!file) return;
    std::ostringstream whole;
    whole << file.rdbuf();
    const std::string document = whole.str();
    const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate(nullptr),
                                                                         XML_ParserFree);
    XML_SetUserData(parser.get(), this);
    XML_SetElementHandler(
        parser.get(), [](void* self, const char*, const char**) { of(self).text_.clear(); },
        [](void* self, const char* element) { of(self).end_element(element); });
    XML_SetCharacterDataHandler(parser.get(), [](void* self, const char* text, int size) {
      of(self).text_.append(text, size);
    });
    if (XML_Parse(parser.get(), document.data(), static_cast<int>(document.size()), 1) ==
        XML_STATUS_OK)
      return;
    fault_ = fmt::format("{}, line {}: {}", path, XML_GetCurrentLineNumber(parser.get()),
                         XML_ErrorString(XML_GetErrorCode(parser.get())));
  }

  void end_element(std::string_view element) {
    if (element == "name") name_ = without_blanks(text_);
    if (element == "value") value_ = without_blanks(text_);
    if (element == "property") values_[std::exchange(name_, "")] = std::exchange(value_, "");
  }

  std::map<std::string, std::string> values_;
  std::string fault_;
  std::string text_;  // these three: of the element that is being read
  std::string name_;
  std::string value_;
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
      const auto ending = std::ranges::find_if(
          endings, [&](const std::string& one) { return rpc_address(conf, one) == host; });
      nodes.push_back(ending != endings.end()
                          ? configured_node(conf, *ending, address.tls)
                          : NameNodeAddress{with_default_port(host, address.tls ? 9871 : 9870),
                                            address.tls, ""});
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
