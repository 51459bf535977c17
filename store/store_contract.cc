#include "store/store_contract.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <functional>

#include "base/check.h"
#include "base/result.h"
#include "store/store_probe.h"
#include "store/store_retries.h"

namespace varve {
namespace {

std::unexpected<Error> breach(std::string text) {
  return fail(ErrorCode::kRefused, std::move(text));
}

// One client writes, and another one reads. Each call is repeated after a passing failure.
class StoreContract {
 public:
  StoreContract(Seams seams, std::vector<AsyncStore*> clients, StoreCheckOptions options)
      : seams_(seams),
        clients_(std::move(clients)),
        writer_(*clients_.front()),
        reader_(*clients_.back()),
        options_(std::move(options)),
        prefix_(fmt::format("{:016x}-", seams.random.next())) {}

  // A write without an answer may take effect at any later time.
  bool has_unanswered_writes() const { return unanswered_writes_ > 0; }

  Task<Result<void>> refuses_a_second_create() {
    const auto probe = [this] { return probe_store(writer_, seams_.random); };
    CO_TRY(co_await with_retries<void>(seams_, writer_, probe));
    const std::string name = new_name();
    CO_TRY(co_await create(writer_, name, as_bytes("same")));
    co_return co_await expect_taken(name, as_bytes("same"));
  }

  Task<Result<void>> tells_what_is_missing() {
    const std::string name = new_name();
    for (const StoreRead read : kReads) CO_TRY(co_await expect_missing(name, read));
    CO_ASSIGN_OR_RETURN(const StoreNames names, co_await list("prob", ""));
    if (!names.empty()) co_return breach("a folder that was never used has objects");
    co_return co_await remove(name);
  }

  Task<Result<void>> keeps_bytes() {
    const std::array<std::size_t, 4> sizes = {0, 1, 1000, writer_.traits().object_bytes_max};
    for (const std::size_t size : sizes) {
      std::vector<std::uint64_t> words(size / 8 + 1);
      std::uint64_t next = seams_.random.next();
      for (std::uint64_t& word : words) word = next += 0x9e3779b97f4a7c15;
      const Bytes bytes = std::as_bytes(std::span(words)).first(size);
      const std::string name = new_name();
      CO_TRY(co_await create(writer_, name, bytes));
      CO_TRY(co_await expect_taken(name, bytes));
      CO_TRY(co_await expect_bytes(name, bytes));
    }
    co_return ok();
  }

  Task<Result<void>> overwrites() {
    const std::string name = new_name();
    CO_TRY(co_await overwrite(name, as_bytes("the longer one")));
    CO_TRY(co_await expect_bytes(name, as_bytes("the longer one")));
    CO_TRY(co_await overwrite(name, as_bytes("short")));
    co_return co_await expect_bytes(name, as_bytes("short"));
  }

  Task<Result<void>> frees_a_removed_name() {
    const std::string name = new_name();
    CO_TRY(co_await create(writer_, name, as_bytes("old")));
    CO_TRY(co_await expect_bytes(name, as_bytes("old")));
    CO_TRY(co_await remove(name));
    CO_TRY(co_await expect_missing(name, StoreRead::kFresh));
    CO_TRY(co_await create(writer_, name, as_bytes("new")));
    co_return co_await expect_bytes(name, as_bytes("new"));
  }

  Task<Result<void>> lists() {
    const std::string before = new_name().substr(kFolder.size());
    StoreNames expected(std::max(options_.listed_objects, 2U));
    for (std::string& name : expected) name = new_name().substr(kFolder.size());
    // From the last to the first, so that the order of creation is the wrong one.
    for (auto name = expected.rbegin(); name != expected.rend(); ++name)
      CO_TRY(co_await create(writer_, std::string(kFolder) + *name, Bytes()));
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
    for (const std::string& name : used_) CO_TRY(co_await remove(name));
    co_return co_await expect_listed("", StoreNames());
  }

 private:
  static constexpr std::string_view kFolder = "probe/";
  static constexpr std::array kReads = {StoreRead::kAny, StoreRead::kDurable, StoreRead::kFresh};

  // Above all names before it, and with each kind of character that a name may have.
  std::string new_name() {
    return used_.emplace_back(fmt::format("{}{}{:08}_A.%2F", kFolder, prefix_, used_.size()));
  }

  using Write = std::function<kj::Promise<Result<void>>()>;

  Task<Result<void>> write(Write request) {
    unsigned requests = 0;
    const Write counted = [&] {
      if (requests++ > 0) ++unanswered_writes_;
      return request();
    };
    co_return co_await with_retries<void>(seams_, writer_, counted);
  }

