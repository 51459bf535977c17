#include "store/store_fitness.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/bytes.h"
#include "base/path.h"
#include "base/result.h"
#include "store/mount_flaws.h"
#include "store/store_address.h"

namespace varve {
namespace {

// A MinIO with two pools lets two creates win in about one race of four.
constexpr unsigned kFitnessRaces = 24;
constexpr unsigned kRacesAtOnce = 3;
constexpr unsigned kRacers = 4;
constexpr std::chrono::seconds kRaceInterval{150};

}  // namespace

Task<Result<void>> StoreFitness::open() {
  if (store_.get() != nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams_, address_));
  if (store_.get() == nullptr) store_ = kj::mv(store);
  co_return ok();
}

// A directory that is not made yet will have the mount of the nearest one above it.
Task<Result<void>> StoreFitness::read_mount() {
  Path path = address_.path;
  Result<kj::Own<Directory>> directory = co_await seams_.disk.open_directory(path.string());
  while (!directory && directory.error().code() == ErrorCode::kNotFound &&
         path.has_relative_path() && path != ".") {
    path = path.has_parent_path() ? path.parent_path() : ".";
    directory = co_await seams_.disk.open_directory(path.string());
  }
  if (!directory && directory.error().code() != ErrorCode::kNotFound)
    co_return fail(directory.error());
  std::optional<MountEntry> mount;
  if (directory) mount = co_await (*directory)->mount();
  mount_ = mount.value_or(MountEntry());
  is_checked_ = true;
  co_return ok();
}

// Fails when fewer than two creates were answered. Calls at one time take different connections.
Task<Result<void>> StoreFitness::race() {
  const std::string name = fmt::format("probe/{:016x}", seams_.random.next());
  std::vector<Task<Result<void>>> creates;
  creates.reserve(kRacers);
  for (unsigned racer = 0; racer < kRacers; ++racer)
    creates.emplace_back(store_->create(name, as_bytes(std::to_string(racer))));
  unsigned winners = 0;
  unsigned losers = 0;
  Result<void> failure;
  for (Task<Result<void>>& create : creates) {
    const Result<void> created = co_await std::move(create);
    if (created)
      ++winners;
    else if (created.error().code() == ErrorCode::kExists)
      ++losers;
    else
      failure = created;
  }
  // What stays behind does no harm.
  [[maybe_unused]] const Result<void> removed = co_await store_->remove(name);
  if (winners > 1) had_two_winners_ = true;
  if (winners + losers < 2) co_return failure;
  ++decided_;
  is_checked_ = true;
  co_return ok();
}

bool StoreFitness::is_examined() const {
  return is_directory() ? is_checked_ : decided_ >= kFitnessRaces || had_two_winners_;
}

Task<Result<void>> StoreFitness::examine() {
  if (is_examined()) co_return ok();
  const Turns::Turn turn = co_await examining_.take();
  CO_TRY(co_await open());
  if (is_directory()) co_return co_await read_mount();
  for (unsigned failures = 0; !is_examined();) {
    std::vector<Task<Result<void>>> races;
    races.reserve(kRacesAtOnce);
    while (races.size() < kRacesAtOnce) races.push_back(race());
    for (Task<Result<void>>& one : races) {
      const Result<void> raced = co_await std::move(one);
      if (!raced && ++failures > decided_ + kRacesAtOnce) co_return raced;
    }
  }
  co_return ok();
}

Task<Result<void>> StoreFitness::require() {
  CO_TRY(verdict());
  CO_TRY(co_await examine());
  co_return verdict();
}

Result<void> StoreFitness::verdict() const {
  const std::vector<std::string> found = problems();
  if (found.empty()) return ok();
  return fail(ErrorCode::kRefused, fmt::format("{}", fmt::join(found, "; ")));
}

std::vector<std::string> StoreFitness::problems() const {
  if (store_.get() == nullptr) return {};
  std::vector<std::string> found = store_->problems();
  for (const MountFlaw& flaw : flaws_of(mount_))
    if (flaw.is_unfit) found.push_back(flaw.text + "; " + flaw.remedy);
  if (had_two_winners_)
    found.emplace_back(
        "two conditional writes of one name have both succeeded, so two writers could both commit; "
        "MinIO must have only one pool");
  for (std::string& line : found) line = fmt::format("{} is not safe: {}", store_->address(), line);
  return found;
}

void StoreFitness::watch() {
  if (!std::exchange(watches_, true)) tasks_.add(watch_on());
}

// The examination begins at once, so that a standby has its result before a failover needs it.
Task<void> StoreFitness::watch_on() {
  const Result<void> opened = co_await open();
  watches_ = opened.has_value();
  if (!opened) co_return;
  const std::chrono::nanoseconds lease = store_->traits().lease;
  std::chrono::nanoseconds due = seams_.clock.now() + kRaceInterval;
  for (std::vector<std::string> told;; co_await seams_.clock.after(lease)) {
    // The journal tells of errors.
    [[maybe_unused]] const Result<void> examined = co_await examine();
    if (!is_directory() && seams_.clock.now() >= due && !had_two_winners_) {
      [[maybe_unused]] const Result<void> raced = co_await race();
      due = seams_.clock.now() + kRaceInterval;
    }
    const std::vector<std::string> before = std::exchange(told, problems());
    for (const std::string& problem : told)
      if (std::ranges::count(before, problem) == 0) seams_.log(LogLevel::kWarning, problem);
  }
}

}  // namespace varve
