#include "base/tls/tls_network.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <kj/debug.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "base/dial_limiter.h"
#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/path.h"
#include "base/patience.h"
#include "base/real/descriptors.h"
#include "base/result.h"
#include "base/start_thread.h"
#include "base/text/printable.h"
#include "base/tls/authorities.h"
#include "base/tls/certificates.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_listener.h"
#include "base/tls/tls_stream.h"
#include "base/whole_file.h"

namespace varve {

namespace {

constexpr std::chrono::seconds kLogPause{1};
constexpr std::chrono::seconds kLookPause{2};
constexpr std::chrono::seconds kRetryPause{60};
constexpr std::size_t kHandshakesOnTheLoopMax = 64;
constexpr std::size_t kPemBytesMax = std::size_t{64} << 20;
constexpr std::int64_t kDayS = 86'400;
constexpr std::int64_t kWarningS = 30 * kDayS;

Result<std::string> read_pem(const std::string& path) {
  Result<std::string> text = read_whole_file(path, kPemBytesMax);
  if (text && !text->empty()) return text;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("reading {}: expected PEM, found {}", path,
                          text ? "an empty file" : text.error().text()));
}

Result<TlsNetwork::Texts> read_texts(const TlsFiles& files) {
  TlsNetwork::Texts texts;
  ASSIGN_OR_RETURN(texts.certificate, read_pem(files.certificate));
  ASSIGN_OR_RETURN(texts.key, read_pem(files.key));
  ASSIGN_OR_RETURN(texts.authorities, read_pem(files.authorities));
  return texts;
}

std::int64_t whole_seconds(std::uint64_t wall_us) {
  return static_cast<std::int64_t>(wall_us / 1'000'000);
}

Result<void> refuse_certificate(const TlsFiles& files, const std::string& reason) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("reading {}: {}", files.certificate, reason));
}

std::vector<std::string> warnings_of(const TlsFiles& files, const CertificateFindings& findings,
                                     std::int64_t now_s, bool of_the_end) {
  std::vector<std::string> warnings = findings.doubts;
  if (of_the_end && findings.out_of_date.empty() && findings.end_s - now_s <= kWarningS)
    warnings.push_back(findings.ending + ": replace it before then");
  for (std::string& warning : warnings) warning.insert(0, files.certificate + ": ");
  for (const std::string& fault : findings.list_faults)
    warnings.push_back(fmt::format("{}: {}", files.authorities, fault));
  return warnings;
}

Result<std::shared_ptr<SSL_CTX>> make_context(const TlsFiles& files,
                                              const TlsNetwork::Texts& texts) {
  return make_tls_context(files, texts.certificate, texts.key, texts.authorities);
}

// A peer without certificates answers a handshake by silence, by an end, or by bytes that are no
// TLS; never by an alert.
std::string handshake_cause(const kj::Exception& error) {
  const std::string cause = cause_of(error);
  const bool speaks_tls =
      cause.find("certificate") != cause.npos || cause.find("alert") != cause.npos;
  if (cause.starts_with("no TLS handshake within"))
    return cause + ": the other side is frozen or busy, or large packets are lost (MTU)";
  return speaks_tls ? cause : cause + ": does the other side use certificates?";
}

// The host of "host:port" when it is a name.
kj::Maybe<std::string> name_of(const std::string& address) {
  const std::string host = address.substr(0, address.rfind(':'));
  in6_addr ignored{};
  const bool is_address =
      ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 || host.find_first_of("[:") != host.npos;
  if (is_address || host.empty()) return nullptr;
  return plain_host_name(host);
}

// The name that a certificate should have to be shown at `address`; empty: it is not known.
std::string listening_name(const std::string& address) {
  std::string name = name_of(address).orDefault(std::string());
  return name == "*" ? std::string() : name;
}

}  // namespace

Result<kj::Own<TlsNetwork>> TlsNetwork::open(Network& network, Clock& clock, TlsFiles files,
                                             std::chrono::milliseconds handshake_max,
                                             const LogSink& log, User user) {
  auto tls = kj::heap<TlsNetwork>(network, clock, std::move(files), handshake_max, log);
  ASSIGN_OR_RETURN(Texts texts, read_texts(tls->files_));
  TRY(tls->take(std::move(texts),
                user == User::kCommand ? Occasion::kStartOfCommand : Occasion::kStart));
  tls->is_client_ = user == User::kClient;
  tls->watching_ = tls->watch().eagerlyEvaluate(nullptr);
  return tls;
}

