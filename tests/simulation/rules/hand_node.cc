#include "tests/simulation/rules/hand_node.h"

#include <utility>

#include "editlog/format/frame_parser.h"
#include "journal/wire/node_connection.h"

namespace varve {

HandNode::HandNode(SimWorld& world, SimMachine& machine, std::string address, wire::CopyState state)
    : machine_(machine), address_(std::move(address)), state_(std::move(state)) {
  listener_ = world.wait(machine_.network().listen(address_));
  tasks_.add(accept_all());
}

Task<void> HandNode::accept_all() {
  while (true) {
    Accepted accepted = co_await listener_->accept();
    tasks_.add(serve(kj::mv(accepted.stream)));
  }
}

Task<void> HandNode::serve(kj::Own<kj::AsyncIoStream> stream) {
  channels_.push_back(kj::heap<StreamChannel>(kj::mv(stream), "the writer"));
  StreamChannel& channel = *channels_.back();
  auto first = co_await channel.receive();
  if (!first) co_return;
  const auto open = wire::decode_open(first->control());
  if (!open) co_return;
  if (std::holds_alternative<wire::OpenRead>(open->kind)) {
    const wire::Opened purged = wire::Refusal::of(Error(ErrorCode::kNotFound, "purged"));
    channel.send(control_head(StreamKind::kOpened), wire::encode(purged));
    co_return;
  }
  if (std::holds_alternative<wire::OpenSigns>(open->kind)) {
    signs_come_ = &channel;
    signs_.clear();
  } else if (const auto* append = std::get_if<wire::OpenAppend>(&open->kind)) {
    writer_ = &channel;
    epoch_ = append->epoch;
    appends_.clear();
    settle_.reset();
    pull_.reset();
    restart_.reset();
  }
  channel.send(control_head(StreamKind::kOpened), wire::encode(wire::Opened(state_)));
  while (true) {
    auto message = co_await channel.receive();
    if (!message) co_return;
    take(*message);
  }
}

void HandNode::take(const StreamMessage& message) {
  if (message.head.stream_kind() == StreamKind::kSign) {
    signs_.push_back(message.head.number);
    return;
  }
  if (message.head.stream_kind() == StreamKind::kOrder) {
    const auto order = wire::decode_order(message.control());
    if (order && std::holds_alternative<wire::PullOrder>(*order)) pull_ = message.head.number;
    if (order && std::holds_alternative<wire::RestartOrder>(*order)) restart_ = message.head.number;
    if (const auto* settle = order ? std::get_if<wire::SettleOrder>(&*order) : nullptr) {
      settle_ = message.head.number;
      settle_upto_ = settle->upto;
    }
    return;
  }
  const auto frames = parse_frames(message.payload, message.keep, state_.namespace_id,
                                   state_.lineage, "the writer");
  Append append{message.head.number, message.head.position()};
  if (frames && !frames->empty()) append.end = frames->back()->header().position();
  appends_.push_back(append);
}

void HandNode::hear() {
  while (!signs_.empty()) hear_oldest();
}

void HandNode::hear_oldest() {
  signs_come_->send(control_head(StreamKind::kHeard, signs_.front()));
  signs_.erase(signs_.begin());
}

void HandNode::prove(TxId upto, std::optional<Epoch> epoch) {
  for (Append& append : appends_) {
    if (append.answered) continue;
    if (append.end.txid > upto) return;
    append.answered = true;
    say_stored(append.number, append.end, epoch.value_or(epoch_));
  }
}

void HandNode::go_on_as(Uuid boot) {
  tasks_.clear();
  channels_.clear();
  state_.boot = boot;
  state_.committed = proven_;
  state_.branches = {proven_};
  tasks_.add(accept_all());
}

void HandNode::go_on_with_unknown_tail(const LogPosition& end) {
  proven_ = end;
  state_.tail_certain = false;
  go_on_as(state_.boot);
}

void HandNode::begin_anew(const LogPosition& start) {
  state_.start.position = start;
  state_.committed = start;
  state_.branches = {start};
}

void HandNode::refuse(std::uint64_t number, ErrorCode code) {
  if (restart_ == number) restart_.reset();
  writer_->send(control_head(StreamKind::kRefused, number),
                wire::encode(wire::Refusal::of(Error(code, "refused by the test"))));
}

void HandNode::say_stored(std::uint64_t number, const LogPosition& position, Epoch epoch) {
  proven_ = position;
  StreamHead head = control_head(StreamKind::kStored, number);
  head.epoch = epoch.value;
  head.set_position(position);
  writer_->send(head);
}

}  // namespace varve
