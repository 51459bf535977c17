#include "library/api/service_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "base/path.h"
#include "base/result.h"
#include "base/text/log_output.h"
#include "base/text/printable.h"
#include "fsimage/image_names.h"
#include "journal/kinds/replica_survey.h"
#include "library/config/config_file.h"
#include "library/config/config_rules.h"

namespace varve {
namespace {

std::uint64_t microseconds_since_1970() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

// Makes a path absolute. The files are read again later, when the process may have changed its
// working directory.
std::string whole_path(const std::string& path) {
  return path.empty() ? path : absolute_path(path).value_or(path).string();
}

// Fills in the options whose defaults in a file depend on other keys, or on the kind of journal.
void derive_options(AllOptions& config, const std::vector<Setting>& settings,
                    const KindTraits& journal) {
  Options& engine = config.engine;
  for (std::string* path : {&config.node.directory, &engine.image_directory,
                            &engine.tls.certificate, &engine.tls.key, &engine.tls.authorities})
    *path = whole_path(*path);
  config.node.tls = engine.tls;
  if (engine.image_directory.empty() && !config.node.directory.empty())
    engine.image_directory = (Path(config.node.directory) / kImagesOfService).string();

  const auto is_set = [&](const char* key) { return setting_of(settings, key) != nullptr; };
  if (!journal.has_nodes && !is_set("replica.http") && is_set("http"))
    config.service.http = config.node.http;

  ReplicaOptions& replica = config.replica;
  if (replica.name.empty()) replica.name = config.node.name;
  if (!is_set("replica.forward"))
    replica.forward = !replica.listen.empty() && (journal.elects || !replica.replicas.empty());
  if (!is_set("replica.start_patience_ms"))
    replica.start_patience = std::chrono::milliseconds::max();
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
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, read_settings(file));
  ASSIGN_OR_RETURN(AllOptions config, config_of(settings));
  const Setting* address = setting_of(settings, "journal");
  if (address == nullptr) return lacks("journal", "the address of the journal");
  const Result<KindTraits> journal = traits_of_journal(config.engine.journal);
  if (!journal) return fail(journal.error().within(address->where));
  derive_options(config, settings, *journal);
  const bool has_node = journal->has_nodes && config.runs_node;
  if (has_node && config.node.directory.empty()) return lacks("dir", "the directory of the node");
  TRY(check_service_config(config, settings, has_node));
  if (config.engine.image_directory.empty() && !journal->own_directory)
    return lacks("replica.images", "the directory of the images, here or as dir");

  ServiceOptions options{.engine = config.engine,
                         .replica = config.replica,
                         .http = config.service.http,
                         .http_hosts = config.service.http_hosts,
                         .file = whole_path(file),
                         .api = config.service.api,
                         .hang_time = config.service.hang_time,
                         .origins = config.service.origins};
  options.engine.log = log_to(STDERR_FILENO, LogLevel::kInfo, microseconds_since_1970);
  if (has_node) options.node = config.node;
  return options;
}

ServiceNames ServiceNames::of(const ServiceOptions& options) {
  const EmbeddedNodeOptions node = options.node.value_or(EmbeddedNodeOptions());
  return {node.writers, node.readers, node.admins, options.replica.writers,
          options.replica.readers};
}

Result<ServiceNames> ServiceNames::read(const std::string& file) {
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, read_settings(file));
  ASSIGN_OR_RETURN(const AllOptions config, config_of(settings));
  if (!config.uses_tls())
    return fail(ErrorCode::kInvalidArgument, printable(file) + " names no certificate");
  return ServiceNames{config.node.writers, config.node.readers, config.node.admins,
                      config.replica.writers, config.replica.readers};
}

ServiceNames ServiceNames::changed(const ServiceNames& before, const ServiceNames& after) const {
  ServiceNames names = *this;
  for (const auto list :
       {&ServiceNames::node_writers, &ServiceNames::node_readers, &ServiceNames::node_admins,
        &ServiceNames::writers, &ServiceNames::readers}) {
    using Set = std::set<std::string>;
    const Set old((before.*list).begin(), (before.*list).end());
    const Set now((after.*list).begin(), (after.*list).end());
    std::erase_if(names.*list,
                  [&](auto& name) { return old.contains(name) && !now.contains(name); });
    Set own((names.*list).begin(), (names.*list).end());
    for (const std::string& name : after.*list)
      if (!old.contains(name) && own.insert(name).second) (names.*list).push_back(name);
  }
  return names;
}

}  // namespace varve
