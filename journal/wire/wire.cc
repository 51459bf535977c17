#include "journal/wire/wire.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <fmt/format.h>
#include <kj/exception.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "journal/wire/wire_fields.h"

namespace varve::wire {
namespace {

// Turns values into control messages and back, by way of the generated classes of wire.capnp. A
// message is one segment without a segment table.
//
// Errors: decoding gives kDamaged for bytes that are not one sound message.

template <typename... Fs>
struct Overloaded : Fs... {
  using Fs::operator()...;
};
template <typename... Fs>
Overloaded(Fs...) -> Overloaded<Fs...>;

// One segment's bytes: a message that is built in one go stays in it when the first is large
// enough.
template <typename Root, typename Fill>
std::string encode_as(const Fill& fill) {
  capnp::MallocMessageBuilder message(512, capnp::AllocationStrategy::GROW_HEURISTICALLY);
  fill(message.initRoot<Root>());
  const auto segments = message.getSegmentsForOutput();
  if (segments.size() == 1) {
    const auto bytes = segments[0].asBytes();
    return {reinterpret_cast<const char*>(bytes.begin()), bytes.size()};
  }
  const kj::Array<capnp::word> words = capnp::canonicalize(message.getRoot<Root>().asReader());
  return {reinterpret_cast<const char*>(words.begin()), words.asBytes().size()};
}

template <typename Root, typename Value, typename Take>
Result<Value> decode_as(Bytes bytes, std::string_view what, const Take& take) {
  if (bytes.empty() || bytes.size() % sizeof(capnp::word) != 0 || bytes.size() > kControlBytesMax)
    return fail(ErrorCode::kDamaged,
                fmt::format("a message that should be {} has {} bytes", what, bytes.size()));
  kj::Array<capnp::word> words = kj::heapArray<capnp::word>(bytes.size() / sizeof(capnp::word));
  std::memcpy(words.begin(), bytes.data(), bytes.size());
  const kj::ArrayPtr<const capnp::word> segment = words;
  capnp::ReaderOptions options;
  options.traversalLimitInWords = 4 * words.size() + 1024;
  options.nestingLimit = 8;
  std::optional<Result<Value>> value;
  KJ_IF_MAYBE (exception, kj::runCatchingExceptions([&]() {
                 capnp::SegmentArrayMessageReader reader(kj::arrayPtr(&segment, 1), options);
                 value.emplace(take(reader.getRoot<Root>()));
               })) {
    return fail(ErrorCode::kDamaged, fmt::format("a message that should be {}: {}", what,
                                                 exception->getDescription().cStr()));
  }
  return *std::move(value);
}

std::unexpected<Error> unknown(std::string_view what) {
  return fail(ErrorCode::kNewerLayout,
              fmt::format("{} of a kind that this version does not know: use a newer Varve", what));
}

void put_change(schema::Change::Builder out, const ChangeRequest& request) {
  out.setForce(request.force);
  std::visit(Overloaded{[&](const AddMember& add) {
                          auto group = out.initAdd();
                          put(group.initDisk(), add.disk);
                          group.setAddress(text_of(add.address));
                        },
                        [&](const RemoveMember& remove) { put(out.initRemove(), remove.disk); },
                        [&](const PauseElections& pause) { out.setPause(pause.seconds); },
                        [&](const RaiseLevel& raise) { out.setLevel(raise.level); },
                        [&](const SetLease& lease) { out.setLeaseMs(lease.lease_ms); }},
             request.change);
}

Result<ChangeRequest> get_change(schema::Change::Reader in) {
  ChangeRequest request;
  request.force = in.getForce();
  switch (in.which()) {
    case schema::Change::ADD:
      request.change = AddMember{get(in.getAdd().getDisk()), get(in.getAdd().getAddress())};
      return request;
    case schema::Change::REMOVE:
      request.change = RemoveMember{get(in.getRemove())};
      return request;
    case schema::Change::PAUSE:
      request.change = PauseElections{in.getPause()};
      return request;
    case schema::Change::LEVEL:
      request.change = RaiseLevel{in.getLevel()};
      return request;
    case schema::Change::LEASE_MS:
      request.change = SetLease{in.getLeaseMs()};
      return request;
  }
  return unknown("a change of members");
}

}  // namespace

std::string encode(const CopyState& state) {
  return encode_as<schema::CopyState>([&](schema::CopyState::Builder out) { put(out, state); });
}
Result<CopyState> decode_copy_state(Bytes bytes) {
  return decode_as<schema::CopyState, CopyState>(
      bytes, "the state of a copy",
      [](schema::CopyState::Reader in) -> Result<CopyState> { return get(in); });
}

std::string encode(const Refusal& refusal) {
  return encode_as<schema::Refusal>([&](schema::Refusal::Builder out) { put(out, refusal); });
}
Result<Refusal> decode_refusal(Bytes bytes) {
  return decode_as<schema::Refusal, Refusal>(
      bytes, "a refusal", [](schema::Refusal::Reader in) -> Result<Refusal> { return get(in); });
}

std::string encode(const Open& open) {
  return encode_as<schema::Open>([&](schema::Open::Builder out) {
    out.setJournal(text_of(open.journal));
    put(out.initNamespaceId(), open.namespace_id);
    out.setLineage(open.lineage);
    std::visit(Overloaded{[&](const OpenControl&) { out.setControl(); },
                          [&](const OpenAppend& append) {
                            auto group = out.initAppend();
                            group.setEpoch(append.epoch.value);
                            put(group.initWriter(), append.writer);
                            group.setWriterName(text_of(append.writer_name));
                            group.setWriterHost(text_of(append.writer_host));
                            group.setConfiguration(data_of(append.configuration));
                            if (append.refusal.empty()) return;
                            put(group.initRefusedDisk(), append.refused_disk);
                            group.setRefusal(text_of(append.refusal));
                          },
                          [&](const OpenRead& read) {
                            auto group = out.initRead();
                            put(group.initAfter(static_cast<unsigned>(read.after.size())),
                                read.after);
                            put(group.initDurableTo(), read.durable_to);
                          },
                          [&](const OpenReadImage& read) {
                            out.setReadImage(read.txid.value);
                            out.setOnlyEnds(read.only_ends);
                          },
                          [&](const OpenWriteImage& write) {
                            auto group = out.initWriteImage();
                            put(group.initPosition(), write.position);
                            group.setBytes(write.bytes);
                            group.setLink(write.link);
                          },
                          [&](const ReplicaInfo& replica) { put(out.initReplica(), replica); },
                          [&](const OpenSigns& signs) {
                            auto group = out.initSigns();
                            group.setEpoch(signs.epoch.value);
                            put(group.initWriter(), signs.writer);
                          }},
               open.kind);
  });
}
Result<Open> decode_open(Bytes bytes) {
  return decode_as<schema::Open, Open>(
      bytes, "the opening of a connection", [](schema::Open::Reader in) -> Result<Open> {
        Open open;
        open.journal = get(in.getJournal());
        open.namespace_id = get(in.getNamespaceId());
        open.lineage = in.getLineage();
        switch (in.which()) {
          case schema::Open::CONTROL:
            return open;
          case schema::Open::APPEND: {
            const auto append = in.getAppend();
            open.kind = OpenAppend{Epoch{append.getEpoch()},
                                   get(append.getWriter()),
                                   get(append.getWriterName()),
                                   get(append.getWriterHost()),
                                   get(append.getConfiguration()),
                                   get(append.getRefusedDisk()),
                                   get(append.getRefusal()).substr(0, kReplicaProblemMax)};
            return open;
          }
          case schema::Open::READ:
            open.kind = OpenRead{get(in.getRead().getAfter()), get(in.getRead().getDurableTo())};
            return open;
          case schema::Open::READ_IMAGE:
            open.kind = OpenReadImage{TxId{in.getReadImage()}, in.getOnlyEnds()};
            return open;
          case schema::Open::WRITE_IMAGE:
            open.kind = OpenWriteImage{get(in.getWriteImage().getPosition()),
                                       in.getWriteImage().getBytes(), in.getWriteImage().getLink()};
            return open;
          case schema::Open::REPLICA:
            open.kind = get(in.getReplica());
            return open;
          case schema::Open::SIGNS:
            open.kind = OpenSigns{Epoch{in.getSigns().getEpoch()}, get(in.getSigns().getWriter())};
            return open;
        }
        return unknown("a connection");
      });
}

std::string encode(const Opened& opened) {
  return encode_as<schema::Opened>([&](schema::Opened::Builder out) {
    std::visit(Overloaded{[&](const Refusal& refusal) { put(out.initRefused(), refusal); },
                          [&](const CopyState& state) { put(out.initState(), state); },
                          [&](const LogPosition& after) { put(out.initAfter(), after); },
                          [&](const NodeFacts& facts) {
                            auto node = out.initNode();
                            node.setName(text_of(facts.name));
                            node.setVersion(text_of(facts.version));
                            put(node.initBoot(), facts.boot);
                            node.setLevel(facts.level);
                            auto journals =
                                node.initJournals(static_cast<unsigned>(facts.journals.size()));
                            for (unsigned i = 0; i < journals.size(); ++i)
                              journals.set(i, text_of(facts.journals[i]));
                          },
                          [&](const HeldImage& image) { put(out.initImage(), image); }},
               opened);
  });
}
Result<Opened> decode_opened(Bytes bytes) {
  return decode_as<schema::Opened, Opened>(bytes, "the answer to an opening",
                                           [](schema::Opened::Reader in) -> Result<Opened> {
                                             switch (in.which()) {
                                               case schema::Opened::REFUSED:
                                                 return Opened(get(in.getRefused()));
                                               case schema::Opened::STATE:
                                                 return Opened(get(in.getState()));
                                               case schema::Opened::AFTER:
                                                 return Opened(get(in.getAfter()));
                                               case schema::Opened::NODE: {
                                                 NodeFacts facts;
                                                 facts.name = get(in.getNode().getName());
                                                 facts.version = get(in.getNode().getVersion());
                                                 facts.boot = get(in.getNode().getBoot());
                                                 facts.level = in.getNode().getLevel();
                                                 for (auto journal : in.getNode().getJournals())
                                                   facts.journals.push_back(get(journal));
                                                 return Opened(std::move(facts));
                                               }
                                               case schema::Opened::IMAGE:
                                                 return Opened(get(in.getImage()));
                                             }
                                             return unknown("an answer");
                                           });
}

std::string encode(const Request& request) {
  return encode_as<schema::Request>([&](schema::Request::Builder out) {
    std::visit(
        Overloaded{[&](const StateRequest& state) {
                     out.setState();
                     if (state.padding_bytes > 0) out.initPadding(state.padding_bytes);
                   },
                   [&](const PromiseRequest& promise) {
                     auto group = out.initPromise();
                     group.setEpoch(promise.epoch.value);
                     put(group.initWriter(), promise.writer);
                     group.setForce(promise.force);
                   },
                   [&](const FormatRequest& format) {
                     auto group = out.initFormat();
                     put(group.initNamespaceId(), format.namespace_id);
                     group.setLineage(format.lineage);
                     put(group.initDisk(), format.disk);
                     put(group.initStart(), format.start.position);
                     group.setStartConfiguration(data_of(format.start.configuration));
                   },
                   [&](const PurgeRequest& purge) {
                     auto group = out.initPurge();
                     group.setEpoch(purge.epoch.value);
                     put(group.initWriter(), purge.writer);
                     group.setUpto(purge.upto.value);
                   },
                   [&](const SegmentsRequest&) { out.setSegments(); },
                   [&](const StatusRequest&) { out.setStatus(); },
                   [&](const ChangeRequest& change) { put_change(out.initChange(), change); },
                   [&](const OutcomeRequest& outcome) {
                     auto group = out.initOutcome();
                     group.setTxid(outcome.ticket.txid.value);
                     group.setEpoch(outcome.ticket.epoch.value);
                     put(group.initFrame(), outcome.ticket.frame);
                   },
                   [&](const ImagesRequest& images) {
                     out.setImages(images.newest.value);
                     out.setRoomBytes(images.room_bytes);
                   },
                   [&](const ReplicasRequest& replicas) {
                     out.setReplicas();
                     out.setOfClient(replicas.of_client);
                     out.setOfNode(replicas.of_node);
                   },
                   [&](const TransferRequest& transfer) { out.setTransfer(text_of(transfer.to)); },
                   [&](const BackupsRequest& backups) { out.setBackups(text_of(backups.entries)); },
                   [&](const ReplicaOrder& order) {
                     if (order.kind == ReplicaOrder::Kind::kCheckpoint) return out.setCheckpoint();
                     out.setFinalize(order.force);
                   }},
        request);
  });
}
Result<Request> decode_request(Bytes bytes) {
  return decode_as<schema::Request, Request>(
      bytes, "a request", [](schema::Request::Reader in) -> Result<Request> {
        switch (in.which()) {
          case schema::Request::STATE:
            return Request(StateRequest{static_cast<std::uint32_t>(in.getPadding().size())});
          case schema::Request::PROMISE:
            return Request(PromiseRequest{Epoch{in.getPromise().getEpoch()},
                                          get(in.getPromise().getWriter()),
                                          in.getPromise().getForce()});
          case schema::Request::FORMAT: {
            const auto format = in.getFormat();
            FormatRequest request;
            request.namespace_id = get(format.getNamespaceId());
            request.lineage = format.getLineage();
            request.disk = get(format.getDisk());
            request.start.position = get(format.getStart());
            request.start.configuration = get(format.getStartConfiguration());
            return Request(std::move(request));
          }
          case schema::Request::PURGE:
            return Request(PurgeRequest{Epoch{in.getPurge().getEpoch()},
                                        get(in.getPurge().getWriter()),
                                        TxId{in.getPurge().getUpto()}});
          case schema::Request::SEGMENTS:
            return Request(SegmentsRequest{});
          case schema::Request::STATUS:
            return Request(StatusRequest{});
          case schema::Request::CHANGE: {
            ASSIGN_OR_RETURN(ChangeRequest change, get_change(in.getChange()));
            return Request(std::move(change));
          }
          case schema::Request::OUTCOME: {
            const Uuid frame = get(in.getOutcome().getFrame());
            return Request(OutcomeRequest{Ticket{TxId{in.getOutcome().getTxid()},
                                                 Epoch{in.getOutcome().getEpoch()},
                                                 Digest{frame.low, frame.high}}});
          }
          case schema::Request::IMAGES:
            return Request(ImagesRequest{TxId{in.getImages()}, in.getRoomBytes()});
          case schema::Request::REPLICAS:
            return Request(ReplicasRequest{in.getOfClient(), in.getOfNode()});
          case schema::Request::TRANSFER:
            return Request(TransferRequest{get(in.getTransfer())});
          case schema::Request::BACKUPS:
            return Request(BackupsRequest{get(in.getBackups())});
          case schema::Request::CHECKPOINT:
            return Request(ReplicaOrder{ReplicaOrder::Kind::kCheckpoint});
          case schema::Request::FINALIZE:
            return Request(ReplicaOrder{ReplicaOrder::Kind::kFinalizeUpgrade, in.getFinalize()});
        }
        return unknown("a request");
      });
}

std::string encode(const Answer& answer, std::uint32_t padding_bytes) {
  return encode_as<schema::Answer>([&](schema::Answer::Builder out) {
    if (padding_bytes > 0) out.initPadding(padding_bytes);
    std::visit(Overloaded{[&](const Refusal& refusal) { put(out.initRefused(), refusal); },
                          [&](const Done&) { out.setOk(); },
                          [&](const CopyState& state) { put(out.initState(), state); },
                          [&](const Segments& all) { put(out.initSegments(), all); },
                          [&](const std::string& text) { out.setText(text_of(text)); },
                          [&](const std::vector<HeldImage>& images) {
                            const auto count =
                                static_cast<unsigned>(std::min(images.size(), kImagesMax));
                            auto list = out.initImages(count);
                            for (unsigned i = 0; i < count; ++i) put(list[i], images[i]);
                          },
                          [&](const RollCall& call) { put(out.initRollCall(), call); }},
               answer);
  });
}
Result<Answer> decode_answer(Bytes bytes) {
  return decode_as<schema::Answer, Answer>(bytes, "an answer",
                                           [](schema::Answer::Reader in) -> Result<Answer> {
                                             switch (in.which()) {
                                               case schema::Answer::REFUSED:
                                                 return Answer(get(in.getRefused()));
                                               case schema::Answer::OK:
                                                 return Answer(Done{});
                                               case schema::Answer::STATE:
                                                 return Answer(get(in.getState()));
                                               case schema::Answer::SEGMENTS:
                                                 return Answer(get(in.getSegments()));
                                               case schema::Answer::TEXT:
                                                 return Answer(get(in.getText()));
                                               case schema::Answer::IMAGES: {
                                                 std::vector<HeldImage> images;
                                                 for (auto image : in.getImages())
                                                   if (images.size() < kImagesMax)
                                                     images.push_back(get(image));
                                                 return Answer(std::move(images));
                                               }
                                               case schema::Answer::ROLL_CALL:
                                                 return Answer(get(in.getRollCall()));
                                             }
                                             return unknown("an answer");
                                           });
}

std::string encode(const Order& order) {
  return encode_as<schema::Order>([&](schema::Order::Builder out) {
    std::visit(Overloaded{[&](const PullOrder& pull) {
                            auto group = out.initPull();
                            group.setSource(text_of(pull.source));
                            put(group.initTo(), pull.to);
                          },
                          [&](const RestartOrder& restart) {
                            auto group = out.initRestart();
                            put(group.initStart(), restart.start.position);
                            group.setConfiguration(data_of(restart.start.configuration));
                          },
                          [&](const SettleOrder& settle) { out.setSettle(settle.upto.value); }},
               order);
  });
}
Result<Order> decode_order(Bytes bytes) {
  return decode_as<schema::Order, Order>(
      bytes, "an order", [](schema::Order::Reader in) -> Result<Order> {
        switch (in.which()) {
          case schema::Order::PULL:
            return Order(PullOrder{get(in.getPull().getSource()), get(in.getPull().getTo())});
          case schema::Order::RESTART: {
            RestartOrder restart;
            restart.start.position = get(in.getRestart().getStart());
            restart.start.configuration = get(in.getRestart().getConfiguration());
            return Order(std::move(restart));
          }
          case schema::Order::SETTLE:
            return Order(SettleOrder{TxId{in.getSettle()}});
        }
        return unknown("an order");
      });
}

std::string encode(const ReplicaInfo& replica) {
  return encode_as<schema::Replica>([&](schema::Replica::Builder out) { put(out, replica); });
}
Result<ReplicaInfo> decode_replica(Bytes bytes) {
  return decode_as<schema::Replica, ReplicaInfo>(
      bytes, "a replica",
      [](schema::Replica::Reader in) -> Result<ReplicaInfo> { return get(in); });
}

std::string encode(const RollCall& call) {
  return encode_as<schema::RollCall>([&](schema::RollCall::Builder out) { put(out, call); });
}
Result<RollCall> decode_roll_call(Bytes bytes) {
  return decode_as<schema::RollCall, RollCall>(
      bytes, "a roll call",
      [](schema::RollCall::Reader in) -> Result<RollCall> { return get(in); });
}

}  // namespace varve::wire
