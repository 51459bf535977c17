#include "store/http/hdfs_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "store/http/xml_texts.h"

namespace varve {
namespace {

// A NameNode tells the age of a heartbeat in whole seconds.
constexpr std::chrono::seconds kHeartbeatAgeMin{2};

std::optional<std::int64_t> count_at(const HdfsJson& json, const char* pointer) {
  const HdfsJson& member = member_at(json, pointer);
  if (!member.is_number_unsigned()) return std::nullopt;
  return member.get<std::uint32_t>();
}

HdfsJson read_json_page(NameNodeClient& node, const char* page) {
  const HdfsResult<HttpAnswer> answer = node.read_page(page);
  return answer ? parse_answer(answer->body) : HdfsJson();
}

HdfsResult<std::int64_t> count_copies(NameNodeClient& node) {
  const HdfsResult<HttpAnswer> answer = node.ask("GET", "/", {{"op", "GETSERVERDEFAULTS"}});
  TRY_HDFS(answer);
  const auto copies = count_at(parse_answer(answer->body), "/FsServerDefaults/replication");
  if (!copies) return fail(ErrorCode::kIo, "the answer is not one of WebHDFS");
  return *copies;
}

// Those that get new blocks.
std::optional<std::int64_t> count_data_nodes(NameNodeClient& node) {
  const HdfsJson state =
      read_json_page(node, "/jmx?qry=Hadoop:service=NameNode,name=FSNamesystemState");
  std::optional<std::int64_t> count = count_at(state, "/beans/0/NumLiveDataNodes");
  if (!count) return std::nullopt;
  for (const char* leaving :
       {"/beans/0/NumDecomLiveDataNodes", "/beans/0/NumDecommissioningDataNodes",
        "/beans/0/NumInMaintenanceLiveDataNodes", "/beans/0/NumEnteringMaintenanceDataNodes"})
    *count -= count_at(state, leaving).value_or(0);
  return count;
}

// Empty: the NameNode does not tell it.
std::string name_node_setting(NameNodeClient& node, const std::string& key) {
  const HdfsResult<HttpAnswer> answer = node.read_page("/conf?name=" + key);
  if (!answer) return "";
  XmlTexts property(answer->body);
  if (property.first("name") != key) return "";
  std::string value;
  for (const char c : property.first("value"))
    if (c > ' ') value += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return value;
}

}  // namespace

HdfsResult<std::vector<std::string>> find_stall_risks(NameNodeClient& node) {
  std::vector<std::string> risks;
  const HdfsResult<std::int64_t> copies = count_copies(node);
  TRY_HDFS(copies);
  const std::optional<std::int64_t> nodes = count_data_nodes(node);
  if (!nodes) {
    risks.push_back(fmt::format(
        "the NameNode's page /jmx does not tell the number of DataNodes; make sure that there are "
        "more than dfs.replication, which is {}",
        *copies));
  } else if (*nodes <= *copies) {
    risks.push_back(fmt::format(
        "HDFS has no more DataNodes ({}) than copies of a file ({}), so each commit waits a minute "
        "for a silent one, until that counts as dead; add a DataNode",
        *nodes, *copies));
  }
  for (const char* access : {"write", "read"}) {
    const std::string key = fmt::format("dfs.namenode.avoid.{}.stale.datanode", access);
    const std::string value = name_node_setting(node, key);
    if (value.empty()) {
      risks.push_back(fmt::format(
          "the NameNode's page /conf does not tell {}; make sure that it is true", key));
    } else if (value != "true") {
      risks.push_back(fmt::format(
          "{} is off, so {}s go to a silent DataNode until it counts as dead; set it to true on "
          "the NameNodes",
          key, access));
    }
  }
  return risks;
}

bool is_held_up_like_any(NameNodeClient& node, const DataNodes::Upload& upload) {
  const std::optional<std::int64_t> nodes = count_data_nodes(node);
  if (!nodes || *nodes > count_copies(node).value_or(0)) return false;
  const HdfsJson info =
      read_json_page(node, "/jmx?get=Hadoop:service=NameNode,name=NameNodeInfo::LiveNodes");
  const std::string table = text_at(info, "/beans/0/LiveNodes");
  const HdfsJson live = parse_answer(as_bytes(table));
  if (!live.is_object()) return false;
  const std::int64_t silence_min = std::max(upload.waited, kHeartbeatAgeMin).count();
  for (const auto& entry : live.items()) {
    const std::string host = entry.key().substr(0, entry.key().rfind(':'));
    const auto has_the_upload = [&](const char* web_address) {
      const std::string address = text_at(entry.value(), web_address);
      return upload.node == host + address.substr(std::min(address.rfind(':'), address.size()));
    };
    if (count_at(entry.value(), "/lastContact").value_or(0) >= silence_min &&
        !has_the_upload("/infoAddr") && !has_the_upload("/infoSecureAddr"))
      return true;
  }
  return false;
}

}  // namespace varve