  // A second request may find the object of the first one. That is a success (S8).
  Task<Result<void>> create(AsyncStore& client, std::string name, Bytes bytes) {
    unsigned requests = 0;
    const Write request = [&] {
      ++requests;
      return client.create(name, bytes);
    };
    Result<void> created = co_await write(request);
    if (created || created.error().code() != ErrorCode::kExists || requests == 1) co_return created;
    const Result<StoreBytes> found = co_await get(client, name, StoreRead::kFresh);
    if (!found) co_return fail(found.error());
    co_return as_text(*found) == as_text(bytes) ? ok() : created;
  }

  Task<Result<void>> overwrite(const std::string& name, Bytes bytes) {
    return write([this, name, bytes] { return writer_.overwrite(name, bytes); });
  }
  Task<Result<void>> remove(const std::string& name) {
    return write([this, name] { return writer_.remove(name); });
  }
  Task<Result<StoreBytes>> get(AsyncStore& client, const std::string& name, StoreRead read) {
    return with_retries<StoreBytes>(seams_, client,
                                    [&client, name, read] { return client.get(name, read); });
  }
  Task<Result<StoreNames>> list(const std::string& folder, const std::string& after) {
    return with_retries<StoreNames>(seams_, reader_,
                                    [this, folder, after] { return reader_.list(folder, after); });
  }

  Task<Result<void>> expect_taken(std::string name, Bytes bytes) {
    const Write request = [&] { return reader_.create(name, bytes); };
    const Result<void> again = co_await write(request);
    if (again) co_return breach("two clients have both created " + name);
    co_return again.error().code() == ErrorCode::kExists ? ok() : again;
  }

  Task<Result<void>> expect_missing(std::string name, StoreRead read) {
    const Result<StoreBytes> found = co_await get(reader_, name, read);
    if (found) co_return breach("a read has found " + name + ", which does not exist");
    if (found.error().code() == ErrorCode::kNotFound) co_return ok();
    co_return fail(found.error());
  }

  Task<Result<void>> expect_bytes(std::string name, Bytes bytes) {
    const Result<StoreBytes> found = co_await get(reader_, name, StoreRead::kFresh);
    if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
    if (!found) co_return breach("a fresh read has missed " + name);
    if (as_text(*found) == as_text(bytes)) co_return ok();
    co_return breach(fmt::format("{} was written with {} bytes, and read with {} other bytes", name,
                                 bytes.size(), found->size()));
  }

  Task<Result<void>> expect_listed(std::string after, StoreNames expected) {
    CO_ASSIGN_OR_RETURN(StoreNames names, co_await list("probe", after));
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
    co_return co_await create(*clients_[client], std::move(name), as_bytes(bytes));
  }

  Seams seams_;
  std::vector<AsyncStore*> clients_;
  AsyncStore& writer_;
  AsyncStore& reader_;
  StoreCheckOptions options_;
  std::string prefix_;
  StoreNames used_;
  unsigned unanswered_writes_ = 0;
};

struct ContractRule {
  const char* text;
  Task<Result<void>> (StoreContract::*check)();
  bool fears_late_writes = false;  // one of them can make a good store fail this check
};

constexpr int kRuleAttemptsMax = 3;

constexpr auto kContractRules = std::to_array<ContractRule>({
    {"a second create is refused", &StoreContract::refuses_a_second_create},
    {"a missing object is not found", &StoreContract::tells_what_is_missing},
    {"objects of each size keep their bytes", &StoreContract::keeps_bytes},
    {"an overwrite replaces all bytes", &StoreContract::overwrites, true},
    {"a removed name is free", &StoreContract::frees_a_removed_name, true},
    {"a listing is whole and sorted", &StoreContract::lists},
    {"one of several conditional writes of a name succeeds", &StoreContract::has_one_winner},
    {"removed objects are not listed", &StoreContract::removes_all, true},
    {"the server announces no loss of objects", &StoreContract::announces_no_loss},
});

}  // namespace

Task<std::vector<StoreCheck>> check_store_contract(Seams seams, std::vector<AsyncStore*> clients,
                                                   StoreCheckOptions options) {
  CHECK(clients.size() >= 2, clients.size());
  StoreContract contract(seams, std::move(clients), std::move(options));
  std::vector<StoreCheck> checks;
  for (const ContractRule& rule : kContractRules) {
    Result<void> result;
    for (int attempt = 0; attempt < kRuleAttemptsMax; ++attempt) {
      result = co_await (contract.*rule.check)();
      if (result || result.error().code() != ErrorCode::kRefused) break;
      if (!rule.fears_late_writes || !contract.has_unanswered_writes()) break;
    }
    checks.push_back({rule.text, result});
    if (!result && result.error().code() != ErrorCode::kRefused) break;
  }
  co_return checks;
}

}  // namespace varve
