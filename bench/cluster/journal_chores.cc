#include "bench/cluster/journal_chores.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>

#include "base/real/real_seams.h"
#include "base/result.h"
#include "base/tls/tls_network.h"
#include "journal/admin/member_change.h"
#include "journal/admin/quorum_format.h"

namespace varve {
namespace {

class Unwatched final : public WorkWatcher {
 public:
  void step(const std::string&) override {}
  void reached(TxId, TxId) override {}
};

Task<Result<void>> readmit(MemberChange& change, std::string address) {
  CO_TRY(co_await change.remove(address, false));
  co_return co_await change.add(std::move(address));
}

}  // namespace

std::string address_of(const std::string& journal, const std::vector<std::string>& nodes) {
  return fmt::format("quorum://{}/{}", fmt::join(nodes, ","), journal);
}

Result<void> format_journal(const std::string& journal, const TlsFiles& tls) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(journal));
  RealSeams real(RealSeamsOptions{.worker_threads = 1, .log = {}});
  const Seams plain = real.seams();
  kj::Own<TlsNetwork> secured;
  if (tls.any()) {
    ASSIGN_OR_RETURN(
        secured, TlsNetwork::open(plain.network, plain.clock, tls, kTlsHandshakeMax, plain.log));
  }
  const Seams seams = tls.any() ? plain.over(*secured) : plain;
  auto formatted = real.mailbox().run_until(kj::Promise<Result<Configuration>>(
      format_quorum(seams, std::move(url), {}, std::chrono::seconds(10))));
  if (!formatted) return fail(formatted.error().within("formatting the journal"));
  return ok();
}

Result<void> readmit_node(const std::string& journal, const std::string& address) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(journal));
  RealSeams real(RealSeamsOptions{.worker_threads = 1, .log = {}});
  Unwatched watcher;
  MemberChange change(real.seams(), std::move(url), {}, watcher);
  return real.mailbox().run_until(kj::Promise<Result<void>>(readmit(change, address)));
}

}  // namespace varve
