#include "store/store_contract.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/result.h"
#include "store/store_probe.h"

namespace varve {
namespace {

tl::unexpected<Error> breach(std::string text) {
  return fail(ErrorCode::kRefused, std::move(text));
}

// One client writes, and another one reads.
class StoreContract {
 public:
  StoreContract(std::vector<AsyncStore*> clients, Random& random, StoreCheckOptions options)
      : clients_(std::move(clients)),
        writer_(*clients_.front()),
        reader_(*clients_.back()),
        random_(random),
        options_(std::move(options)),
        prefix_(fmt::format("{:016x}-", random.next())) {}

  Task<Result<void>> refuses_a_second_create() {
    CO_TRY(co_await probe_store(writer_, random_));
    const std::string name = new_name();
    CO_TRY(co_await writer_.create(name, as_bytes("same")));
    co_return co_await expect_taken(name, as_bytes("same"));
  }

  Task<Result<void>> tells_what_is_missing() {
    const std::string name = new_name();
    for (const StoreRead read : kReads) CO_TRY(co_await expect_missing(name, read));
    CO_ASSIGN_OR_RETURN(const StoreNames names, co_await reader_.list("prob", ""));
    if (!names.empty()) co_return breach("a folder that was never used has objects");
    co_return co_await writer_.remove(name);
  }

  Task<Result<void>> keeps_bytes() {
    const std::array<std::size_t, 4> sizes = {0, 1, 1000, writer_.traits().object_bytes_max};
    for (const std::size_t size : sizes) {
      std::vector<std::uint64_t> words(size / 8 + 1);
      std::uint64_t next = random_.next();
      for (std::uint64_t& word : words) word = next += 0x9e3779b97f4a7c15;
      const Bytes bytes = std::as_bytes(std::span(words)).first(size);
      const std::string name = new_name();
      CO_TRY(co_await writer_.create(name, bytes));
      CO_TRY(co_await expect_taken(name, bytes));
      CO_TRY(co_await expect_bytes(name, bytes));
    }
    co_return ok();
  }

  Task<Result<void>> overwrites() {
    const std::string name = new_name();
    CO_TRY(co_await writer_.overwrite(name, as_bytes("the longer one")));
    CO_TRY(co_await expect_bytes(name, as_bytes("the longer one")));
    CO_TRY(co_await writer_.overwrite(name, as_bytes("short")));
    co_return co_await expect_bytes(name, as_bytes("short"));
  }

  Task<Result<void>> frees_a_removed_name() {
    const std::string name = new_name();
    CO_TRY(co_await writer_.create(name, as_bytes("old")));
    CO_TRY(co_await expect_bytes(name, as_bytes("old")));
    CO_TRY(co_await writer_.remove(name));
    CO_TRY(co_await expect_missing(name, StoreRead::kFresh));
    CO_TRY(co_await writer_.create(name, as_bytes("new")));
    co_return co_await expect_bytes(name, as_bytes("new"));
  }

  Task<Result<void>> lists() {
    const std::string before = new_name().substr(kFolder.size());
    StoreNames expected(std::max(options_.listed_objects, 2U));
    for (std::string& name : expected) name = new_name().substr(kFolder.size());
    // From the last to the first, so that the order of creation is the wrong one.
    for (auto name = expected.rbegin(); name != expected.rend(); ++name)
      CO_TRY(co_await writer_.create(std::string(kFolder) + *name, Bytes()));
    CO_TRY(co_await expect_listed(before, expected));
    co_return co_await expect_listed(expected.front(),
                                     StoreNames(expected.begin() + 1, expected.end()));
  }

  Task<Result<void>> has_one_winner() {
    for (unsigned round = 0; round < options_.races; ++round) CO_TRY(co_await race(new_name()));
    co_return ok();
  }

  Task<Result<void>> announces_no_loss() {
    const std::vector<std::string> problems = writer_.problems();
    if (problems.empty()) co_return ok();
    co_return breach(fmt::format("{}", fmt::join(problems, "; ")));
  }

  Task<Result<void>> removes_all() {
    for (const std::string& name : used_) CO_TRY(co_await writer_.remove(name));
    co_return co_await expect_listed("", StoreNames());
  }

 private:
  static constexpr std::string_view kFolder = "probe/";
  static constexpr std::array kReads = {StoreRead::kAny, StoreRead::kDurable, StoreRead::kFresh};

