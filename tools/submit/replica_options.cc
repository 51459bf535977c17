#include "tools/submit/replica_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>

#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/view/journal_run.h"

namespace varve {

void add_replica_options(CLI::App& command, ReplicaAccess& access) {
  command
      .add_option("JOURNAL", access.common.journal,
                  "the journal's address: quorum://HOST:PORT,.../NAME, or that of a store or a "
                  "directory")
      ->required();
  command
      .add_option("--replica", access.replicas,
                  "a replica that the journal does not know; may be given several times")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command
      .add_option("--timeout", access.timeout_s,
                  "give up when a request has no answer for this long; default: 30 s")
      ->type_name("SECONDS")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{86400}).description(""));
}

Result<JournalUrl> journal_of_replicas(const ReplicaAccess& access) {
  const std::string& word = access.common.journal;
  const bool is_place = word.starts_with('/') || word.starts_with('.') ||
                        ::access(word.c_str(), F_OK) == 0 ||
                        (word.find("://") != std::string::npos && !word.starts_with('{'));
  if (!is_place)
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format(
            "no journal is named: {} is no address; use --journal, --profile or VARVE_PROFILE",
            word));
  ASSIGN_OR_RETURN(JournalUrl url, typed_journal(access.common.journal));
  if (replicas_meet_at(url) || !access.replicas.empty()) return url;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} does not know its replicas: name them with --replica HOST:PORT. If "
                          "that is a {}, name the journal with --journal",
                          access.common.journal, access.noun));
}

ClientOptions client_options_of(const ReplicaAccess& access, const JournalUrl& url) {
  const JournalOptions& common = access.common;
  ClientOptions options;
  if (replicas_meet_at(url)) options.journal = common.journal;
  options.replicas = access.replicas;
  options.tls = {common.tls_certificate, common.tls_key, common.tls_authorities};
  options.patience = std::chrono::seconds(access.timeout_s);
  return options;
}

}  // namespace varve
