#include "journal/quorum/quorum_registry.h"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/counted.h"
#include "base/result.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRegistryNodeTimeout{5};
// The most requests that may run or wait for one node. all() returns as soon as a majority has
// answered, so without this limit each call would leave one more request waiting for a silent node.
constexpr int kRegistryRequestsMax = 3;

class QuorumRegistry final : public BackupRegistry {
 public:
  QuorumRegistry(Seams seams, JournalIdentity journal, MemberAddresses members)
      : seams_(seams), journal_(std::move(journal)), members_(std::move(members)) {}

  Task<Result<BackupEntries>> all() override {
    const std::vector<std::string> members = members_();
    const auto tally = std::make_shared<Tally>();
    tally->pending = members.size();
    for (const std::string& address : members) requests_.add(count_answer(address, tally));
    while (tally->pending > 0 && 2 * tally->answered <= members.size())
      co_await tally->changed.wait();
    // Succeed if exactly half of the members have answered. The registry must still work when one
    // node of a pair is down and the other continues alone.
    if (2 * tally->answered < members.size() || members.empty())
      co_return fail(tally->error.value_or(Error(ErrorCode::kIo, "the journal has no members")));
    co_return known_;
  }

  Task<Result<void>> store(BackupEntry entry) override {
    if (!merge_backup_entry(known_, entry) && known_.size() == kBackupEntriesMax)
      co_return fail(ErrorCode::kTooLarge,
                     "the journal has too many backups: drop some with `varve backup --forget`");
    CO_TRY(co_await all());
    co_return ok();
  }

 private:
  // The answers to one call of all(). The requests to slow nodes outlive that call.
  struct Tally {
    std::size_t pending = 0;     // members that have neither answered nor failed
    std::size_t answered = 0;    // members that have answered
    std::optional<Error> error;  // of the member that failed last
    Signal changed;              // raised after each answer or failure
  };
  struct Link {
    // Null before the first request, and after an error.
    kj::Own<NodeConnection> connection;
    // The requests that run or wait for this node; at most kRegistryRequestsMax.
    int requests = 0;
    Turns turns;  // lets one request at a time use the connection
  };

  Task<void> count_answer(std::string address, std::shared_ptr<Tally> tally) {
    const Result<void> done = co_await exchange_with(std::move(address));
    if (done)
      ++tally->answered;
    else
      tally->error = done.error();
    CHECK(tally->pending > 0, tally->answered);
    --tally->pending;
    tally->changed.raise();
  }

  Task<Result<void>> exchange_with(std::string address) {
    Link& link = links_[address];
    if (link.requests == kRegistryRequestsMax)
      co_return fail(ErrorCode::kIo, address + " does not answer");
    const Counted waiting(link.requests);
    const Turns::Turn turn = co_await link.turns.take();
    const bool was_open = link.connection.get() != nullptr;
    Result<wire::Answer> answer = co_await ask(link, address);
    // Retry once on a new connection, because the node may have restarted since the last call.
    if (!answer && was_open && answer.error().code() == ErrorCode::kClosed)
      answer = co_await ask(link, address);
    if (!answer) co_return fail(answer.error());
    const auto* text = std::get_if<std::string>(&*answer);
    const auto entries = text == nullptr ? std::nullopt : decode_backup_entries(*text);
    if (!entries) co_return fail(ErrorCode::kDamaged, address + " sent a corrupt list of backups");
    for (const BackupEntry& entry : *entries) merge_backup_entry(known_, entry);
    co_return ok();
  }

  Task<Result<wire::Answer>> ask(Link& link, std::string address) {
    if (link.connection.get() == nullptr) {
      const wire::Open open = wire::Open::of(journal_);
      CO_ASSIGN_OR_RETURN(link.connection, co_await NodeConnection::open(seams_, address, open,
                                                                         kRegistryNodeTimeout));
    }
    const wire::Request request = wire::BackupsRequest{encode_backup_entries(known_)};
    Result<wire::Answer> answer = co_await link.connection->ask(request);
    if (!answer) link.connection = nullptr;
    co_return kj::mv(answer);
  }

  Seams seams_;
  const JournalIdentity journal_;
  const MemberAddresses members_;
  BackupEntries known_;                // the merged entries of this process and of all answers
  std::map<std::string, Link> links_;  // by address
  Tasks requests_;                     // destroyed first
};

}  // namespace

kj::Own<BackupRegistry> registry_on_nodes(Seams seams, JournalIdentity journal,
                                          MemberAddresses members) {
  return kj::heap<QuorumRegistry>(seams, std::move(journal), std::move(members));
}

}  // namespace varve
