#include "journal/admin/reign_transfer.h"

#include <utility>

#include "base/result.h"
#include "journal/lease_setting.h"
#include "journal/wire/node_connection.h"

namespace varve {
namespace {

// The active replica first commits all that was submitted to it.
constexpr std::chrono::nanoseconds kOrderPatience = std::chrono::seconds(30);

Task<Result<wire::Answer>> answer_through(Seams seams, JournalIdentity journal, std::string node,
                                          wire::Request request,
                                          std::chrono::nanoseconds patience) {
  wire::Open open = wire::Open::of(journal);
  CO_ASSIGN_OR_RETURN(
      kj::Own<NodeConnection> connection,
      co_await NodeConnection::open(seams, std::move(node), std::move(open), patience));
  CO_ASSIGN_OR_RETURN(const wire::Answer answer,
                      co_await connection->ask_for_answer(std::move(request)));
  if (const auto* refused = std::get_if<wire::Refusal>(&answer)) co_return fail(refused->error());
  co_return answer;
}

Task<Result<void>> order(Seams seams, JournalIdentity journal, std::string node,
                         wire::Request request) {
  CO_TRY(co_await answer_through(seams, std::move(journal), std::move(node), std::move(request),
                                 kOrderPatience));
  co_return ok();
}

}  // namespace

Task<Result<std::string>> order_replica(Seams seams, JournalIdentity journal, std::string node,
                                        wire::ReplicaOrder order,
                                        std::chrono::nanoseconds patience) {
  wire::Request request = order;
  CO_ASSIGN_OR_RETURN(const wire::Answer answer,
                      co_await answer_through(seams, std::move(journal), std::move(node),
                                              std::move(request), patience));
  const auto* text = std::get_if<std::string>(&answer);
  co_return text == nullptr ? std::string() : *text;
}

Task<Result<void>> transfer_reign(Seams seams, JournalIdentity journal, std::string node,
                                  std::string to) {
  wire::TransferRequest wanted;
  wanted.to = std::move(to);
  wire::Request request = std::move(wanted);
  co_return co_await order(seams, std::move(journal), std::move(node), std::move(request));
}

Task<Result<void>> pause_elections(Seams seams, JournalIdentity journal, std::string node,
                                   std::uint32_t seconds) {
  wire::ChangeRequest wanted;
  wanted.change = wire::PauseElections{seconds};
  wire::Request request = std::move(wanted);
  co_return co_await order(seams, std::move(journal), std::move(node), std::move(request));
}

Task<Result<void>> raise_level(Seams seams, JournalIdentity journal, std::string node,
                               std::uint32_t level) {
  wire::ChangeRequest wanted;
  wanted.change = wire::RaiseLevel{level};
  wire::Request request = std::move(wanted);
  co_return co_await order(seams, std::move(journal), std::move(node), std::move(request));
}

Task<Result<void>> commit_test_record(Seams seams, JournalIdentity journal, std::string node,
                                      std::chrono::nanoseconds patience) {
  wire::ChangeRequest wanted;
  wanted.change = wire::RaiseLevel{wire::RaiseLevel::kKeep};
  wanted.force = true;  // the voters stay the same
  wire::Request request = wanted;
  CO_TRY(co_await answer_through(seams, journal, node, request, patience));
  co_return ok();
}

Task<Result<void>> set_lease(Seams seams, JournalIdentity journal, std::string node,
                             std::chrono::milliseconds lease) {
  CO_TRY(check_lease(lease));
  wire::ChangeRequest wanted;
  wanted.change = wire::SetLease{static_cast<std::uint32_t>(lease.count())};
  wire::Request request = std::move(wanted);
  co_return co_await order(seams, std::move(journal), std::move(node), std::move(request));
}

}  // namespace varve