  // Above all names before it, and with each kind of character that a name may have.
  std::string new_name() {
    return used_.emplace_back(fmt::format("{}{}{:08}_A.%2F", kFolder, prefix_, used_.size()));
  }

  Task<Result<void>> expect_taken(std::string name, Bytes bytes) {
    const Result<void> again = co_await reader_.create(name, bytes);
    if (again) co_return breach("two clients have both created " + name);
    co_return again.error().code() == ErrorCode::kExists ? ok() : again;
  }

  Task<Result<void>> expect_missing(std::string name, StoreRead read) {
    const Result<StoreBytes> found = co_await reader_.get(name, read);
    if (found) co_return breach("a read has found " + name + ", which does not exist");
    if (found.error().code() == ErrorCode::kNotFound) co_return ok();
    co_return fail(found.error());
  }

  Task<Result<void>> expect_bytes(std::string name, Bytes bytes) {
    const Result<StoreBytes> found = co_await reader_.get(name, StoreRead::kFresh);
    if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
    if (!found) co_return breach("a fresh read has missed " + name);
    if (as_text(*found) == as_text(bytes)) co_return ok();
    co_return breach(fmt::format("{} was written with {} bytes, and read with {} other bytes", name,
                                 bytes.size(), found->size()));
  }

  Task<Result<void>> expect_listed(std::string after, StoreNames expected) {
    CO_ASSIGN_OR_RETURN(StoreNames names, co_await reader_.list("probe", after));
    std::erase_if(names, [this](const std::string& name) { return !name.starts_with(prefix_); });
    if (names == expected) co_return ok();
    co_return breach(
        fmt::format("expected {} sorted names after \"{}\", and found another list of {}",
                    expected.size(), after, names.size()));
  }

  Task<Result<void>> race(std::string name) {
    std::vector<Task<Result<void>>> calls;
    calls.reserve(clients_.size());
    for (std::size_t client = 0; client < clients_.size(); ++client)
      calls.push_back(create_as(client, name));
    std::vector<std::string> winners;
    Result<void> without_winner = breach("all clients were refused the new name " + name);
    for (std::size_t client = 0; client < calls.size(); ++client) {
      const Result<void> created = co_await std::move(calls[client]);
      if (created)
        winners.push_back(std::to_string(client));
      else if (created.error().code() != ErrorCode::kExists)
        without_winner = created;
    }
    if (winners.empty()) co_return without_winner;
    if (winners.size() == 1) co_return co_await expect_bytes(name, as_bytes(winners.front()));
    co_return breach(fmt::format("{} clients have all created {}; two writers could both commit",
                                 winners.size(), name));
  }

  Task<Result<void>> create_as(std::size_t client, std::string name) {
    const std::string bytes = std::to_string(client);
    co_return co_await clients_[client]->create(std::move(name), as_bytes(bytes));
  }

  std::vector<AsyncStore*> clients_;
  AsyncStore& writer_;
  AsyncStore& reader_;
  Random& random_;
  StoreCheckOptions options_;
  std::string prefix_;
  StoreNames used_;
};

struct ContractRule {
  const char* text;
  Task<Result<void>> (StoreContract::*check)();
};

constexpr auto kContractRules = std::to_array<ContractRule>({
    {"a second create is refused", &StoreContract::refuses_a_second_create},
    {"a missing object is not found", &StoreContract::tells_what_is_missing},
    {"objects of each size keep their bytes", &StoreContract::keeps_bytes},
    {"an overwrite replaces all bytes", &StoreContract::overwrites},
    {"a removed name is free", &StoreContract::frees_a_removed_name},
    {"a listing is whole and sorted", &StoreContract::lists},
    {"a race for one name has one winner", &StoreContract::has_one_winner},
    {"removed objects are not listed", &StoreContract::removes_all},
    {"the server announces no loss of objects", &StoreContract::announces_no_loss},
});

}  // namespace

Task<std::vector<StoreCheck>> check_store_contract(std::vector<AsyncStore*> clients, Random& random,
                                                   StoreCheckOptions options) {
  CHECK(clients.size() >= 2, clients.size());
  StoreContract contract(std::move(clients), random, std::move(options));
  std::vector<StoreCheck> checks;
  for (const ContractRule& rule : kContractRules) {
    const Result<void> result = co_await (contract.*rule.check)();
    checks.push_back({rule.text, result});
    if (!result && result.error().code() != ErrorCode::kRefused) break;
  }
  co_return checks;
}

}  // namespace varve
