#include "journal/quorum/election/ballot_box.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "base/uuid.h"
#include "store/store_probe.h"

namespace varve {
namespace {

constexpr const char* kBallotFolder = "ballots";
constexpr std::string_view kVerdictPart = "verdict";
constexpr std::string_view kCheckPart = "check";
constexpr std::size_t kUuidDigits = 32;

std::string ballot_object(Uuid namespace_id, Uuid id, std::string_view part) {
  return fmt::format("{}/{}.{}.{}", kBallotFolder, to_hex(namespace_id), to_hex(id), part);
}
std::string token_name(const Ballot& ballot, Uuid disk) {
  return ballot_object(ballot.namespace_id, ballot.id, to_hex(disk));
}
std::string verdict_name(const Ballot& ballot) {
  return ballot_object(ballot.namespace_id, ballot.id, kVerdictPart);
}

Task<Result<bool>> is_in_box(AsyncStore& store, std::string name) {
  const Result<StoreBytes> found = co_await store.get(std::move(name), StoreRead::kFresh);
  if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
  co_return found.has_value();
}

// Returns the winner's disk. nullopt: there is no verdict. Nil: the verdict names neither voter, so
// neither can win.
Task<Result<std::optional<Uuid>>> read_verdict(AsyncStore& store, Ballot ballot) {
  const Result<StoreBytes> found = co_await store.get(verdict_name(ballot), StoreRead::kFresh);
  if (!found && found.error().code() == ErrorCode::kNotFound) co_return std::optional<Uuid>();
  if (!found) co_return fail(found.error());
  const Uuid disk = uuid_from_hex(as_text(*found)).value_or(Uuid());
  co_return std::optional(std::ranges::count(ballot.voters, disk, &Member::disk) > 0 ? disk
                                                                                     : Uuid());
}

BallotFinding won_by(Uuid disk) {
  return {disk.is_nil() ? wire::ArbiterState::kMissing : wire::ArbiterState::kDecided, disk};
}

}  // namespace

Task<Result<void>> check_ballot_box(AsyncStore& store, Uuid namespace_id, Random& random) {
  CO_TRY(co_await probe_store(store, random));
  // The test object is named like a ballot of epoch 0. If this process dies, the next writer then
  // removes the object together with the obsolete ballots.
  const std::string name = ballot_object(namespace_id, Uuid{random.next(), 0}, kCheckPart);
  CO_TRY(co_await store.create(name, as_bytes("check")));
  CO_TRY(co_await store.remove(name));
  CO_ASSIGN_OR_RETURN(const bool is_there, co_await is_in_box(store, name));
  if (!is_there) co_return ok();
  co_return fail(ErrorCode::kRefused,
                 fmt::format("{} shows an object that it has removed, so both copies could win "
                             "there; use another store",
                             store.address()));
}

Task<Result<void>> create_ballot(AsyncStore& store, Ballot ballot) {
  CHECK(!ballot.id.is_nil());
  for (const Member& voter : ballot.voters)
    CO_TRY(co_await store.create(token_name(ballot, voter.disk), as_bytes(voter.address)));
  co_return ok();
}

// Reads the tokens before the verdict. A winner creates the verdict first, and then removes the
// loser's token. In the opposite order this function could find no verdict and then only one token,
// and would report a ballot that has just been decided as missing.
Task<Result<BallotFinding>> read_ballot(AsyncStore& store, Ballot ballot) {
  std::vector<Uuid> tokens;
  if (!ballot.id.is_nil()) {
    for (const Member& voter : ballot.voters) {
      CO_ASSIGN_OR_RETURN(const bool is_there,
                          co_await is_in_box(store, token_name(ballot, voter.disk)));
      if (is_there) tokens.push_back(voter.disk);
    }
  }
  CO_ASSIGN_OR_RETURN(const std::optional<Uuid> winner, co_await read_verdict(store, ballot));
  if (ballot.id.is_nil()) co_return BallotFinding();
  if (winner) co_return won_by(std::ranges::count(tokens, *winner) > 0 ? *winner : Uuid());
  if (tokens.size() < ballot.voters.size()) co_return won_by(Uuid());
  co_return BallotFinding{wire::ArbiterState::kOpen, Uuid()};
}

Task<Result<BallotFinding>> decide_ballot(AsyncStore& store, Ballot ballot, Uuid disk) {
  CHECK(std::ranges::count(ballot.voters, disk, &Member::disk) == 1, to_hex(disk));
  const Uuid other = ballot.voters[ballot.voters[0].disk == disk ? 1 : 0].disk;
  // Read this voter's token first, for two reasons. First, an answer proves that this process hears
  // the arbiter. A process that can only send would decide the ballot and never learn that it has
  // won. Second, a missing token means that this voter cannot win. If this voter continued after
  // somebody had deleted the verdict, it would remove the winner's token.
  CO_ASSIGN_OR_RETURN(const bool had_token, co_await is_in_box(store, token_name(ballot, disk)));
  if (!had_token) {
    CO_ASSIGN_OR_RETURN(const std::optional<Uuid> winner, co_await read_verdict(store, ballot));
    co_return won_by(winner == other ? other : Uuid());
  }
  const std::string verdict = to_hex(disk);
  const Result<void> created = co_await store.create(verdict_name(ballot), as_bytes(verdict));
  if (!created) {
    if (created.error().code() != ErrorCode::kExists) co_return fail(created.error());
    CO_ASSIGN_OR_RETURN(const std::optional<Uuid> winner, co_await read_verdict(store, ballot));
    if (!winner)
      co_return fail(ErrorCode::kIo,
                     store.address() + ": the arbiter's decision was stored, and then disappeared");
    if (*winner != disk) co_return won_by(*winner);
  }
  // If the verdict was deleted, both voters can get here. Each removes the other's token before it
  // reads its own, so at least one of them finds its token gone.
  CO_TRY(co_await store.remove(token_name(ballot, other)));
  CO_ASSIGN_OR_RETURN(const bool has_token, co_await is_in_box(store, token_name(ballot, disk)));
  co_return won_by(has_token ? disk : Uuid());
}

// A ballot's tokens are removed before its verdict, because their names come first in the sorted
// listing. So a half-removed ballot never looks open.
Task<Result<void>> remove_ballots(AsyncStore& store, Uuid namespace_id,
                                  std::function<bool(Uuid)> is_spent) {
  const std::string prefix = to_hex(namespace_id) + ".";
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await store.list(kBallotFolder, prefix));
  for (const std::string& name : names) {
    if (!name.starts_with(prefix)) break;
    const std::optional<Uuid> id = uuid_from_hex(name.substr(prefix.size(), kUuidDigits));
    if (!id || !is_spent(*id)) continue;
    CO_TRY(co_await store.remove(fmt::format("{}/{}", kBallotFolder, name)));
  }
  co_return ok();
}

}  // namespace varve
