#include "tools/doctor/revocation_checks.h"

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <utility>

#include "base/deadline.h"
#include "base/tls/tls_network.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kTrustTimeout{5};
constexpr char kRevocation[] = "revocation";
constexpr char kCopyAuthorities[] =
    "give it the newest authorities.pem: \"A key is lost or stolen\" in operating/failures.md";

void add_trust(Trust& all, const Trust& one) {
  all.authorities.insert(one.authorities.begin(), one.authorities.end());
  for (const auto& [issuer, serials] : one.revoked)
    all.revoked[issuer].insert(serials.begin(), serials.end());
}

// Empty: it accepts none. A process that has dropped a root authority needs no list of that one.
std::string revoked_but_accepted(const Trust& all, const Trust& one) {
  std::vector<std::string> accepted;
  for (const auto& [issuer, serials] : all.revoked) {
    if (all.authorities.contains(issuer) && !one.authorities.contains(issuer)) continue;
    const auto known = one.revoked.find(issuer);
    for (const std::string& serial : serials)
      if (known == one.revoked.end() || !known->second.contains(serial))
        accepted.push_back(fmt::format("serial number {} of {}", serial, issuer));
  }
  if (accepted.empty()) return {};
  return fmt::format("it still accepts {}, such as {}",
                     count_text(accepted.size(), "revoked certificate"), accepted.front());
}

void judge_server(const std::string& subject, const Trust& trust, const Trust& all,
                  const Trust& own, Diagnosis& diagnosis) {
  if (const std::string accepted = revoked_but_accepted(all, trust); !accepted.empty())
    diagnosis.problem(kRevocation, subject, accepted, kCopyAuthorities);
  else if (!all.revoked.empty())
    diagnosis.fine(kRevocation, subject, "it refuses each revoked certificate");
  for (const std::string& fault : trust.list_faults)
    diagnosis.warning(kRevocation, subject, fault, "get a new list from that CA");
  for (const std::string& authority : trust.authorities)
    if (!own.authorities.contains(authority))
      diagnosis.warning(kRevocation, subject,
                        fmt::format("it accepts the keys of the CA {}, and this program "
                                    "does not",
                                    authority),
                        "if that CA is an old one, give it the newest authorities.pem");
}

}  // namespace

Task<TrustSurvey> survey_trust(Seams seams, std::vector<ServerTrust> servers) {
  TrustSurvey survey;
  auto* tls = dynamic_cast<TlsNetwork*>(&seams.network);
  if (tls == nullptr) co_return survey;
  survey.own = tls->trust();
  survey.servers = std::move(servers);
  for (ServerTrust& server : survey.servers) {
    const std::string doing = "asking " + server.address;
    kj::Promise<Result<Trust>> asking = tls->trust_of(server.address);
    server.trust = co_await within(seams.clock, kTrustTimeout, kj::mv(asking), doing);
  }
  co_return survey;
}

void judge_trust(const TrustSurvey& survey, Diagnosis& diagnosis) {
  Trust all = survey.own;
  for (const ServerTrust& server : survey.servers)
    if (server.trust) add_trust(all, *server.trust);
  for (const ServerTrust& server : survey.servers) {
    if (server.trust)
      judge_server(server.subject, *server.trust, all, survey.own, diagnosis);
    else if (!all.revoked.empty())
      diagnosis.unknown(kRevocation, server.subject, server.trust.error().text());
  }
  if (const std::string accepted = revoked_but_accepted(all, survey.own); !accepted.empty())
    diagnosis.warning(kRevocation, "this program", accepted, kCopyAuthorities);
}

}  // namespace varve
