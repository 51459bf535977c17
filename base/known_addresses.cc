#include "base/known_addresses.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kLookUpAgainAfter = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kAddressesTrustedFor = std::chrono::seconds(30);
constexpr std::chrono::nanoseconds kLookUpHeadStart = std::chrono::milliseconds(100);
constexpr std::chrono::nanoseconds kSlowLookUp = std::chrono::seconds(1);

thread_local KnownAddresses* addresses_of_this_loop = nullptr;

}  // namespace

KnownAddresses::KnownAddresses(Clock& clock, LookUp look_up, const LogSink& log)
    : clock_(clock), look_up_(std::move(look_up)), log_(log) {}

KnownAddresses::~KnownAddresses() noexcept {
  if (addresses_of_this_loop == this) addresses_of_this_loop = nullptr;
}

KnownAddresses* KnownAddresses::of(Network& network) {
  auto* with_own = dynamic_cast<NetworkWithAddresses*>(&network);
  return with_own != nullptr ? with_own->known_addresses() : addresses_of_this_loop;
}

void KnownAddresses::serve_this_loop() {
  CHECK(addresses_of_this_loop == nullptr);
  addresses_of_this_loop = this;
}

Task<Result<KnownAddresses::Addresses>> KnownAddresses::find(std::string name) {
  Name& known = names_[name];
  const std::chrono::nanoseconds now = clock_.now();
  const bool due = !known.asked_at || now - *known.asked_at >= kLookUpAgainAfter;
  if (!known.asking && (due || known.addresses.empty())) tasks_.add(ask(name));
  const bool trusted = known.confirmed_at && now - *known.confirmed_at < kAddressesTrustedFor;
  const std::chrono::nanoseconds head_start = known.asked_at.value_or(now) + kLookUpHeadStart - now;
  if (known.asking && known.addresses.empty()) {
    co_await known.answered.wait();
  } else if (known.asking && !trusted && !known.troubled && head_start.count() > 0) {
    co_await known.answered.wait().exclusiveJoin(clock_.after(head_start));
  }
  if (known.addresses.empty())
    co_return fail(ErrorCode::kIo, fmt::format("looking up the name {}: {}", name, known.problem));
  co_return Addresses(known.addresses);
}

void KnownAddresses::prepare(const std::string& name) {
  const Name& known = names_[name];
  if (known.addresses.empty() && !known.asking) tasks_.add(ask(name));
}

Task<void> KnownAddresses::confirm(std::string name) {
  const auto found = names_.find(name);
  if (found == names_.end() || found->second.addresses.empty()) co_return;
  Name& known = found->second;
  if (!known.asking) tasks_.add(ask(name));
  if (known.asking) co_await known.answered.wait();
}

Task<void> KnownAddresses::ask(std::string name) {
  Name& known = names_[name];
  const std::chrono::nanoseconds began = clock_.now();
  known.asking = true;
  known.asked_at = began;
  kj::Promise<Result<Addresses>> looking = look_up_(name);
  Result<Addresses> answer = co_await kj::mv(looking);
  const std::chrono::nanoseconds took = clock_.now() - began;
  const bool was_troubled = std::exchange(known.troubled, !answer || took >= kSlowLookUp);
  known.asking = false;
  known.answered.raise();
  if (!answer) {
    known.problem = answer.error().text();
    if (!was_troubled && !known.addresses.empty())
      log_(LogLevel::kWarning, fmt::format("looking up the name {}: {}; {} stays in use", name,
                                           known.problem, fmt::join(known.addresses, ", ")));
    co_return;
  }
  if (known.troubled && !was_troubled)
    log_(LogLevel::kWarning,
         fmt::format("looking up the name {} took {} ms: check the name servers", name,
                     std::chrono::duration_cast<std::chrono::milliseconds>(took).count()));
  // Name servers rotate the addresses of a name. That is no change.
  if (!std::ranges::is_permutation(known.addresses, *answer)) changed_.raise();
  known.addresses = std::move(*answer);
  known.confirmed_at = clock_.now();
}

bool KnownAddresses::is_waiting_for(const std::string& name) const {
  const auto found = names_.find(name);
  return found != names_.end() && found->second.asking && found->second.addresses.empty();
}

void KnownAddresses::recall(const std::string& name, Addresses addresses) {
  Name& known = names_[name];
  if (known.addresses.empty()) known.addresses = std::move(addresses);
}

std::map<std::string, KnownAddresses::Addresses> KnownAddresses::all() const {
  std::map<std::string, Addresses> all;
  for (const auto& [name, known] : names_)
    if (!known.addresses.empty()) all.emplace(name, known.addresses);
  return all;
}

}  // namespace varve
