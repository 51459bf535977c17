#include "journal/quorum/status/node_questions.h"

#include <utility>
#include <variant>

#include "base/result.h"

namespace varve {

Task<Result<kj::Own<NodeConnection>>> connect_to_node(Seams seams, std::string journal,
                                                      NodeFinding& node,
                                                      std::chrono::nanoseconds timeout) {
  wire::Open open;
  open.journal = std::move(journal);
  CO_ASSIGN_OR_RETURN(OpenedConnection opened,
                      co_await open_or_be_refused(seams, node.address, std::move(open), timeout));
  node.answers = true;
  if (const auto* refused = std::get_if<wire::Refusal>(&opened.opened))
    co_return fail(refused->error().within(node.address));
  node.has_none = !std::holds_alternative<wire::CopyState>(opened.opened);
  co_return kj::heap<NodeConnection>(seams, kj::mv(opened), timeout);
}

Task<Result<void>> ask_for_segments(NodeConnection& connection, NodeFinding& node) {
  CO_ASSIGN_OR_RETURN(const wire::Answer segments,
                      co_await connection.ask_for_answer(wire::SegmentsRequest{}));
  if (const auto* held = std::get_if<wire::Segments>(&segments)) node.segments = held->all;
  co_return ok();
}

Task<Result<void>> ask_for_details(Clock& clock, NodeConnection& connection, NodeFinding& node) {
  node.asked_wall_us = clock.wall_us();
  CO_ASSIGN_OR_RETURN(const wire::Answer details,
                      co_await connection.ask_for_answer(wire::StatusRequest{}));
  node.answered_wall_us = clock.wall_us();
  if (const auto* text = std::get_if<std::string>(&details)) node.details = *text;
  co_return ok();
}

}  // namespace varve
