#include "ha/api/service_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "base/host_port.h"
#include "base/result.h"
#include "base/text/log_output.h"
#include "base/text/printable.h"
#include "config/config_file.h"
#include "config/config_rules.h"
#include "journal/kinds/replica_survey.h"

namespace varve {
namespace {

std::uint64_t microseconds_since_1970() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

// The files are read again later, when the process may have another directory.
std::string whole_path(const std::string& path) {
  std::error_code unknown;
  return path.empty() ? path : std::filesystem::absolute(path, unknown).string();
}

std::vector<std::string> hosts_of_pages(const NodeConfig& config) {
  std::vector<std::string> hosts = config.http_names;
  for (const std::string& address :
       {config.http, config.listen, config.replica_http, config.replica_listen})
    if (const auto parsed = parse_host_port(address)) hosts.push_back(parsed->host);
  return hosts;
}

Options engine_of_config(const NodeConfig& config) {
  Options engine;
  engine.journal = config.journal;
  engine.image_directory = whole_path(config.replica_images);
  if (engine.image_directory.empty() && !config.directory.empty())
    engine.image_directory = std::filesystem::path(whole_path(config.directory)) / kImagesOfService;
  engine.tls = {whole_path(config.tls_certificate), whole_path(config.tls_key),
                whole_path(config.tls_authorities)};
  engine.segment_bytes_max = config.segment_bytes;
  engine.prepared_segments = static_cast<std::uint32_t>(config.prepared_segments);
  engine.disk_reserve_bytes = config.disk_reserve_bytes;
  engine.mark_delay = std::chrono::milliseconds(config.mark_delay_ms);
  engine.direct_io = config.direct_io;
  engine.backup = config.replica_backup;
  engine.arbiter = config.replica_arbiter;
  engine.log = log_to(STDERR_FILENO, LogLevel::kInfo, microseconds_since_1970);
  return engine;
}

ReplicaOptions replica_of_config(const NodeConfig& config, const KindTraits& journal) {
  ReplicaOptions replica;
  replica.name = config.replica_name.empty() ? config.name : config.replica_name;
  replica.listen = config.replica_listen;
  replica.address = config.replica_address;
  replica.writers = config.replica_writers;
  replica.readers = config.replica_readers;
  replica.replicas = config.replica_replicas;
  replica.allow_insecure = config.allow_insecure;
  replica.priority = static_cast<std::uint32_t>(config.replica_priority);
  replica.connections_max = static_cast<std::uint32_t>(config.replica_connections_max);
  replica.forward = !replica.listen.empty() && (journal.elects || !replica.replicas.empty());
  replica.start_patience = config.replica_start_patience_ms == 0
                               ? std::chrono::milliseconds::max()
                               : std::chrono::milliseconds(config.replica_start_patience_ms);
  replica.format_if_empty = config.replica_format_if_empty;
  replica.query_threads = static_cast<std::uint32_t>(config.replica_query_threads);
  replica.queries_max = static_cast<std::uint32_t>(config.replica_queries_max);
  replica.answer_bytes_max = config.replica_answer_bytes_max;
  replica.query_time_max = std::chrono::milliseconds(config.replica_query_time_ms);
  return replica;
}

EmbeddedNodeOptions node_of_config(const NodeConfig& config, const Options& engine) {
  EmbeddedNodeOptions node;
  node.name = config.name;
  node.directory = whole_path(config.directory);
  node.listen = config.listen;
  node.tls = engine.tls;
  node.writers = config.tls_writers;
  node.readers = config.tls_readers;
  node.admins = config.tls_admins;
  node.allow_insecure = config.allow_insecure;
  node.segment_bytes_max = engine.segment_bytes_max;
  node.disk_reserve_bytes = engine.disk_reserve_bytes;
  node.mark_delay = engine.mark_delay;
  node.direct_io = engine.direct_io;
  node.prepared_segments = engine.prepared_segments;
  node.http = config.http;
  node.http_hosts = hosts_of_pages(config);
  node.connections_max = static_cast<std::uint32_t>(config.connections_max);
  node.pending_bytes_max = config.pending_bytes_max;
  node.scrub_bytes_per_second = config.scrub_bytes_per_second;
  node.scrub_interval = std::chrono::hours(config.scrub_interval_h);
  node.tls_handshake_max = std::chrono::milliseconds(config.tls_handshake_ms);
  return node;
}

}  // namespace

Result<KindTraits> traits_of_journal(const std::string& journal) {
  if (journal.starts_with("memory:")) return KindTraits{.own_directory = true};
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(journal));
  KindTraits traits = kind_of(url).traits();
  traits.elects = replicas_meet_at(url);
  return traits;
}

Result<ServiceOptions> ServiceOptions::read(const std::string& file) {
  const auto lacks = [&file](const char* key, const char* expected) {
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("{}: {} (not set): expected {}, found none", printable(file), key, expected));
  };
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, read_config_file(file));
  ASSIGN_OR_RETURN(NodeConfig config, config_of(settings));
  const Setting* address = setting_of(settings, "journal");
  if (address == nullptr) return lacks("journal", "the address of the journal");
  const Result<KindTraits> journal = traits_of_journal(config.journal);
  if (!journal) return fail(journal.error().within(address->where));
  if (!journal->has_nodes && setting_of(settings, "replica.http") == nullptr &&
      setting_of(settings, "http") != nullptr)
    config.replica_http = config.http;
  const bool has_node = journal->has_nodes && config.replica_node;
  if (has_node && config.directory.empty()) return lacks("dir", "the directory of the node");
  TRY(check_service_config(config, settings, has_node));

  ServiceOptions options;
  options.engine = engine_of_config(config);
  if (options.engine.image_directory.empty() && !journal->own_directory)
    return lacks("replica.images", "the directory of the images, here or as dir");
  options.replica = replica_of_config(config, *journal);
  if (has_node) options.node = node_of_config(config, options.engine);
  options.http = config.replica_http;
  options.http_hosts = hosts_of_pages(config);
  options.file = whole_path(file);
  return options;
}

ServiceNames ServiceNames::of(const ServiceOptions& options) {
  const EmbeddedNodeOptions node = options.node.value_or(EmbeddedNodeOptions());
  return {node.writers, node.readers, node.admins, options.replica.writers,
          options.replica.readers};
}

Result<ServiceNames> ServiceNames::read(const std::string& file) {
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, read_config_file(file));
  ASSIGN_OR_RETURN(const NodeConfig config, config_of(settings));
  if (!config.uses_tls())
    return fail(ErrorCode::kInvalidArgument, printable(file) + " names no certificate");
  return ServiceNames{config.tls_writers, config.tls_readers, config.tls_admins,
                      config.replica_writers, config.replica_readers};
}

ServiceNames ServiceNames::changed(const ServiceNames& before, const ServiceNames& after) const {
  ServiceNames names = *this;
  for (const auto list :
       {&ServiceNames::node_writers, &ServiceNames::node_readers, &ServiceNames::node_admins,
        &ServiceNames::writers, &ServiceNames::readers}) {
    const auto has = [list](const ServiceNames& lists, const std::string& name) {
      return std::ranges::count(lists.*list, name) > 0;
    };
    for (const std::string& name : before.*list)
      if (!has(after, name)) std::erase(names.*list, name);
    for (const std::string& name : after.*list)
      if (!has(before, name) && !has(names, name)) (names.*list).push_back(name);
  }
  return names;
}

}  // namespace varve