Result<CertificateFindings> TlsNetwork::examine_files(const TlsFiles& files,
                                                      const CertificateUse& use,
                                                      std::uint64_t wall_us) {
  ASSIGN_OR_RETURN(const Texts texts, read_texts(files));
  ASSIGN_OR_RETURN(const auto context, make_context(files, texts));
  ASSIGN_OR_RETURN(const Authorities authorities, Authorities::read(texts.authorities));
  return examine_certificate(*context, authorities, use, whole_seconds(wall_us));
}

Result<std::vector<std::string>> TlsNetwork::check(const TlsFiles& files, const CertificateUse& use,
                                                   std::uint64_t wall_us) {
  ASSIGN_OR_RETURN(const CertificateFindings findings, examine_files(files, use, wall_us));
  if (!findings.problem().empty()) TRY(refuse_certificate(files, findings.problem()));
  return warnings_of(files, findings, whole_seconds(wall_us), true);
}

CertificateUse TlsNetwork::use_of_server(const std::string& listen,
                                         const std::vector<std::string>& addresses) {
  CertificateUse use{.serves = true, .listening_name = listening_name(listen)};
  for (const std::string& address : addresses)
    if (const std::string name = listening_name(address);
        !name.empty() && std::ranges::count(use.names, name) == 0)
      use.names.push_back(name);
  return use;
}

Result<void> TlsNetwork::start_handshake_thread(LoopMailbox& mailbox) {
  return start_thread([&] {
    threads_ = std::make_unique<ThreadPool>(mailbox, ThreadPoolOptions{.name = "varve-tls-"});
  });
}

Result<void> TlsNetwork::reload() {
  if (own_addresses) use_for(use_of_server(listen_, own_addresses()));
  ASSIGN_OR_RETURN(Texts texts, read_texts(files_));
  return take(std::move(texts), Occasion::kAsked);
}

Result<void> TlsNetwork::take(Texts texts, Occasion occasion) {
  ASSIGN_OR_RETURN(auto context, make_context(files_, texts));
  ASSIGN_OR_RETURN(Authorities authorities, Authorities::read(texts.authorities));
  CertificateFindings findings = examine(*context, authorities);
  const bool starts = occasion == Occasion::kStart || occasion == Occasion::kStartOfCommand;
  // A fault that the certificate in use has anyway must not keep new revocation lists out.
  const bool is_in_use = texts.certificate == texts_.certificate;
  const bool was_out_of_date =
      occasion == Occasion::kNoticed && is_in_use && !findings_.out_of_date.empty();
  if (!starts && !was_out_of_date && !findings.out_of_date.empty())
    return refuse_certificate(files_, findings.out_of_date);
  if (!starts && !is_in_use && !findings.revoked.empty())
    return refuse_certificate(files_, findings.revoked);
  if (!starts && findings_.problem().empty() && !findings.fault.empty())
    return refuse_certificate(files_, findings.fault);
  // Nobody has said that the files are complete.
  if (occasion == Occasion::kNoticed && findings_.problem().empty() &&
      findings.doubts.size() > findings_.doubts.size())
    return refuse_certificate(files_, findings.doubts.front());
  follow({std::move(context), std::make_shared<const Authorities>(std::move(authorities))});
  if (on_change) on_change();
  ++changes_;
  texts_ = std::move(texts);
  findings_ = std::move(findings);
  examined_s_ = whole_seconds(clock_.wall_us());
  report(occasion != Occasion::kStartOfCommand);
  return ok();
}

TlsNetwork::Credentials TlsNetwork::credentials() const {
  return {context_, peers_->authorities};
}

void TlsNetwork::follow(Credentials credentials) {
  if (peers_ == nullptr) peers_ = std::make_shared<TlsPeers>();
  context_ = std::move(credentials.context);
  peers_->authorities = std::move(credentials.authorities);
  review_peers();
}

CertificateFindings TlsNetwork::examine(SSL_CTX& context, const Authorities& authorities) const {
  return examine_certificate(context, authorities, use_, whole_seconds(clock_.wall_us()));
}

// Logs only what the new use adds.
void TlsNetwork::use_for(CertificateUse use) {
  if (std::exchange(use_, use) == use) return;
  const CertificateFindings before =
      std::exchange(findings_, examine(*context_, *peers_->authorities));
  if (findings_.fault != before.fault && !findings_.fault.empty())
    log_(LogLevel::kError, fmt::format("{}: {}", files_.certificate, findings_.fault));
  for (const std::string& doubt : findings_.doubts)
    if (std::ranges::count(before.doubts, doubt) == 0)
      log_(LogLevel::kWarning, fmt::format("{}: {}", files_.certificate, doubt));
}

