// What each Client shares: its options, and the calls that wait for a completion.
#include "varve/client.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/path.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "journal/kinds/replica_survey.h"
#include "library/client/connected_client.h"
#include "library/config/option_checks.h"
#include "library/config/option_table.h"
#include "library/config/profile.h"
#include "library/wire/state_wire.h"

namespace varve {

Result<Committed> Client::send_and_wait(const Sending& sending) {
  TRY(check_may_wait());
  return wait_for_completion<Committed>([&](Engine::Completion done) { send(sending, done); });
}

Result<Answer> Client::query(Bytes question, Freshness wanted) {
  TRY(check_may_wait());
  return wait_for_completion<Answer>(
      [&](QueryCompletion done) { query(question, wanted, std::move(done)); });
}

Result<Answer> Client::call_leader(Bytes message) {
  TRY(check_may_wait());
  return wait_for_completion<Answer>(
      [&](QueryCompletion done) { call_leader(message, std::move(done)); });
}

void Client::read_state(Bytes /*question*/, Freshness /*wanted*/, QueryCompletion done) {
  done(fail(ErrorCode::kRefused, "only a client of Client::open() reads records"));
}

Result<Answer> Client::read_state_and_wait(const std::string& question, Freshness wanted) {
  TRY(check_may_wait());
  return wait_for_completion<Answer>(
      [&](QueryCompletion done) { read_state(as_bytes(question), wanted, std::move(done)); });
}

Result<MapList> Client::list_maps() {
  return read_state_and_wait(state_wire::encode({}), Latest()).and_then(state_wire::decode_maps);
}

Result<FoundRecord> Client::get_record(const std::string& map, const std::string& key,
                                       RecordForm form, Freshness wanted) {
  const std::string question = state_wire::encode(
      {.kind = state_wire::Question::Kind::kRecord, .form = form, .maps = {map}, .key = key});
  ASSIGN_OR_RETURN(RecordPage page,
                   read_state_and_wait(question, wanted).and_then(state_wire::decode_page));
  if (page.records.empty()) return FoundRecord{page.txid, std::nullopt};
  return FoundRecord{page.txid, std::move(page.records.front().record)};
}

Result<RecordPage> Client::list_records(const PageRequest& request) {
  const std::string question = state_wire::encode({.kind = state_wire::Question::Kind::kPage,
                                                   .form = request.form,
                                                   .maps = {request.map},
                                                   .key = request.after,
                                                   .token = request.next,
                                                   .limit = request.limit});
  return read_state_and_wait(question, request.wanted).and_then(state_wire::decode_page);
}

Result<std::unique_ptr<Client>> Client::open(ClientOptions options) {
  TRY(check_ranges({.client = options}));
  TRY(check_tls("tls", options.tls));
  TRY(check_addresses("ClientOptions::replicas", options.replicas));
  if (!options.log) options.log = [](LogLevel, std::string_view) {};
  if (options.journal.empty() && !options.replicas.empty())
    return open_connected_client(std::move(options), std::nullopt);
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(options.journal));
  if (!replicas_meet_at(url)) {
    if (!options.replicas.empty()) return open_connected_client(std::move(options), std::nullopt);
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("ClientOptions::journal is {}: only journal nodes, stores and "
                            "shared:///DIR?elect=yes know who leads; name the replicas",
                            options.journal));
  }
  return open_connected_client(std::move(options), std::move(url));
}

Result<ClientOptions> ClientOptions::read(const std::string& profile) {
  // The path is made absolute because the certificates are reloaded later, when the process may
  // have changed its working directory.
  const Result<Path> path = absolute_path(profile);
  if (!path) return fail(path.error().within("finding the profile " + escaped(profile)));
  ASSIGN_OR_RETURN(Profile found, read_profile(path->string()));
  ClientOptions options;
  options.journal = std::move(found.journal);
  options.tls = std::move(found.tls);
  return options;
}

Result<std::unique_ptr<Client>> Client::from_profile(const std::string& profile) {
  ASSIGN_OR_RETURN(ClientOptions options, ClientOptions::read(profile));
  auto client = open(std::move(options));
  if (!client) return fail(client.error().within("the profile " + escaped(profile)));
  return client;
}

}  // namespace varve