void TlsNetwork::report(bool of_the_end) {
  if (!findings_.out_of_date.empty())
    log_(LogLevel::kError, fmt::format("{}: {}: peers refuse new connections", files_.certificate,
                                       findings_.out_of_date));
  // The servers of a mere client may trust other CAs than the client does.
  if (!findings_.fault.empty())
    log_(use_.serves ? LogLevel::kError : LogLevel::kWarning,
         fmt::format("{}: {}", files_.certificate, findings_.fault));
  if (!findings_.revoked.empty())
    log_(LogLevel::kError,
         fmt::format("{}: {}: peers refuse it", files_.certificate, findings_.revoked));
  for (const std::string& warning : warnings_of(files_, findings_, examined_s_, of_the_end))
    log_(LogLevel::kWarning, warning);
}

void TlsNetwork::review_peers() {
  std::map<std::string, std::size_t> ended;  // by the reason
  for (const auto& [connection, review] : peers_->reviews)
    if (const std::string reason = review(); !reason.empty()) ++ended[reason];
  for (const auto& [reason, count] : ended)
    log_(LogLevel::kWarning, fmt::format("{}; open connections that end: {}", reason, count));
}

kj::Promise<void> TlsNetwork::watch() {
  return clock_.after(kLookPause).then([this] {
    if (own_addresses) use_for(use_of_server(listen_, own_addresses()));
    if (!is_pipe_or_device(files_.authorities) && !look_at_all_files()) look_at_authorities();
    look_at_dates();
    return watch();
  });
}

void TlsNetwork::keep_old(const std::string& reason) {
  if (std::exchange(untaken_reason_, reason) != reason)
    log_(LogLevel::kWarning, "the old certificates stay in use: " + reason);
}

// True when the contents of all three files are in use.
bool TlsNetwork::look_at_all_files() {
  if (is_pipe_or_device(files_.certificate) || is_pipe_or_device(files_.key)) return false;
  const Result<Texts> texts = read_texts(files_);
  if (!texts) {
    keep_old(texts.error().text());
    return false;
  }
  if (*texts != texts_) {
    // The same files are tried again, because a certificate's time may have begun.
    if (*texts == untaken_ && clock_.now() < tried_at_ + kRetryPause) return false;
    untaken_ = *texts;
    tried_at_ = clock_.now();
    if (const Result<void> taken = take(*texts, Occasion::kNoticed); !taken) {
      keep_old(taken.error().text());
      return false;
    }
    log_(LogLevel::kInfo, "the changed certificates are in use: " + findings_.ending);
  }
  untaken_ = {};
  untaken_reason_.clear();
  untaken_authorities_.clear();
  return true;
}

// A revocation must not wait until somebody repairs the certificate or the key.
void TlsNetwork::look_at_authorities() {
  const Result<std::string> text = read_pem(files_.authorities);
  if (!text || *text == texts_.authorities || *text == untaken_authorities_) return;
  const Result<void> taken = take({texts_.certificate, texts_.key, *text}, Occasion::kNoticed);
  untaken_authorities_ = taken ? "" : *text;
  if (taken)
    log_(LogLevel::kInfo, "the changed CA certificates are in use");
  else
    keep_old(taken.error().text());
}

// Examining takes time, so it is done daily, and whenever the dates may give another answer.
void TlsNetwork::look_at_dates() {
  const std::int64_t now_s = whole_seconds(clock_.wall_us());
  const auto has_passed = [&](std::int64_t at_s) { return examined_s_ < at_s && at_s <= now_s; };
  const bool due = now_s < examined_s_ || has_passed(examined_s_ + kDayS) ||
                   has_passed(findings_.end_s - kWarningS) || has_passed(findings_.end_s);
  if (!due && findings_.out_of_date.empty()) return;
  findings_ = examine(*context_, *peers_->authorities);
  if (!due) return;
  examined_s_ = now_s;
  report(true);
}

kj::Promise<void> TlsNetwork::too_late() const {
  const std::string text = fmt::format("no TLS handshake within {} ms", handshake_max_.count());
  kj::Promise<void> late = run_out(clock_, handshake_max_);
  return late.then([text]() -> kj::Promise<void> { return disconnected(text); });
}

kj::Promise<kj::Own<kj::AsyncIoStream>> TlsNetwork::connect(std::string address) {
  return dial(address, false);
}

DialLimiter* TlsNetwork::dial_limiter() {
  static auto* const of_process = new DialLimiter();  // clients may outlive main()
  return is_client_ ? of_process : nullptr;
}

Trust TlsNetwork::trust() const {
  return peers_->authorities->trust(whole_seconds(clock_.wall_us()));
}

kj::Promise<Result<Trust>> TlsNetwork::trust_of(const std::string& address) {
  using Told = Result<Trust>;
  const auto decode = [this](const kj::String& answer) -> Told {
    const std::string pem(answer.begin(), answer.size());
    if (!pem.ends_with(kEndOfTrust)) return fail(ErrorCode::kClosed, "the answer is truncated");
    ASSIGN_OR_RETURN(const Authorities authorities, Authorities::read(pem));
    return authorities.trust(whole_seconds(clock_.wall_us()));
  };
  return dial(address, true)
      .then([decode](kj::Own<kj::AsyncIoStream> stream) -> kj::Promise<Told> {
        kj::Promise<kj::String> reading = stream->readAllText(2 * kPemBytesMax);
        return reading.attach(kj::mv(stream)).then([decode](kj::String&& answer) {
          return decode(answer);
        });
      })
      .catch_(
          [](kj::Exception&& cause) -> Told { return fail(ErrorCode::kClosed, cause_of(cause)); });
}

kj::Promise<kj::Own<kj::AsyncIoStream>> TlsNetwork::dial(const std::string& address,
                                                         bool asks_for_trust) {
  using Connected = kj::Promise<kj::Own<kj::AsyncIoStream>>;
  KJ_IF_MAYBE (name, name_of(address)) {
    auto handshake = [this, host = *name, asks_for_trust](kj::Own<kj::AsyncIoStream> stream) {
      auto late = too_late().then([]() -> kj::Own<kj::AsyncIoStream> { KJ_UNREACHABLE; });
      return connect_tls(*context_, kj::mv(stream), host, kTlsRecordsPerKey,
                         {.threads = threads_.get(),
                          .is_client = is_client_,
                          .peers = peers_,
                          .asks_for_trust = asks_for_trust})
          .exclusiveJoin(kj::mv(late))
          .catch_([](kj::Exception&& cause) -> Connected {
            return disconnected(handshake_cause(cause));
          });
    };
    return network_.connect(address)
        .then(kj::mv(handshake))
        .catch_([address](kj::Exception&& cause) -> Connected {
          return disconnected(fmt::format("connecting to {} by TLS: {}", address, cause_of(cause)));
        });
  }
  return disconnected(fmt::format(
      "connecting to {} by TLS: expected a host name, which its certificate can be checked for",
      address));
}

// A handshake that began just before its timeout would be wasted. Under overload that would be true
// of each one, so a client that has waited for half of the time is dropped.
kj::Promise<Accepted> TlsNetwork::greet(kj::Own<kj::AsyncIoStream> stream) {
  auto late = too_late().then([]() -> Accepted { KJ_UNREACHABLE; });
  return accept_tls(*context_, kj::mv(stream),
                    {.threads = threads_.get(),
                     .turn_of_client = [this] { return clients_.take(handshake_max_ / 2); },
                     .peer_may_leave = true,
                     .peers = peers_,
                     .all_are_clients = all_are_clients_})
      .exclusiveJoin(kj::mv(late))
      .catch_([](kj::Exception&& cause) -> kj::Promise<Accepted> {
        return disconnected(handshake_cause(cause));
      });
}

void TlsNetwork::examine_for(const std::string& address) {
  if (!listen_.empty()) return;
  listen_ = address;
  use_for(use_of_server(listen_, {}));
}

kj::Own<Listener> TlsNetwork::serve_port(kj::Own<Listener> plain, LoopMailbox& mailbox,
                                         IoThreads::Handshakes manner, unsigned shares) {
  all_are_clients_ = manner.all_are_clients;
  if (manner.failed != nullptr) refused_ = manner.failed;
  threads_ = std::make_unique<ThreadPool>(
      mailbox, ThreadPoolOptions{.name = "varve-tls-", .starts_empty = true});
  return kj::heap<TlsListener>(kj::mv(plain), *this, handshakes_that_fit(), shares);
}

kj::Promise<kj::Own<Listener>> TlsNetwork::listen(std::string address) {
  examine_for(address);
  return network_.listen(std::move(address))
      .then([this](kj::Own<Listener> listener) -> kj::Own<Listener> {
        return kj::heap<TlsListener>(
            kj::mv(listener), *this,
            threads_ == nullptr ? kHandshakesOnTheLoopMax : handshakes_that_fit());
      });
}

// Strangers must not fill the log.
void TlsNetwork::refuse(const kj::Exception& reason, const std::string& address) {
  ++*refused_;
  const std::chrono::nanoseconds now = clock_.now();
  if (logged_at_ != std::chrono::nanoseconds::min() && now < logged_at_ + kLogPause) {
    ++unlogged_;
    return;
  }
  log_(LogLevel::kWarning,
       fmt::format(
           "a connection was refused in the TLS handshake: {}{}{}",
           printable(cause_of(reason), 1000),
           unlogged_ == 0 ? "" : fmt::format(" ({} more since the last such line)", unlogged_),
           address.empty() ? "" : "; it came from " + address));
  logged_at_ = now;
  unlogged_ = 0;
}

}  // namespace varve
